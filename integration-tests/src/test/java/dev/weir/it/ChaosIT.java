// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// Injects random faults into a [ChaosHarness]. CONTRIBUTING.md describes the properties and the
/// output.
@Tag("chaos")
@Timeout(value = 24, unit = TimeUnit.HOURS)
class ChaosIT {

    private static final long FIRST_SEED = Long.getLong("storm.seed", 1);
    private static final int RUNS = Integer.getInteger("storm.runs", 1);
    private static final int PARALLEL = Integer.getInteger("storm.parallel", 1);
    private static final Duration DURATION = Duration.ofSeconds(Long.getLong("storm.seconds", 60));

    @Test
    void randomFaultsCauseNoLossDuplicatesOrReordering(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        var failures = Collections.synchronizedMap(new TreeMap<Long, Throwable>());
        try (var executor = Executors.newFixedThreadPool(PARALLEL)) {
            for (var i = 0; i < RUNS; i++) {
                var seed = FIRST_SEED + i;
                var home = directory.resolve("seed-" + seed);
                executor.execute(
                        () -> {
                            try {
                                run(seed, home);
                            } catch (IOException | RuntimeException | Error e) {
                                System.out.println("storm seed=" + seed + " FAILED, see " + home);
                                e.printStackTrace(System.out);
                                failures.put(seed, e);
                            }
                        });
            }
        }
        assertThat(failures).as("failures by seed; logs are in %s", directory).isEmpty();
    }

    private static void run(long seed, Path directory) throws IOException {
        var plan = new ChaosFaultPlan(seed);
        try (var harness = new ChaosHarness("seed=" + seed, directory)) {
            var endNs = System.nanoTime() + DURATION.toNanos();
            while (System.nanoTime() - endNs < 0) {
                runRound(harness, plan.next());
            }
            harness.finish();
        }
    }

    private static void runRound(ChaosHarness harness, ChaosFaultPlan.Round round) {
        var faults = round.faults();
        for (var i = 0; i < faults.size(); i++) {
            harness.hold(i == 0 ? Duration.ZERO : round.stagger());
            harness.inject(faults.get(i));
        }
        for (var i = 0; i < faults.size(); i++) {
            harness.hold(i == 0 ? round.hold() : round.stagger());
            harness.repair(faults.get(i));
        }
        harness.awaitWrites();
        harness.hold(round.quietPeriod());
    }
}
