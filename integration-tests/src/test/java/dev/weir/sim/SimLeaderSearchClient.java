// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.routing.core.Leadership;

import org.jspecify.annotations.Nullable;

/// A client in [LeaderSearchSimulation] that issues a series of requests, or of streams, and checks
/// the decisions of the [LeaderRetryPolicy] that each one uses.
///
/// The invariants are:
/// - `PAST`: nothing is sent to a leader whose epoch is known to be outdated.
/// - `BUSY`: the same leader is not retried without a backoff.
/// - `SLOW`: a new leader is tried promptly.
/// - `EARLY`: the search does not give up before its timeout, or while there is a new leader.
/// - `LATE`: the search does not continue after its timeout, unless there is a new leader.
final class SimLeaderSearchClient {

    /// A request that a node has held for this long counts as served, because connecting takes less
    /// time.
    private static final int HELD_MS = 2_500;

    /// A tolerance for messages that are in flight when something changes.
    private static final int SLACK_MS = 20;

    private final LeaderSearchSimulation simulation;
    private final SimulationEngine engine;
    private final boolean isStream;
    private LeaderRetryPolicy search = new LeaderRetryPolicy(0);

    /// Increasing counters of attempts and checks. An event with an older number is ignored.
    private int attempts;

    private int checks;
    private Leadership.@Nullable Leader target;
    private Leadership.@Nullable Leader lastTarget;
    private boolean isServed;
    private boolean isHeld;
    private boolean isIdle;
    private boolean isNodePaused;
    private long sentAtMs;
    private long failedAtMs;

    /// The highest leader epoch seen in this search.
    private int epochKnown;

    /// The time since which no leader has served the request, and the limit on that wait.
    private long unservedSinceMs;

    private long timeoutMs;

    SimLeaderSearchClient(LeaderSearchSimulation simulation, boolean isStream) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.isStream = isStream;
    }

    void start() {
        search = new LeaderRetryPolicy(engine.nowMs());
        attempts++;
        target = null;
        lastTarget = null;
        isIdle = false;
        epochKnown = -1;
        unservedSinceMs = engine.nowMs();
        timeoutMs = LeaderRetryPolicy.LEADER_WAIT_MS;
        check();
    }

    private void startLater() {
        attempts++;
        target = null;
        isIdle = true;
        int startedAt = ++checks;
        engine.schedule(
                1 + engine.nextInt(2_000),
                "start",
                () -> {
                    if (checks == startedAt) {
                        start();
                    }
                });
    }

    private void check() {
        isNodePaused = false;
        switch (search.next(simulation.leadership(), engine.nowMs())) {
            case Step.Send(var leader) -> send(leader);
            case Step.Wait(long ms) -> {
                boolean isLate = unservedMs() > timeoutMs + SLACK_MS;
                require(
                        target != null || !isLate,
                        "LATE",
                        "is still waiting after " + unservedMs() + " ms");
                checkAfter(ms);
            }
            case Step.GiveUp _ -> onTimeout();
        }
    }

    private long unservedMs() {
        return engine.nowMs() - unservedSinceMs;
    }

    /// Schedules the next check. Rarely the check is six seconds late, as if the node had paused.
    private void checkAfter(long ms) {
        isNodePaused = target == null && engine.nextInt(3_000) == 0;
        if (isNodePaused) {
            simulation.counters().lateChecks++;
        }
        int number = ++checks;
        engine.schedule(
                isNodePaused ? 6_000 : ms,
                "check",
                () -> {
                    if (checks == number) {
                        check();
                    }
                });
    }

    // ------------------------------------------------------------------ invariants

    private void require(boolean holds, String invariant, String message) {
        if (!holds) {
            throw new InvariantViolation(
                    invariant, (isStream ? "a stream " : "a request ") + message);
        }
    }

    private boolean isNewLeader(Leadership.Leader leader) {
        return leader.epoch() >= epochKnown
                && (lastTarget == null || leader.epoch() > lastTarget.epoch());
    }

    private void onTimeout() {
        require(target == null, "EARLY", "timed out while an attempt was in flight");
        require(unservedMs() >= timeoutMs, "EARLY", "timed out after only " + unservedMs() + " ms");
        require(
                !(simulation.leadership() instanceof Leadership.Leader leader
                        && isNewLeader(leader)),
                "EARLY",
                "timed out although there is a new leader");
        simulation.counters().timeouts++;
        if (timeoutMs > LeaderRetryPolicy.LEADER_WAIT_MS) {
            simulation.counters().streamTimeouts++;
        }
        startLater();
    }

    /// Handles a metadata change on the routing node by scheduling a check that a new leader is
    /// tried promptly.
    void onImageChanged() {
        if (!isIdle && simulation.leadership() instanceof Leadership.Leader leader) {
            if (leader.epoch() < epochKnown) {
                simulation.counters().staleImages++;
            }
            long maxDelayMs =
                    target == null
                            ? LeaderRetryPolicy.POLL_INTERVAL_MS
                            : LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS;
            int startedAt = attempts;
            engine.schedule(maxDelayMs + 1, "soon", () -> checkRequested(leader, startedAt));
        }
    }

    private void checkRequested(Leadership.Leader leader, int startedAt) {
        boolean isOpen =
                attempts == startedAt && !isNodePaused && simulation.leadership().equals(leader);
        boolean isCurrentTarget = target != null && target.nodeId() == leader.nodeId();
        require(
                !isOpen || isCurrentTarget || !isNewLeader(leader),
                "SLOW",
                "was not sent to the new leader " + leader);
    }

    // ------------------------------------------------------------------ attempts

    private void send(Leadership.Leader leader) {
        engine.trace((isStream ? "stream" : "request") + " is sent to " + leader);
        simulation.counters().requests++;
        require(
                leader.epoch() >= epochKnown,
                "PAST",
                "was sent to " + leader + " although epoch " + epochKnown + " is known");
        boolean isSame = leader.equals(lastTarget);
        require(
                !isSame || engine.nowMs() - failedAtMs >= 10,
                "BUSY",
                "was retried without a backoff");
        if (target != null) {
            simulation.counters().hungNodesAbandoned++;
            onAttemptEnded();
        }
        if (unservedMs() > timeoutMs + SLACK_MS) {
            require(isNewLeader(leader), "LATE", "was still retried after " + unservedMs() + " ms");
            simulation.counters().requestsAfterTimeout++;
        }
        target = leader;
        lastTarget = leader;
        sentAtMs = engine.nowMs();
        epochKnown = leader.epoch();
        int number = ++attempts;
        if (simulation.isDown(leader.nodeId())) {
            after(engine.pick(1, 1, 1_000), number, () -> onFailed(-1));
        } else {
            after(1 + engine.nextInt(8), number, () -> onArrived(leader, number));
        }
        checkAfter(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);
    }

    private void after(long ms, int number, Runnable event) {
        engine.schedule(
                ms,
                "response",
                () -> {
                    if (attempts == number) {
                        event.run();
                    }
                });
    }

    private void onArrived(Leadership.Leader leader, int number) {
        int node = leader.nodeId();
        long hangsMs = simulation.hangsForMs(node);
        var knownLeader = simulation.leaderKnownTo(node);
        if (hangsMs > 0) {
            after(hangsMs, number, () -> onArrived(leader, number));
        } else if (knownLeader.node() != node || knownLeader.epoch() != leader.epoch()) {
            simulation.counters().rejected++;
            onFailed(engine.nextInt(4) == 0 ? -1 : knownLeader.epoch());
        } else if (isStream) {
            simulation.counters().served++;
            isServed = true;
            search.onServed();
        } else if (engine.nextInt(3) == 0) {
            isHeld = true;
            after(engine.nextInt(20_000), number, this::onResponse);
        } else {
            onResponse();
        }
    }

    private void onResponse() {
        simulation.counters().served++;
        isHeld = false;
        startLater();
    }

    /// Fails the current attempt if `node` was serving it, because the node's leadership has ended.
    void onLeaderChangeAtNode(int node, int epoch) {
        var leader = target;
        if (leader != null && leader.nodeId() == node && (isServed || isHeld)) {
            if (isServed) {
                simulation.counters().lostWhileServed++;
            } else if (engine.nowMs() - sentAtMs >= HELD_MS) {
                simulation.counters().lostWhileWaiting++;
            }
            onFailed(epoch);
        }
    }

    void onNodeDied(int node) {
        if (target != null && target.nodeId() == node) {
            onFailed(-1);
        }
    }

    /// Ends the current attempt as failed.
    ///
    /// @param epoch the leader epoch in the rejection, or -1 if there is none
    private void onFailed(int epoch) {
        simulation.counters().failed++;
        onAttemptEnded();
        target = null;
        attempts++;
        epochKnown = Math.max(epochKnown, epoch);
        if (epoch < 0) {
            search.onFailed(engine.nowMs());
        } else {
            search.onRejected(epoch, engine.nowMs());
        }
        check();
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
        isHeld = false;
        failedAtMs = engine.nowMs();
    }
}
