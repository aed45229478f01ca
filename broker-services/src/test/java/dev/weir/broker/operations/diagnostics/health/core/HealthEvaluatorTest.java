// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Status;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Listener;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault.Kind;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.UnreachablePeer;
import dev.weir.common.Endpoint;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Tests the status, findings and [SafeToStopResult] that result from each kind of fault. Each test
/// introduces faults into a healthy [ClusterFactsBuilder].
class HealthEvaluatorTest {

    private static final long MINUTE_MS = 60_000;
    private static final long DAY_MS = 24 * 60 * MINUTE_MS;

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    private ClusterHealth health() {
        return HealthEvaluator.evaluate(cluster.build());
    }

    /// Asserts that there is exactly one finding, and returns it.
    private ClusterFinding onlyFinding(HealthCode code, Status status, boolean isReady) {
        var health = health();
        assertThat(health.findings()).extracting(ClusterFinding::code).containsExactly(code);
        assertThat(health.status()).isEqualTo(status);
        assertThat(health.isReady()).as("ready").isEqualTo(isReady);
        return health.findings().getFirst();
    }

    private SafeToStopResult stopAdvice(int nodeId) {
        return SafeToStopResult.of(nodeId, cluster.build());
    }

    private void cannotReach(int observer, int target, Listener listener) {
        cluster.node(observer).unreachable.add(new UnreachablePeer(target, listener, 3_000));
    }

    @Test
    void healthyClusterHasNoFindings() {
        var health = health();

        assertThat(health.status()).isEqualTo(Status.HEALTHY);
        assertThat(health.isReady()).isTrue();
        assertThat(health.title()).isEqualTo("The cluster is healthy.");
        assertThat(health.findings()).isEmpty();
        assertThat(health.quorum().orElseThrow().spareVoters()).isOne();
        assertThat(health.counts()).contains(new ClusterHealth.Counts(0, 0, 0, 0, 0, 0));
        assertThat(health.lag()).contains(new ClusterHealth.Lag(0, 0));
    }

    @Test
    void reportsFencedNodeOnceWithTheQuorumMargin() {
        cluster.down(3, 5_000);

        var finding = onlyFinding(HealthCode.NODE_DOWN, Status.DEGRADED, false);
        assertThat(health().title())
                .isEqualTo("Writes and reads are working. One problem requires action.");
        assertThat(finding.title()).isEqualTo("Node 3 is fenced (down or unreachable)");
        assertThat(finding.detail()).contains("2 of 3 voters are available");
        assertThat(finding.sinceMs()).isEqualTo(5_000);
    }

    @Test
    void reportsVoterWhoseQuorumPortIsCutOffAndProtectsTheOthers() {
        cluster.node(2).contactAgeMs = OptionalLong.of(25_000);

        var finding = onlyFinding(HealthCode.VOTER_UNREACHABLE, Status.DEGRADED, false);
        assertThat(finding.title()).contains("Voter 2", "10.0.0.2:9401");
        assertThat(health().quorum().orElseThrow().spareVoters()).isZero();
        assertThat(stopAdvice(1).safeToStop()).isFalse();
        assertThat(stopAdvice(2).safeToStop()).isTrue();
        assertThat(stopAdvice(3))
                .isEqualTo(
                        new SafeToStopResult(
                                false,
                                "the metadata quorum would lose its majority: only 1 other voter is"
                                        + " available"));
    }

    @Test
    void reportsVoterThatIsInContactButNotRegistered() {
        cluster.node(3).isRegistered = false;
        cluster.node(3).responds = false;

        assertThat(onlyFinding(HealthCode.NODE_DOWN, Status.DEGRADED, false).title())
                .isEqualTo("Node 3 is a voter but has not registered as a broker");
    }

    @Test
    void reportsVoterThatNeverRespondedToThisController() {
        cluster.node(3).contactAgeMs = OptionalLong.empty();

        onlyFinding(HealthCode.VOTER_UNREACHABLE, Status.DEGRADED, false);
    }

    @Test
    void doesNotPresentOldMetadataAsFactAfterTheMajorityIsLost() {
        cluster.isControllerActive = false;
        cluster.leaderId = OptionalInt.empty();
        cluster.node(2).responds = false;
        cluster.node(3).responds = false;

        var health = health();
        assertThat(health.status()).isEqualTo(Status.UNHEALTHY);
        assertThat(health.findings())
                .extracting(ClusterFinding::code)
                .containsExactly(HealthCode.NO_CONTROLLER, HealthCode.NODE_UNREACHABLE);
        assertThat(health.detail())
                .contains("unknown", "node 1 responded")
                .doesNotContain("serving");
        assertThat(health.quorum()).isEmpty();
        assertThat(health.counts()).isEmpty();
        assertThat(health.lag()).isEmpty();
        assertThat(stopAdvice(1).safeToStop()).isFalse();
    }

    @Test
    void distrustsControllerThatLostContactWithTheMajority() {
        cluster.node(2).contactAgeMs = OptionalLong.of(9_000);
        cluster.node(3).contactAgeMs = OptionalLong.of(9_000);

        onlyFinding(HealthCode.NO_CONTROLLER, Status.UNHEALTHY, false);
    }

    @Test
    void reportsControllerThatDoesNotRespond() {
        cluster.evaluatingNode = 2;
        cluster.node(1).responds = false;

        assertThat(health().status()).isEqualTo(Status.UNHEALTHY);
        assertThat(health().findings().getFirst().code())
                .isEqualTo(HealthCode.CONTROLLER_UNRESPONSIVE);
    }

    @Test
    void statusIsUnknownOnANodeWhoseMetadataIsBehindTheController() {
        cluster.evaluatingNode = 2;
        cluster.controllerAheadBy = 1;

        onlyFinding(HealthCode.METADATA_STALE, Status.UNKNOWN, false);
        assertThat(health().counts()).isEmpty();

        cluster.isr = List.of(1, 2);
        assertThat(health().findings().getLast().title()).startsWith("Last known: t-0");
    }

    @Test
    void reportsDuplicateClientAddressUnlessClientsUseAGateway() {
        cluster.node(3).clientAddress = cluster.node(2).clientAddress;

        assertThat(onlyFinding(HealthCode.DUPLICATE_ADDRESS, Status.UNHEALTHY, false).title())
                .isEqualTo("Nodes 2 and 3 advertise the same address, 10.0.0.2:9400");

        cluster.hasKafkaGateway = true;
        assertThat(health().findings()).isEmpty();
    }

    @Test
    void namesUnreachableNodeAndItsAddressWhicheverNodeEvaluates() {
        cluster.node(3).internalAddress = new Endpoint("127.0.0.1", 9402);
        cannotReach(1, 3, Listener.INTERNAL);
        cannotReach(2, 3, Listener.INTERNAL);

        for (int evaluating : List.of(3, 1)) {
            cluster.evaluatingNode = evaluating;
            cluster.node(3).responds = evaluating == 3;

            var finding = onlyFinding(HealthCode.NODE_UNREACHABLE, Status.DEGRADED, false);
            assertThat(finding.title())
                    .isEqualTo("Node 3 does not respond to nodes 1 and 2 at 127.0.0.1:9402");
            assertThat(finding.detail()).contains("loopback");
        }
    }

    /// The new processes respond while they recover, before the controller fences the former ones.
    @Test
    void nodesThatHaveRestartedAreDownAlthoughTheMetadataShowsThemInSync() {
        cluster.node(2).hasRestarted = true;
        cluster.node(3).hasRestarted = true;

        assertThat(onlyFinding(HealthCode.NODE_DOWN, Status.DEGRADED, false).title())
                .isEqualTo("Nodes 2 and 3 have restarted and not registered yet");
        assertThat(health().title()).startsWith("Some writes or reads may fail.");
        assertThat(stopAdvice(1).safeToStop()).isFalse();
    }

    @Test
    void reportsOneWayNetworkPartitionBetweenOtherNodes() {
        cannotReach(2, 3, Listener.INTERNAL);

        assertThat(onlyFinding(HealthCode.NODE_UNREACHABLE, Status.DEGRADED, false).title())
                .isEqualTo("Node 3 does not respond to node 2 at 10.0.0.3:9402");
        assertThat(health().title()).startsWith("Some writes or reads may fail.");
    }

    @Test
    void blamesTheNodeThatReachesNoOtherNode() {
        cannotReach(2, 1, Listener.INTERNAL);
        cannotReach(2, 3, Listener.INTERNAL);

        assertThat(onlyFinding(HealthCode.NODE_UNREACHABLE, Status.DEGRADED, false).title())
                .isEqualTo("Node 2 cannot reach any other node");
    }

    @Test
    void reportsClientAddressOnlyIfNoOtherNodeReachesIt() {
        cannotReach(1, 3, Listener.CLIENT);
        assertThat(health().findings()).isEmpty();

        cannotReach(2, 3, Listener.CLIENT);
        assertThat(
                        onlyFinding(HealthCode.CLIENT_ADDRESS_UNREACHABLE, Status.DEGRADED, true)
                                .title())
                .contains("Node 3", "10.0.0.3:9400");
    }

    @Test
    void ignoresShortSymptoms() {
        var node = cluster.node(1);
        node.unreachable.add(new UnreachablePeer(2, Listener.INTERNAL, 2_000));
        node.faults.add(new ReplicaFault(Kind.STALLED, 1, ClusterFactsBuilder.PARTITION, 2_000));
        node.failures.add(new FailingRequests("NO_LEADER", 2_000));
        node.oldestWorkMs = 2_000;
        node.metadataLagMs = 2_000;

        assertThat(health().findings()).isEmpty();
    }

    @Test
    void reportsStalledHighWatermarkAlthoughAllReplicasAreInSync() {
        cluster.node(1)
                .faults
                .add(new ReplicaFault(Kind.STALLED, 1, ClusterFactsBuilder.PARTITION, 4_000));

        assertThat(
                        onlyFinding(HealthCode.HIGH_WATERMARK_STALLED, Status.UNHEALTHY, false)
                                .command())
                .isEqualTo("weir explain partition t 0");
        assertThat(health().title()).contains("t-0").doesNotContain("are working");
    }

    @Test
    void reportsHungDisk() {
        cluster.node(2).oldestWorkMs = 4_000;

        onlyFinding(HealthCode.NODE_STALLED, Status.DEGRADED, false);
    }

    @Test
    void reportsNodeThatDoesNotApplyMetadata() {
        cluster.node(2).metadataLagMs = 4_000;

        onlyFinding(HealthCode.METADATA_STALE, Status.DEGRADED, false);
    }

    @Test
    void reportsRequestsThatKeepFailingWithoutAKnownCause() {
        cluster.node(2).failures.add(new FailingRequests("INTERNAL_ERROR", 4_000));

        assertThat(onlyFinding(HealthCode.REQUESTS_FAILING, Status.DEGRADED, true).title())
                .contains("INTERNAL_ERROR");
    }

    @Test
    void lagIsUnknownWhileANodeHasNotReportedAllGroups() {
        cluster.node(2).isComplete = false;

        onlyFinding(HealthCode.REPORT_INCOMPLETE, Status.DEGRADED, true);
        assertThat(health().lag()).isEmpty();
    }

    @Test
    void lagIsUnknownIfGroupsDoNotFitTheReport() {
        cluster.node(2).omittedGroups = 3;

        assertThat(onlyFinding(HealthCode.REPORT_INCOMPLETE, Status.DEGRADED, true).title())
                .contains("3 largest");
        assertThat(health().lag()).isEmpty();
    }

    @Test
    void namesDiskThatIsNearlyFullOrFull() {
        cluster.node(2).freeBytes = 5_000_000_000L;
        assertThat(onlyFinding(HealthCode.DISK_NEARLY_FULL, Status.DEGRADED, true).title())
                .isEqualTo("The disk of node 2 is 95 % full");

        cluster.node(2).freeBytes = 65L << 20;
        assertThat(onlyFinding(HealthCode.DISK_FULL, Status.UNHEALTHY, false).title())
                .isEqualTo("The disk of node 2 at /data is full");
    }

    @Test
    void namesDiskThatRejectsAppendsAlthoughItHasFreeSpace() {
        cluster.node(2)
                .faults
                .add(new ReplicaFault(Kind.FULL, 1, ClusterFactsBuilder.PARTITION, 0));

        onlyFinding(HealthCode.DISK_FULL, Status.UNHEALTHY, false);
    }

    @Test
    void diskThatRejectsOnlyItsLargestOwnerIsNotReportedAsFull() {
        var node = cluster.node(2);
        node.faults.add(new ReplicaFault(Kind.FULL, 1, ClusterFactsBuilder.PARTITION, 0));
        node.problems.add(
                new NodeProblem(
                        HealthCode.OWNER_AT_DISK_LIMIT, Severity.DEGRADED, "alice", "Delete."));

        assertThat(health().findings())
                .extracting(ClusterFinding::code)
                .containsExactly(HealthCode.OWNER_AT_DISK_LIMIT);
    }

    @Test
    void reportsNodeStuckInGarbageCollection() {
        cluster.node(2).isGcOverloaded = true;

        var finding = onlyFinding(HealthCode.GC_OVERLOADED, Status.DEGRADED, true);
        assertThat(finding.title())
                .isEqualTo("Node 2 spends too much time in garbage collection pauses");
        assertThat(finding.detail()).contains("heap", "lack of CPU");
    }

    @Test
    void showsProblemOfAFencedNodeThatStillResponds() {
        cluster.down(3, 0);
        cluster.node(3).responds = true;
        cluster.node(3)
                .problems
                .add(
                        new NodeProblem(
                                HealthCode.OTHER, Severity.BROKEN, "its log differs", "Choose."));

        assertThat(health().status()).isEqualTo(Status.UNHEALTHY);
        assertThat(health().findings().getFirst().title()).isEqualTo("Node 3: its log differs");
    }

    @Test
    void voterWithLoopbackAddressBlocksRollingRestart() {
        var code = HealthCode.VOTER_ADDRESS_LOOPBACK;
        cluster.node(2).problems.add(new NodeProblem(code, Severity.DEGRADED, "voter 1", "Edit."));

        assertThat(onlyFinding(code, Status.DEGRADED, false).title()).isEqualTo("Node 2: voter 1");
    }

    @Test
    void catchingUpReplicaNeedsNoActionButBlocksRestart() {
        cluster.isr = List.of(1, 2);

        var finding = onlyFinding(HealthCode.PARTITIONS_UNDER_REPLICATED, Status.DEGRADED, false);
        assertThat(health().title()).contains("resolve automatically");
        assertThat(finding.actionRequired()).isFalse();
        assertThat(finding.title()).isEqualTo("t-0 has 2 of 3 replicas in sync");
        assertThat(finding.detail()).startsWith("Node 3 is catching up");
        assertThat(stopAdvice(3).safeToStop()).isTrue();
        assertThat(stopAdvice(1))
                .isEqualTo(
                        new SafeToStopResult(
                                false,
                                "t-0 needs it until node 3 has caught up: writes require 2 of its 3"
                                        + " replicas"));
    }

    @Test
    void listsRejectedWritesFirst() {
        cluster.down(2, 5_000);
        cluster.down(3, 5_100);
        // Node 2 is fenced as a broker, but is still running as a voter.
        cluster.node(2).responds = true;

        assertThat(health().title()).isEqualTo("1 partition rejects writes with acks=all.");
        assertThat(health().counts()).contains(new ClusterHealth.Counts(0, 1, 1, 2, 0, 0));
        assertThat(health().findings().getFirst().severity()).isEqualTo(Severity.BROKEN);
        assertThat(health().findings().getLast().detail()).contains("at the same time");
    }

    @Test
    void namesTheNodeThatAnOfflinePartitionNeeds() {
        cluster.down(3, 0);
        cluster.isr = List.of(3);
        cluster.partitionLeader = OptionalInt.empty();

        assertThat(health().title()).startsWith("1 partition has no leader");
        assertThat(health().findings().getFirst().detail()).contains("node 3");
    }

    @Test
    void laggingGroupDoesNotBlockRollingRestart() {
        cluster.group("billing", 1, true, 8 * MINUTE_MS, 0);
        cluster.lagStays("billing");
        assertThat(health().findings()).isEmpty();

        cluster.lagGrows("billing");
        assertThat(onlyFinding(HealthCode.GROUP_LAGGING, Status.DEGRADED, true).title())
                .isEqualTo("Group billing is 8 min behind in t, and its lag is growing");
        assertThat(health().lag()).contains(new ClusterHealth.Lag(8 * MINUTE_MS, 1));
    }

    @Test
    void lagWithoutAHistoryIsReportedAfterAMinute() {
        cluster.group("billing", 1, true, MINUTE_MS, 0);
        cluster.group("mail", 1, true, MINUTE_MS - 1, 0);

        assertThat(onlyFinding(HealthCode.GROUP_LAGGING, Status.DEGRADED, true).title())
                .isEqualTo("Group billing is 60.0 s behind in t");
    }

    @Test
    void listsLaggingGroupsWorstFirst() {
        cluster.group("a", 1, true, 39 * MINUTE_MS, 0);
        cluster.group("b", 1, true, 50 * MINUTE_MS, 0);
        cluster.group("c", 1, true, 40 * MINUTE_MS, 0);
        cluster.lagGrows("c");

        assertThat(health().findings())
                .extracting(finding -> finding.subject().name())
                .containsExactly("c", "b", "a");
    }

    @Test
    void reportsGroupWhoseLagGrewAfterAllMembersDied() {
        cluster.group("billing", 0, false, MINUTE_MS, MINUTE_MS);

        assertThat(onlyFinding(HealthCode.GROUP_WITHOUT_MEMBERS, Status.DEGRADED, true).detail())
                .contains("1000 records");
        assertThat(health().lag().orElseThrow().maxMs()).isEqualTo(MINUTE_MS);
    }

    @Test
    void stopsReportingAnAbandonedGroupButMentionsIt() {
        cluster.group("billing", 0, false, DAY_MS, DAY_MS);

        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(health().detail()).endsWith("Groups with lag and no members: 1.");
    }

    @Test
    void ignoresGroupWithoutMembersWhoseLagHasNotGrown() {
        cluster.group("trial", 0, false, 60 * MINUTE_MS, 5 * MINUTE_MS);
        cluster.lastWriteMs = ClusterFactsBuilder.NOW_MS - 6 * MINUTE_MS;

        assertThat(health().findings()).isEmpty();
    }

    /// The consumer of a topic without traffic is reported as stopped (Burrow #38,
    /// kafka-lag-exporter #37).
    @Test
    void idleConsumersAtTheEndOfTheLogRaiseNoAlarm() {
        cluster.lastWriteMs = ClusterFactsBuilder.NOW_MS - 3 * DAY_MS;
        cluster.group("committed-days-ago", 1, true, 0, 3 * DAY_MS);
        cluster.groupWithoutCommits("started-at-latest");

        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(health().lag()).contains(new ClusterHealth.Lag(0, 0));
        assertThat(health().detail()).contains("lag is unknown in some partitions: 1");
    }

    /// A group changes its subscription, and its old topic is reported as lagging forever (Burrow
    /// #504).
    @Test
    void ignoresOffsetsInATopicThatTheGroupNoLongerSubscribesTo() {
        cluster.group("moved-on", 2, false, 5 * DAY_MS, 5 * DAY_MS);

        assertThat(health().findings()).isEmpty();
        assertThat(health().lag().orElseThrow().maxMs()).isZero();
    }

    @Test
    void doesNotClaimThatReadsWorkWhileRemoteRecordsAreUnreadable() {
        for (var code : List.of(HealthCode.REMOTE_READ_FAILING, HealthCode.REMOTE_RECORDS_LOST)) {
            cluster.node(2).problems.clear();
            cluster.node(2)
                    .problems
                    .add(new NodeProblem(code, Severity.DEGRADED, "orders-0", "Check."));
            assertThat(health().title()).startsWith("Some writes or reads may fail.");
        }
    }
}
