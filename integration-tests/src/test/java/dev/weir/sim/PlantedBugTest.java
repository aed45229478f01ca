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
import java.util.function.BiConsumer;

/// A checker that never objects proves nothing: each planted bug must be seen. With `-Plong
/// -Dsim.plants=all` also those that need many seeds.
class PlantedBugTest {

    private static final boolean IS_ALL = "all".equals(System.getProperty("sim.plants"));
    private static final long SEEDS_MAX = IS_ALL ? 10_000 : 200;

    /// Seeds of classic groups and of voters are cheap, and some of their bugs need rare events.
    private static final long CHEAP_SEEDS_MAX = 10_000;

    @Test
    @Tag("long")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void everyPlantedBugIsSeen() {
        var unseen = Collections.synchronizedList(new ArrayList<String>());
        try (var threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
            var search =
                    (BiConsumer<Scenario, List<Plant>>)
                            (scenario, plants) -> {
                                for (var plant : plants) {
                                    threads.execute(() -> search(scenario, plant, unseen));
                                }
                            };
            search.accept(Scenario.CLUSTER, PlantedBugs.QUICK);
            search.accept(Scenario.CLUSTER, PlantedIdentityBugs.QUICK);
            search.accept(Scenario.GROUPS, PlantedGroupBugs.QUICK);
            search.accept(Scenario.CLASSIC, PlantedClassicBugs.QUICK);
            search.accept(Scenario.FORWARDING, PlantedForwardBugs.QUICK);
            search.accept(Scenario.SEARCHES, PlantedSearchBugs.QUICK);
            search.accept(Scenario.VOTERS, PlantedVoterBugs.QUICK);
            if (IS_ALL) {
                search.accept(Scenario.CLUSTER, PlantedBugs.RARE);
                search.accept(Scenario.GROUPS, PlantedGroupBugs.RARE);
                search.accept(Scenario.FORWARDING, PlantedForwardBugs.RARE);
                search.accept(Scenario.VOTERS, PlantedVoterBugs.RARE);
            }
        }

        assertThat(unseen).isEmpty();
    }

    private static void search(Scenario scenario, Plant plant, List<String> unseen) {
        try {
            var startNs = System.nanoTime();
            boolean isCheap = scenario == Scenario.CLASSIC || scenario == Scenario.VOTERS;
            long seedsMax = isCheap ? CHEAP_SEEDS_MAX : SEEDS_MAX;
            var found = PlantedCode.of(plant).firstViolation(scenario, seedsMax);
            var line =
                    "planted: "
                            + plant.name()
                            + " | seeds "
                            + found
                            + " | "
                            + (System.nanoTime() - startNs) / 1_000_000
                            + " ms";
            System.out.println(line);
            var letter = found.replaceFirst("^\\d+ ", "").replaceFirst(":.*", "");
            if (!(" " + plant.invariants() + " ").contains(" " + letter + " ")) {
                unseen.add(line);
            }
        } catch (RuntimeException | Error e) {
            unseen.add(plant.name() + ": " + e);
        }
    }

    @Test
    void seedsInWhichNothingHappensAreNotWorthIt() {
        assertThat(new Counters().missing())
                .containsExactly(
                        "election",
                        "truncation",
                        "ISR shrink",
                        "torn tail",
                        "restart with a new incarnation",
                        "disk of an earlier process",
                        "disk copied from the last process",
                        "bit changed on a disk",
                        "mended place",
                        "rejected duplicate");
    }
}
