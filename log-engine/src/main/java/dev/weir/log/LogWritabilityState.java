// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.Optional;

/// Tracks whether a partition log accepts changes. It accepts none after it has failed or was
/// closed, or while a truncation or reset is incomplete.
///
/// Only the log's writer changes this state. [#isClosed] and [#failure] are thread-safe.
final class LogWritabilityState {

    /// An operation that has started and not finished, for example because the disk became full.
    /// The log accepts no other change until the operation has been retried successfully.
    enum PendingOperation {
        NONE,
        TRUNCATION,
        RESET
    }

    private final Path directory;
    private volatile @Nullable LogException failure;
    private volatile boolean closed;
    private PendingOperation pendingOperation = PendingOperation.NONE;

    /// @param directory the partition's directory, for error messages
    LogWritabilityState(Path directory) {
        this.directory = directory;
    }

    /// Returns whether an error leaves the log unchanged, so that the same call may succeed once
    /// disk space or file descriptors are available again.
    static boolean isRetriable(LogException e) {
        return e instanceof LogException.DiskFullException
                || e instanceof LogException.ResourcesExhaustedException;
    }

    boolean isClosed() {
        return closed;
    }

    /// Returns the error that made the log fail, if any.
    Optional<LogException> failure() {
        return Optional.ofNullable(failure);
    }

    PendingOperation pendingOperation() {
        return pendingOperation;
    }

    /// Returns whether the log may be appended to and flushed, and its files removed or replaced.
    boolean isWritable() {
        return !closed && failure == null && pendingOperation == PendingOperation.NONE;
    }

    /// Throws unless the log [is writable][#isWritable].
    void requireWritable() {
        requireUsable();
        if (pendingOperation != PendingOperation.NONE) {
            throw new IllegalStateException(
                    "the log is not writable until the incomplete "
                            + pendingOperation
                            + " has been retried");
        }
    }

    /// Throws if the log has failed or was closed. Unlike [#requireWritable], this permits the
    /// retry of a pending operation.
    void requireUsable() {
        requireOpen();
        var cause = failure;
        if (cause != null) {
            throw new LogException.DiskFailedException(directory, "append", cause);
        }
    }

    /// Throws if the log was closed. Thread-safe.
    void requireOpen() {
        if (closed) {
            throw new LogException.LogClosedException(directory);
        }
    }

    void beginOperation(PendingOperation operation) {
        pendingOperation = operation;
    }

    void finishOperation() {
        pendingOperation = PendingOperation.NONE;
    }

    /// Marks the log as permanently failed.
    ///
    /// @return the log's first failure, which is the one that is reported from then on
    LogException fail(LogException e) {
        var firstFailure = failure;
        if (firstFailure == null) {
            failure = e;
            return e;
        }
        return firstFailure;
    }

    /// Marks the log as failed unless the error [is retriable][#isRetriable].
    ///
    /// @return the exception that the caller should throw
    LogException failUnlessRetriable(LogException e) {
        return isRetriable(e) ? e : fail(e);
    }

    void markClosed() {
        closed = true;
    }
}
