// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/// Bounds the memory of records that were read for consumers and have not been sent yet.
///
/// The size of a read is only known afterwards, because the first batch is returned whatever its
/// size. A reader therefore reads first and then adds the result to its [Lease]. If the result does
/// not fit, the reader discards it, waits in its owner's queue for a reservation of that size, and
/// reads again. An idle consumer holds nothing.
///
/// A consumer that stops reading keeps its memory. While a reader is waiting whose owner holds no
/// more than the lease's, a lease is revoked once it has been held for 5 seconds plus 1 second per
/// megabyte.
///
/// Thread-safe, as is each lease. Callbacks run on any thread, outside all locks, and must not
/// block.
public final class FetchMemoryLimiter {

    private static final long HOLD_MS = 5_000;
    private static final long HOLD_BYTES_PER_MS = 1_000;
    private static final long CHECK_INTERVAL_MS = 1_000;

    /// The number of largest responses that fit into the limit.
    private static final int MIN_RESPONSES = 8;

    private final MemoryBudget budget;
    private final Set<Lease> holders = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isCheckScheduled = new AtomicBoolean();
    private final LongAdder waits = new LongAdder();
    private final LongAdder revocations = new LongAdder();

    /// @param limitBytes the number of bytes that may be held at once; above 0
    public FetchMemoryLimiter(long limitBytes) {
        this(new MemoryBudget(limitBytes));
    }

    /// @param budget must have no other user
    public FetchMemoryLimiter(MemoryBudget budget) {
        this.budget = budget;
    }

    /// Creates an empty lease that is never revoked.
    public Lease lease(ResourceOwner owner) {
        return new Lease(owner, null);
    }

    /// Creates an empty lease.
    ///
    /// @param onRevoked must free the memory and release the lease, for example by closing the
    ///   consumer's connection; called again every second until it has
    public Lease lease(ResourceOwner owner, Runnable onRevoked) {
        return new Lease(owner, onRevoked);
    }

    /// Returns the size at which a response that covers several partitions should be sent, in
    /// bytes.
    public long maxResponseBytes() {
        return Math.max(1, budget.limitBytes() / MIN_RESPONSES);
    }

    /// Returns the number of bytes currently held or reserved.
    public long usedBytes() {
        return budget.usedBytes();
    }

    /// Returns the number of reads that had to wait for memory.
    public long waits() {
        return waits.sum();
    }

    /// Returns the number of times that a lease was revoked.
    public long revocations() {
        return revocations.sum();
    }

    private void scheduleCheck() {
        if (budget.hasWaiters() && isCheckScheduled.compareAndSet(false, true)) {
            CompletableFuture.delayedExecutor(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS)
                    .execute(this::check);
        }
    }

    private void check() {
        try {
            revokeOverdue(Clock.SYSTEM.monotonicMs());
        } finally {
            isCheckScheduled.set(false);
            scheduleCheck();
        }
    }

    /// @param nowMs the monotonic time
    void revokeOverdue(long nowMs) {
        var totals = budget.totals();
        long smallestWaitingBytes =
                budget.waitingOwners().stream()
                        .mapToLong(owner -> totals.usedBy(owner.withoutClientId()))
                        .min()
                        .orElse(Long.MAX_VALUE);
        for (var lease : holders) {
            if (budget.hasWaiters()
                    && totals.usedBy(lease.owner.withoutClientId()) >= smallestWaitingBytes) {
                lease.revokeIfOverdue(nowMs);
            }
        }
    }

    /// The memory of one response or stream.
    public final class Lease implements AutoCloseable {

        private final ResourceOwner owner;
        private final MemoryBudget share;
        private final @Nullable Runnable onRevoked;

        @GuardedBy("this")
        private long heldBytes;

        @GuardedBy("this")
        private long reservedBytes;

        @GuardedBy("this")
        private long sinceMs;

        @GuardedBy("this")
        private boolean isWaiting;

        @GuardedBy("this")
        private MemoryBudget.@Nullable Waiter waiter;

        @GuardedBy("this")
        private boolean isClosed;

        private Lease(ResourceOwner owner, @Nullable Runnable onRevoked) {
            this.owner = owner;
            this.share = budget.forOwner(owner);
            this.onRevoked = onRevoked;
        }

        /// Counts the bytes if they fit. Always succeeds for 0 bytes, and the first time after
        /// [#await] has made a reservation.
        public boolean tryAdd(long bytes) {
            return bytes == 0 || add(bytes, false);
        }

        /// Counts bytes that cannot be discarded, even above the limit.
        public void add(long bytes) {
            var _ = bytes == 0 || add(bytes, true);
        }

        private boolean add(long bytes, boolean isForced) {
            long replacedBytes;
            synchronized (this) {
                if (isClosed) {
                    return true;
                }
                replacedBytes = isForced ? 0 : reservedBytes;
                if (isForced || replacedBytes > 0) {
                    share.charge(bytes);
                } else if (!share.tryAcquire(bytes)) {
                    return false;
                }
                update(heldBytes + bytes, reservedBytes - replacedBytes);
            }
            free(replacedBytes);
            return true;
        }

        /// Waits for a reservation. Does nothing if the lease is closed or already waiting.
        ///
        /// @param onReserved run once the bytes are reserved, possibly before this method returns;
        ///   not run after [#close]
        public void await(long bytes, Runnable onReserved) {
            synchronized (this) {
                if (isClosed || isWaiting) {
                    return;
                }
                isWaiting = true;
            }
            waits.increment();
            var queued = share.await(bytes, () -> reserve(bytes, onReserved));
            boolean isStale;
            synchronized (this) {
                waiter = queued;
                isStale = isClosed;
            }
            if (isStale) {
                queued.cancel();
            }
            scheduleCheck();
        }

        private void reserve(long bytes, Runnable onReserved) {
            boolean isStale;
            synchronized (this) {
                isWaiting = false;
                isStale = isClosed;
                if (!isStale) {
                    update(heldBytes, reservedBytes + bytes);
                }
            }
            if (isStale) {
                free(bytes);
            } else {
                onReserved.run();
            }
        }

        /// Returns an empty lease of the same limiter and owner, which is never revoked.
        public Lease newSibling() {
            return lease(owner);
        }

        /// Returns a lease that counts nothing, for work whose memory this lease already holds.
        public Lease uncounted() {
            var closed = new Lease(owner, null);
            closed.close();
            return closed;
        }

        /// Returns whether [#await] has been called and the reservation has not been made yet.
        public synchronized boolean isWaiting() {
            return isWaiting;
        }

        /// Returns the number of bytes added and not released.
        public synchronized long heldBytes() {
            return heldBytes;
        }

        /// Releases the added bytes. A reservation stays, and the lease can be used again.
        public void release() {
            long bytes;
            synchronized (this) {
                bytes = heldBytes;
                if (bytes > 0) {
                    update(0, reservedBytes);
                }
            }
            free(bytes);
        }

        /// Releases everything and stops waiting. Later calls count nothing.
        @Override
        public void close() {
            long bytes;
            MemoryBudget.Waiter queued;
            synchronized (this) {
                isClosed = true;
                queued = waiter;
                bytes = heldBytes + reservedBytes;
                update(0, 0);
            }
            if (queued != null) {
                queued.cancel();
            }
            free(bytes);
        }

        private void revokeIfOverdue(long nowMs) {
            long unusedBytes;
            boolean isHeld;
            synchronized (this) {
                if (nowMs - sinceMs < HOLD_MS + heldBytes / HOLD_BYTES_PER_MS) {
                    return;
                }
                unusedBytes = reservedBytes;
                isHeld = heldBytes > 0;
                update(heldBytes, 0);
            }
            free(unusedBytes);
            if (isHeld && onRevoked != null) {
                revocations.increment();
                onRevoked.run();
            }
        }

        @GuardedBy("this")
        private void update(long held, long reserved) {
            boolean wasEmpty = heldBytes + reservedBytes == 0;
            boolean isEmpty = held + reserved == 0;
            if (heldBytes == 0 && !isEmpty) {
                sinceMs = Clock.SYSTEM.monotonicMs();
            }
            heldBytes = held;
            reservedBytes = reserved;
            if (wasEmpty && !isEmpty) {
                holders.add(this);
            } else if (isEmpty && !wasEmpty) {
                holders.remove(this);
            }
        }

        private void free(long bytes) {
            if (bytes > 0) {
                share.release(bytes);
            }
        }
    }
}
