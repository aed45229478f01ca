// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.routing.core.Leadership;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Simulates a node that routes requests and streams to the leader of one partition while that
/// leader changes. The real `LeaderRetryPolicy` runs over a model of each node's view of the
/// leadership. [SimLeaderSearchClient] checks the invariants.
final class LeaderSearchSimulation {

    static final int NODES = 3;

    private static final long END_MS = 100_000;

    private static final int NO_LEADER = 0;

    /// The result of one election.
    record Leader(int node, int epoch) {}

    private final SimulationEngine engine;
    private final LeaderSearchCounters counters = new LeaderSearchCounters();
    private final List<SimLeaderSearchClient> searchers = new ArrayList<>();
    private final Leader[] knownLeaders = new Leader[NODES + 1];
    private final long[] hangsUntilMs = new long[NODES + 1];
    private final long[] downUntilMs = new long[NODES + 1];
    private Leader elected = new Leader(NO_LEADER, 0);
    private Leader image = elected;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new LeaderSearchSimulation(seed, isTracing).run(seed);
    }

    private LeaderSearchSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        Arrays.fill(knownLeaders, elected);
        for (int i = 0; i < 2; i++) {
            searchers.add(new SimLeaderSearchClient(this, i % 2 == 0));
        }
    }

    private SimulationResult run(long seed) {
        InvariantViolation violation = null;
        try {
            elect();
            searchers.forEach(SimLeaderSearchClient::start);
            while (engine.step(END_MS)) {
                // The events check the invariants themselves.
            }
        } catch (InvariantViolation e) {
            violation = e;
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
            int node = 1 + engine.nextInt(NODES);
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
            searchers.forEach(searcher -> searcher.onLeaderChangeAtNode(node, newLeader.epoch));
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
        return image.node == NO_LEADER
                ? new Leadership.NoLeader(image.epoch)
                : new Leadership.Leader(image.node, image.epoch);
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
