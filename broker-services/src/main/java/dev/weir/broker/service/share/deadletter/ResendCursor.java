// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;

import java.util.OptionalInt;

/// Reads one partition of a dead-letter topic for a step of resending, and decides whether the
/// position that the group has stored for it is still valid.
///
/// An unclean election can replace letters that were resent by new ones at the same offsets. A
/// position therefore includes the leader epoch of the last batch that was read. If the epoch
/// differs or is unknown, resending starts at the first letter again, which repeats letters but
/// skips none.
///
/// The check holds only for the log of one leader, so methods fail with `NO_LEADER` if the leader
/// changes during the step. They block like those of [RecordTransfer]. Not thread-safe.
final class ResendCursor {

    private final RecordTransfer transfer;
    private final TopicIdPartition partition;
    private final ReadBounds bounds;

    ResendCursor(RecordTransfer transfer, TopicIdPartition partition) {
        this.transfer = transfer;
        this.partition = partition;
        this.bounds = transfer.bounds(partition);
    }

    TopicIdPartition partition() {
        return partition;
    }

    /// Returns the high watermark at the start of the step.
    long endOffset() {
        return bounds.highWatermark();
    }

    /// Returns the position that a description of the group has for this partition.
    ResendPosition storedPosition(ShareGroupDetails details) {
        return details.group().resendOffsets().getOrDefault(partition, ResendPosition.NONE);
    }

    /// Returns the offset below which all letters are known to have been resent or deleted.
    long startOffset(ResendPosition stored) {
        return stored.isValid(this::epochAt) ? stored.offset() : bounds.logStartOffset();
    }

    /// See [RecordTransfer#read].
    RecordTransfer.Range read(long offset, int maxRecords) {
        var range = transfer.read(partition, offset, maxRecords);
        range.leaderEpoch().ifPresent(this::requireSameLeader);
        return range;
    }

    /// Returns the position to store when the letters below `offset`, at least 1, have been resent.
    ResendPosition positionAt(long offset) {
        return new ResendPosition(offset, epochAt(offset - 1));
    }

    private OptionalInt epochAt(long offset) {
        var read = transfer.readBatch(partition, offset);
        requireSameLeader(read.leaderEpoch());
        return read.firstBatchEpoch();
    }

    private void requireSameLeader(int leaderEpoch) {
        if (leaderEpoch != bounds.leaderEpoch()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NO_LEADER,
                            "the leader of partition %d of the dead-letter topic has changed; retry"
                                    .formatted(partition.partition())));
        }
    }
}
