// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Simulates a node that routes requests and streams to the leader of one partition while that
/// leader changes. Every node runs a real [LeaderRouter] over a model of its view of the
/// leadership, and executes the requests forwarded to it through that router.
/// [SimLeaderSearchClient] checks the invariants.
final class LeaderSearchSimulation {

    static final int NODES = 3;

    /// The node to which the clients connect. Like the others, it is sometimes the leader.
    static final int ROUTING_NODE = 1;

    private static final long END_MS = 100_000;

    private static final int NO_LEADER = 0;

    /// The result of one election.
    record Leader(int node, int epoch) {

        Leadership toLeadership() {
            return node == NO_LEADER
                    ? new Leadership.NoLeader(epoch)
                    : new Leadership.Leader(node, epoch);
        }
    }

    private final SimulationEngine engine;
    private final LeaderSearchCounters counters = new LeaderSearchCounters();
    private final List<SimLeaderSearchClient> searchers = new ArrayList<>();
    private final Leader[] knownLeaders = new Leader[NODES + 1];
    private final long[] hangsUntilMs = new long[NODES + 1];
    private final long[] downUntilMs = new long[NODES + 1];
    private Leader elected = new Leader(NO_LEADER, 0);
    private Leader image = elected;
    private final LeaderRouter[] routers = new LeaderRouter[NODES + 1];
    private long timerLateUntilMs = -1;
    private @Nullable InvariantViolation violation;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new LeaderSearchSimulation(seed, isTracing).run(seed);
    }

    private LeaderSearchSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        Arrays.fill(knownLeaders, elected);
        var timers = new Timers();
        for (int node = 1; node <= NODES; node++) {
            int id = node;
            routers[id] =
                    new LeaderRouter(
                            id,
                            _ -> (id == ROUTING_NODE ? image : knownLeaders[id]).toLeadership(),
                            Clock.of(() -> engine.nowMs() * 1_000_000, () -> 0),
                            timers);
        }
        for (var kind : SimRoutedRequest.Kind.values()) {
            searchers.add(new SimLeaderSearchClient(this, kind));
        }
    }

    /// Rarely, a poll is six seconds late, as if the node had paused.
    private final class Timers implements Scheduler {

        @Override
        public Future<?> schedule(long delay, TimeUnit unit, Runnable task) {
            long delayMs = unit.toMillis(delay);
            boolean isLate =
                    delayMs == LeaderRetryPolicy.POLL_INTERVAL_MS && engine.nextInt(3_000) == 0;
            if (isLate) {
                counters.lateChecks++;
                timerLateUntilMs = engine.nowMs() + 6_000;
            }
            engine.schedule(isLate ? 6_000 : delayMs, "poll", task);
            // The code under test cancels no tasks.
            return new CompletableFuture<>();
        }
    }

    private SimulationResult run(long seed) {
        try {
            elect();
            searchers.forEach(SimLeaderSearchClient::start);
            while (violation == null && engine.step(END_MS)) {
                // The events check the invariants themselves.
            }
        } catch (RuntimeException | Error e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                searchers.size() + " clients",
                trace);
    }

    /// Changes the leader and schedules the next change. Usually a leader lasts for some seconds;
    /// occasionally there is none for longer than any timeout.
    private void elect() {
        boolean hasLeader = elected.node == NO_LEADER || engine.nextInt(3) > 0;
        elected = new Leader(hasLeader ? 1 + engine.nextInt(NODES) : NO_LEADER, elected.epoch + 1);
        counters.elections++;
        var newLeader = elected;
        engine.trace("elected " + newLeader);
        int lagMs = engine.pick(5, 50, 400, 2_000);
        for (int node = 1; node <= NODES; node++) {
            int other = node;
            engine.schedule(
                    1 + engine.nextInt(lagMs), "learn", () -> onLeaderKnown(other, newLeader));
        }
        engine.schedule(1 + engine.nextInt(lagMs), "image", () -> onImage(newLeader));
        int untilMs = engine.pick(50, 500, 5_000, hasLeader ? 9_000 : 40_000);
        engine.schedule(1 + engine.nextInt(untilMs), "elect", this::elect);
        if (engine.nextInt(3) == 0) {
            int node = 2 + engine.nextInt(NODES - 1);
            long endMs = engine.nowMs() + engine.pick(300, 3_000);
            (engine.nextInt(2) == 0 ? hangsUntilMs : downUntilMs)[node] = endMs;
            if (downUntilMs[node] > engine.nowMs()) {
                searchers.forEach(searcher -> searcher.onNodeDied(node));
            }
        }
    }

    /// Delivers a leader change to a node. A hung node, and the requests that wait on it, learn of
    /// the change only when it resumes.
    private void onLeaderKnown(int node, Leader newLeader) {
        long remainingMs = hangsUntilMs[node] - engine.nowMs();
        if (remainingMs > 0) {
            engine.schedule(remainingMs, "learn", () -> onLeaderKnown(node, newLeader));
        } else if (newLeader.epoch > knownLeaders[node].epoch) {
            knownLeaders[node] = newLeader;
            searchers.forEach(searcher -> searcher.onLeaderChangeAtNode(node));
        }
    }

    private void onImage(Leader newLeader) {
        if (newLeader.epoch > image.epoch) {
            image = newLeader;
            searchers.forEach(SimLeaderSearchClient::onImageChanged);
        }
    }

    SimulationEngine engine() {
        return engine;
    }

    LeaderSearchCounters counters() {
        return counters;
    }

    /// Returns the leadership according to the image of the routing node.
    Leadership leadership() {
        return image.toLeadership();
    }

    LeaderRouter router(int node) {
        return routers[node];
    }

    /// Returns whether the poll for the routes that wait for a leader is delayed.
    boolean isTimerLate() {
        return engine.nowMs() <= timerLateUntilMs;
    }

    /// Records the first violation. It is not thrown, because the code under test would turn the
    /// exception into an internal error response.
    void reportViolation(String invariant, String message) {
        if (violation == null) {
            engine.trace("VIOLATED " + invariant + ": " + message);
            violation = new InvariantViolation(invariant, message);
        }
    }

    Leader leaderKnownTo(int node) {
        return knownLeaders[node];
    }

    boolean isDown(int node) {
        return downUntilMs[node] > engine.nowMs();
    }

    long hangsForMs(int node) {
        return Math.max(0, hangsUntilMs[node] - engine.nowMs());
    }
}
