// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.remote.format.AbortedRange;
import dev.weir.remote.log.LocalLog;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.TierStatus;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.jspecify.annotations.Nullable;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Reads a leader's log for one job, as a `READ_COMMITTED` consumer does. It thereby gets verified
/// batches, from another replica if necessary.
///
/// The batches are copied to native memory, so a slow store holds neither read buffers nor deleted
/// segments. Not thread-safe; blocks.
final class ReplicaLocalLog implements LocalLog, AutoCloseable {

    /// The heap for a page, and for a listing with the response from which it is parsed.
    private static final long JOB_HEAP_BYTES = 2 << 20;

    private static final long READ_TIMEOUT_MS = 60_000;

    private final Partition replica;
    private final TierStatus status;
    private final MemoryBudget memory;
    private final MemoryBudget heap;
    private final CopyRateLimiter rate;
    private final BooleanSupplier isTurnOver;

    private @Nullable Arena arena;
    private long chargedBytes;
    private long usedBytes;
    private long heapBytes;

    ReplicaLocalLog(
            Partition replica,
            TierStatus status,
            MemoryBudget memory,
            MemoryBudget heap,
            CopyRateLimiter rate,
            BooleanSupplier isTurnOver) {
        this.replica = replica;
        this.status = status;
        this.memory = memory;
        this.rate = rate;
        this.isTurnOver = isTurnOver;
        this.heap = heap;
        chargeHeap(JOB_HEAP_BYTES);
    }

    @Override
    public Read read(long offset, int maxBytes) {
        var outcome = fetch(offset, maxBytes);
        try {
            if (!replica.isLeaderInEpoch(status.leaderEpoch())) {
                return new Read.Unavailable("this node is no longer the leader");
            }
            return switch (outcome) {
                case FetchOutcome.Data data ->
                        new Read.Batches(
                                copy(data.slice().buffer()),
                                data.aborted().stream()
                                        .map(
                                                each ->
                                                        new AbortedRange(
                                                                each.producerId(),
                                                                each.firstOffset(),
                                                                each.markerOffset()))
                                        .toList());
                case FetchOutcome.Corrupt corrupt ->
                        areAllReplicasInSync()
                                ? new Read.Corrupt(
                                        Math.max(offset + 1, corrupt.nextOffset().orElse(0)))
                                : new Read.Unavailable(
                                        "the batch at offset "
                                                + offset
                                                + " is corrupt, and a replica that may have an"
                                                + " intact copy is not in sync");
                default ->
                        new Read.Unavailable(
                                "cannot read offset " + offset + " from the local log: " + outcome);
            };
        } finally {
            releaseSlice(outcome);
        }
    }

    private boolean areAllReplicasInSync() {
        var current = replica.status();
        return current.isr().containsAll(current.replicas());
    }

    private FetchOutcome fetch(long offset, int maxBytes) {
        var result = new CompletableFuture<FetchOutcome>();
        var params =
                new FetchParams(
                        offset,
                        maxBytes,
                        OptionalInt.of(status.leaderEpoch()),
                        false,
                        false,
                        IsolationLevel.READ_COMMITTED,
                        true);
        var _ =
                replica.fetch(
                        params,
                        outcome -> {
                            if (!result.complete(outcome)) {
                                releaseSlice(outcome);
                            }
                        });
        return result.completeOnTimeout(
                        new FetchOutcome.LogDirOffline("the disk does not respond"),
                        READ_TIMEOUT_MS,
                        TimeUnit.MILLISECONDS)
                .join();
    }

    private static void releaseSlice(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }

    private ByteBuffer copy(ByteBuffer batches) {
        rate.charge(batches.remaining());
        return allocate(batches.remaining()).put(batches).flip();
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // The arena is closed when the job ends.
    public ByteBuffer allocate(int bytes) {
        usedBytes += bytes;
        if (usedBytes > chargedBytes) {
            // The last batch of an object can exceed the reservation, or even the whole budget.
            memory.charge(usedBytes - chargedBytes);
            chargedBytes = usedBytes;
        }
        if (arena == null) {
            arena = Arena.ofShared();
        }
        return arena.allocate(bytes).asByteBuffer();
    }

    @Override
    public OptionalInt epochAt(long offset) {
        return status.epochs().epochAt(offset);
    }

    @Override
    public void reserve(long bytes) {
        var admitted = new CompletableFuture<Boolean>();
        var _ = memory.await(bytes, () -> admitted.complete(true));
        admitted.join();
        chargedBytes += bytes;
    }

    @Override
    public void release() {
        try (var _ = arena) {
            arena = null;
        } finally {
            memory.release(chargedBytes);
            chargedBytes = 0;
            usedBytes = 0;
        }
    }

    @Override
    public boolean shouldYield() {
        return rate.delayMs() > 0 || isTurnOver.getAsBoolean();
    }

    @Override
    public void chargeHeap(long bytes) {
        heap.charge(bytes);
        heapBytes += bytes;
    }

    @Override
    public void close() {
        heap.release(heapBytes);
    }
}
