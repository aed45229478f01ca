// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.Arrays;

/// The network: directed edges between nodes, and between clients (endpoint 0) and nodes. An edge
/// keeps order but for what it is told to delay, loses, repeats, or is cut.
final class SimNetwork {

    /// What keeps its own order on an edge.
    static final int LANES = 4;

    static final int LANE_CONTROL = 2;
    static final int LANE_CLIENT = 3;

    /// The endpoint of all clients.
    static final int CLIENTS = 0;

    private static final int LATE_MS = 1_000;

    private final SimulationEngine engine;
    private final ClusterSimulationPlan plan;
    private final ClusterCounters counters;
    private final boolean[][] blocked;
    private final long[][][] lastMs;
    private boolean isFaulty = true;

    SimNetwork(SimulationEngine engine, ClusterSimulationPlan plan, ClusterCounters counters) {
        this.engine = engine;
        this.plan = plan;
        this.counters = counters;
        int endpoints = plan.nodes() + 1;
        this.blocked = new boolean[endpoints][endpoints];
        this.lastMs = new long[endpoints][endpoints][LANES];
    }

    /// Faults stop, and every cut is undone.
    void heal() {
        isFaulty = false;
        unblockAll();
    }

    boolean isFaulty() {
        return isFaulty;
    }

    void unblockAll() {
        for (var row : blocked) {
            Arrays.fill(row, false);
        }
    }

    void block(int from, int to) {
        if (from != to) {
            blocked[from][to] = true;
        }
    }

    boolean isBlocked(int from, int to) {
        return blocked[from][to];
    }

    boolean isOpen(int a, int b) {
        return !blocked[a][b] && !blocked[b][a];
    }

    int endpoints() {
        return blocked.length;
    }

    /// A message for a process, whatever its life when it arrives; may be lost, late, or repeated.
    void send(int from, int to, int lane, Packet packet) {
        if (blocked[from][to] || (isFaulty && engine.chance(plan.dropPerMille()))) {
            counters.dropped++;
            packet.onLoss().run();
            return;
        }
        var isDuplicated = isFaulty && engine.chance(plan.dupPerMille());
        if (isDuplicated) {
            counters.duplicatedMessages++;
            engine.deliverTo(
                    packet.target(), 1 + engine.nextInt(300), packet.label(), packet.onDuplicate());
        }
        engine.deliverTo(
                packet.target(),
                delayMs(from, to, lane),
                packet.label(),
                () -> {
                    if (blocked[from][to]) {
                        packet.onLoss().run();
                    } else {
                        packet.onArrival().run();
                    }
                });
    }

    /// What travels.
    ///
    /// @param onLoss run if it never arrives, unless its target is down
    /// @param onDuplicate run for a second copy
    record Packet(
            SimulationEngine.Process target,
            String label,
            Runnable onArrival,
            Runnable onDuplicate,
            Runnable onLoss) {

        static Packet of(SimulationEngine.Process target, String label, Runnable onArrival) {
            return new Packet(target, label, onArrival, onArrival, () -> {});
        }
    }

    /// Time until something sent now arrives: in order, unless it is one that comes late.
    long delayMs(int from, int to, int lane) {
        long delay = 1 + engine.nextInt(6);
        if (isFaulty && engine.chance(plan.latePerMille())) {
            counters.late++;
            return delay + engine.nextInt(LATE_MS);
        }
        return inOrderMs(from, to, lane, delay);
    }

    /// As [#delayMs], never out of order.
    long orderedMs(int from, int to, int lane) {
        return inOrderMs(from, to, lane, 1 + engine.nextInt(6));
    }

    private long inOrderMs(int from, int to, int lane, long delayMs) {
        var ordered = Math.max(delayMs, lastMs[from][to][lane] - engine.nowMs());
        lastMs[from][to][lane] = engine.nowMs() + ordered;
        return ordered;
    }
}
