// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.CopyErrors;
import dev.weir.client.ClientException;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Repeats an idempotent operation while the cluster fails it temporarily, for example during a
/// leader change. Thread-safe.
final class ClusterRetrier {
    private static final long MIN_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_BACKOFF_NS = TimeUnit.SECONDS.toNanos(1);

    private final Duration timeout;
    private final BackupListener listener;
    private final String remedy;

    /// @param timeout how long an operation may keep failing without progress
    ClusterRetrier(Duration timeout, BackupListener listener) {
        this(
                timeout,
                listener,
                "correct this and run the command again, or skip the topic with --exclude");
    }

    private ClusterRetrier(Duration timeout, BackupListener listener, String remedy) {
        this.timeout = timeout;
        this.listener = listener;
        this.remedy = remedy;
    }

    /// Returns a retrier whose errors end with another remedy.
    ClusterRetrier withRemedy(String other) {
        return new ClusterRetrier(timeout, listener, other);
    }

    /// Returns the result of the first successful attempt.
    ///
    /// @param operation completes the sentence "cannot ..."
    /// @throws BackupException after a permanent error or the timeout
    <T> T call(String operation, Supplier<T> attempt) {
        return call(operation, () -> 0, attempt);
    }

    /// Like [#call(String, Supplier)], for an operation without a result.
    void run(String operation, Runnable attempt) {
        run(operation, () -> 0, attempt);
    }

    /// Like [#run(String, Runnable)], but the timeout restarts whenever `progress` has changed.
    void run(String operation, LongSupplier progress, Runnable attempt) {
        var _ =
                call(
                        operation,
                        progress,
                        () -> {
                            attempt.run();
                            return true;
                        });
    }

    private <T> T call(String operation, LongSupplier progress, Supplier<T> attempt) {
        long lastProgress = progress.getAsLong();
        long progressNs = System.nanoTime();
        long backoffNs = MIN_BACKOFF_NS;
        while (true) {
            try {
                return attempt.get();
            } catch (ClientException e) {
                if (progress.getAsLong() != lastProgress) {
                    lastProgress = progress.getAsLong();
                    progressNs = System.nanoTime();
                    backoffNs = MIN_BACKOFF_NS;
                }
                var failure = "cannot %s: %s (%s)".formatted(operation, e.getMessage(), e.reason());
                if (CopyErrors.isPermanent(e)
                        || Thread.currentThread().isInterrupted()
                        || Duration.ofNanos(System.nanoTime() - progressNs).compareTo(timeout)
                                >= 0) {
                    throw new BackupException(failure + ": " + remedy, e);
                }
                listener.onRetry(failure);
                LockSupport.parkNanos(backoffNs);
                listener.onRetry(null);
                backoffNs = Math.min(2 * backoffNs, MAX_BACKOFF_NS);
            }
        }
    }
}
