// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// What a client's calls and subscriptions wait for: what the last attempt of each failed with, as
/// long as it goes on trying. Any thread.
final class PendingAttempts {

    /// A node may take its time; from here on it is what somebody waits for.
    private static final long SLOW_NS = TimeUnit.SECONDS.toNanos(1);

    private record Attempt(String node, long startNs) {}

    private final Map<Object, ClientException> failures = new ConcurrentHashMap<>();
    private final Map<Object, Attempt> attempts = new ConcurrentHashMap<>();

    /// Somebody asks a node.
    void begin(Object key, String node) {
        attempts.put(key, new Attempt(node, System.nanoTime()));
    }

    /// An attempt failed, and there will be another.
    void onFailure(Object key, ClientException failure) {
        attempts.remove(key);
        failures.put(key, failure);
    }

    /// Somebody has what it waited for, or gave up.
    void end(Object key) {
        attempts.remove(key);
        failures.remove(key);
    }

    /// One of them; a failure before a node that only takes long.
    Optional<ClientException> anyFailure() {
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
                                                attempt.node() + " has not answered yet", null));
    }
}
