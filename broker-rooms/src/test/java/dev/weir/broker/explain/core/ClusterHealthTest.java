// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.explain.core.ClusterFacts.Disk;
import dev.weir.broker.explain.core.ClusterFacts.LateGroup;
import dev.weir.broker.explain.core.ClusterFinding.Severity;
import dev.weir.metadata.name.TopicPartition;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The first line of the console, and what stands below it.
class ClusterHealthTest {

    private static final TopicPartition PARTITION = new TopicPartition(Scene.TOPIC, 0);

    private final Scene scene = new Scene();
    private final TreeMap<TopicPartition, Long> ill = new TreeMap<>();
    private final Map<Integer, Long> away = new HashMap<>();
    private final List<Disk> disks = new ArrayList<>();
    private final List<Integer> gcOverloaded = new ArrayList<>();
    private final List<LateGroup> groups = new ArrayList<>();

    private ClusterFacts facts() {
        var of = scene.facts();
        return new ClusterFacts(
                of.image(),
                of.configs(),
                scene.hasController,
                ill,
                away,
                List.of(),
                disks,
                Map.of(),
                gcOverloaded,
                groups);
    }

    private ClusterHealth health() {
        return ClusterHealth.of(facts());
    }

    @Test
    void aClusterThatIsWellSaysSoAndNothingElse() {
        assertThat(health().title()).isEqualTo("All is well.");
        assertThat(health().findings()).isEmpty();
    }

    @Test
    void aNodeThatIsAwayNeedsSomebodyWhileEverythingGoesOn() {
        scene.isr = List.of(1, 2);
        scene.fenced(3);
        ill.put(PARTITION, 5_000L);
        away.put(3, 5_000L);

        assertThat(health().title()).isEqualTo("Writes and reads go on. One thing needs you.");
        var finding = health().findings().getFirst();
        assertThat(finding.title()).isEqualTo("Node 3 is not heard");
        assertThat(finding.needsPerson()).isTrue();
        assertThat(finding.sinceMs()).isEqualTo(5_000);
    }

    @Test
    void reportsNodeStuckInGarbageCollection() {
        gcOverloaded.add(2);

        assertThat(health().findings())
                .singleElement()
                .satisfies(
                        finding -> {
                            assertThat(finding.title())
                                    .isEqualTo("Node 2 is stuck in garbage collection");
                            assertThat(finding.needsPerson()).isTrue();
                        });
    }

    @Test
    void aReplicaThatCatchesUpMendsItself() {
        scene.isr = List.of(1, 2);
        ill.put(PARTITION, 5_000L);

        assertThat(health().title()).contains("mends itself");
        assertThat(health().findings())
                .singleElement()
                .satisfies(
                        finding -> {
                            assertThat(finding.needsPerson()).isFalse();
                            assertThat(finding.title())
                                    .isEqualTo("t-0 has 2 of 3 replicas in sync");
                            assertThat(finding.detail()).startsWith("Node 3 catches up");
                        });
    }

    @Test
    void writesThatAreRefusedComeFirst() {
        scene.isr = List.of(1);
        scene.fenced(2);
        scene.fenced(3);
        ill.put(PARTITION, 5_000L);
        away.put(2, 5_000L);
        away.put(3, 5_100L);

        assertThat(health().title()).isEqualTo("1 partition takes no writes.");
        assertThat(health().ill().belowMinimum()).isOne();
        assertThat(health().findings().getFirst().severity()).isEqualTo(Severity.BROKEN);
        assertThat(health().findings().getLast().detail()).contains("at the same time");
    }

    @Test
    void whereNobodyLeadsTheNodesThatWouldHelpAreNamed() {
        scene.nobodyLeads();
        scene.isr = List.of(1);
        scene.fenced(1);
        ill.put(PARTITION, 0L);

        assertThat(health().title()).startsWith("1 partition has no leader");
        assertThat(health().findings().getFirst().detail()).contains("node 1");
    }

    @Test
    void aFullDiskAndALateGroupAreTold() {
        disks.add(new Disk(2, "/data", 1_000, 50));
        groups.add(new LateGroup("billing", "payments", 480_000, 371_800, true, "billing-e98b"));

        assertThat(health().findings())
                .extracting(ClusterFinding::title)
                .containsExactlyInAnyOrder(
                        "The disk of node 2 is 95 % full",
                        "billing is 8 min behind in payments, and falls further back");
    }

    @Test
    void listsLateGroupsWorstFirst() {
        groups.add(new LateGroup("a", "t", 39 * 60_000, 1, false, ""));
        groups.add(new LateGroup("b", "t", 50 * 60_000, 1, false, ""));
        groups.add(new LateGroup("c", "t", 40 * 60_000, 1, true, ""));

        assertThat(health().findings())
                .extracting(finding -> finding.title().substring(0, 1))
                .containsExactly("c", "b", "a");
    }

    @Test
    void stopAdviceUsesTheSingularForOneVoter() {
        assertThat(StopAdvice.of(1, facts(), List.of(1, 2)).toString())
                .contains("1 other voter runs");
    }

    @Test
    void aNodeMayStopUnlessAPartitionOrTheQuorumNeedsIt() {
        var voters = List.of(1, 2, 3);
        assertThat(StopAdvice.of(3, facts(), voters).mayStop()).isTrue();

        scene.isr = List.of(1, 2);
        ill.put(PARTITION, 5_000L);
        assertThat(StopAdvice.of(3, facts(), voters).mayStop()).isTrue();
        assertThat(StopAdvice.of(1, facts(), voters))
                .isEqualTo(
                        new StopAdvice(
                                false,
                                "t-0 needs it until node 3 has caught up: writes want 2 of its 3"
                                        + " replicas"));

        scene.fenced(3);
        assertThat(StopAdvice.of(1, facts(), voters).why()).startsWith("the metadata quorum");
    }
}
