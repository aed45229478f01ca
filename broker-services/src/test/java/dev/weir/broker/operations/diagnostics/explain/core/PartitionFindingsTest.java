// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.FlushActivity;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the findings of `weir explain partition`. Each test introduces a fault into a healthy
/// [PartitionScenario].
class PartitionFindingsTest {

    private final PartitionScenario scenario = new PartitionScenario();

    private List<HealthCode> codes() {
        return PartitionFindings.of(scenario.facts()).stream().map(Finding::code).toList();
    }

    private Finding onlyFinding() {
        var findings = PartitionFindings.of(scenario.facts());
        assertThat(findings).hasSize(1);
        return findings.getFirst();
    }

    private Finding find(HealthCode code) {
        return PartitionFindings.of(scenario.facts()).stream()
                .filter(finding -> finding.code() == code)
                .findFirst()
                .orElseThrow(() -> new AssertionError(code + " is not among " + codes()));
    }

    @Test
    void unacknowledgedLossesSayWhatWaitsAndForWhichCommand() {
        scenario.hasLoss = true;
        scenario.isRecovered = true;

        var findings = PartitionFindings.of(scenario.facts());

        assertThat(findings)
                .extracting(Finding::code)
                .containsExactly(HealthCode.POSSIBLE_DATA_LOSS, HealthCode.POSSIBLE_DATA_LOSS);
        assertThat(findings.getFirst().cause()).contains("Kafka share consumers get no records");
        assertThat(findings.getFirst().advice())
                .endsWith("acknowledge-loss --topic t --partition 0 --epoch 3'");
        assertThat(findings.getLast().cause()).contains("local log start", "deletes no objects");
        assertThat(findings.getLast().advice()).endsWith("acknowledge-loss --quorum-recovery'");
    }

    @Test
    void reportsHealthyPartition() {
        assertThat(onlyFinding().code()).isEqualTo(HealthCode.HEALTHY);
        assertThat(onlyFinding().cause())
                .contains("node 1 is the leader", "all 3 replicas are in sync");
    }

    @Test
    void reportsLeaderWithUnreliableClock() {
        scenario.clockWarning = "clocks are far apart: node 2's is 30 days ahead";

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.CLOCK_UNRELIABLE);
        assertThat(onlyFinding().nodes()).containsExactly(1);
        assertThat(onlyFinding().cause()).contains("node 1", "node 2's is 30 days ahead");
    }

    @Test
    void reportsADiskThatIsBothBusyAndSlow() {
        scenario.flushes = new FlushActivity(10, 200, 45, 9_000);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.DISK_SATURATED);
        assertThat(onlyFinding().cause())
                .contains("node 1", "200 slow flushes took 45 ms on average");
    }

    @Test
    void fastOrMostlyIdleDiskOrASingleStallIsNoBottleneck() {
        for (var flushes :
                List.of(
                        new FlushActivity(0, 0, 0, 0),
                        new FlushActivity(0, 200, 50, 1_000),
                        new FlushActivity(0, 1, 9_000, 9_000))) {
            scenario.flushes = flushes;

            assertThat(onlyFinding().code()).as("%s", flushes).isEqualTo(HealthCode.HEALTHY);
        }
    }

    // ---- Offline partitions

    @Test
    void offlinePartitionNeedsOneIsrOrElrMember() {
        scenario.removeLeader();
        scenario.isr = List.of(3);
        scenario.elr = List.of(2);
        scenario.fenced(2);
        scenario.fenced(3);

        var finding = find(HealthCode.NO_LEADER_ONE_NEEDED);

        assertThat(finding.nodes()).containsExactly(2, 3);
        assertThat(finding.advice())
                .startsWith("bring node 2 or 3 back (one is enough)")
                .contains("weir cluster elect-leaders --topic t --partition 0 --unclean");
        assertThat(finding.command())
                .as("an unclean election must not be run by mistake")
                .isEmpty();
        assertThat(codes())
                .containsExactly(
                        HealthCode.NO_LEADER_ONE_NEEDED,
                        HealthCode.REPLICA_INCOMPLETE,
                        HealthCode.REPLICA_FENCED,
                        HealthCode.REPLICA_FENCED);
    }

    @Test
    void advisesSalvageIfOneMemberIsDownAndAnotherCannotOpenItsLog() {
        scenario.removeLeader();
        scenario.isr = List.of(3);
        scenario.elr = List.of(2);
        scenario.fenced(2);

        assertThat(find(HealthCode.NO_LEADER_ONE_NEEDED).advice())
                .startsWith("bring node 2 back;")
                .contains("weir topic salvage t --partition 0")
                .doesNotContain("--unclean");
    }

    @Test
    void advisesSalvageIfAllRecoveringReplicasAreRunning() {
        scenario.removeLeader();
        scenario.isr = List.of();
        scenario.recovering = List.of(1, 3);

        assertThat(find(HealthCode.NO_LEADER_ALL_NEEDED).advice())
                .contains("weir topic salvage t --partition 0")
                .doesNotContain("--unclean", "bring");
    }

    @Test
    void offlinePartitionNeedsAllRecoveringReplicas() {
        scenario.removeLeader();
        scenario.isr = List.of();
        scenario.recovering = List.of(1, 3);
        scenario.fenced(3);

        assertThat(find(HealthCode.NO_LEADER_ALL_NEEDED).nodes()).containsExactly(1, 3);
        assertThat(find(HealthCode.REPLICA_RECOVERING).nodes()).containsExactly(1);
        assertThat(find(HealthCode.REPLICA_FENCED).nodes()).containsExactly(3);
    }

    @Test
    void advisesUncleanElectionWithoutEligibleReplica() {
        scenario.removeLeader();
        scenario.isr = List.of();

        var finding = find(HealthCode.NO_LEADER_NONE_COMPLETE);

        assertThat(finding.advice()).contains("loses", "weir topic salvage t --partition 0");
        assertThat(finding.command())
                .isEqualTo("weir cluster elect-leaders --topic t --partition 0 --unclean");
    }

    @Test
    void reportsLiveIsrMemberThatCannotLeadAsUnusable() {
        scenario.removeLeader();
        scenario.isr = List.of(2);

        assertThat(find(HealthCode.REPLICA_UNUSABLE).nodes()).containsExactly(2);
    }

    // ---- Leader problems

    @Test
    void reportsUnresponsiveLeaderWithCause() {
        scenario.leaderUnavailableCause = Optional.of("it does not answer");

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.LEADER_UNRESPONSIVE);
        assertThat(onlyFinding().nodes()).containsExactly(1);
        assertThat(onlyFinding().cause()).endsWith("it does not answer");
    }

    @Test
    void reportsOutOfSyncReplicaWhenLeaderIsUnresponsive() {
        scenario.leaderUnavailableCause = Optional.of("it does not answer");
        scenario.isr = List.of(1, 2);

        assertThat(find(HealthCode.REPLICA_CATCHING_UP).nodes()).containsExactly(3);
    }

    @Test
    void reportsMissingController() {
        scenario.hasController = false;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.NO_CONTROLLER);
        assertThat(onlyFinding().command()).isEqualTo("weir cluster quorum");
    }

    @Test
    void replicaAheadOfLeaderOffersBothRemedies() {
        scenario.isr = List.of(1, 2);
        scenario.replicaAhead(3, 116, false);

        var finding = find(HealthCode.REPLICA_AHEAD);

        assertThat(finding.nodes()).containsExactly(3);
        assertThat(finding.cause()).contains("offset 116", "node 1");
        assertThat(finding.advice())
                .contains(
                        "to keep these records and lose those written since, stop",
                        "to quarantine these records");
        assertThat(finding.command())
                .isEqualTo("weir cluster elect-leaders --topic t --partition 0 --unclean");
    }

    @Test
    void replicaThatCannotQuarantineNeedsDiskSpaceAndNoElection() {
        scenario.isr = List.of(1, 2);
        scenario.replicaAhead(3, 116, true);

        var finding = find(HealthCode.REPLICA_CATCHING_UP);

        assertThat(finding.cause()).contains("offset 116", "quarantine");
        assertThat(finding.advice()).contains("the disk of node 3");
        assertThat(finding.command()).isEmpty();
    }

    @Test
    void reportsOfflineLeaderDirectory() {
        scenario.role = new ReplicaRole.Offline(1, 3, "input/output error", true, true);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.LOG_DIR_OFFLINE);
    }

    @Test
    void reportsFullDisk() {
        scenario.isFull = true;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.LOG_DIR_FULL);
    }

    @Test
    void reportsCorruptionAndWhetherItCanBeRepaired() {
        scenario.isCorrupt = true;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.RECORD_CORRUPT);
        assertThat(onlyFinding().cause()).contains("another replica");

        scenario.isr = List.of(1);

        assertThat(PartitionFindings.of(scenario.facts()))
                .anyMatch(finding -> finding.cause().contains("no other replica is in sync"));
    }

    @Test
    void reportsHighWatermarkNotReadyOnNewLeader() {
        scenario.role = new ReplicaRole.Leader(1, 3, 100);
        scenario.highWatermark = 90;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.HIGH_WATERMARK_NOT_READY);
        assertThat(onlyFinding().measures())
                .isEqualTo(Map.of(Measure.OFFSET, 100L, Measure.RECORDS, 10L));
    }

    // ---- Uncommitted records

    @Test
    void underMinIsrNamesSettingAndSource() {
        scenario.isr = List.of(1);
        scenario.fenced(2);
        scenario.fenced(3);
        scenario.set(new ConfigScope.Cluster(), "min.insync.replicas", "2");

        var finding = find(HealthCode.NOT_ENOUGH_REPLICAS);

        assertThat(finding.nodes()).containsExactly(2, 3);
        assertThat(finding.cause())
                .contains(
                        "1 of 3 replicas is in sync, but min.insync.replicas=2 (cluster) requires"
                                + " 2");
        assertThat(finding.settings())
                .containsExactly(new EffectiveSetting("min.insync.replicas", "2", Source.CLUSTER));
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.REPLICAS_NEEDED, 2L));
        assertThat(finding.advice()).isEqualTo("bring node 2 or 3 back");
        assertThat(finding.command()).isEmpty();
    }

    @Test
    void underMinIsrNamesDefaultSetting() {
        scenario.isr = List.of(1);

        assertThat(find(HealthCode.NOT_ENOUGH_REPLICAS).settings())
                .containsExactly(new EffectiveSetting("min.insync.replicas", "2", Source.DEFAULT));
    }

    @Test
    void suggestsLoweringMinIsrThatRequiresAllReplicas() {
        scenario.isr = List.of(1);
        scenario.fenced(2);
        scenario.fenced(3);
        scenario.set(new ConfigScope.Topic(PartitionScenario.TOPIC), "min.insync.replicas", "5");

        var finding = find(HealthCode.NOT_ENOUGH_REPLICAS);

        assertThat(finding.measures()).isEqualTo(Map.of(Measure.REPLICAS_NEEDED, 3L));
        assertThat(finding.advice()).startsWith("bring nodes 2 and 3 back");
        assertThat(finding.command())
                .isEqualTo("weir topic alter t --config min.insync.replicas=2");
    }

    @Test
    void reportsReplicaThatDelaysHighWatermark() {
        scenario.highWatermark = 60;
        scenario.replicaAt(1, 100, 0);
        scenario.replicaAt(2, 90, 700);
        scenario.replicaAt(3, 60, 2_500);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.HIGH_WATERMARK_HELD_BACK);
        assertThat(onlyFinding().nodes()).containsExactly(3);
        assertThat(onlyFinding().measures())
                .isEqualTo(
                        Map.of(
                                Measure.RECORDS,
                                40L,
                                Measure.OFFSET,
                                60L,
                                Measure.DURATION_MS,
                                2_500L));
        assertThat(onlyFinding().cause())
                .contains("40 records", "node 3, which is lagging; the delay is 2.5 s");
    }

    @Test
    void ignoresShortCommitDelay() {
        scenario.highWatermark = 60;
        scenario.replicaAt(3, 60, PartitionFindings.COMMIT_DELAY_THRESHOLD_MS - 1);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.HEALTHY);
    }

    @Test
    void unflushedFollowerDelaysCommitOnlyWithFsync() {
        scenario.highWatermark = 60;
        scenario.replicaAt(3, 100, 60, 2_500);

        assertThat(onlyFinding().cause())
                .contains("which has appended but not yet flushed the data");

        scenario.durability = Durability.REPLICATED;
        assertThat(onlyFinding().code()).isEqualTo(HealthCode.HEALTHY);
    }

    @Test
    void reportsInSyncFollowerWithoutSessionAsDelayingCommit() {
        scenario.highWatermark = 60;
        scenario.replicaWithoutSession(3, 2_500);

        assertThat(onlyFinding().cause()).contains("which is not fetching");
    }

    @Test
    void reportsLeaderDiskAsDelayingCommit() {
        scenario.highWatermark = 60;
        scenario.flushes = new FlushActivity(4_000, 0, 0, 0);
        scenario.replicaAt(1, 100, 60, 0);
        scenario.replicaAt(2, 100, 0);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.HIGH_WATERMARK_HELD_BACK);
        assertThat(onlyFinding().nodes()).containsExactly(1);
        assertThat(onlyFinding().command()).isEqualTo("weir cluster drain 1");
    }

    // ---- Out-of-sync replicas

    @Test
    void reportsFencedReplica() {
        scenario.isr = List.of(1, 2);
        scenario.fenced(3);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_FENCED);
        assertThat(onlyFinding().nodes()).containsExactly(3);
    }

    @Test
    void reportsCleanlyStoppedReplica() {
        scenario.isr = List.of(1, 2);
        scenario.stopped(3);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_STOPPED);
    }

    @Test
    void failedDirectoryTakesPrecedenceOverFencing() {
        scenario.isr = List.of(1, 2);
        scenario.directoryFailed(3);
        scenario.fenced(3);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_DIRECTORY_FAILED);
    }

    @Test
    void reportsUnregisteredReplica() {
        scenario.isr = List.of(1, 2);
        scenario.removed(3);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_UNREGISTERED);
    }

    @Test
    void reportsLiveReplicaWithoutSession() {
        scenario.isr = List.of(1, 2);
        scenario.replicaWithoutSession(3, 12_000);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_WITHOUT_SESSION);
        assertThat(onlyFinding().cause())
                .contains("is not replicating from node 1", "127.0.0.1:9501");
    }

    @Test
    void reportsLagOfCatchingUpReplica() {
        scenario.isr = List.of(1, 2);
        scenario.replicaAt(3, 40, 12_000);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_CATCHING_UP);
        assertThat(onlyFinding().measures())
                .isEqualTo(
                        Map.of(
                                Measure.RECORDS,
                                60L,
                                Measure.OFFSET,
                                40L,
                                Measure.DURATION_MS,
                                12_000L));
    }

    @Test
    void reportsCaughtUpReplicaAsJoining() {
        scenario.isr = List.of(1, 2);
        scenario.logEnd = 105;
        scenario.replicaAt(3, 100, 20);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.REPLICA_JOINING);
    }
}
