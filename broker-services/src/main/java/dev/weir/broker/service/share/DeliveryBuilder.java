// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Builds one partition's part of a delivery, by matching the offsets that a session has acquired
/// with the batches that are read from the log.
///
/// Retention or compaction may have removed a record since the group learned of it. Such an offset
/// is reported as a *gap*, which finishes it for good. A gap therefore requires proof: the offset
/// is below the log start offset, or a successful read has passed over it. Any other offset that
/// was not read is given back for a later delivery.
///
/// Not thread-safe.
final class DeliveryBuilder {

    private final ShareResult.Acquisition acquisition;
    private final Predicate<RecordBatch> tryKeep;
    private final long recordCount;
    private final ArrayDeque<AcquiredRange> remaining;
    private final List<ByteBuffer> batches = new ArrayList<>();
    private final List<AcquiredRange> delivered = new ArrayList<>();
    private final List<Acknowledgement> omitted = new ArrayList<>();

    /// @param tryKeep returns whether a batch fits into the response, and counts it if so
    DeliveryBuilder(ShareResult.Acquisition acquisition, Predicate<RecordBatch> tryKeep) {
        this.acquisition = acquisition;
        this.tryKeep = tryKeep;
        this.remaining = new ArrayDeque<>(acquisition.ranges());
        this.recordCount = remaining.stream().mapToLong(DeliveryBuilder::length).sum();
    }

    private static long length(AcquiredRange range) {
        return range.lastOffset() - range.firstOffset() + 1;
    }

    boolean isComplete() {
        return remaining.isEmpty();
    }

    /// Returns the offset to read next, or `Long.MAX_VALUE` if there is none.
    long nextOffset() {
        return isComplete() ? Long.MAX_VALUE : remaining.element().firstOffset();
    }

    /// Estimates the size of the consecutive records from [#nextOffset], which must exist.
    long nextRangeBytes() {
        return length(remaining.element()) * acquisition.sizeBytes() / recordCount;
    }

    /// Adds a read that started at or below [#nextOffset], and returns whether that has advanced.
    boolean add(PartitionBatches read) {
        // In another leader epoch, the same offsets may belong to other records.
        if (read.leaderEpoch() != acquisition.leaderEpoch()) {
            return false;
        }
        long startOffset = nextOffset();
        takeBelow(read.logStartOffset(), this::omitAsGap);
        for (var batch : read.batches()) {
            boolean hasRecords = !batch.isControl() && batch.recordCount() > 0;
            takeBelow(hasRecords ? batch.baseOffset() : batch.nextOffset(), this::omitAsGap);
            if (nextOffset() < batch.nextOffset()) {
                if (!tryKeep.test(batch)) {
                    break;
                }
                batches.add(batch.bytes());
                takeBelow(batch.nextOffset(), this::deliver);
            }
            if (isComplete()) {
                break;
            }
        }
        return nextOffset() > startOffset;
    }

    /// Gives back the records that were not read, to be available again after `delayMs`.
    void giveUp(int delayMs) {
        giveUpBelow(Long.MAX_VALUE, delayMs);
    }

    /// Like [#giveUp], for only the records below `endOffset`.
    void giveUpBelow(long endOffset, int delayMs) {
        takeBelow(endOffset, range -> omit(range, Acknowledgement.Type.UNDELIVERED, delayMs));
    }

    Optional<ShareSession.Delivery> delivery(String topic) {
        return delivered.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new ShareSession.Delivery(
                                topic,
                                acquisition.partition(),
                                batches,
                                delivered,
                                acquisition.pollSequence()));
    }

    /// Returns the acknowledgements for the records that are not in the delivery.
    List<Acknowledgement> omitted() {
        return omitted;
    }

    private void takeBelow(long endOffset, Consumer<AcquiredRange> receiver) {
        while (nextOffset() < endOffset) {
            var range = remaining.remove();
            if (range.lastOffset() >= endOffset) {
                remaining.addFirst(range.withBounds(endOffset, range.lastOffset()));
                range = range.withBounds(range.firstOffset(), endOffset - 1);
            }
            receiver.accept(range);
        }
    }

    private void deliver(AcquiredRange range) {
        boolean continuesLast = !delivered.isEmpty() && delivered.getLast().isContinuedBy(range);
        long firstOffset = (continuesLast ? delivered.removeLast() : range).firstOffset();
        delivered.add(range.withBounds(firstOffset, range.lastOffset()));
    }

    private void omitAsGap(AcquiredRange range) {
        omit(range, Acknowledgement.Type.GAP, Acknowledgement.DEFAULT_DELAY);
    }

    private void omit(AcquiredRange range, Acknowledgement.Type type, int delayMs) {
        omitted.add(
                new Acknowledgement(
                        acquisition.partition(),
                        range.firstOffset(),
                        range.lastOffset(),
                        type,
                        range.deliveryCount(),
                        delayMs,
                        ""));
    }
}
