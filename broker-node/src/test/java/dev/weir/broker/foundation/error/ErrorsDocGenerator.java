// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.broker.foundation.net.StatusCodes;
import dev.weir.testkit.ReferenceText;

import io.grpc.Status;

import java.util.Arrays;

/// Generates `docs/reference/errors.md` from [ErrorReason] and [StatusCodes].
final class ErrorsDocGenerator {

    private static final String INTRODUCTION =
            """
            # Errors

            <!-- Generated from ErrorReason.java. Do not edit. -->

            Every error of the gRPC API is a `google.rpc.Status`, whose message states the cause and the remedy. Handle an error by
            the `reason` in its `ErrorInfo`, or by its status code if you do not recognize the reason. `RetryInfo` gives the time to
            wait before a retry, `BadRequest` names invalid fields, and `QuotaFailure` names exceeded limits.

            A failed call also has the reason and the delay in the plain-text trailers `weir-reason` and `weir-retry-after-ms`. A
            status without a reason comes from a proxy or from gRPC itself, and the node may have processed the request; see
            [Retries](protocol.md#retries).

            On a produce or fetch stream, the error of one request is returned in its response, and the stream stays open. The
            stream ends only if the error concerns all of it, such as `IDLE_STREAM`, `NODE_STOPPING` or an oversized message.

            ## Reasons

            The reasons are grouped by status code. Retry automatically only those that are marked.
            """;

    private static final String METADATA =
            """

            ## Values in `ErrorInfo.metadata`

            | Key | Reasons | Value |
            |---|---|---|
            | `limit` | Those of exceeded limits | The limit. |
            | `log_start`, `high_watermark`, `log_end` | `OFFSET_OUT_OF_RANGE` | The partition's offsets. Readable records end before the high watermark. |
            | `topic`, `partition`, `offset` | `OFFSET_OUT_OF_RANGE`, `STORED_BATCH_CORRUPT` | The first record that a group has missed, or the corrupt batch. |
            | `next_offset`, `corruption` | `STORED_BATCH_CORRUPT` | Where reading can resume, and what is corrupt. |
            | `conflict` | `OFFSET_MISMATCH` | `end_offset_changed`, `key_changed` or `keys_unknown`. |
            | `read_to` | `OFFSET_MISMATCH` | The lowest offset with which the condition would have held. |
            | `leader_hint` | `NOT_LEADER`, `FENCED_LEADER_EPOCH`, `NO_CONTROLLER` | The node ID of the leader or controller, if known. |
            | `epoch` | `NOT_LEADER`, `FENCED_LEADER_EPOCH`, `NOT_COORDINATOR`, `PRODUCER_FENCED` | The latest epoch of the leader or producer. |
            | `producer_id` | `OUT_OF_ORDER_SEQUENCE`, `UNKNOWN_PRODUCER_ID`, `PRODUCER_FENCED` | The producer of the rejected batch. |
            | `expected_sequence`, `actual_sequence` | `OUT_OF_ORDER_SEQUENCE` | The required and the received sequence number. |
            | `isr`, `min_insync_replicas` | `NOT_ENOUGH_REPLICAS` | The current and the required number of in-sync replicas. |
            | `record_index` | `INVALID_RECORD` | The position of the first record that violates its schema, from 0. |
            | `schema_error` | Those of the schema registry | The exact cause, such as `SUBJECT_NOT_FOUND`. |
            | `heap_too_small` | `SCHEMA_REGISTRY_UNAVAILABLE` | `true` if a retry may never succeed for lack of heap. |
            | `unconfirmed` | `SCHEMA_REGISTRY_UNAVAILABLE` | `true` if the registry cannot confirm that it has all schemas. |
            | `denied_resource` | `ACL_DENIED` | `cluster`, `topic`, `group`, `transactional_id` or `user`. |
            | `stored_partitions` | Any | The partitions that stored their part of a `RecordSet` despite the error. |
            | `rejected_partitions` | `FENCED_MEMBER_EPOCH` | A comma-separated list of `TOPIC-PARTITION`. |
            | `credit` | `CREDIT_OVERRUN` | The stream's remaining credit, in bytes. |
            | `earliest`, `latest` | `METADATA_OFFSET_UNAVAILABLE`, `METADATA_OFFSET_NOT_REACHED` | The available metadata offsets. |
            | `stream_idle_ms` | `IDLE_STREAM` | The idle timeout. |
            | `timestamp_ms`, `limit_ms` | `INVALID_TIMESTAMP` | The record's timestamp, and the latest accepted one. |

            ## Errors from the gRPC transport

            These errors have no reason. An unknown method fails with `UNIMPLEMENTED`, and an invalid protobuf message with
            `INTERNAL` or `CANCELLED`. The node closes the stream or the connection if headers exceed 8 KiB (24 KiB with tokens), or
            if concurrent calls exceed `connection.calls.max`. After 500 stream resets in 30 seconds, it sends a GOAWAY.
            """;

    private ErrorsDocGenerator() {}

    static String text() {
        var page = new StringBuilder(INTRODUCTION);
        for (var code : Status.Code.values()) {
            var reasons =
                    Arrays.stream(ErrorReason.values())
                            .filter(reason -> StatusCodes.of(reason) == code)
                            .toList();
            if (!reasons.isEmpty()) {
                page.append("\n### `").append(code.name()).append("`\n\n");
                reasons.forEach(reason -> page.append(item(reason)));
            }
        }
        return page.append(METADATA).toString();
    }

    private static String item(ErrorReason reason) {
        var retry =
                switch (reason.retry()) {
                    case NO -> "";
                    case YES -> " (retry)";
                    case REFRESH, SEQUENCED -> " (retry " + reason.retry().label() + ")";
                };
        return ReferenceText.listItem(
                "`%s`%s: %s %s"
                        .formatted(reason.name(), retry, reason.description(), reason.remedy())
                        .strip());
    }
}
