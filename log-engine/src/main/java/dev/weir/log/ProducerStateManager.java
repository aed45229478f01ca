// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.LogMetadataFileWriter;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Owns the producer state at the end of one log: the producers and their open transactions, the
/// index of aborted transactions, their charge to the node's budget, and the snapshots that wait
/// for a flush. [SegmentedLog] reports appends, flushes and truncations to it.
///
/// The log's writer calls all methods, except for those that are marked thread-safe.
final class ProducerStateManager {

    private final PartitionFiles files;
    private final LogStartState start;
    private final RecentProducerStates recentProducers = new RecentProducerStates();
    private final ProducerStateAccounting accounting;

    private volatile AbortedIndex aborted;

    /// Volatile because a truncation replaces it, and may do so on another thread than the one that
    /// asks for the last stable offset.
    private volatile ProducerStates producers;

    /// The corruption because of which the producer state may be wrong.
    private Optional<LogException> unverifiedBatch;

    /// The producer snapshots that no completed flush has written yet. The list is immutable.
    private List<LogMetadataFileWriter.ProducerSnapshot> pendingSnapshots = List.of();

    /// The bytes appended since the last producer snapshot, or since the log was opened.
    private long bytesSinceSnapshot;

    /// @param recovered the state at the end of the recovered log
    ProducerStateManager(
            PartitionFiles files, LogStartState start, ProducerStateReplay.Result recovered) {
        this.files = files;
        this.start = start;
        this.producers = recovered.states();
        this.unverifiedBatch = recovered.unverified();
        this.accounting = new ProducerStateAccounting(start, recentProducers);
        this.aborted = producers.aborted();
    }

    /// Returns the producer state at the log end. The caller must not modify it.
    ProducerStates states() {
        return producers;
    }

    /// Returns the aborted transactions whose markers are below the end offset. Thread-safe.
    AbortedIndex aborted() {
        return aborted;
    }

    /// Returns the corruption because of which the state may be wrong, if any.
    Optional<LogException> unverifiedBatch() {
        return unverifiedBatch;
    }

    // The node's budget

    void limit(ProducerStateBudget budget, long nowMs) {
        accounting.begin(budget, producers, nowMs);
    }

    boolean admit(ProducerOwner writer, long producerId, boolean isTransactional, long nowMs) {
        return accounting.admit(producers, writer, producerId, isTransactional, nowMs);
    }

    void evict(long nowMs) {
        producers.expireDropped(nowMs);
        accounting.evict(nowMs);
    }

    /// Returns the state's share of the budget.
    void close() {
        producers.detach();
    }

    // Appending

    /// Applies a batch that has been written. [#onAppended] must follow the last one of an append.
    ///
    /// @param bufferIndex the index of the batch's buffer within the append
    void onBatch(
            RecordBatch batch, ProducerStateAccounting.Origin origin, int bufferIndex, long nowMs) {
        ProducerStateReplay.apply(producers, batch, nowMs);
        accounting.onBatch(producers, batch, origin, bufferIndex);
    }

    /// Ends an append, and publishes the transactions that it has aborted.
    void onAppended(int bytes, long nowMs) {
        accounting.evict(nowMs);
        bytesSinceSnapshot += bytes;
        if (producers.hasTransactions()) {
            aborted = producers.aborted();
            recentProducers.onAppend(producers, bytes);
        }
    }

    // Snapshots

    /// Returns whether a full segment gets a producer snapshot when the log rolls.
    ///
    /// It normally does. With more than 10,000 producers, however, a snapshot can be larger than
    /// the batches whose replay it saves. Such a log writes one only when the batches since the
    /// last snapshot take about as many bytes as a snapshot, and no other snapshot is pending. A
    /// compacted log always writes one, because a replay cannot restore what compaction removed.
    boolean isSnapshotDue(boolean isCompacted) {
        int count = producers.size();
        return count <= ProducerStates.DEFAULT_MAX_PRODUCERS
                || isCompacted
                || (bytesSinceSnapshot >= (long) count * RecordBatchFormat.HEADER_BYTES
                        && pendingSnapshots.isEmpty());
    }

    /// Captures the producer state at the log end for the next flush to write. A large snapshot
    /// replaces the pending ones, so that they do not fill the heap.
    void addPendingSnapshot(long endOffset) {
        boolean isLarge = producers.size() > ProducerStates.DEFAULT_MAX_PRODUCERS;
        bytesSinceSnapshot = 0;
        var updated = new ArrayList<>(pendingSnapshots);
        updated.removeIf(snapshot -> isLarge || snapshot.offset() == endOffset);
        updated.add(new LogMetadataFileWriter.ProducerSnapshot(endOffset, producers));
        pendingSnapshots = List.copyOf(updated);
    }

    /// Returns the snapshots that the next flush must write, as an immutable list.
    List<LogMetadataFileWriter.ProducerSnapshot> pendingSnapshots() {
        return pendingSnapshots;
    }

    void onSnapshotsWritten(List<LogMetadataFileWriter.ProducerSnapshot> written) {
        pendingSnapshots =
                pendingSnapshots.stream().filter(snapshot -> !written.contains(snapshot)).toList();
    }

    // Truncating

    /// Drops the pending snapshots and the copies above an offset, at the start of a truncation or
    /// reset.
    void dropSnapshotsAbove(long endOffset) {
        pendingSnapshots =
                pendingSnapshots.stream()
                        .filter(snapshot -> snapshot.offset() <= endOffset)
                        .toList();
        recentProducers.truncateTo(endOffset);
    }

    /// Restores the state at the new end of a truncated log. May replay batches, and so block on
    /// disk I/O.
    ///
    /// @param isRetry whether an earlier attempt may have changed the state in part
    void truncateTo(long endOffset, List<LogSegment> segments, boolean isRetry, long nowMs) {
        if (isRetry
                || producers.truncateTo(endOffset)
                        == ProducerStates.TruncationResult.REBUILD_NEEDED) {
            var replayed =
                    new ProducerStateReplay(files, segments, endOffset, nowMs)
                            .run(start.producers(), recentProducers.latest());
            replace(replayed.states());
            unverifiedBatch = unverifiedBatch.or(replayed::unverified);
            accounting.attach(producers);
        }
    }

    /// Replaces the state at both ends of an emptied log, and returns its snapshot.
    LogMetadataFileWriter.ProducerSnapshot resetTo(ProducerStates replacement) {
        replace(replacement);
        unverifiedBatch = Optional.empty();
        var snapshot =
                new LogMetadataFileWriter.ProducerSnapshot(
                        replacement.mapEndOffset(), replacement.encodeSnapshot());
        start.beginReset(replacement);
        accounting.attach(replacement);
        return snapshot;
    }

    private void replace(ProducerStates replacement) {
        producers.detach();
        producers = replacement;
        aborted = replacement.aborted();
    }

    // The index of aborted transactions

    /// Forgets the aborted transactions that end below the durable log start offset.
    void onLogStartCheckpointed(long startOffset) {
        producers.onLogStartAdvanced(startOffset);
        publishTrimmedIndex();
    }

    /// Forgets the aborted transactions that end below the end of a completed compaction pass.
    void onCompacted(long cleanedEndOffset) {
        producers.onCompacted(cleanedEndOffset);
        publishTrimmedIndex();
    }

    /// Replaces the corrupt chunks of the aborted index that the scrubber has rebuilt.
    void installRebuiltChunks() {
        if (aborted.isCorrupt()) {
            producers.installRebuiltChunks();
            // The copies refer to the corrupt chunks.
            recentProducers.truncateTo(0);
            aborted = producers.aborted();
        }
    }

    private void publishTrimmedIndex() {
        if (producers.aborted().chunks().size() < aborted.chunks().size()) {
            // The copies refer to chunks whose files will be deleted.
            recentProducers.truncateTo(0);
        }
        aborted = producers.aborted();
    }
}
