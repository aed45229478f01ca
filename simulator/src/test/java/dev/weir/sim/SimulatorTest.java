// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/// Runs a range of seeds of each [SimulationScenario] and checks that no invariant is violated.
///
/// Reproduce one seed with `./weir-sim [SCENARIO] SEED`. Run more seeds with `-Dsim.seeds=20000`,
/// or different ones with `-Dsim.from=100000`.
class SimulatorTest {

    private static final int THREADS = Runtime.getRuntime().availableProcessors();

    /// A reassignment completes with fewer in-sync replicas than the minimum:
    /// <https://github.com/apache/kafka/pull/14604>
    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void clusterInvariantsHoldInEverySeed() {
        assertInvariantsHold(SimulationScenario.CLUSTER, 5);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void groupInvariantsHoldInEverySeed() {
        assertInvariantsHold(SimulationScenario.GROUPS, 10);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void classicGroupInvariantsHoldInEverySeed() {
        assertInvariantsHold(SimulationScenario.CLASSIC, 100);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void shareGroupInvariantsHoldInEverySeed() {
        assertInvariantsHold(SimulationScenario.SHARE, 30);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void forwardingPreservesOrderInEverySeed() {
        assertInvariantsHold(SimulationScenario.FORWARDING, 200);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void leaderSearchSucceedsOrTimesOutInEverySeed() {
        assertInvariantsHold(SimulationScenario.SEARCHES, 100);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void restoredAndClonedVotersLoseNothingInEverySeed() {
        assertInvariantsHold(SimulationScenario.VOTERS, 100);
    }

    /// A new leader serves readers before the log that it inherited is replicated, and they see
    /// aborted records (redpanda-data/redpanda 5090). Reported in redpanda-data/redpanda 7143.
    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void transactionInvariantsHoldInEverySeed() {
        assertInvariantsHold(SimulationScenario.TRANSACTIONS, 10);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void journalLosesNothingInEverySeed() {
        assertInvariantsHold(SimulationScenario.JOURNAL, 100);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void operatorMistakesDestroyNoLastCopyInEverySeed() {
        assertInvariantsHold(SimulationScenario.MISTAKES, 15);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void tieringInvariantsHoldInEverySeed() {
        assertInvariantsHold(SimulationScenario.TIERING, 10);
    }

    @Test
    void adjacentScrambledSeedsShareNoRandomNumbers() {
        var numbers =
                LongStream.rangeClosed(1, 100)
                        .flatMap(
                                seed ->
                                        SimulationEngine.withScrambledSeed(seed, false)
                                                .random
                                                .longs(1_000));

        assertThat(numbers.distinct().count()).isEqualTo(100_000);
    }

    /// Continues after the seeds of the tests above.
    @ParameterizedTest
    @CsvSource({
        "CLUSTER, 6, 75",
        "GROUPS, 11, 140",
        "CLASSIC, 101, 200",
        "SHARE, 31, 200",
        "TRANSACTIONS, 11, 20",
        "MISTAKES, 16, 200"
    })
    @Tag("long")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void invariantsHoldInFurtherSeeds(SimulationScenario scenario, long from, long count) {
        assertInvariantsHold(scenario, from, count);
    }

    /// Continues after the seeds of the long tier.
    @ParameterizedTest
    @CsvSource({
        "CLUSTER, 81, 390",
        "GROUPS, 151, 350",
        "SHARE, 231, 1000",
        "TRANSACTIONS, 31, 70",
        "TIERING, 11, 1000"
    })
    @Tag("simulation")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void invariantsHoldInRemainingSeeds(SimulationScenario scenario, long from, long count) {
        assertInvariantsHold(scenario, from, count);
    }

    private static void assertInvariantsHold(SimulationScenario scenario, long defaultCount) {
        assertInvariantsHold(
                scenario, Long.getLong("sim.from", 1), Long.getLong("sim.seeds", defaultCount));
    }

    private static void assertInvariantsHold(SimulationScenario scenario, long from, long count) {
        var summary = SeedRunner.run(scenario, from, count, THREADS, false, System.out::println);

        assertThat(summary.failures()).isEmpty();
        assertThat(summary.seeds()).isEqualTo(count);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void sameSeedIsDeterministic(SimulationScenario scenario) {
        SimulatorLogging.disable();
        var first = new ArrayList<Long>();
        var second = new ArrayList<Long>();
        for (long seed = 1; seed <= 10; seed++) {
            first.add(scenario.run(seed, false).hash());
            second.add(scenario.run(seed, true).hash());
        }

        assertThat(second).isEqualTo(first).doesNotHaveDuplicates();
    }
}
