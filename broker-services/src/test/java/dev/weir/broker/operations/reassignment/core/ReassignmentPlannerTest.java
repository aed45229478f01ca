// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import static dev.weir.broker.operations.reassignment.core.ClusterModel.GB;
import static dev.weir.broker.operations.reassignment.core.ClusterModel.MB;
import static dev.weir.broker.operations.reassignment.core.ClusterModel.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.reassignment.core.PlacementPlan.DiskChange;
import dev.weir.broker.operations.reassignment.core.PlacementPlan.NodeChange;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.BrokerMembership;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Tests the partition reassignments that [ReassignmentPlanner] plans for moving replicas to given
/// nodes, changing a replication factor, balancing the cluster and decommissioning a node.
class ReassignmentPlannerTest {
    private static final String OFFSETS = "__consumer_offsets";

    private static final String SIX_PARTITIONS = "123 231 312 123 231 312";

    private static PlacementPlan reassign(ClusterModel cluster, String... targets) {
        var byId = new TreeMap<TopicIdPartition, List<Integer>>();
        for (int i = 0; i < targets.length; i++) {
            byId.put(cluster.id("t", i), nodes(targets[i]));
        }
        return ReassignmentPlanner.reassign(cluster.usage(), byId);
    }

    private static PlacementPlan balance(ClusterModel cluster) {
        return ReassignmentPlanner.balance(cluster.usage());
    }

    private static PlacementPlan decommission(ClusterModel cluster, int node) {
        return ReassignmentPlanner.decommission(cluster.leaving(node).usage(), node);
    }

    /// Returns the final replicas of topic `t` after the plan, in the format of
    /// [ClusterModel#topic].
    private static String result(ClusterModel cluster, PlacementPlan plan) {
        return cluster
                .complete(plan)
                .image()
                .topics()
                .topic("t")
                .orElseThrow()
                .partitions()
                .stream()
                .map(
                        state ->
                                state.finalReplicas().stream()
                                        .map(String::valueOf)
                                        .collect(Collectors.joining()))
                .collect(Collectors.joining(" "));
    }

    private static ClusterModel racks(String letters) {
        return ClusterModel.ofRacks(
                letters.chars()
                        .mapToObj(rack -> rack == '-' ? "" : Character.toString(rack))
                        .toArray(String[]::new));
    }

    /// The internal topic grows only when all three nodes are live.
    @Test
    void balanceLeavesOutAnInternalTopicThatStillNeedsMoreReplicas() {
        var cluster =
                ClusterModel.ofNodes(3)
                        .topic("__consumer_offsets", MB, "1 1 1 1")
                        .topic("t", MB, "1 1")
                        .down(3, 0);

        assertThat(balance(cluster).partitions())
                .extracting(PlacementPlan.PartitionChange::topic)
                .containsExactly("t");
    }

    @Test
    void predictsBytesDurationAndDiskUse() {
        var cluster = ClusterModel.ofNodes(4).topic("t", 10 * GB, "123 412");

        var plan = reassign(cluster, "423", "312");

        assertThat(plan.totalBytes()).isEqualTo(20 * GB);
        assertThat(plan.minDurationMs()).isEqualTo(100_000);
        assertThat(plan.maxDurationMs()).hasValue(100_000);
        assertThat(plan.nodes().get(3))
                .isEqualTo(
                        new NodeChange(
                                4,
                                "",
                                1,
                                1,
                                1,
                                1,
                                10 * GB,
                                10 * GB,
                                List.of(
                                        new DiskChange(
                                                "/disk1",
                                                1_000 * GB,
                                                500 * GB,
                                                510 * GB,
                                                500 * GB))));
        assertThat(plan.warnings()).isEmpty();
    }

    @Test
    void leavesOutTargetsThatAreAlreadyFinal() {
        var cluster = ClusterModel.ofNodes(4).topic("t", GB, "123 123");
        cluster.queued(cluster.id("t", 1), "124");

        assertThat(reassign(cluster, "123", "124").partitions()).isEmpty();
    }

    @Test
    void durationAllowsForTheGrowthOfQueuedPartitions() {
        var cluster = ClusterModel.ofNodes(4).topic("t", 10 * GB, "123 123");

        var plan = reassign(cluster.writeRate(cluster.id("t", 1), 50 * MB), "124", "124");
        assertThat(plan.minDurationMs()).isEqualTo(200_000);
        assertThat(plan.maxDurationMs()).hasValue(250_000);

        plan = reassign(cluster.writeRate(cluster.id("t", 1), 2 * GB), "124", "124");
        assertThat(plan.maxDurationMs()).isEmpty();
        assertThat(plan.warnings()).singleElement().asString().contains("faster than the throttle");
    }

    @Test
    void targetMustKeepTheMarginFree() {
        var cluster = ClusterModel.ofNodes(4).topic("t", 5 * GB, "123");

        assertThat(reassign(cluster.freeBytes(4, 15 * GB), "124").withoutSpace()).isEmpty();

        var plan = reassign(cluster.freeBytes(4, 14 * GB), "124");
        assertThat(plan.partitions()).isEmpty();
        assertThat(plan.withoutSpace().values())
                .singleElement()
                .asString()
                .startsWith(
                        "node 4 would receive 5.0 GB in /disk1, which has 14 GB free and must keep"
                                + " 10 GB;");
    }

    @Test
    void targetKeepsTheNodesReserveWithoutAMargin() {
        var cluster =
                ClusterModel.ofNodes(4)
                        .topic("t", 50 * MB, "123")
                        .config("replica.reassignment.min.free.bytes", 0);

        assertThat(reassign(cluster.freeBytes(4, 100 * MB), "124").withoutSpace()).hasSize(1);
        assertThat(reassign(cluster.freeBytes(4, 130 * MB), "124").withoutSpace()).isEmpty();
    }

    @Test
    void spaceCheckCountsTheRestOfRunningReassignmentsButNotTheSpaceTheyFree() {
        var cluster =
                ClusterModel.ofNodes(4).topic("t", 5 * GB, "123 123 423").freeBytes(4, 18 * GB);
        cluster.queued(cluster.id("t", 2), "123").copying(cluster.id("t", 1), "124", GB, false);

        assertThat(reassign(cluster, "124").withoutSpace()).hasSize(1);
        assertThat(reassign(cluster.freeBytes(4, 19 * GB), "124").withoutSpace()).isEmpty();
    }

    @Test
    void checksEachDiskOfANodeSeparately() {
        var cluster =
                ClusterModel.ofNodes(1)
                        .addNode("", 2)
                        .topic("t", 5 * GB, "1 1 1")
                        .freeBytes(2, 16 * GB);

        var plan = reassign(cluster, "2", "2", "2");

        assertThat(plan.withoutSpace()).containsOnlyKeys(cluster.id("t", 2));
        assertThat(plan.nodes().get(1).disks())
                .extracting(disk -> disk.peakBytes() - disk.beforeBytes())
                .containsExactly(5 * GB, 5 * GB);
    }

    @Test
    void unresponsiveNodesCauseWarningsAndFollowersProvideTheSize() {
        var cluster = ClusterModel.ofNodes(4).topic("t", GB, "123 1").silence(1).silence(4);

        var plan = reassign(cluster, "423", "4");

        assertThat(plan.totalBytes()).isEqualTo(GB);
        assertThat(plan.warnings())
                .containsExactly(
                        "the size of t-1 is unknown and counted as 0",
                        "node 4 did not report its disk space, so it was not checked");
    }

    @ParameterizedTest
    @CsvSource({
        // Racks, replicas before, replication factor, replicas after.
        "---,   1 1 1,       3, 123 123 123",
        "---,   1 2 3,       2, 12 23 31",
        "---,   123 213 312, 2, 13 21 32",
        "aabb,  1 3,         2, 14 32",
        "---,   123 231 312, 1, 1 2 3",
        "aabb,  123 341,     2, 13 31",
    })
    void replicationFactorChangeKeepsLeadersAndSpreadsOverRacks(
            String racks, String before, int factor, String after) {
        var cluster = racks(racks).topic("t", GB, before);

        var plan =
                ReassignmentPlanner.changeReplicationFactor(
                        cluster.usage(), cluster.id("t", 0).topicId(), factor);

        assertThat(List.of(result(cluster, plan).split(" ")))
                .zipSatisfy(
                        List.of(after.split(" ")),
                        (actual, expected) -> {
                            assertThat(actual).startsWith(expected.substring(0, 1));
                            assertThat(nodes(actual))
                                    .containsExactlyInAnyOrderElementsOf(nodes(expected));
                        });
    }

    @Test
    void lowerReplicationFactorRemovesTheReplicaThatIsDown() {
        var cluster = ClusterModel.ofNodes(3).topic("t", GB, "123").down(1, 0);

        var plan =
                ReassignmentPlanner.changeReplicationFactor(
                        cluster.usage(), cluster.id("t", 0).topicId(), 2);

        assertThat(result(cluster, plan)).isEqualTo("23");
        assertThat(plan.warnings())
                .singleElement()
                .asString()
                .contains("one failed node stops writes");
    }

    /// KAFKA-19048: Kafka's generator ignores the current assignment, and so copies most replicas.
    /// <https://github.com/apache/kafka/pull/19858>
    @Test
    void balanceCopiesOnlyTheNewNodesShare() {
        var cluster =
                ClusterModel.ofNodes(4)
                        .topic("t", GB, SIX_PARTITIONS)
                        .topic("__consumer_offsets", GB, SIX_PARTITIONS);

        var plan = balance(cluster);

        assertThat(plan.nodes()).extracting(NodeChange::replicasAfter).containsOnly(9);
        assertThat(plan.nodes()).extracting(NodeChange::leadersAfter).containsOnly(3);
        assertThat(plan.totalBytes()).isEqualTo(9 * GB);
        assertThat(plan.partitions())
                .filteredOn(change -> change.topic().equals("t") && change.target().contains(4))
                .hasSizeBetween(4, 5);
    }

    @Test
    void balanceSpreadsEachTopicEvenIfTheTotalsAreEqual() {
        var cluster = ClusterModel.ofNodes(2).topic("t", GB, "1 1").topic("u", GB, "2 2");

        assertThat(result(cluster, balance(cluster)).split(" "))
                .containsExactlyInAnyOrder("1", "2");
    }

    @Test
    void balancePutsRacksBeforeReplicaCounts() {
        var cluster = racks("aabc").topic("t", GB, "123 124 123 124");

        assertThat(balance(cluster).nodes())
                .extracting(NodeChange::replicasAfter)
                .containsExactly(2, 2, 4, 4);
    }

    @Test
    void balanceRepairsATopicThatWasCreatedWhileARackWasDown() {
        var cluster = racks("aabbcc").topic("t", GB, "345 456 563 634 354 546");

        assertThat(result(cluster, balance(cluster)).split(" ", -1))
                .hasSize(6)
                .allSatisfy(
                        replicas ->
                                assertThat(nodes(replicas))
                                        .map(node -> (node - 1) / 2)
                                        .containsExactlyInAnyOrder(0, 1, 2));
    }

    @Test
    void onlyAConfirmedShrinkRemovesReplicasAndOnlyOfInternalTopics() {
        var cluster = ClusterModel.ofNodes(3).topic("t", GB, "123").topic(OFFSETS, MB, "123 312");
        assertThat(decommission(cluster, 3).targets()).isEmpty();

        var plan = ReassignmentPlanner.decommissionAndShrink(cluster.usage(), 3);

        assertThat(plan.targets())
                .containsOnlyKeys(cluster.id(OFFSETS, 0), cluster.id(OFFSETS, 1))
                .allSatisfy((_, target) -> assertThat(target).containsExactlyInAnyOrder(1, 2));
        assertThat(plan.warnings()).singleElement().asString().contains("min.insync.replicas");
    }

    @Test
    void confirmedShrinkKeepsTheReplicationFactorIfAnotherNodeExists() {
        var cluster = ClusterModel.ofNodes(4).topic(OFFSETS, MB, "123").down(4, 60_000).leaving(3);

        assertThat(ReassignmentPlanner.decommissionAndShrink(cluster.usage(), 3).targets().values())
                .containsExactly(List.of(1, 2, 4));
    }

    @Test
    void balanceExchangesLargeReplicasForSmallOnes() {
        var cluster = ClusterModel.ofNodes(2).topic("t", MB, "1 1 2 2");
        cluster.size(cluster.id("t", 0), 10 * GB).size(cluster.id("t", 1), 10 * GB);

        var plan = balance(cluster);

        assertThat(plan.nodes()).extracting(NodeChange::incomingBytes).containsExactly(MB, 10 * GB);
    }

    @Test
    void balanceToleratesSmallDifferencesInBytes() {
        var cluster =
                ClusterModel.ofNodes(2).topic("t", 10 * GB, "1 1 2 2").topic("u", MB, "1 1 2 2");
        cluster.size(cluster.id("u", 0), GB).size(cluster.id("u", 1), GB);

        assertThat(balance(cluster).partitions()).isEmpty();
    }

    @Test
    void balanceReordersReplicasToSpreadLeaders() {
        var plan = balance(ClusterModel.ofNodes(3).topic("t", GB, "123 123 123"));

        assertThat(plan.totalBytes()).isZero();
        assertThat(plan.partitions())
                .hasSize(2)
                .allMatch(PlacementPlan.PartitionChange::changesOnlyLeader);
        assertThat(plan.nodes()).extracting(NodeChange::leadersAfter).containsOnly(1);
    }

    @Test
    void balanceNeverTargetsFencedOrLeavingNodes() {
        var cluster = ClusterModel.ofNodes(5).topic("t", GB, SIX_PARTITIONS).down(4, 0).leaving(5);

        assertThat(balance(cluster).partitions()).isEmpty();
    }

    @Test
    void balanceUsesOnlyTheSpaceThatANodeHas() {
        var plan =
                balance(
                        ClusterModel.ofNodes(4)
                                .topic("t", GB, SIX_PARTITIONS)
                                .freeBytes(4, 12 * GB));

        assertThat(plan.nodes().get(3).replicasAfter()).isEqualTo(2);
        assertThat(plan.warnings())
                .contains("node 4 gets fewer replicas than its share, because it lacks disk space");
    }

    @Test
    void balanceCountsReassignmentsInProgressAsComplete() {
        var cluster = ClusterModel.ofNodes(2).topic("t", GB, "1 1");
        cluster.queued(cluster.id("t", 0), "2");

        assertThat(balance(cluster).partitions()).isEmpty();
    }

    /// Cruise Control issue 253: after a removal was stopped half-way, every later plan failed.
    /// <https://github.com/linkedin/cruise-control/issues/253>
    @Test
    void balanceAfterAnUnfinishedDecommissionNamesWhatItCannotKeep() {
        var cluster = racks("abca").topic("t", GB, "124 241 123 231").leaving(3);

        var plan = balance(cluster);

        assertThat(plan.warnings())
                .anyMatch(
                        warning -> warning.contains("t-0") && warning.contains("in the same rack"))
                .contains("the balance leaves out node 3, which is being decommissioned");

        cluster.complete(plan).membership(3, BrokerMembership.ACTIVE);
        assertThat(result(cluster, balance(cluster)).split(" "))
                .allMatch(replicas -> replicas.contains("2") && replicas.contains("3"));
    }

    @Test
    void decommissionPrefersTheRackOfTheLeavingNode() {
        var cluster = racks("abcca").topic("t", GB, "123 312 231");

        var plan = decommission(cluster, 3);

        assertThat(result(cluster, plan)).isEqualTo("124 412 241");
        assertThat(plan.totalBytes()).isEqualTo(3 * GB);
    }

    @Test
    void decommissionOfARacksLastNodeWarnsInsteadOfFailing() {
        var cluster = racks("abca").topic("t", GB, "123");

        assertThat(decommission(cluster, 3).warnings())
                .containsExactly("several replicas of t-0 will be in the same rack");
    }

    /// Cruise Control issue 141: no proposal moved replicas away from a dead broker.
    /// <https://github.com/linkedin/cruise-control/issues/141>
    @Test
    void decommissionOfADeadNodeCopiesFromTheOtherReplicas() {
        var cluster = ClusterModel.ofNodes(4).topic("t", GB, "123").down(1, 60_000);

        var plan = decommission(cluster, 1);

        assertThat(plan.totalBytes()).isEqualTo(GB);
        assertThat(result(cluster, plan)).isEqualTo("423");
    }

    @Test
    void decommissionAvoidsNodesWithoutSpace() {
        var cluster = ClusterModel.ofNodes(3).topic("t", 5 * GB, "1 1 1").freeBytes(2, 16 * GB);

        assertThat(decommission(cluster, 1).nodes())
                .extracting(NodeChange::replicasAfter)
                .containsExactly(0, 1, 2);
        assertThat(decommission(cluster.freeBytes(3, 16 * GB), 1).withoutSpace()).hasSize(1);
    }

    @Test
    void decommissionReplacesATargetThatStaysDownButWaitsForARestart() {
        var cluster = ClusterModel.ofNodes(5).topic("t", GB, "123 123");
        cluster.copying(cluster.id("t", 0), "423", MB, false).queued(cluster.id("t", 1), "423");

        assertThat(decommission(cluster, 1).partitions()).isEmpty();
        assertThat(decommission(cluster.down(4, 1_000), 1).targets())
                .containsOnlyKeys(cluster.id("t", 1));
        assertThat(decommission(cluster.down(4, 30_000), 1).targets().values())
                .hasSize(2)
                .allMatch(target -> target.contains(5));
    }

    @Test
    void decommissionKeepsADeadTargetIfThereIsNoOther() {
        var cluster = ClusterModel.ofNodes(5).topic("t", GB, "123");
        cluster.copying(cluster.id("t", 0), "423", MB, false).down(4, 60_000).down(5, 60_000);

        assertThat(decommission(cluster, 1).partitions()).isEmpty();
    }

    /// CubeFS issue 3498: decommissioning two replicas of a partition at once made both fail.
    /// <https://github.com/cubefs/cubefs/issues/3498>
    @Test
    void concurrentDecommissionsOfTwoReplicasLeadToOneTarget() {
        var cluster = ClusterModel.ofNodes(5).topic("t", GB, "123").leaving(2);
        assertThat(decommission(cluster, 1).targets().values()).containsExactly(nodes("423"));
        cluster.copying(cluster.id("t", 0), "423", MB, false);

        assertThat(result(cluster, decommission(cluster, 2))).isEqualTo("453");
    }

    @Test
    void decommissionOfATargetReturnsToTheOriginalReplica() {
        var cluster = ClusterModel.ofNodes(5).topic("t", GB, "123");
        cluster.copying(cluster.id("t", 0), "124", MB, false);

        var plan = decommission(cluster, 4);

        assertThat(plan.totalBytes()).isZero();
        assertThat(result(cluster, plan)).isEqualTo("123");
    }

    @Test
    void decommissionMovesHiddenTopicsWithoutNamingThem() {
        var cluster = racks("abca").topic("t", GB, "123").topic("secret", GB, "123 231");
        var all = cluster.leaving(3).usage();
        var visibility = new Visibility("t"::equals, _ -> true);
        var usage = new ClusterUsage(all.image(), all.nodes(), all.downForMs(), visibility);

        var plan = ReassignmentPlanner.decommission(usage, 3);

        assertThat(plan.targets())
                .hasSize(3)
                .isEqualTo(ReassignmentPlanner.decommission(all, 3).targets());
        assertThat(plan.visiblePartitions())
                .extracting(PlacementPlan.PartitionChange::topic)
                .containsExactly("t");
        assertThat(plan.warnings())
                .containsExactly(
                        "several replicas of t-0 (and 2 hidden partitions) will be in the same"
                                + " rack");
    }
}
