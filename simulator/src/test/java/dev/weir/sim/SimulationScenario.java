// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.Locale;

/// The simulations that the deterministic simulator can run.
enum SimulationScenario {
    /// A whole cluster without consumer groups: [ClusterSimulation].
    CLUSTER,
    /// Consumer groups with coordinator-side assignment: [GroupSimulation].
    GROUPS,
    /// Consumer groups that use the classic protocol: [ClassicGroupSimulation].
    CLASSIC,
    /// Share groups, whose members lock individual records: [ShareSimulation].
    SHARE,
    /// Forwarding of produce requests: [ForwardingSimulation].
    FORWARDING,
    /// Routing of requests and streams to a partition's leader: [LeaderSearchSimulation].
    SEARCHES,

    /// Voters whose disks are restored and cloned: [VoterSimulation].
    VOTERS,

    /// Transactions on real coordinators, partitions and logs: [TransactionSimulation].
    TRANSACTIONS,
    /// The logs of one data directory and their journal: [JournalSimulation].
    JOURNAL,
    /// Sequences of operator mistakes and recoveries: [MistakeSimulation].
    MISTAKES,
    /// Uploads, retention and orphan collection of a tiered topic: [TieringSimulation].
    TIERING;

    /// Runs a seed to its end or to the first invariant violation.
    SimulationResult run(long seed, boolean isTracing) {
        return switch (this) {
            case CLUSTER -> ClusterSimulation.run(seed, isTracing);
            case GROUPS -> GroupSimulation.run(seed, isTracing);
            case CLASSIC -> ClassicGroupSimulation.run(seed, isTracing);
            case SHARE -> ShareSimulation.run(seed, isTracing);
            case FORWARDING -> ForwardingSimulation.run(seed, isTracing);
            case SEARCHES -> LeaderSearchSimulation.run(seed, isTracing);
            case VOTERS -> VoterSimulation.run(seed, isTracing);
            case TRANSACTIONS -> TransactionSimulation.run(seed, isTracing);
            case JOURNAL -> JournalSimulation.run(seed, isTracing);
            case MISTAKES -> MistakeSimulation.run(seed, isTracing);
            case TIERING -> TieringSimulation.run(seed, isTracing);
        };
    }

    /// Runs a regression seed or the seed of a mutation, in which nodes have no [SimJournal].
    SimulationResult runRecorded(long seed) {
        return SimJournal.disabledIn(() -> run(seed, false));
    }

    /// Returns zeroed counters for this scenario.
    SimulationCounters newCounters() {
        return switch (this) {
            case CLUSTER -> new ClusterCounters();
            case GROUPS -> new GroupSimulationCounters();
            case CLASSIC -> new ClassicGroupCounters();
            case SHARE -> new ShareCounters();
            case FORWARDING -> new ForwardingCounters();
            case SEARCHES -> new LeaderSearchCounters();
            case VOTERS -> new VoterCounters();
            case TRANSACTIONS -> new TransactionCounters();
            case JOURNAL -> new JournalCounters();
            case MISTAKES -> new MistakeCounters();
            case TIERING -> new TieringCounters();
        };
    }

    /// Returns the shell command that reproduces a seed.
    String command(long seed) {
        return switch (this) {
            case CLUSTER -> "./weir-sim " + seed;
            case GROUPS,
                    CLASSIC,
                    SHARE,
                    FORWARDING,
                    SEARCHES,
                    VOTERS,
                    TRANSACTIONS,
                    JOURNAL,
                    MISTAKES,
                    TIERING ->
                    "./weir-sim " + argument() + " " + seed;
        };
    }

    /// Returns the scenario's name on the command line.
    String argument() {
        return name().toLowerCase(Locale.ROOT);
    }
}
