// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.Arrays;

/// The simulated network of a cluster: directed links between nodes, and between the clients
/// (endpoint 0) and nodes. A link preserves order within each lane, except for injected delays,
/// losses and duplicates, and can be blocked.
final class SimNetwork {

    /// The number of lanes, which are independently ordered channels on one link.
    static final int LANES = 4;

    static final int LANE_CONTROL = 2;
    static final int LANE_CLIENT = 3;

    /// The endpoint shared by all clients.
    static final int CLIENTS = 0;

    private static final int LATE_MS = 1_000;

    private final SimulationEngine engine;
    private final FaultRates rates;
    private final NetworkCounters counters;
    private final boolean[][] blocked;
    private final long[][][] lastMs;
    private boolean isFaulty = true;

    /// The rates of lost, delayed and duplicated messages.
    record FaultRates(int dropPerMille, int latePerMille, int dupPerMille) {}

    SimNetwork(SimulationEngine engine, int nodes, FaultRates rates, NetworkCounters counters) {
        this.engine = engine;
        this.rates = rates;
        this.counters = counters;
        int endpoints = nodes + 1;
        this.blocked = new boolean[endpoints][endpoints];
        this.lastMs = new long[endpoints][endpoints][LANES];
    }

    /// Stops injecting faults and unblocks all links.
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

    /// Sends a message to whichever process runs on the target when it arrives. The message may be
    /// lost, delayed or duplicated.
    void send(int from, int to, int lane, Packet packet) {
        if (blocked[from][to] || (isFaulty && engine.chance(rates.dropPerMille()))) {
            counters.dropped++;
            packet.onLoss().run();
            return;
        }
        var isDuplicated = isFaulty && engine.chance(rates.dupPerMille());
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

    /// A message in transit.
    ///
    /// @param onLoss runs if the message is lost, unless its target is down
    /// @param onDuplicate runs if a second copy is delivered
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

    /// Returns the delay of a message sent now, in milliseconds. It preserves order unless a late
    /// delivery is injected.
    long delayMs(int from, int to, int lane) {
        long delay = 1 + engine.nextInt(6);
        if (isFaulty && engine.chance(rates.latePerMille())) {
            counters.late++;
            return delay + engine.nextInt(LATE_MS);
        }
        return inOrderMs(from, to, lane, delay);
    }

    /// Like [#delayMs], but always preserves order.
    long orderedMs(int from, int to, int lane) {
        return inOrderMs(from, to, lane, 1 + engine.nextInt(6));
    }

    private long inOrderMs(int from, int to, int lane, long delayMs) {
        var ordered = Math.max(delayMs, lastMs[from][to][lane] - engine.nowMs());
        lastMs[from][to][lane] = engine.nowMs() + ordered;
        return ordered;
    }
}
