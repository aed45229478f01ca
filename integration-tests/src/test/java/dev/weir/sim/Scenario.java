// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.Locale;

/// What seeds are run of.
enum Scenario {
    /// The whole cluster without groups: [Simulation].
    CLUSTER,
    /// Consumer groups alone: [GroupSimulation].
    GROUPS,
    /// Groups whose members share partitions by themselves: [ClassicSimulation].
    CLASSIC,
    /// Producers behind a node that forwards: [ForwardSimulation].
    FORWARDING,
    /// Questions and streams that look for a leader: [SearchSimulation].
    SEARCHES,

    /// Voters whose disks are restored and cloned: [VoterSimulation].
    VOTERS;

    /// Runs a seed to its end, or to the first violation.
    Outcome run(long seed, boolean isTracing) {
        return switch (this) {
            case CLUSTER -> Simulation.run(seed, isTracing);
            case GROUPS -> GroupSimulation.run(seed, isTracing);
            case CLASSIC -> ClassicSimulation.run(seed, isTracing);
            case FORWARDING -> ForwardSimulation.run(seed, isTracing);
            case SEARCHES -> SearchSimulation.run(seed, isTracing);
            case VOTERS -> VoterSimulation.run(seed, isTracing);
        };
    }

    /// An empty one.
    Tally tally() {
        return switch (this) {
            case CLUSTER -> new Counters();
            case GROUPS -> new GroupCounters();
            case CLASSIC -> new ClassicCounters();
            case FORWARDING -> new ForwardCounters();
            case SEARCHES -> new SearchCounters();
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
