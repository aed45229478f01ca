// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.ConditionalRecords;
import dev.weir.api.v1.LastReadRecord;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.replica.core.produce.ProduceCondition;

/// Converts the condition of an append from and to its gRPC message. Stateless.
///
/// The message also contains the records. A node that does not know conditions therefore finds no
/// records, and cannot store them without the check.
public final class ProduceConditionMessages {

    private ProduceConditionMessages() {}

    /// Returns the condition of a message.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is missing, unknown or out of range
    public static ProduceCondition decode(ConditionalRecords message) {
        var kind =
                switch (message.getConditionCase()) {
                    case EXPECTED_END_OFFSET -> ProduceCondition.Kind.END_OFFSET;
                    case KEY_UNCHANGED_SINCE -> ProduceCondition.Kind.KEY_UNCHANGED;
                    case CONDITION_NOT_SET ->
                            throw invalid(
                                    "condition",
                                    "must be expected_end_offset or key_unchanged_since");
                };
        long offset =
                message.hasExpectedEndOffset()
                        ? message.getExpectedEndOffset()
                        : message.getKeyUnchangedSince();
        if (offset < 0) {
            throw invalid("condition", "must be an offset of 0 or more, not " + offset);
        }
        if (!message.hasLastRead()) {
            return new ProduceCondition(kind, offset, null);
        }
        var last = message.getLastRead();
        if (last.getOffset() < 0 || last.getOffset() >= offset) {
            throw invalid(
                    "last_read.offset",
                    "must be 0 or more and below " + offset + ", not " + last.getOffset());
        }
        return new ProduceCondition(
                kind,
                offset,
                new ProduceCondition.LastRead(last.getOffset(), last.getLeaderEpoch()));
    }

    static ConditionalRecords encode(ProduceCondition condition, ByteString batch) {
        var message = ConditionalRecords.newBuilder().setRecordBatch(batch);
        var last = condition.lastRead();
        if (last != null) {
            message.setLastRead(
                    LastReadRecord.newBuilder()
                            .setOffset(last.offset())
                            .setLeaderEpoch(last.leaderEpoch()));
        }
        return switch (condition.kind()) {
            case END_OFFSET -> message.setExpectedEndOffset(condition.offset()).build();
            case KEY_UNCHANGED -> message.setKeyUnchangedSince(condition.offset()).build();
        };
    }

    private static ApiException invalid(String field, String description) {
        return new ApiException(ApiError.badField("conditional." + field, description));
    }
}
