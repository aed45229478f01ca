// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Tracks a client's outstanding requests and subscriptions, with the last error of each one that
/// is being retried, so that the client can report why it is not making progress.
///
/// Thread-safe.
public final class PendingAttempts {

    /// An attempt that has been outstanding for longer than this is reported as a failure.
    private static final long SLOW_NS = TimeUnit.SECONDS.toNanos(1);

    private record Attempt(String node, long startNs) {}

    private final Map<Object, ClientException> failures = new ConcurrentHashMap<>();
    private final Map<Object, Attempt> attempts = new ConcurrentHashMap<>();

    /// Records the start of an attempt on `node` for the operation identified by `key`.
    public void begin(Object key, String node) {
        attempts.put(key, new Attempt(node, System.nanoTime()));
    }

    /// Records a failed attempt that will be retried.
    public void onFailure(Object key, ClientException failure) {
        attempts.remove(key);
        failures.put(key, failure);
    }

    /// Records a successful fetch response. A node responds without records while it retries a
    /// download, so only records show that tiered storage is available again.
    public void onFetched(Object key, boolean hasRecords) {
        var failure = failures.get(key);
        if (hasRecords
                || failure == null
                || !failure.reason().equals(ErrorReasons.REMOTE_STORAGE_UNAVAILABLE)) {
            end(key);
        }
    }

    /// Removes an operation that has completed or was abandoned.
    public void end(Object key) {
        attempts.remove(key);
        failures.remove(key);
    }

    /// Returns the last error of an arbitrary operation that is being retried, otherwise an error
    /// for a slow attempt, otherwise empty.
    public Optional<ClientException> anyFailure() {
        var failure = failures.values().stream().findFirst();
        long nowNs = System.nanoTime();
        return failure.isPresent()
                ? failure
                : attempts.values().stream()
                        .filter(attempt -> nowNs - attempt.startNs() > SLOW_NS)
                        .findFirst()
                        .map(
                                attempt ->
                                        new ClientException.Unreachable(
                                                attempt.node() + " has not responded yet", null));
    }
}
