// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.segment.LogSlice;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/// Reads batches from a partition's other replicas, to serve or repair data that is corrupt on this
/// node. Clients get batches only from in-sync replicas. A repair can use any replica, because it
/// verifies the copy against the local checksums.
///
/// Thread-safe.
final class RepairSource {

    private final TopicIdPartition partition;
    private final ReplicaLinks links;
    private final Supplier<ReplicaStateSnapshot> view;

    RepairSource(
            TopicIdPartition partition, ReplicaLinks links, Supplier<ReplicaStateSnapshot> view) {
        this.partition = partition;
        this.links = links;
        this.view = view;
    }

    /// Returns whether the ISR contains another replica.
    boolean hasOtherReplicas() {
        return !candidateReplicas().isEmpty();
    }

    /// Returns whether deleted records that are still stored need and can get a repair. No client
    /// reads them, but a leader pushes them to a replica that is catching up.
    boolean repairsDeletedRecords() {
        var state = view.get();
        return state.role() instanceof ReplicaRole.Leader
                && state.deletedEndOffset() > 0
                && !state.isr().containsAll(state.replicas())
                && hasOtherReplicas();
    }

    /// Returns the other in-sync replicas. The leader comes first, because it is the most up to
    /// date.
    private ArrayDeque<Integer> candidateReplicas() {
        var state = view.get();
        var candidates = new ArrayDeque<>(state.isr());
        if (candidates.remove(state.role().leaderId())) {
            candidates.addFirst(state.role().leaderId());
        }
        candidates.remove(state.nodeId());
        return candidates;
    }

    /// Reads committed batches, starting with the one that contains `offset`.
    ///
    /// @param endOffset the exclusive limit; no returned batch extends beyond it
    /// @param isolation with `READ_COMMITTED`, the other replica removes the aborted batches. This
    ///   replica cannot, because its compaction may have dropped their index entries.
    /// @return a future that fails if no replica can serve the batches now
    CompletableFuture<LogSlice> read(
            long offset, int maxBytes, long endOffset, IsolationLevel isolation) {
        return readFromNext(candidateReplicas(), offset, maxBytes, endOffset, isolation);
    }

    private CompletableFuture<LogSlice> readFromNext(
            Queue<Integer> candidates,
            long offset,
            int maxBytes,
            long endOffset,
            IsolationLevel isolation) {
        var next = candidates.poll();
        if (next == null) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException(
                            "no other in-sync replica could serve offset " + offset));
        }
        return links.readFromReplica(next, partition, offset, maxBytes, isolation)
                .thenApply(batches -> validate(batches, offset, endOffset))
                .exceptionallyCompose(
                        _ -> readFromNext(candidates, offset, maxBytes, endOffset, isolation));
    }

    private static LogSlice validate(ByteBuffer response, long offset, long endOffset) {
        var batches = response.slice();
        var baseOffset = -1L;
        var nextOffset = 0L;
        var end = 0;
        while (end < batches.limit()
                && BatchValidator.checkStored(batches, end, batches.limit() - end)
                        instanceof BatchValidationResult.Valid(var batch)
                && batch.baseOffset() >= nextOffset
                && batch.nextOffset() <= endOffset) {
            baseOffset = baseOffset < 0 ? batch.baseOffset() : baseOffset;
            nextOffset = batch.nextOffset();
            end += batch.sizeBytes();
        }
        if (nextOffset <= offset) {
            throw new IllegalStateException(
                    "the replica's response has no valid batch for offset " + offset);
        }
        return new HeapLogSlice(batches.slice(0, end), baseOffset, nextOffset);
    }

    /// Returns the sources for one scan. The first reads from any in-sync replica that responds.
    ///
    /// The replicas outside the ISR come last. A leader cannot push a corrupt range, so they may be
    /// unable to join the ISR until it is repaired.
    ///
    /// @param isCompacted whether the first in-sync replica may have replaced the original batches,
    ///   so that each of the others is worth asking too
    List<LogScrubber.RepairReader> repairReaders(boolean isCompacted) {
        var readers = new ArrayList<LogScrubber.RepairReader>();
        readers.add((offset, maxBytes) -> readInSync(candidateReplicas(), offset, maxBytes));
        if (isCompacted) {
            candidateReplicas().stream().skip(1).map(this::readerOf).forEach(readers::add);
        }
        if (repairsDeletedRecords()) {
            candidateReplicas().stream().map(StoredBatchReader::new).forEach(readers::add);
        }
        var state = view.get();
        state.replicas().stream()
                .filter(nodeId -> nodeId != state.nodeId() && !state.isr().contains(nodeId))
                .map(StoredBatchReader::new)
                .forEach(readers::add);
        return readers;
    }

    /// Reads whatever a replica stores, which may be deleted or, outside the ISR, have diverged.
    private final class StoredBatchReader implements LogScrubber.RepairReader {

        private final int nodeId;

        StoredBatchReader(int nodeId) {
            this.nodeId = nodeId;
        }

        @Override
        public Optional<ByteBuffer> read(long offset, int maxBytes) {
            return links.readStoredBatches(nodeId, partition, offset, maxBytes)
                    .handle((batches, _) -> Optional.ofNullable(batches))
                    .join();
        }

        @Override
        public boolean isAuthoritative() {
            return false;
        }
    }

    private LogScrubber.RepairReader readerOf(int nodeId) {
        return (offset, maxBytes) ->
                readInSync(new ArrayDeque<>(List.of(nodeId)), offset, maxBytes);
    }

    /// Blocks until a candidate has returned the batches or all have failed.
    private Optional<ByteBuffer> readInSync(Queue<Integer> candidates, long offset, int maxBytes) {
        try {
            // A repair restores the stored bytes, including those of aborted transactions.
            var slice =
                    readFromNext(
                            candidates,
                            offset,
                            maxBytes,
                            Long.MAX_VALUE,
                            IsolationLevel.READ_UNCOMMITTED);
            return Optional.of(slice.join().buffer());
        } catch (CompletionException _) {
            return Optional.empty();
        }
    }
}
