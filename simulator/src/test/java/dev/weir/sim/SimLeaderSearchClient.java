// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.routing.LeaderErrors;
import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.sim.SimRoutedRequest.Kind;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// A client in [LeaderSearchSimulation] that issues a series of requests, or of streams, and checks
/// what the routing node's router does with each one.
///
/// The invariants are:
/// - `PAST`: nothing is sent to a leader whose epoch is known to be outdated.
/// - `BUSY`: the same leader is not retried without a backoff.
/// - `SLOW`: a new leader is tried promptly, also if the old one is hung.
/// - `EARLY`: the search does not give up before its timeout, or while there is a new leader.
/// - `LATE`: the search does not continue after its timeout, unless there is a new leader.
/// - `STALE`: the result of an abandoned attempt has no effect, and an attempt is abandoned only
///   for a newer leader on another node.
/// - `TWICE`: a request that is retriable only if not applied is applied at most once, and is not
///   applied if it is rejected.
/// - `LOOP`: a node neither forwards nor retries a request that was forwarded to it.
final class SimLeaderSearchClient {

    /// A request that a node has held for this long counts as served, because connecting takes less
    /// time.
    private static final int HELD_MS = 2_500;

    /// A tolerance for messages that are in flight when something changes.
    private static final int SLACK_MS = 20;

    /// The time that a replaced leader has to tell the outcome of a request that it may have
    /// applied.
    private static final int REPLACED_LEADER_WAIT_MS = 1_000;

    /// The routing node's end of an attempt.
    private record Sent(int number, CompletableFuture<Integer> response, Runnable onServed) {}

    /// A response that arrives although it is cancelled, as in a race.
    private static final class UncancellableResponse extends CompletableFuture<Integer> {
        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            return false;
        }
    }

    private final LeaderSearchSimulation simulation;
    private final SimulationEngine engine;
    private final LeaderSearchCounters counters;
    private final Kind kind;

    /// The attempts that have not ended, including abandoned ones.
    private final Map<SimLeaderAttempt, Sent> open = new LinkedHashMap<>();

    private @Nullable Search search;

    SimLeaderSearchClient(LeaderSearchSimulation simulation, Kind kind) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.counters = simulation.counters();
        this.kind = kind;
    }

    void start() {
        search = new Search();
        search.start();
    }

    void onImageChanged() {
        if (search != null) {
            search.onImageChanged();
        }
    }

    void onLeaderChangeAtNode(int node) {
        attemptsAt(node).forEach(SimLeaderAttempt::onLeaderChange);
    }

    void onNodeDied(int node) {
        attemptsAt(node).forEach(SimLeaderAttempt::onNodeDied);
    }

    private List<SimLeaderAttempt> attemptsAt(int node) {
        return open.keySet().stream().filter(each -> each.leader.nodeId() == node).toList();
    }

    private void require(boolean holds, String invariant, String message) {
        if (!holds) {
            simulation.reportViolation(invariant, "a request of kind " + kind + " " + message);
        }
    }

    /// One request or stream, and what the router is expected to know about it.
    private final class Search implements LeaderRequest<Integer>, SimLeaderAttempt.Listener {

        private final SimRoutedRequest routed =
                new SimRoutedRequest(RequestContext.Source.CLIENT, this);

        /// Increases whenever an attempt starts or ends. A check with an older number is ignored.
        private int step;

        private @Nullable SimLeaderAttempt current;
        private Leadership.@Nullable Leader lastTarget;
        private int acceptedNumber = -1;
        private int applied;
        private boolean isServed;
        private boolean isResponseLost;
        private boolean isRejected;
        private long sentAtMs;
        private long failedAtMs;

        /// The highest leader epoch seen in this search.
        private int epochKnown = -1;

        /// The time since which no leader has served the request, and the limit on that wait.
        private long unservedSinceMs = engine.nowMs();

        private long timeoutMs = LeaderRetryPolicy.LEADER_WAIT_MS;

        void start() {
            checkTimeoutLater();
            var router = simulation.router(LeaderSearchSimulation.ROUTING_NODE);
            var _ = routed.start(router, kind).whenComplete(this::onResult);
        }

        private long unservedMs() {
            return engine.nowMs() - unservedSinceMs;
        }

        private boolean isNewLeader(Leadership leadership) {
            return leadership instanceof Leadership.Leader leader
                    && leader.epoch() >= epochKnown
                    && (lastTarget == null || leader.epoch() > lastTarget.epoch());
        }

        /// Returns whether the image shows a newer leader on another node than the current
        /// attempt's.
        private boolean isCurrentReplaced() {
            return current != null
                    && simulation.leadership() instanceof Leadership.Leader leader
                    && isNewLeader(leader)
                    && leader.nodeId() != current.leader.nodeId();
        }

        // -------------------------------------------------------------- attempts

        @Override
        public CompletableFuture<Integer> executeLocal() {
            counters.executedLocally++;
            return send(LeaderSearchSimulation.ROUTING_NODE);
        }

        @Override
        public CompletableFuture<Integer> executeRemote(int nodeId, RequestContext caller) {
            return send(nodeId);
        }

        private CompletableFuture<Integer> send(int node) {
            var leader = (Leadership.Leader) simulation.leadership();
            engine.trace(kind + " is sent to " + leader);
            counters.requests++;
            require(search == this, "STALE", "was sent after its result");
            require(
                    node == leader.nodeId() && leader.epoch() >= epochKnown,
                    "PAST",
                    "was sent to " + leader + " although epoch " + epochKnown + " is known");
            if (current != null) {
                require(isCurrentReplaced(), "STALE", "was sent again while its leader had it");
                counters.hungNodesAbandoned++;
                onAttemptEnded();
            }
            require(
                    !leader.equals(lastTarget) || engine.nowMs() - failedAtMs >= 10,
                    "BUSY",
                    "was retried without a backoff");
            if (unservedMs() > timeoutMs + SLACK_MS) {
                require(isNewLeader(leader), "LATE", "was retried after " + unservedMs() + " ms");
                counters.requestsAfterTimeout++;
            }
            current = new SimLeaderAttempt(simulation, kind, leader, this);
            lastTarget = leader;
            sentAtMs = engine.nowMs();
            epochKnown = leader.epoch();
            var response =
                    engine.nextInt(2) == 0
                            ? new UncancellableResponse()
                            : new CompletableFuture<Integer>();
            open.put(current, new Sent(++step, response, routed.servedAction()));
            current.send();
            return response;
        }

        @Override
        public void onApplied() {
            applied++;
            if (kind == Kind.IF_NOT_APPLIED) {
                require(applied == 1, "TWICE", "was applied twice");
                require(!isRejected, "TWICE", "was applied after it was rejected");
            }
        }

        @Override
        public void onServed(SimLeaderAttempt attempt) {
            counters.served++;
            isServed |= attempt == current;
            open.get(attempt).onServed.run();
        }

        @Override
        public void onEnded(SimLeaderAttempt attempt, @Nullable Throwable failure) {
            var sent = open.remove(attempt);
            if (attempt != current) {
                counters.lateResponses++;
            } else if (failure == null) {
                acceptedNumber = sent.number;
            } else {
                onCurrentFailed(failure);
            }
            if (failure == null) {
                sent.response.complete(sent.number);
            } else {
                sent.response.completeExceptionally(failure);
            }
            require(acceptedNumber < 0 || search != this, "SLOW", "did not return its response");
        }

        private void onCurrentFailed(Throwable failure) {
            counters.failed++;
            if (isServed) {
                counters.lostWhileServed++;
            } else if (engine.nowMs() - sentAtMs >= HELD_MS) {
                counters.lostWhileWaiting++;
            }
            if (failure instanceof ApiException rejection) {
                epochKnown = Math.max(epochKnown, LeaderErrors.epoch(rejection.error()));
            }
            isResponseLost = failure instanceof PeerUnavailableException lost && lost.isSent();
            onAttemptEnded();
            checkTimeoutLater();
        }

        /// Updates the expected timeout when an attempt ends.
        private void onAttemptEnded() {
            if (isServed) {
                timeoutMs = LeaderRetryPolicy.SERVED_WAIT_MS;
            }
            if (isServed || engine.nowMs() - sentAtMs >= HELD_MS) {
                unservedSinceMs = engine.nowMs();
            }
            isServed = false;
            failedAtMs = engine.nowMs();
            current = null;
            step++;
        }

        // -------------------------------------------------------------- results and delays

        private void onResult(@Nullable Integer number, @Nullable Throwable failure) {
            engine.trace(kind + " ends with " + (failure == null ? number : failure));
            if (failure == null) {
                counters.served++;
                require(number == acceptedNumber, "STALE", "got the response to an old attempt");
            } else {
                switch (((ApiException) failure).error().reason()) {
                    case OUTCOME_UNKNOWN -> onOutcomeUnknown();
                    case NOT_LEADER, NO_LEADER -> onTimeout();
                    default -> require(false, "STALE", "failed with " + failure);
                }
            }
            search = null;
            current = null;
            step++;
            engine.schedule(1 + engine.nextInt(2_000), "start", SimLeaderSearchClient.this::start);
        }

        private void onOutcomeUnknown() {
            counters.unknownOutcomes++;
            require(
                    kind == Kind.IF_NOT_APPLIED
                            && (current == null ? isResponseLost : isCurrentReplaced()),
                    "EARLY",
                    "has an unknown outcome although it could be retried");
        }

        private void onTimeout() {
            isRejected = true;
            require(current == null, "EARLY", "timed out while an attempt was in flight");
            require(unservedMs() >= timeoutMs, "EARLY", "timed out after " + unservedMs() + " ms");
            require(
                    !isNewLeader(simulation.leadership()),
                    "EARLY",
                    "timed out although there is a new leader");
            require(
                    kind != Kind.IF_NOT_APPLIED || applied == 0,
                    "TWICE",
                    "was applied but rejected");
            counters.timeouts++;
            if (timeoutMs > LeaderRetryPolicy.LEADER_WAIT_MS) {
                counters.streamTimeouts++;
            }
        }

        private void checkTimeoutLater() {
            int startedAt = step;
            engine.schedule(
                    Math.max(0, timeoutMs - unservedMs()) + SLACK_MS,
                    "timeout",
                    () -> {
                        if (step == startedAt && !simulation.isTimerLate()) {
                            require(
                                    false,
                                    "LATE",
                                    "is still waiting after " + unservedMs() + " ms");
                        }
                    });
        }

        /// Schedules a check that a new leader is tried promptly. A local replica reports a leader
        /// change itself.
        void onImageChanged() {
            if (simulation.leadership() instanceof Leadership.Leader leader) {
                if (leader.epoch() < epochKnown) {
                    counters.staleImages++;
                }
                long maxDelayMs =
                        current == null
                                ? LeaderRetryPolicy.POLL_INTERVAL_MS
                                : LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS;
                if (current != null && kind == Kind.IF_NOT_APPLIED) {
                    maxDelayMs += REPLACED_LEADER_WAIT_MS;
                }
                int startedAt = step;
                engine.schedule(maxDelayMs + 1, "soon", () -> checkRequested(leader, startedAt));
            }
        }

        private void checkRequested(Leadership.Leader leader, int startedAt) {
            if (step == startedAt && simulation.leadership().equals(leader)) {
                boolean isDue =
                        current == null
                                ? isNewLeader(leader) && !simulation.isTimerLate()
                                : isCurrentReplaced() && !current.isLocal();
                require(!isDue, "SLOW", "was not sent to the new leader " + leader);
            }
        }
    }
}
