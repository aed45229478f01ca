// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// Finds the next record that a consumer would receive at its committed offset. The age of that
/// record is the consumer's time lag.
///
/// Many applications commit the last record's offset plus one. Transaction markers, aborted records
/// and gaps left by compaction can follow there. No consumer of committed records receives them, so
/// the search skips them. One search reads a limited number of batches, and the next one for the
/// same position resumes where it stopped.
///
/// A search that reaches the remote tier continues in the [RemoteSearchQueue].
///
/// Thread-safe; never blocks.
public final class UnreadRecordFinder {

    private static final int MAX_BATCHES = 128;

    /// Includes the leader epoch, because an unclean election can replace the skipped records.
    private record Search(RecordPosition start, int leaderEpoch) {}

    private final PartitionRegistry partitions;
    private final RemoteSearchQueue remoteSearches = new RemoteSearchQueue();

    /// The offset that each search has reached, least recently used first.
    @GuardedBy("this")
    private final SequencedMap<Search, Long> progress = new LinkedHashMap<>(16, 0.75f, true);

    public UnreadRecordFinder(PartitionRegistry partitions) {
        this.partitions = partitions;
    }

    /// Returns the record's timestamp in epoch milliseconds, or [GroupLag#NO_UNREAD_RECORD]. The
    /// result is 0 if it is unknown or this node does not lead the partition. Never fails.
    CompletableFuture<Long> timestampMs(RecordPosition position) {
        var partition =
                partitions.find(position.partition()).filter(Partition::isLeader).orElse(null);
        if (partition == null) {
            return completedFuture(0L);
        }
        var search = new Search(position, partition.status().leaderEpoch());
        return resume(partition, search, MAX_BATCHES, false).exceptionally(_ -> 0L);
    }

    private CompletableFuture<Long> resume(
            Partition partition, Search search, int maxBatches, boolean mayDownload) {
        long offset = offsetOf(search);
        if (offset >= partition.status().lastStableOffset()) {
            // The caller has seen offsets after the start. If this leader has not, it is new.
            return completedFuture(offset > search.start.offset() ? GroupLag.NO_UNREAD_RECORD : 0L);
        }
        if (maxBatches == 0) {
            return completedFuture(0L);
        }
        LongFunction<CompletableFuture<Long>> skipTo =
                next -> {
                    advance(search, next);
                    return resume(partition, search, maxBatches - 1, mayDownload);
                };
        if (mayDownload) {
            return partition
                    .contentAt(offset, ResourceOwner.SYSTEM)
                    .thenCompose(content -> evaluate(content, skipTo));
        }
        Supplier<CompletableFuture<Long>> download =
                () -> resume(partition, search, maxBatches, true);
        return partition
                .contentAt(offset)
                .thenCompose(
                        content ->
                                content instanceof OffsetInspection.Remote
                                        ? remoteSearches.submit(download)
                                        : evaluate(content, skipTo));
    }

    private static CompletableFuture<Long> evaluate(
            OffsetInspection content, LongFunction<CompletableFuture<Long>> skipTo) {
        return switch (content) {
            case OffsetInspection.Stored(_, long timeMs) -> completedFuture(Math.max(0, timeMs));
            case OffsetInspection.Undecodable(var batch) ->
                    completedFuture(Math.max(0, batch.maxTimestampMs()));
            // Records of other producers can lie between an aborted batch and its marker.
            case OffsetInspection.Aborted(var batch, _, _) -> skipTo.apply(batch.lastOffset() + 1);
            case OffsetInspection.Control(var batch) -> skipTo.apply(batch.lastOffset() + 1);
            case OffsetInspection.Compacted(long nextOffset) -> skipTo.apply(nextOffset);
            case OffsetInspection.Removed(long startOffset) -> skipTo.apply(startOffset);
            default -> completedFuture(0L);
        };
    }

    private synchronized long offsetOf(Search search) {
        return progress.getOrDefault(search, search.start.offset());
    }

    private synchronized void advance(Search search, long offset) {
        progress.merge(search, offset, Math::max);
        if (progress.size() > ClusterStatus.MAX_POSITIONS) {
            progress.pollFirstEntry();
        }
    }
}
