// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.Locale;

/// What seeds are run of.
enum SimulationScenario {
    /// The whole cluster without groups: [ClusterSimulation].
    CLUSTER,
    /// Consumer groups alone: [GroupSimulation].
    GROUPS,
    /// Groups whose members share partitions by themselves: [ClassicGroupSimulation].
    CLASSIC,
    /// Producers behind a node that forwards: [ForwardingSimulation].
    FORWARDING,
    /// Questions and streams that look for a leader: [LeaderSearchSimulation].
    SEARCHES,

    /// Voters whose disks are restored and cloned: [VoterSimulation].
    VOTERS;

    /// Runs a seed to its end, or to the first violation.
    SimulationResult run(long seed, boolean isTracing) {
        return switch (this) {
            case CLUSTER -> ClusterSimulation.run(seed, isTracing);
            case GROUPS -> GroupSimulation.run(seed, isTracing);
            case CLASSIC -> ClassicGroupSimulation.run(seed, isTracing);
            case FORWARDING -> ForwardingSimulation.run(seed, isTracing);
            case SEARCHES -> LeaderSearchSimulation.run(seed, isTracing);
            case VOTERS -> VoterSimulation.run(seed, isTracing);
        };
    }

    /// An empty one.
    SimulationCounters newCounters() {
        return switch (this) {
            case CLUSTER -> new ClusterCounters();
            case GROUPS -> new GroupSimulationCounters();
            case CLASSIC -> new ClassicGroupCounters();
            case FORWARDING -> new ForwardingCounters();
            case SEARCHES -> new LeaderSearchCounters();
            case VOTERS -> new VoterCounters();
        };
    }

    /// How to see a seed again.
    String command(long seed) {
        return switch (this) {
            case CLUSTER -> "./weir-sim " + seed;
            case GROUPS, CLASSIC, FORWARDING, SEARCHES, VOTERS ->
                    "./weir-sim " + argument() + " " + seed;
        };
    }

    /// What stands for it on the command line.
    String argument() {
        return name().toLowerCase(Locale.ROOT);
    }
}
