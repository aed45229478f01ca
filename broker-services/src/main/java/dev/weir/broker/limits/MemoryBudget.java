// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;

/// Limits the bytes that a node holds for one purpose, across all connections. A request that does
/// not fit waits in FIFO order, and its connection or stream is not read in the meantime, which
/// applies backpressure.
///
/// A request larger than three quarters of the limit is admitted as soon as that much is free, so
/// small, long-lived allocations cannot block it. Only such a request takes the count above the
/// limit, apart from [#charge] and [#tryAcquireAhead].
///
/// Thread-safe. A continuation runs outside the lock, on the thread that freed the memory or on one
/// that is already running continuations.
public final class MemoryBudget {

    private static final Logger LOG = LoggerFactory.getLogger(MemoryBudget.class);

    private static final int AHEAD_FACTOR = 4;

    private final long limitBytes;
    private final LinkedHashSet<Waiter> waiting = new LinkedHashSet<>();
    private long usedBytes;

    /// The size of the waiting requests that are already in memory.
    private long waitingBytes;

    private final ArrayDeque<Runnable> admitted = new ArrayDeque<>();
    private boolean running;

    /// The result of [#acquire].
    public enum Admission {
        /// The bytes are counted; the caller must release them.
        ADMITTED,
        /// The continuation will run once the bytes are counted.
        QUEUED,
        /// Nothing is counted and nothing will run.
        REJECTED
    }

    /// A queued request for memory.
    public final class Waiter {

        private final long bytes;
        private final long residentBytes;
        private final Runnable continuation;

        private Waiter(long bytes, long residentBytes, Runnable continuation) {
            this.bytes = bytes;
            this.residentBytes = residentBytes;
            this.continuation = continuation;
        }

        /// Leaves the queue. Has no effect after admission: the continuation then still runs and
        /// must release the bytes.
        public void cancel() {
            synchronized (waiting) {
                if (!waiting.remove(this)) {
                    return;
                }
                waitingBytes -= residentBytes;
            }
            release(0);
        }
    }

    /// @param limitBytes the number of bytes that may be held at once; above 0
    public MemoryBudget(long limitBytes) {
        if (limitBytes <= 0) {
            throw new IllegalArgumentException(
                    "the memory limit must be positive, not " + limitBytes);
        }
        this.limitBytes = limitBytes;
    }

    /// Admits, queues or rejects a request that is already in memory. It is rejected when the queue
    /// would hold more than the limit, so at most twice the limit is in memory.
    ///
    /// @param continuation run once, later, and only after [Admission#QUEUED]
    public Admission acquire(long bytes, Runnable continuation) {
        synchronized (waiting) {
            if (waiting.isEmpty() && fits(bytes)) {
                usedBytes += bytes;
                return Admission.ADMITTED;
            }
            if (waitingBytes > 0 && waitingBytes + bytes > limitBytes) {
                return Admission.REJECTED;
            }
            waitingBytes += bytes;
            waiting.add(new Waiter(bytes, bytes, continuation));
            return Admission.QUEUED;
        }
    }

    /// Queues a request for memory that has not been allocated yet. It is never rejected.
    ///
    /// @param continuation run once the bytes are counted, possibly before this method returns
    public Waiter await(long bytes, Runnable continuation) {
        var waiter = new Waiter(bytes, 0, continuation);
        synchronized (waiting) {
            waiting.add(waiter);
        }
        release(0);
        return waiter;
    }

    /// Counts the bytes if they fit now and no request is waiting.
    public boolean tryAcquire(long bytes) {
        synchronized (waiting) {
            boolean admitted = waiting.isEmpty() && fits(bytes);
            if (admitted) {
                usedBytes += bytes;
            }
            return admitted;
        }
    }

    /// Counts the bytes of a small request ahead of all waiting requests, unless four times the
    /// limit is in use. One large request can take more than the limit once it is parsed, and can
    /// hold it for as long as its client chooses; that must not stop the heartbeats of other
    /// clients.
    public boolean tryAcquireAhead(long bytes) {
        synchronized (waiting) {
            boolean admitted = usedBytes + bytes <= AHEAD_FACTOR * limitBytes;
            if (admitted) {
                usedBytes += bytes;
            }
            return admitted;
        }
    }

    /// Counts bytes that are already in memory, even above the limit.
    public void charge(long bytes) {
        synchronized (waiting) {
            usedBytes += bytes;
        }
    }

    /// Releases bytes without running continuations.
    ///
    /// @return whether a waiting request fits now; another thread must then call `release(0)`
    public boolean discharge(long bytes) {
        synchronized (waiting) {
            subtract(bytes);
            return firstWaiterFits();
        }
    }

    /// Releases bytes and admits waiting requests in FIFO order while they fit.
    ///
    /// @throws IllegalStateException if more bytes are released than are held
    public void release(long bytes) {
        synchronized (waiting) {
            subtract(bytes);
            while (firstWaiterFits()) {
                var next = waiting.removeFirst();
                waitingBytes -= next.residentBytes;
                usedBytes += next.bytes;
                admitted.add(next.continuation);
            }
            if (running || admitted.isEmpty()) {
                return;
            }
            running = true;
        }
        runAdmitted();
    }

    private void subtract(long bytes) {
        usedBytes -= bytes;
        if (usedBytes < 0) {
            throw new IllegalStateException("released more bytes than were held: " + bytes);
        }
    }

    /// A continuation may release its bytes at once and so admit the next one. The loop keeps that
    /// from recursing.
    private void runAdmitted() {
        for (var next = nextAdmitted(); next != null; next = nextAdmitted()) {
            try {
                next.run();
            } catch (RuntimeException | Error e) {
                // The other admitted requests must still run.
                LOG.error(
                        "Unexpected error while resuming a request that had waited for memory", e);
            }
        }
    }

    private @Nullable Runnable nextAdmitted() {
        synchronized (waiting) {
            var next = admitted.poll();
            running = next != null;
            return next;
        }
    }

    /// Returns whether any request is waiting.
    public boolean hasWaiters() {
        synchronized (waiting) {
            return !waiting.isEmpty();
        }
    }

    /// Returns the number of bytes in use, excluding those of waiting requests.
    public long usedBytes() {
        synchronized (waiting) {
            return usedBytes;
        }
    }

    /// Returns the limit, in bytes.
    public long limitBytes() {
        return limitBytes;
    }

    private boolean firstWaiterFits() {
        return !waiting.isEmpty() && fits(waiting.getFirst().bytes);
    }

    private boolean fits(long bytes) {
        return usedBytes + Math.min(bytes, limitBytes - limitBytes / 4) <= limitBytes;
    }
}
