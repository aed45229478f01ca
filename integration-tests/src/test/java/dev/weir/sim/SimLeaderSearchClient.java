// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.routing.core.Leadership;

import org.jspecify.annotations.Nullable;

/// One question after the other, or one stream after the other, each with a search of its own, and
/// judged by what it is told.
final class SimLeaderSearchClient {

    /// A node that has a question for longer was serving it. Connecting takes less.
    private static final int HELD_MS = 2_500;

    /// For the messages that are on their way when something changes.
    private static final int SLACK_MS = 20;

    private final LeaderSearchSimulation simulation;
    private final SimulationEngine engine;
    private final boolean isStream;
    private LeaderRetryPolicy search = new LeaderRetryPolicy(0);

    /// Numbers of searches, tries and looks rise: an event with an older one comes too late.
    private int attempts;

    private int checks;
    private Leadership.@Nullable Leader target;
    private Leadership.@Nullable Leader lastTarget;
    private boolean isServed;
    private boolean isHeld;
    private boolean isIdle;
    private boolean isAsleep;
    private long sentAtMs;
    private long failedAtMs;

    /// The newest epoch that somebody named.
    private int epochKnown;

    /// Since when nobody has served, and how long that may last.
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
        isAsleep = false;
        switch (search.next(simulation.leadership(), engine.nowMs())) {
            case Step.Send(var leader) -> send(leader);
            case Step.Wait(long ms) -> {
                boolean isLate = unservedMs() > timeoutMs + SLACK_MS;
                require(target != null || !isLate, "LATE", "still waits after " + unservedMs());
                checkAfter(ms);
            }
            case Step.GiveUp _ -> onTimeout();
        }
    }

    private long unservedMs() {
        return engine.nowMs() - unservedSinceMs;
    }

    /// Seldom the node stands still meanwhile.
    private void checkAfter(long ms) {
        isAsleep = target == null && engine.nextInt(3_000) == 0;
        if (isAsleep) {
            simulation.counters().lateChecks++;
        }
        int number = ++checks;
        engine.schedule(
                isAsleep ? 6_000 : ms,
                "look",
                () -> {
                    if (checks == number) {
                        check();
                    }
                });
    }

    // ------------------------------------------------------------------ judged

    private void require(boolean holds, String invariant, String message) {
        if (!holds) {
            throw new InvariantViolation(
                    invariant, (isStream ? "a stream " : "a question ") + message);
        }
    }

    private boolean isNewLeader(Leadership.Leader leader) {
        return leader.epoch() >= epochKnown
                && (lastTarget == null || leader.epoch() > lastTarget.epoch());
    }

    private void onTimeout() {
        require(target == null, "EARLY", "is given up while a node has it");
        require(unservedMs() >= timeoutMs, "EARLY", "is given up after " + unservedMs());
        require(
                !(simulation.leadership() instanceof Leadership.Leader leader
                        && isNewLeader(leader)),
                "EARLY",
                "is given up though there is a new leader");
        simulation.counters().timeouts++;
        if (timeoutMs > LeaderRetryPolicy.LEADER_WAIT_MS) {
            simulation.counters().streamTimeouts++;
        }
        startLater();
    }

    /// The image of this node has changed: a new leader has to be asked soon.
    void onImageChanged() {
        if (!isIdle && simulation.leadership() instanceof Leadership.Leader leader) {
            if (leader.epoch() < epochKnown) {
                simulation.counters().staleImages++;
            }
            long soonMs =
                    target == null
                            ? LeaderRetryPolicy.POLL_INTERVAL_MS
                            : LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS;
            int startedAt = attempts;
            engine.schedule(soonMs + 1, "soon", () -> checkRequested(leader, startedAt));
        }
    }

    private void checkRequested(Leadership.Leader leader, int startedAt) {
        boolean isOpen =
                attempts == startedAt && !isAsleep && simulation.leadership().equals(leader);
        boolean isCurrentTarget = target != null && target.nodeId() == leader.nodeId();
        require(
                !isOpen || isCurrentTarget || !isNewLeader(leader),
                "SLOW",
                "does not ask " + leader);
    }

    // ------------------------------------------------------------------ asked

    private void send(Leadership.Leader leader) {
        engine.trace((isStream ? "stream" : "question") + " asks " + leader);
        simulation.counters().requests++;
        require(leader.epoch() >= epochKnown, "PAST", "asks " + leader + ", knows " + epochKnown);
        boolean isSame = leader.equals(lastTarget);
        require(!isSame || engine.nowMs() - failedAtMs >= 10, "BUSY", "asks without a pause");
        if (target != null) {
            simulation.counters().hungNodesAbandoned++;
            onAttemptEnded();
        }
        if (unservedMs() > timeoutMs + SLACK_MS) {
            require(isNewLeader(leader), "LATE", "asks again after " + unservedMs());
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
                "answer",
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

    /// The node that has it does not lead any more.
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

    /// @param epoch named by a refusal; -1: none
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

    /// The node that had it has it no more.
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
