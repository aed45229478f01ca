// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Runs the checks of passwords and tokens on a thread pool, and slows down client addresses whose
/// logins fail.
///
/// Only one check runs at a time for each address, so an address can occupy only one thread. After
/// [#FREE_FAILURES] failures, each further failure delays the address's next check. Delaying only
/// the response would not help, because a client that guesses passwords need not wait for it.
///
/// Legitimate clients may share an address with a failing client, for example behind a load
/// balancer. To protect them, the checks for an address are ordered by [Priority]: first users
/// whose last login succeeded, then users without a known result, then users whose last login
/// failed. A full queue drops a lower-priority check to make room for a higher-priority check.
///
/// A user with valid credentials can also flood a shared address, because some proxies open a
/// connection for each stream. Users of the highest priority therefore take turns, and one check in
/// [#LOWER_PRIORITY_INTERVAL] is left to the others. A user with more than half of a full queue is
/// the first to lose a check.
///
/// Names alone do not protect a user who is new, or whose name an attacker tries. An HTTP proxy
/// also reports the *forwarded client* of each check. Below the highest priority, the forwarded
/// client that has failed most recently goes last, and the one with the most checks is the first to
/// lose one. Forwarded clients can be forged, so they change only the order within an address, and
/// never its pauses or limits.
///
/// Thread-safe.
final class LoginQueue {

    static final int FREE_FAILURES = 5;
    static final long MAX_PAUSE_MS = 100;
    static final int MAX_WAITING_PER_ADDRESS = 512;
    static final int LOWER_PRIORITY_INTERVAL = 16;

    private static final Logger LOG = LoggerFactory.getLogger(LoginQueue.class);

    private static final long PAUSE_STEP_MS = 10;
    private static final long FAILURE_MEMORY_MS = 60_000;
    private static final long MAX_WAIT_MS = 10_000;

    /// Above half of this, only addresses without waiting checks may add one.
    private static final int MAX_WAITING = 4_096;

    private static final int MAX_FAILED_ADDRESSES = 10_000;
    private static final int MAX_FAILED_NAMES = 16;
    private static final int MAX_SUCCESSES = 10_000;
    private static final LoginResult OVERLOADED = new Rejected(LoginFailure.OVERLOADED);

    private final Scheduler scheduler;
    private final Clock clock;

    /// The addresses that have a check running, or are paused.
    private final Map<String, List<Check>> active = new HashMap<>();

    /// Ordered by the last failure.
    private final LinkedHashMap<String, Failures> failures = new LinkedHashMap<>();

    /// The sequence number of each name's last success, in ascending order.
    private final LinkedHashMap<Name, Long> successes = new LinkedHashMap<>();

    private long successCount;
    private int waitingCount;

    /// The state that the waiting checks of one forwarded client share. It ends with them.
    private static final class ForwardedClient {
        private final String key;
        private long lastFailedTurn;

        ForwardedClient(String key) {
            this.key = key;
        }
    }

    private record Check(
            ForwardedClient client,
            int nameHash,
            long queuedMs,
            Supplier<LoginResult> work,
            CompletableFuture<LoginResult> result) {}

    /// The last outcome for a name at an address, from the highest priority to the lowest.
    private enum Priority {
        SUCCEEDED,
        UNKNOWN,
        FAILED
    }

    private record Name(String address, int hash) {}

    private static final class Failures {
        private final LinkedHashSet<Integer> nameHashes = new LinkedHashSet<>();
        private long count;
        private long lastMs;
    }

    /// @param scheduler runs the checks on the thread pool for logins
    LoginQueue(Scheduler scheduler, Clock clock) {
        this.scheduler = scheduler;
        this.clock = clock;
    }

    /// Queues a check, or refuses it with [LoginFailure#OVERLOADED].
    ///
    /// @param forwardedClient empty if there is none
    /// @param name the claimed user name, or the token; only its hash code is kept
    synchronized CompletableFuture<LoginResult> submit(
            String address, String forwardedClient, String name, Supplier<LoginResult> work) {
        var waiting = active.get(address);
        var client = clientOf(forwardedClient, waiting == null ? List.of() : waiting);
        var check =
                new Check(
                        client,
                        name.hashCode(),
                        clock.monotonicMs(),
                        work,
                        new CompletableFuture<>());
        int size = waiting == null ? 0 : waiting.size();
        boolean isFull =
                size >= MAX_WAITING_PER_ADDRESS
                        || waitingCount >= (size == 0 ? MAX_WAITING : MAX_WAITING / 2);
        if (isFull && (waiting == null || !evictFor(check, address, waiting))) {
            return CompletableFuture.completedFuture(OVERLOADED);
        }
        if (waiting == null) {
            var added = new ArrayList<Check>();
            active.put(address, added);
            var _ = scheduler.schedule(0, () -> runNext(address, added, 1));
            waiting = added;
        }
        waiting.add(check);
        waitingCount++;
        return check.result;
    }

    private static ForwardedClient clientOf(String key, List<Check> waiting) {
        return waiting.stream()
                .map(Check::client)
                .filter(client -> client.key.equals(key))
                .findAny()
                .orElseGet(() -> new ForwardedClient(key));
    }

    /// Refuses a waiting check to make room for `newcomer`, and returns whether there was one.
    private boolean evictFor(Check newcomer, String address, List<Check> waiting) {
        var evicted = chooseEvicted(newcomer, address, waiting).orElse(null);
        if (evicted == null) {
            return false;
        }
        waiting.remove(evicted);
        waitingCount--;
        // The result's callbacks must not run under the lock.
        var _ = scheduler.schedule(0, () -> evicted.result.complete(OVERLOADED));
        return true;
    }

    /// Chooses a check of the forwarded client with the most checks, or else one of the newcomer's
    /// own client. Only a user whose last login succeeded can displace any other check.
    private Optional<Check> chooseEvicted(Check newcomer, String address, List<Check> waiting) {
        var byClient = waiting.stream().collect(Collectors.groupingBy(Check::client));
        var own = byClient.getOrDefault(newcomer.client, List.of());
        var most = byClient.values().stream().max(Comparator.comparingInt(List::size)).orElse(own);
        int half = waiting.size() / 2;
        if (most.size() > own.size() + 1) {
            var last = Collections.max(most.reversed(), byPriority(address));
            if (lastSuccess(address, last) == 0 || most.size() > half) {
                return Optional.of(last);
            }
        }
        boolean mayDisplaceOthers = lastSuccess(address, newcomer) > 0 && own.size() <= half;
        return chooseByName(newcomer, address, mayDisplaceOthers ? waiting : own);
    }

    private Optional<Check> chooseByName(Check newcomer, String address, List<Check> candidates) {
        var order = byPriority(address);
        var ofLowerPriority =
                candidates.reversed().stream()
                        .max(order)
                        .filter(check -> order.compare(check, newcomer) > 0);
        return newestOfMajority(candidates)
                .or(() -> ofLowerPriority)
                .filter(check -> check.nameHash != newcomer.nameHash);
    }

    /// Returns the newest check of the name that has several checks, and more than half of all.
    private static Optional<Check> newestOfMajority(List<Check> waiting) {
        return waiting.stream().collect(Collectors.groupingBy(Check::nameHash)).values().stream()
                .filter(checks -> checks.size() > Math.max(1, waiting.size() / 2))
                .findAny()
                .map(List::getLast);
    }

    private Comparator<Check> byPriority(String address) {
        var recent = recentFailures(address);
        return Comparator.comparing(
                check -> {
                    if (lastSuccess(address, check) > 0) {
                        return Priority.SUCCEEDED;
                    }
                    return recent != null && recent.nameHashes.contains(check.nameHash)
                            ? Priority.FAILED
                            : Priority.UNKNOWN;
                });
    }

    /// Returns the sequence number of the name's last login, or 0 unless that login succeeded.
    private long lastSuccess(String address, Check check) {
        return successes.getOrDefault(new Name(address, check.nameHash), 0L);
    }

    /// @param turn counts the address's checks since it was last idle, from 1
    private void runNext(String address, List<Check> waiting, long turn) {
        var check = poll(address, waiting, turn);
        if (check == null) {
            return;
        }
        var result = run(check);
        if (result instanceof LoginResult.Login) {
            recordSuccess(address, check.nameHash);
        }
        boolean hasFailed = result instanceof Rejected(var failure, _) && !failure.isTemporary();
        long pauseMs = hasFailed ? recordFailure(address, check, turn) : 0;
        var _ = scheduler.schedule(pauseMs, () -> runNext(address, waiting, turn + 1));
        check.result.complete(result);
    }

    private LoginResult run(Check check) {
        if (clock.monotonicMs() - check.queuedMs > MAX_WAIT_MS) {
            return OVERLOADED;
        }
        try {
            return check.work.get();
        } catch (RuntimeException | Error e) {
            // The exception's message may quote the credentials.
            LOG.warn("Failed to check a client's credentials: {}", e.getClass().getName());
            return new Rejected(LoginFailure.MALFORMED);
        }
    }

    /// Removes the check that runs next. Among equal checks, that is the oldest.
    private synchronized @Nullable Check poll(String address, List<Check> waiting, long turn) {
        if (waiting.isEmpty()) {
            active.remove(address);
            return null;
        }
        var order =
                Comparator.comparing((Check each) -> lastSuccess(address, each) == 0)
                        .thenComparingLong(each -> lastSuccess(address, each))
                        .thenComparingLong(each -> each.client.lastFailedTurn)
                        .thenComparing(byPriority(address));
        if (turn % LOWER_PRIORITY_INTERVAL == 0) {
            order =
                    Comparator.comparing((Check each) -> lastSuccess(address, each) > 0)
                            .thenComparing(order);
        }
        var check = Collections.min(waiting, order);
        waiting.remove(check);
        waitingCount--;
        return check;
    }

    private synchronized void recordSuccess(String address, int nameHash) {
        successes.putLast(new Name(address, nameHash), ++successCount);
        if (successes.size() > MAX_SUCCESSES) {
            successes.pollFirstEntry();
        }
    }

    /// Returns the pause before the address's next check, in milliseconds.
    private synchronized long recordFailure(String address, Check check, long turn) {
        int nameHash = check.nameHash;
        check.client.lastFailedTurn = turn;
        var recent = Objects.requireNonNullElseGet(recentFailures(address), Failures::new);
        successes.remove(new Name(address, nameHash));
        recent.count++;
        recent.lastMs = clock.monotonicMs();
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
        return found == null || clock.monotonicMs() - found.lastMs > FAILURE_MEMORY_MS
                ? null
                : found;
    }
}
