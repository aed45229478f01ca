// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.CopyErrors;
import dev.weir.client.ClientException;
import dev.weir.common.config.ConfigUnit;
import dev.weir.remote.store.ObjectStoreException;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Repeats an idempotent operation while the cluster or a bucket returns temporary errors, for
/// example during a leader change. Thread-safe.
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

    /// Like [#call(String, Supplier)], for the first request to a bucket. If the bucket does not
    /// exist, its name is probably misspelled, so the request fails at once. Any other failure is
    /// reported before the retries, because no progress line shows it yet.
    <T> T callFirst(String operation, Supplier<T> attempt) {
        try {
            return attempt.get();
        } catch (ObjectStoreException.Unavailable e) {
            if (e.isStoreMissing()) {
                throw e;
            }
            listener.onWarning(
                    "%s; retrying for %s"
                            .formatted(
                                    e.getMessage(),
                                    ConfigUnit.MILLISECONDS.format(timeout.toMillis())));
            return call(operation, attempt);
        }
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

    /// Like [#run(String, LongSupplier, Runnable)], but returns the cluster's last error instead of
    /// throwing it.
    Optional<ClientException> tryRun(String operation, LongSupplier progress, Runnable attempt) {
        var last = new AtomicReference<ClientException>();
        try {
            run(
                    operation,
                    progress,
                    () -> {
                        try {
                            attempt.run();
                        } catch (ClientException e) {
                            last.set(e);
                            throw e;
                        }
                    });
            return Optional.empty();
        } catch (BackupException e) {
            // The attempt itself throws this exception if, for example, the disk is full.
            if (e.getCause() instanceof ClientException cause
                    && cause.equals(last.get())
                    && !Thread.currentThread().isInterrupted()) {
                return Optional.of(cause);
            }
            throw e;
        }
    }

    /// Returns the message and the reason of an error.
    static String describe(ClientException failure) {
        return "%s (%s)".formatted(failure.getMessage(), failure.reason());
    }

    private <T> T call(String operation, LongSupplier progress, Supplier<T> attempt) {
        long lastProgress = progress.getAsLong();
        long progressNs = System.nanoTime();
        long backoffNs = MIN_BACKOFF_NS;
        while (true) {
            try {
                return attempt.get();
            } catch (ClientException | ObjectStoreException.Unavailable e) {
                if (progress.getAsLong() != lastProgress) {
                    lastProgress = progress.getAsLong();
                    progressNs = System.nanoTime();
                    backoffNs = MIN_BACKOFF_NS;
                }
                var failure =
                        "cannot %s: %s"
                                .formatted(
                                        operation,
                                        e instanceof ClientException rejected
                                                ? describe(rejected)
                                                : e.getMessage());
                if ((e instanceof ClientException error && CopyErrors.isPermanent(error))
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
