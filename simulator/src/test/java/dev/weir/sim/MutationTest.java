// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests the simulator itself: injects each [Mutation] into the production code and checks that
/// some seed violates an expected invariant.
///
/// The search runs with `-Dshard=mutations`. Add `-Dsim.mutations=all` to include the mutations
/// that need many seeds.
class MutationTest {

    private static final boolean IS_ALL = "all".equals(System.getProperty("sim.mutations"));
    private static final long MAX_SEEDS = IS_ALL ? 10_000 : 200;

    /// The limit for classic groups, share groups, voters, the journal, tiering and operator
    /// mistakes, whose seeds are cheap and some of whose bugs need rare events.
    private static final long MAX_CHEAP_SEEDS = 10_000;

    /// Some bugs in transactions occur in about one seed of a hundred. They are searched for only
    /// if a change has invalidated their likely seed.
    private static final long MAX_TRANSACTION_SEEDS = 2_000;

    private static final List<Suite> QUICK =
            List.of(
                    new Suite(SimulationScenario.CLUSTER, ClusterMutations.QUICK),
                    new Suite(SimulationScenario.CLUSTER, NodeIdentityMutations.QUICK),
                    new Suite(SimulationScenario.CLUSTER, ReassignmentMutations.QUICK),
                    new Suite(SimulationScenario.GROUPS, GroupMutations.QUICK),
                    new Suite(SimulationScenario.GROUPS, CoordinatorMutations.QUICK),
                    new Suite(SimulationScenario.CLASSIC, ClassicGroupMutations.QUICK),
                    new Suite(SimulationScenario.SHARE, ShareMutations.QUICK),
                    new Suite(SimulationScenario.FORWARDING, ForwardingMutations.QUICK),
                    new Suite(SimulationScenario.SEARCHES, LeaderSearchMutations.QUICK),
                    new Suite(SimulationScenario.VOTERS, VoterMutations.QUICK),
                    new Suite(SimulationScenario.TRANSACTIONS, TransactionMutations.QUICK),
                    new Suite(SimulationScenario.JOURNAL, JournalMutations.QUICK),
                    new Suite(SimulationScenario.MISTAKES, MistakeMutations.QUICK),
                    new Suite(SimulationScenario.TIERING, TieringMutations.QUICK));

    private static final List<Suite> RARE =
            List.of(
                    new Suite(SimulationScenario.CLUSTER, ClusterMutations.RARE),
                    new Suite(SimulationScenario.GROUPS, GroupMutations.RARE),
                    new Suite(SimulationScenario.FORWARDING, ForwardingMutations.RARE),
                    new Suite(SimulationScenario.VOTERS, VoterMutations.RARE),
                    new Suite(SimulationScenario.TRANSACTIONS, TransactionMutations.RARE));

    /// Mutations, and the scenario that must detect them.
    private record Suite(SimulationScenario scenario, List<Mutation> mutations) {}

    @Test
    @Tag("mutations")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void simulatorDetectsEveryMutation() {
        var undetected = Collections.synchronizedList(new ArrayList<String>());
        try (var threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
            for (var suite : IS_ALL ? allSuites() : QUICK) {
                for (var mutation : suite.mutations()) {
                    threads.execute(() -> search(suite.scenario(), mutation, undetected));
                }
            }
        }

        assertThat(undetected).isEmpty();
    }

    /// The search does not run for every commit, so a mutation could go stale unnoticed.
    @Test
    @Tag("long")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void mutationsStillApplyAndCompile() {
        assertThat(allSuites()).flatMap(Suite::mutations).allSatisfy(MutatedClassLoader::of);
    }

    private static List<Suite> allSuites() {
        return Stream.concat(QUICK.stream(), RARE.stream()).toList();
    }

    private static void search(
            SimulationScenario scenario, Mutation mutation, List<String> undetected) {
        try {
            var startNs = System.nanoTime();
            boolean isCheap =
                    scenario == SimulationScenario.CLASSIC
                            || scenario == SimulationScenario.SHARE
                            || scenario == SimulationScenario.VOTERS
                            || scenario == SimulationScenario.JOURNAL
                            || scenario == SimulationScenario.MISTAKES
                            || scenario == SimulationScenario.TIERING;
            long maxSeeds =
                    isCheap
                            ? MAX_CHEAP_SEEDS
                            : scenario == SimulationScenario.TRANSACTIONS
                                    ? MAX_TRANSACTION_SEEDS
                                    : MAX_SEEDS;
            var found = MutatedClassLoader.of(mutation).firstViolation(scenario, maxSeeds);
            var line =
                    "mutation: "
                            + mutation.name()
                            + " | seeds "
                            + found
                            + " | "
                            + (System.nanoTime() - startNs) / 1_000_000
                            + " ms";
            System.out.println(line);
            if (!mutation.isDetectedBy(found)) {
                undetected.add(line);
            }
        } catch (RuntimeException | Error e) {
            undetected.add(mutation.name() + ": " + e);
        }
    }

    @Test
    void emptyCountersReportAllRequiredEventsAsMissing() {
        assertThat(new ClusterCounters().missingEvents())
                .containsExactly(
                        "election",
                        "truncation",
                        "ISR shrink",
                        "torn tail",
                        "restart with a new incarnation",
                        "disk of an earlier process",
                        "disk copied from the last process",
                        "flipped bit",
                        "repaired range",
                        "rejected duplicate",
                        "completed reassignment",
                        "reassigned leader",
                        "replacement of all replicas",
                        "raised replication factor",
                        "lowered replication factor",
                        "reordered replicas",
                        "cancelled reassignment",
                        "rejected cancel",
                        "replaced target",
                        "replica that was added again",
                        "decommission",
                        "controller failover during a reassignment",
                        "restart of a source",
                        "restart of a target",
                        "delayed metadata",
                        "deleted replica",
                        "replica deleted after a restart",
                        "balanced leader");
    }
}
