// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.broker.foundation.net.StatusCodes;

/// Generates `docs/reference/errors.md` from [ErrorReason] and [StatusCodes].
final class ErrorsDocGenerator {

    private ErrorsDocGenerator() {}

    static String text() {
        var page = new StringBuilder();
        page.append(
                """
                # Errors

                This page lists the errors of Weir's gRPC API, what to do about each, and whether a client can retry. It is generated
                from `ErrorReason` in the code, and a test keeps it up to date.

                ## Error format

                Every error is a `google.rpc.Status`. It has a gRPC status code, a one-line message that states the cause and the
                remedy, and these machine-readable details:

                - `ErrorInfo{domain: "weir", reason, metadata}` is always present. Handle an error by its `reason`. If your application
                  does not recognize the reason, use the status code.
                - `RetryInfo{retry_delay}` is present if the same call may succeed later. Wait at least this long before you retry.
                - `BadRequest{field_violations}` names the invalid fields of a request.
                - `QuotaFailure{violations}` names the limits that a request exceeded.

                A failed call also has the reason in its `weir-reason` trailer, and any retry delay in its `weir-retry-after-ms`
                trailer. Both are plain text, so you can read them without the `google.rpc` message classes:

                ```
                Python   dict(error.trailing_metadata() or ()).get("weir-reason")
                Node     error.metadata.get("weir-reason")[0]
                Go       trailer.Get("weir-reason")            // pass grpc.Trailer(&trailer) as a call option
                Java     Status.trailersFromThrowable(e)
                             .get(io.grpc.Metadata.Key.of("weir-reason", io.grpc.Metadata.ASCII_STRING_MARSHALLER))
                ```

                ## Errors on streams

                A unary call ends with the error as its status. On a produce or fetch stream, the error of one request is returned in
                its response (`ProduceResponse.error` or `FetchResponse.error`), and the stream stays open. Only these errors end the
                stream itself:

                - `IDLE_STREAM` and `NODE_STOPPING`.
                - An error that rejects the stream when it is opened, such as `NODE_NOT_READY`, `NODE_OVERLOADED` or `WRONG_CLUSTER`.
                - `INVALID_REQUEST`, if the node cannot tell which request on the stream caused the error.
                - `MESSAGE_TOO_LARGE`, if a message exceeds `grpc.max.message.bytes` or has too many fields and list elements.

                ## When to retry

                The Retry column below shows whether an application can retry a request automatically.

                The records of a failed produce request may have been stored in two cases: the error is `OUTCOME_UNKNOWN`, or the call
                ended without a response. If the request has a sequence number (see the [protocol reference](protocol.md)), a retry is
                safe and returns the original result. Without a sequence number, a retry may store the records twice.

                ### Statuses from a proxy or the transport

                A failed call without a `weir-reason` trailer got its status from a proxy or from gRPC itself. **Its outcome is
                unknown**, because the node may have processed the request. On a stream, this applies to each request without a
                response. Weir's Java client (`RetryPolicy`), the `weir` command and the examples follow one rule:

                1. Do not retry if you have cancelled the call, or if your own deadline has passed.
                2. After `UNAVAILABLE`, `CANCELLED`, `INTERNAL`, `UNKNOWN` or `DEADLINE_EXCEEDED`, repeat a read or an
                   [idempotent call](#idempotent-calls). Use exponential backoff, and another address if you have one.
                3. Do not repeat any other call automatically. Report that its outcome is unknown, or check the current state first.

                | Event | Usual status | Retry |
                |---|---|---|
                | A refused or lost connection, GOAWAY, or RST_STREAM with `REFUSED_STREAM` | `UNAVAILABLE` | yes |
                | RST_STREAM with `CANCEL`, for example after a proxy's idle timeout | `CANCELLED` | yes |
                | RST_STREAM or GOAWAY with a code such as `INTERNAL_ERROR` or `PROTOCOL_ERROR` | `INTERNAL` | yes |
                | A truncated message, or a response without trailers | `INTERNAL` or `UNKNOWN` | yes |
                | HTTP 429, 502, 503 or 504 | `UNAVAILABLE` | yes |
                | Another HTTP response that is not gRPC, such as 400, 413 or 500 with an HTML page | `INTERNAL` or `UNKNOWN` | yes |
                | The timeout of a proxy or of one attempt | `DEADLINE_EXCEEDED` | yes |
                | RST_STREAM or GOAWAY with `ENHANCE_YOUR_CALM` | `RESOURCE_EXHAUSTED` | optional |
                | HTTP 404, for example while a proxy has no route | `UNIMPLEMENTED` | optional |
                | HTTP 401 or 403, or RST_STREAM with `INADEQUATE_SECURITY` | `UNAUTHENTICATED` or `PERMISSION_DENIED` | no |

                Only the status message distinguishes the two optional cases from permanent errors. The Java client retries both, but
                HTTP 404 only after it has reached the cluster once.

                ### Idempotent calls

                | Calls | Repeat after an unknown outcome |
                |---|---|
                | Calls that change nothing, including those with `validate_only` | Yes. |
                | `Fetch`, `WatchMetadata`, `Consume`, `Join` | Yes. Open a new stream, with your last offset or member id if it takes one. |
                | `Produce`, `Append` | Only with the same sequence number. |
                | `InitProducer` | Yes. |
                | `Transact` | First [determine the outcome](protocol.md#recovering-from-a-broken-transact-stream) of a commit. |
                | `AlterVoters`, `ReplaceVoter`, `AcknowledgeLoss`, `AttachRemoteLog`, `FinalizeUpgrade`, `ReassignPartitions`, `ChangeReplicationFactor`, `BalanceCluster`, `DecommissionNode`, `BlockUsers`, `UnblockUsers`, `CreateAcls`, `AlterQuotas` | Yes. |
                | `SetPassword` | Yes, unless you change your own password. |
                | All other changes, such as `CreateTopic`, `DeleteRecords` and `AbortTransaction` | No. A second call could fail because of the first, or affect newer data. |

                ### Streams that end with OK

                A stream that ends with `OK` has done what was asked. An idle timeout, a shutdown or expired credentials end it with an
                error instead.

                | Stream | Meaning of `OK` |
                |---|---|
                | `Produce` | You have half-closed the stream, and every request was processed. Check each response for an `error`. |
                | `Fetch` | You have half-closed the stream, which ends all subscriptions at once. Keep it open to receive records, or use `Read`. |
                | `Consume` | You have half-closed the stream or, with `until_end`, have read to the end. See the [protocol reference](protocol.md). |
                | `Join` | You have half-closed the stream or left the group. The first `join` and each `commit` have a response, and a `leave` has taken effect. |
                | `Transact` | You have half-closed the stream, and each `commit` and `abort` has a response. If `write` or `offsets` requests follow the last of them, the stream ends with `TRANSACTION_ABORTED` instead. |
                | `WatchMetadata` | A watch never ends with `OK`. |

                ## Error reasons

                | Reason | gRPC code | Description | What to do | Retry |
                |---|---|---|---|---|
                """);
        for (var reason : ErrorReason.values()) {
            page.append(
                    "| `%s` | `%s` | %s | %s | %s |\n"
                            .formatted(
                                    reason.name(),
                                    StatusCodes.of(reason).name(),
                                    reason.description(),
                                    reason.remedy(),
                                    reason.retry().label()));
        }
        page.append(
                """

                ## Values in `ErrorInfo.metadata`

                Some errors carry additional values in the `metadata` map of `ErrorInfo`.

                | Key | Reasons | Value |
                |---|---|---|
                | `limit` | `MESSAGE_TOO_LARGE`, `SUBSCRIPTION_LIMIT`, `DECOMPRESSED_SIZE_EXCEEDED`; `PARTITION_LIMIT`, unless the controller reported it | The limit that was exceeded. |
                | `log_start`, `high_watermark` | `OFFSET_OUT_OF_RANGE` | The log start offset (inclusive) and the high watermark (exclusive), which bound the readable records. |
                | `topic`, `partition`, `offset` | `OFFSET_OUT_OF_RANGE`, for a group whose unread records were removed | The partition, and the first offset that is lost. The range ends before `log_start`. |
                | `log_end` | `OFFSET_OUT_OF_RANGE`, for a batch that is copied with its original offsets or has a condition | The log end offset, at which the next batch must start. |
                | `heap_too_small` | `SCHEMA_REGISTRY_UNAVAILABLE`, for lack of memory | `true` if the work needs so much of the node's heap that a retry may never succeed. |
                | `conflict` | `OFFSET_MISMATCH` | `end_offset_changed`, `key_changed`, or `keys_unknown` if the leader does not know the keys since the condition's offset. |
                | `read_to` | `OFFSET_MISMATCH` | The lowest offset with which the condition would have held: the log end offset, the offset after the record with the same key, or the first offset whose key is known. |
                | `leader_hint` | `NOT_LEADER`, `FENCED_LEADER_EPOCH`, `NO_CONTROLLER` | The node ID of the partition leader or the controller, if it is known. |
                | `epoch` | `NOT_LEADER`, `FENCED_LEADER_EPOCH` | The latest leader epoch that is known to this node. |
                | `epoch` | `NOT_COORDINATOR` | The latest leader epoch of the group's partition of `__consumer_offsets`, if it is known. |
                | `epoch` | `PRODUCER_FENCED` | The producer's latest epoch. |
                | `producer_id` | `OUT_OF_ORDER_SEQUENCE`, `UNKNOWN_PRODUCER_ID`; `PRODUCER_FENCED`, for a batch | The producer ID of the rejected batch. |
                | `expected_sequence`, `actual_sequence` | `OUT_OF_ORDER_SEQUENCE` | The sequence number that the next new batch must have, and the one that was received. |
                | `isr`, `min_insync_replicas` | `NOT_ENOUGH_REPLICAS` | The current and the required number of in-sync replicas. |
                | `record_index` | `INVALID_RECORD`, for a schema violation | The position of the first invalid record in its batch or `RecordSet`, from 0. |
                | `schema_error` | Any reason for which the schema registry rejects a request | The exact cause, such as `SUBJECT_NOT_FOUND` or `REFERENCE_EXISTS`. |
                | `unconfirmed` | `SCHEMA_REGISTRY_UNAVAILABLE` | `true` if the registry's coordinator cannot confirm with other nodes that it has all schemas. |
                | `denied_resource` | `ACL_DENIED` | The type of the resource: `cluster`, `topic`, `group`, `transactional_id` or `user`. |
                | `stored_partitions` | Any reason, for a `RecordSet` whose records went to several partitions | The partitions that stored their records despite the error. |
                | `rejected_partitions` | `FENCED_MEMBER_EPOCH` | The partitions whose offsets were not committed, as a comma-separated list of `TOPIC-PARTITION`. |
                | `topic`, `partition` | `STORED_BATCH_CORRUPT` | The topic name and the number of the corrupt partition. |
                | `offset` | `STORED_BATCH_CORRUPT`, for a read | The offset of the corrupt batch. |
                | `next_offset` | `STORED_BATCH_CORRUPT`, for a read | The offset at which reading can resume, if it is known. |
                | `corruption` | `STORED_BATCH_CORRUPT`, for a read | A description of the corruption. |
                | `credit` | `CREDIT_OVERRUN` | The flow-control credit that the stream had left, in bytes. |
                | `earliest`, `latest` | `METADATA_OFFSET_UNAVAILABLE` | The range of metadata offsets that are available. |
                | `latest` | `METADATA_OFFSET_NOT_REACHED` | The latest metadata offset that the node has applied. |
                | `stream_idle_ms` | `IDLE_STREAM` | The time without activity after which a stream is closed, in milliseconds. |
                | `timestamp_ms`, `limit_ms` | `INVALID_TIMESTAMP`, for a timestamp too far in the future | The record's timestamp, and the latest timestamp that is currently accepted. |

                ## Errors from the gRPC transport

                The gRPC transport rejects the following input itself. These errors have no `ErrorInfo` and no `weir-reason` trailer.

                | Input | Result |
                |---|---|
                | A message larger than `grpc.max.message.bytes` that arrives while the call's credentials are being checked | The call may end with `RESOURCE_EXHAUSTED` instead of `MESSAGE_TOO_LARGE`. |
                | An unknown service or method | The call ends with `UNIMPLEMENTED`. |
                | Bytes that are not a valid protobuf message | The call ends with `INTERNAL` or `CANCELLED`. |
                | Headers larger than 8 KiB, or 24 KiB if tokens are enabled | The stream or the connection is closed. |
                | More concurrent calls on one connection than `connection.calls.max` (default 256) | The stream or the connection is closed. |
                | 500 HTTP/2 stream resets on one connection in 30 seconds | The node sends a GOAWAY. Open calls continue, and new ones need a new connection. |
                """);
        return page.toString();
    }
}
