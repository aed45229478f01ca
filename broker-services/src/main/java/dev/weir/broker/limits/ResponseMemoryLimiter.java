// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.LongSupplier;

/// Bounds the memory of responses that carry no records, such as metadata, from when they are built
/// until they are sent. A small request can ask for a large response, for example by naming one
/// resource many times.
///
/// A response that does not fit is rejected rather than queued, so small responses never wait
/// behind large ones. Before that, memory is reclaimed from clients that have not read their
/// responses for 5 seconds plus 1 second per megabyte.
///
/// Thread-safe, as is each lease. Callbacks run outside the lock, and must not block.
public final class ResponseMemoryLimiter {

    /// Responses up to this serialized size are not counted and never rejected.
    public static final int MAX_UNCOUNTED_BYTES = 16 << 10;

    /// The assumed ratio of the heap that a response takes to its serialized size.
    private static final int HEAP_FACTOR = 2;

    private static final long HOLD_MS = 5_000;
    private static final long HOLD_BYTES_PER_MS = 1_000;

    private final long limitBytes;
    private final LongSupplier clockMs;

    /// The leases of serialized responses.
    @GuardedBy("itself")
    private final LinkedHashSet<Lease> unsent = new LinkedHashSet<>();

    @GuardedBy("unsent")
    private long usedBytes;

    @GuardedBy("unsent")
    private long rejections;

    /// @param limitBytes the number of bytes that may be held at once
    /// @param clockMs the monotonic clock, in milliseconds
    public ResponseMemoryLimiter(long limitBytes, LongSupplier clockMs) {
        this.limitBytes = limitBytes;
        this.clockMs = clockMs;
    }

    /// Creates an empty lease.
    public Lease lease() {
        return new Lease();
    }

    /// Returns the maximum serialized size of a response, in bytes.
    public long maxResponseBytes() {
        return limitBytes / HEAP_FACTOR;
    }

    /// Returns the number of bytes in use.
    public long usedBytes() {
        synchronized (unsent) {
            return usedBytes;
        }
    }

    /// Returns the number of responses that did not fit.
    public long rejections() {
        synchronized (unsent) {
            return rejections;
        }
    }

    /// The memory of one response.
    public final class Lease implements AutoCloseable {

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

        private Lease() {}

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
                hold(0);
                if (neededBytes <= limitBytes) {
                    revokeOverdue(limitBytes - neededBytes, revoked);
                }
                fits = usedBytes + neededBytes <= limitBytes;
                if (fits) {
                    hold(neededBytes);
                } else {
                    rejections++;
                    close();
                }
            }
            revoked.forEach(Runnable::run);
            return fits;
        }

        @GuardedBy("unsent")
        private void revokeOverdue(long maxUsedBytes, List<Runnable> revoked) {
            if (usedBytes <= maxUsedBytes) {
                return;
            }
            long nowMs = clockMs.getAsLong();
            for (var lease : new ArrayList<>(unsent)) {
                if (usedBytes > maxUsedBytes) {
                    lease.closeIfOverdue(nowMs, revoked);
                }
            }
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
                    hold(serializedBytes);
                    overdueMs = clockMs.getAsLong() + HOLD_MS + heldBytes / HOLD_BYTES_PER_MS;
                    onRevoked = revoke;
                    unsent.add(this);
                }
            }
        }

        @GuardedBy("unsent")
        private void hold(long bytes) {
            usedBytes += bytes - heldBytes;
            heldBytes = bytes;
        }

        /// Releases the memory. Closing twice has no effect.
        @Override
        public void close() {
            synchronized (unsent) {
                isClosed = true;
                hold(0);
                unsent.remove(this);
            }
        }
    }
}
