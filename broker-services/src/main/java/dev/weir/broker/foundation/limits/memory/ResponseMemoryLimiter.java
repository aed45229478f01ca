// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/// Bounds the memory of responses that carry no records, such as metadata, from when they are built
/// until they are sent. A small request can ask for a large response, for example by naming one
/// resource many times.
///
/// A response that does not fit into its owner's share is rejected rather than queued, so small
/// responses never wait behind large ones. Before that, memory is reclaimed from clients that have
/// not read their responses for 5 seconds plus 1 second per megabyte, unless their owner holds less
/// than that of the new response.
///
/// Thread-safe, as is each lease. Callbacks run outside the lock, and must not block.
public final class ResponseMemoryLimiter {

    /// Responses up to this serialized size are not counted and never rejected.
    public static final int MAX_UNCOUNTED_BYTES = 16 << 10;

    /// The assumed ratio of the heap that a response takes to its serialized size.
    private static final int HEAP_FACTOR = 2;

    private static final long HOLD_MS = 5_000;
    private static final long HOLD_BYTES_PER_MS = 1_000;

    private final MemoryBudget budget;
    private final Clock clock;

    /// The leases of serialized responses.
    @GuardedBy("itself")
    private final LinkedHashSet<Lease> unsent = new LinkedHashSet<>();

    @GuardedBy("unsent")
    private long rejections;

    /// @param limitBytes the number of bytes that may be held at once
    public ResponseMemoryLimiter(long limitBytes, Clock clock) {
        this(new MemoryBudget(limitBytes), clock);
    }

    /// @param budget must have no other user
    public ResponseMemoryLimiter(MemoryBudget budget, Clock clock) {
        this.budget = budget;
        this.clock = clock;
    }

    /// Creates an empty lease.
    public Lease lease(ResourceOwner owner) {
        return new Lease(owner);
    }

    /// Returns the maximum serialized size of a response, in bytes. An owner's share may be less.
    public long maxResponseBytes() {
        return budget.limitBytes() / HEAP_FACTOR;
    }

    /// Returns the number of bytes in use.
    public long usedBytes() {
        return budget.usedBytes();
    }

    /// Returns the number of responses that did not fit.
    public long rejections() {
        synchronized (unsent) {
            return rejections;
        }
    }

    /// The memory of one response.
    public final class Lease implements AutoCloseable {

        private final ResourceOwner owner;

        @GuardedBy("unsent")
        private long serializedBytes;

        @GuardedBy("unsent")
        private long heldBytes;

        @GuardedBy("unsent")
        private long overdueMs;

        @GuardedBy("unsent")
        private @Nullable Runnable onRevoked;

        @GuardedBy("unsent")
        private boolean isClosed;

        private Lease(ResourceOwner owner) {
            this.owner = owner;
        }

        /// Counts a part of a response that is being built.
        ///
        /// @param bytes its serialized size
        /// @return false if it does not fit or the lease is closed; the lease is closed then
        public boolean tryAdd(long bytes) {
            return resize(bytes, true);
        }

        /// Counts a complete response in place of its parts.
        ///
        /// @param bytes its serialized size
        /// @return false if it does not fit or the lease is closed; the lease is closed then
        public boolean trySet(long bytes) {
            return resize(bytes, false);
        }

        private boolean resize(long bytes, boolean isAdded) {
            var revoked = new ArrayList<Runnable>(0);
            boolean fits;
            synchronized (unsent) {
                if (isClosed) {
                    return false;
                }
                serializedBytes = isAdded ? serializedBytes + bytes : bytes;
                long neededBytes =
                        serializedBytes <= MAX_UNCOUNTED_BYTES ? 0 : HEAP_FACTOR * serializedBytes;
                fits =
                        tryHold(neededBytes)
                                || (neededBytes <= budget.limitBytes()
                                        && tryHoldByRevoking(neededBytes, revoked));
                if (!fits) {
                    rejections++;
                    close();
                }
            }
            revoked.forEach(Runnable::run);
            return fits;
        }

        @GuardedBy("unsent")
        private boolean tryHoldByRevoking(long bytes, List<Runnable> revoked) {
            long nowMs = clock.monotonicMs();
            var totals = budget.totals();
            long ownBytes = totals.usedBy(owner.withoutClientId());
            for (var lease : new ArrayList<>(unsent)) {
                if (totals.usedBy(lease.owner.withoutClientId()) >= ownBytes) {
                    lease.closeIfOverdue(nowMs, revoked);
                    if (tryHold(bytes)) {
                        return true;
                    }
                }
            }
            return false;
        }

        private void closeIfOverdue(long nowMs, List<Runnable> revoked) {
            synchronized (unsent) {
                if (nowMs >= overdueMs && onRevoked != null) {
                    revoked.add(onRevoked);
                    close();
                }
            }
        }

        /// Reports that the response has been serialized and now waits for its client.
        ///
        /// @param revoke must drop the response, for example by closing the connection; run at most
        ///   once
        public void onSerialized(Runnable revoke) {
            synchronized (unsent) {
                if (heldBytes > 0) {
                    shrinkTo(serializedBytes);
                    overdueMs = clock.monotonicMs() + HOLD_MS + heldBytes / HOLD_BYTES_PER_MS;
                    onRevoked = revoke;
                    unsent.add(this);
                }
            }
        }

        @GuardedBy("unsent")
        private boolean tryHold(long bytes) {
            if (bytes > heldBytes) {
                if (!budget.forOwner(owner).tryAcquireWithinShare(bytes - heldBytes)) {
                    return false;
                }
                heldBytes = bytes;
            }
            shrinkTo(bytes);
            return true;
        }

        @GuardedBy("unsent")
        private void shrinkTo(long bytes) {
            if (bytes < heldBytes) {
                budget.forOwner(owner).release(heldBytes - bytes);
                heldBytes = bytes;
            }
        }

        /// Releases the memory. Closing twice has no effect.
        @Override
        public void close() {
            synchronized (unsent) {
                isClosed = true;
                shrinkTo(0);
                unsent.remove(this);
            }
        }
    }
}
