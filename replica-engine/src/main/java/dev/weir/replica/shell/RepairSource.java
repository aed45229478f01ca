// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogSlice;
import dev.weir.log.recovery.LogScrub;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.ReplicaStateSnapshot;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/// What other replicas in sync have of a partition, for batches that are damaged here.
///
/// **Threading:** any thread.
final class RepairSource implements LogScrub.RepairReader {

    private final TopicIdPartition partition;
    private final ReplicaLinks links;
    private final Supplier<ReplicaStateSnapshot> view;

    RepairSource(
            TopicIdPartition partition, ReplicaLinks links, Supplier<ReplicaStateSnapshot> view) {
        this.partition = partition;
        this.links = links;
        this.view = view;
    }

    /// Whether somebody else is in sync.
    boolean hasOtherReplicas() {
        return !candidateReplicas().isEmpty();
    }

    /// The leader first: it knows most.
    private ArrayDeque<Integer> candidateReplicas() {
        var state = view.get();
        var candidates = new ArrayDeque<>(state.isr());
        if (candidates.remove(state.role().leaderId())) {
            candidates.addFirst(state.role().leaderId());
        }
        candidates.remove(state.nodeId());
        return candidates;
    }

    /// Reads what may be read from the batch on that has an offset.
    ///
    /// @param endOffset exclusive; no batch that reaches above it
    /// @return fails if nobody gives it out now
    CompletableFuture<LogSlice> read(long offset, int maxBytes, long endOffset) {
        return readFromNext(candidateReplicas(), offset, maxBytes, endOffset);
    }

    private CompletableFuture<LogSlice> readFromNext(
            Queue<Integer> candidates, long offset, int maxBytes, long endOffset) {
        var next = candidates.poll();
        if (next == null) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("no replica in sync gives out offset " + offset));
        }
        return links.readFromReplica(next, partition, offset, maxBytes)
                .thenApply(batches -> validate(batches, offset, endOffset))
                .exceptionallyCompose(_ -> readFromNext(candidates, offset, maxBytes, endOffset));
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
            throw new IllegalStateException("not what was asked for: offset " + offset);
        }
        return new RemoteLogSlice(batches.slice(0, end), baseOffset, nextOffset);
    }

    /// Waits.
    @Override
    public Optional<ByteBuffer> read(long offset, int maxBytes) {
        try {
            return Optional.of(read(offset, maxBytes, Long.MAX_VALUE).join().buffer());
        } catch (CompletionException _) {
            return Optional.empty();
        }
    }
}
