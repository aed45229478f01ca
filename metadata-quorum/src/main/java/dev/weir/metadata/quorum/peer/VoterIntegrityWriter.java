// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Writes a voter's [VoterIntegrityState] to disk if it has changed since the last write,
/// serializing concurrent callers. Thread-safe.
final class VoterIntegrityWriter implements AutoCloseable {

    private final Supplier<VoterIntegrityState> current;
    private final Consumer<VoterIntegrityState> write;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile VoterIntegrityState persisted;

    @GuardedBy("lock")
    private boolean isClosed;

    /// Creates the writer.
    ///
    /// @param persisted the state that is on disk
    /// @param current returns the state to persist
    /// @param write makes a state durable, or throws
    VoterIntegrityWriter(
            VoterIntegrityState persisted,
            Supplier<VoterIntegrityState> current,
            Consumer<VoterIntegrityState> write) {
        this.persisted = persisted;
        this.current = current;
        this.write = write;
    }

    /// Makes the current state durable.
    ///
    /// @param timeoutMs how long to wait for the write of another thread. A disk that hangs
    ///   therefore blocks only the thread that writes, however often other voters call
    /// @throws IllegalStateException if the wait times out or is interrupted, or after [#close]
    void persist(long timeoutMs) {
        if (current.get().equals(persisted)) {
            return;
        }
        acquire(timeoutMs);
        try {
            if (isClosed) {
                throw new IllegalStateException("this voter is stopping");
            }
            var state = current.get();
            if (!state.equals(persisted)) {
                write.accept(state);
                persisted = state;
            }
        } finally {
            lock.unlock();
        }
    }

    private void acquire(long timeoutMs) {
        try {
            if (!lock.tryLock(timeoutMs, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException(
                        "a write of voter-state has not finished within " + timeoutMs + " ms");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting to write voter-state", e);
        }
    }

    /// Waits for a write in progress. Nothing is written after this returns. Idempotent.
    @Override
    public void close() {
        lock.lock();
        try {
            isClosed = true;
        } finally {
            lock.unlock();
        }
    }
}
