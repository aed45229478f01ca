// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogSlice;
import dev.weir.log.recovery.LogScrub;
import dev.weir.record.BatchCheck;
import dev.weir.record.BatchValidator;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.ReplicaView;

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
final class OtherCopies implements LogScrub.Copies {

    private final TopicIdPartition partition;
    private final ReplicaLinks links;
    private final Supplier<ReplicaView> view;

    OtherCopies(TopicIdPartition partition, ReplicaLinks links, Supplier<ReplicaView> view) {
        this.partition = partition;
        this.links = links;
        this.view = view;
    }

    /// Whether somebody else is in sync.
    boolean exist() {
        return !holders().isEmpty();
    }

    /// The leader first: it knows most.
    private ArrayDeque<Integer> holders() {
        var now = view.get();
        var holders = new ArrayDeque<>(now.isr());
        if (holders.remove(now.role().leaderId())) {
            holders.addFirst(now.role().leaderId());
        }
        holders.remove(now.nodeId());
        return holders;
    }

    /// Reads what may be read from the batch on that has an offset.
    ///
    /// @param endOffset exclusive; no batch that reaches above it
    /// @return fails if nobody gives it out now
    CompletableFuture<LogSlice> read(long offset, int bytesMax, long endOffset) {
        return ask(holders(), offset, bytesMax, endOffset);
    }

    private CompletableFuture<LogSlice> ask(
            Queue<Integer> holders, long offset, int bytesMax, long endOffset) {
        var next = holders.poll();
        if (next == null) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("no replica in sync gives out offset " + offset));
        }
        return links.readCopy(next, partition, offset, bytesMax)
                .thenApply(batches -> checked(batches, offset, endOffset))
                .exceptionallyCompose(_ -> ask(holders, offset, bytesMax, endOffset));
    }

    private static LogSlice checked(ByteBuffer answer, long offset, long endOffset) {
        var batches = answer.slice();
        var baseOffset = -1L;
        var nextOffset = 0L;
        var end = 0;
        while (end < batches.limit()
                && BatchValidator.checkStored(batches, end, batches.limit() - end)
                        instanceof BatchCheck.Valid(var batch)
                && batch.baseOffset() >= nextOffset
                && batch.nextOffset() <= endOffset) {
            baseOffset = baseOffset < 0 ? batch.baseOffset() : baseOffset;
            nextOffset = batch.nextOffset();
            end += batch.sizeBytes();
        }
        if (nextOffset <= offset) {
            throw new IllegalStateException("not what was asked for: offset " + offset);
        }
        return new CopiedSlice(batches.slice(0, end), baseOffset, nextOffset);
    }

    /// Waits.
    @Override
    public Optional<ByteBuffer> read(long offset, int bytesMax) {
        try {
            return Optional.of(read(offset, bytesMax, Long.MAX_VALUE).join().buffer());
        } catch (CompletionException _) {
            return Optional.empty();
        }
    }
}
