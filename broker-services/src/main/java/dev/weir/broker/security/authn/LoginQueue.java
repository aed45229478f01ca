// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security.authn;

import dev.weir.broker.security.authn.LoginResult.Rejected;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Runs the checks of passwords and tokens on a thread pool, and slows down addresses that fail.
///
/// Each address has one check running at a time, so it cannot delay other addresses by more than
/// that. After [#FREE_FAILURES] failures, each further one pauses the address. The pause precedes
/// its next check, because a client that guesses passwords need not wait for a delayed response.
/// Names that have not failed go first, so a misconfigured client does not lock out the others
/// behind the same load balancer.
///
/// Thread-safe.
final class LoginQueue {

    static final int FREE_FAILURES = 5;
    static final long MAX_PAUSE_MS = 100;
    static final int MAX_WAITING_PER_ADDRESS = 512;

    private static final Logger LOG = LoggerFactory.getLogger(LoginQueue.class);

    private static final long PAUSE_STEP_MS = 10;
    private static final long FAILURE_MEMORY_MS = 60_000;
    private static final long MAX_WAIT_MS = 10_000;

    /// Above half of this, only addresses without waiting checks may add one.
    private static final int MAX_WAITING = 4_096;

    private static final int MAX_FAILED_ADDRESSES = 10_000;
    private static final int MAX_FAILED_NAMES = 16;

    private final Scheduler scheduler;
    private final LongSupplier nowMs;

    /// The addresses that have a check running, or are paused.
    private final Map<String, Waiting> active = new HashMap<>();

    /// Ordered by the last failure.
    private final LinkedHashMap<String, Failures> failures = new LinkedHashMap<>();

    private int waitingCount;

    /// Runs a task on the pool after a delay.
    interface Scheduler {
        void schedule(Runnable task, long delayMs);
    }

    private record Check(
            int nameHash,
            long queuedMs,
            Supplier<LoginResult> work,
            CompletableFuture<LoginResult> result) {}

    private record Waiting(ArrayDeque<Check> preferred, ArrayDeque<Check> failedBefore) {
        int size() {
            return preferred.size() + failedBefore.size();
        }
    }

    private static final class Failures {
        private final LinkedHashSet<Integer> nameHashes = new LinkedHashSet<>();
        private long count;
        private long lastMs;
    }

    /// @param nowMs the monotonic clock
    LoginQueue(Scheduler scheduler, LongSupplier nowMs) {
        this.scheduler = scheduler;
        this.nowMs = nowMs;
    }

    /// Queues a check, or refuses it with [LoginFailure#OVERLOADED].
    ///
    /// @param name the claimed user name, or the token; only its hash code is kept
    synchronized CompletableFuture<LoginResult> submit(
            String address, String name, Supplier<LoginResult> work) {
        var waiting = active.get(address);
        int size = waiting == null ? 0 : waiting.size();
        if (size >= MAX_WAITING_PER_ADDRESS
                || waitingCount >= (size == 0 ? MAX_WAITING : MAX_WAITING / 2)) {
            return CompletableFuture.completedFuture(new Rejected(LoginFailure.OVERLOADED));
        }
        if (waiting == null) {
            var added = new Waiting(new ArrayDeque<>(), new ArrayDeque<>());
            active.put(address, added);
            scheduler.schedule(() -> runNext(address, added), 0);
            waiting = added;
        }
        var check = new Check(name.hashCode(), nowMs.getAsLong(), work, new CompletableFuture<>());
        var recent = recentFailures(address);
        boolean hasFailed = recent != null && recent.nameHashes.contains(check.nameHash);
        (hasFailed ? waiting.failedBefore : waiting.preferred).add(check);
        waitingCount++;
        return check.result;
    }

    private void runNext(String address, Waiting waiting) {
        var check = poll(address, waiting);
        if (check == null) {
            return;
        }
        var result = run(check);
        boolean hasFailed = result instanceof Rejected(var failure, _) && !failure.isTemporary();
        long pauseMs = hasFailed ? recordFailure(address, check.nameHash) : 0;
        scheduler.schedule(() -> runNext(address, waiting), pauseMs);
        check.result.complete(result);
    }

    private LoginResult run(Check check) {
        if (nowMs.getAsLong() - check.queuedMs > MAX_WAIT_MS) {
            return new Rejected(LoginFailure.OVERLOADED);
        }
        try {
            return check.work.get();
        } catch (RuntimeException | Error e) {
            // The exception's message may quote the credentials.
            LOG.warn("Failed to check a client's credentials: {}", e.getClass().getName());
            return new Rejected(LoginFailure.MALFORMED);
        }
    }

    private synchronized @Nullable Check poll(String address, Waiting waiting) {
        var check =
                waiting.preferred.isEmpty()
                        ? waiting.failedBefore.poll()
                        : waiting.preferred.poll();
        if (check == null) {
            active.remove(address);
        } else {
            waitingCount--;
        }
        return check;
    }

    /// Returns the pause before the address's next check, in milliseconds.
    private synchronized long recordFailure(String address, int nameHash) {
        var recent = Objects.requireNonNullElseGet(recentFailures(address), Failures::new);
        recent.count++;
        recent.lastMs = nowMs.getAsLong();
        recent.nameHashes.addLast(nameHash);
        if (recent.nameHashes.size() > MAX_FAILED_NAMES) {
            recent.nameHashes.removeFirst();
        }
        failures.putLast(address, recent);
        if (failures.size() > MAX_FAILED_ADDRESSES) {
            failures.pollFirstEntry();
        }
        return Math.clamp((recent.count - FREE_FAILURES) * PAUSE_STEP_MS, 0, MAX_PAUSE_MS);
    }

    private @Nullable Failures recentFailures(String address) {
        var found = failures.get(address);
        return found == null || nowMs.getAsLong() - found.lastMs > FAILURE_MEMORY_MS ? null : found;
    }
}
