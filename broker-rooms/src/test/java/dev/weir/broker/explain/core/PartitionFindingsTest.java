// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.metadata.name.ConfigScope;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.ReplicaRole;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

class PartitionFindingsTest {

    private final Scene scene = new Scene();

    private List<FindingCode> codes() {
        return PartitionFindings.of(scene.facts()).stream().map(Finding::code).toList();
    }

    private Finding only() {
        var findings = PartitionFindings.of(scene.facts());
        assertThat(findings).hasSize(1);
        return findings.getFirst();
    }

    private Finding find(FindingCode code) {
        return PartitionFindings.of(scene.facts()).stream()
                .filter(finding -> finding.code() == code)
                .findFirst()
                .orElseThrow(() -> new AssertionError(code + " is not among " + codes()));
    }

    @Test
    void whereNothingIsWrongThatIsSaid() {
        assertThat(only().code()).isEqualTo(FindingCode.HEALTHY);
        assertThat(only().cause()).contains("node 1 leads", "all 3 replicas are in sync");
    }

    @Test
    void aLeaderWhoseClockIsDoubtedKeepsWhatIsOldAndIsNamed() {
        scene.clockDoubt = "clocks are far apart: node 2's is 30 days ahead";

        assertThat(only().code()).isEqualTo(FindingCode.CLOCK_UNRELIABLE);
        assertThat(only().nodes()).containsExactly(1);
        assertThat(only().cause()).contains("node 1", "node 2's is 30 days ahead");
    }

    // ---- nobody leads

    @Test
    void oneMemberOfIsrOrElrIsEnoughToLead() {
        scene.nobodyLeads();
        scene.isr = List.of(3);
        scene.elr = List.of(2);
        scene.fenced(2);
        scene.fenced(3);

        var finding = find(FindingCode.NO_LEADER_ONE_NEEDED);

        assertThat(finding.nodes()).containsExactly(2, 3);
        assertThat(finding.advice())
                .startsWith("bring node 2 or 3 back, one is enough")
                .contains("weir cluster elect-leaders --topic t --partition 0 --unclean");
        assertThat(finding.command()).as("nobody is to run it by mistake").isEmpty();
        assertThat(codes())
                .containsExactly(
                        FindingCode.NO_LEADER_ONE_NEEDED,
                        FindingCode.REPLICA_INCOMPLETE,
                        FindingCode.REPLICA_FENCED,
                        FindingCode.REPLICA_FENCED);
    }

    @Test
    void advisesSalvageIfOneMemberIsDownAndAnotherCannotOpenItsLog() {
        scene.nobodyLeads();
        scene.isr = List.of(3);
        scene.elr = List.of(2);
        scene.fenced(2);

        assertThat(find(FindingCode.NO_LEADER_ONE_NEEDED).advice())
                .startsWith("bring node 2 back;")
                .contains("weir topic salvage t --partition 0")
                .doesNotContain("--unclean");
    }

    @Test
    void advisesSalvageIfAllRecoveringReplicasAreRunning() {
        scene.nobodyLeads();
        scene.isr = List.of();
        scene.recovering = List.of(1, 3);

        assertThat(find(FindingCode.NO_LEADER_ALL_NEEDED).advice())
                .contains("weir topic salvage t --partition 0")
                .doesNotContain("--unclean", "bring");
    }

    @Test
    void allThatRecoverAreNeeded() {
        scene.nobodyLeads();
        scene.isr = List.of();
        scene.recovering = List.of(1, 3);
        scene.fenced(3);

        assertThat(find(FindingCode.NO_LEADER_ALL_NEEDED).nodes()).containsExactly(1, 3);
        assertThat(find(FindingCode.REPLICA_RECOVERING).nodes()).containsExactly(1);
        assertThat(find(FindingCode.REPLICA_FENCED).nodes()).containsExactly(3);
    }

    @Test
    void withoutAnyMemberOnlyAnUncleanElectionIsLeft() {
        scene.nobodyLeads();
        scene.isr = List.of();

        var finding = find(FindingCode.NO_LEADER_NONE_COMPLETE);

        assertThat(finding.advice()).contains("loses", "weir topic salvage t --partition 0");
        assertThat(finding.command())
                .isEqualTo("weir cluster elect-leaders --topic t --partition 0 --unclean");
    }

    @Test
    void aLiveMemberThatDoesNotLeadCannotUseItsCopy() {
        scene.nobodyLeads();
        scene.isr = List.of(2);

        assertThat(find(FindingCode.REPLICA_UNUSABLE).nodes()).containsExactly(2);
    }

    // ---- the leader

    @Test
    void aLeaderThatDoesNotAnswerIsNamedWithTheReason() {
        scene.silence = Optional.of("it does not answer");

        assertThat(only().code()).isEqualTo(FindingCode.LEADER_UNRESPONSIVE);
        assertThat(only().nodes()).containsExactly(1);
        assertThat(only().cause()).endsWith("it does not answer");
    }

    @Test
    void whoIsOutOfSyncOfASilentLeaderIsNamedAllTheSame() {
        scene.silence = Optional.of("it does not answer");
        scene.isr = List.of(1, 2);

        assertThat(find(FindingCode.REPLICA_CATCHING_UP).nodes()).containsExactly(3);
    }

    @Test
    void withoutAControllerNothingGetsBetter() {
        scene.hasController = false;

        assertThat(only().code()).isEqualTo(FindingCode.NO_CONTROLLER);
        assertThat(only().command()).isEqualTo("weir cluster quorum");
    }

    @Test
    void aReplicaThatKeepsWhatItsLeaderLacksLeavesTheChoiceToAnOperator() {
        scene.isr = List.of(1, 2);
        scene.isAhead(3, 116);

        var finding = find(FindingCode.REPLICA_AHEAD);

        assertThat(finding.nodes()).containsExactly(3);
        assertThat(finding.cause()).contains("offset 116", "node 1");
        assertThat(finding.advice()).contains("to keep them, stop", "to lose them");
        assertThat(finding.command())
                .isEqualTo("weir cluster elect-leaders --topic t --partition 0 --unclean");
    }

    @Test
    void aLeaderWhoseDirectoryFailedTakesNothing() {
        scene.role = new ReplicaRole.Offline(1, 3, "input/output error", true, true);

        assertThat(only().code()).isEqualTo(FindingCode.LOG_DIR_OFFLINE);
    }

    @Test
    void aFullDiskIsNamed() {
        scene.isFull = true;

        assertThat(only().code()).isEqualTo(FindingCode.LOG_DIR_FULL);
    }

    @Test
    void damageIsNamedAndWhetherOthersCanMendIt() {
        scene.isDamaged = true;

        assertThat(only().code()).isEqualTo(FindingCode.RECORD_CORRUPT);
        assertThat(only().cause()).contains("another replica");

        scene.isr = List.of(1);

        assertThat(PartitionFindings.of(scene.facts()))
                .anyMatch(finding -> finding.cause().contains("no other replica is in sync"));
    }

    @Test
    void aNewLeaderDoesNotKnowTheLatestOffsetYet() {
        scene.role = new ReplicaRole.Leader(1, 3, 100);
        scene.highWatermark = 90;

        assertThat(only().code()).isEqualTo(FindingCode.HIGH_WATERMARK_NOT_READY);
        assertThat(only().measures()).isEqualTo(Map.of(Measure.OFFSET, 100L, Measure.RECORDS, 10L));
    }

    // ---- what is not committed

    @Test
    void belowTheMinimumTheSettingAndItsSourceAreNamed() {
        scene.isr = List.of(1);
        scene.fenced(2);
        scene.fenced(3);
        scene.set(new ConfigScope.Cluster(), "min.insync.replicas", "2");

        var finding = find(FindingCode.NOT_ENOUGH_REPLICAS);

        assertThat(finding.nodes()).containsExactly(2, 3);
        assertThat(finding.cause())
                .contains("1 of 3 replicas is in sync, min.insync.replicas=2 (cluster) asks for 2");
        assertThat(finding.settings())
                .containsExactly(new Setting("min.insync.replicas", "2", Source.CLUSTER));
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.REPLICAS_NEEDED, 2L));
        assertThat(finding.advice()).isEqualTo("bring node 2 or 3 back");
        assertThat(finding.command()).isEmpty();
    }

    @Test
    void whereNobodySetTheMinimumTheDefaultDecides() {
        scene.isr = List.of(1);

        assertThat(find(FindingCode.NOT_ENOUGH_REPLICAS).settings())
                .containsExactly(new Setting("min.insync.replicas", "2", Source.DEFAULT));
    }

    @Test
    void aMinimumOfAllReplicasCanBeLowered() {
        scene.isr = List.of(1);
        scene.fenced(2);
        scene.fenced(3);
        scene.set(new ConfigScope.Topic(Scene.TOPIC), "min.insync.replicas", "5");

        var finding = find(FindingCode.NOT_ENOUGH_REPLICAS);

        assertThat(finding.measures()).isEqualTo(Map.of(Measure.REPLICAS_NEEDED, 3L));
        assertThat(finding.advice()).startsWith("bring nodes 2 and 3 back");
        assertThat(finding.command())
                .isEqualTo("weir topic alter t --config min.insync.replicas=2");
    }

    @Test
    void whoHoldsTheHighWatermarkBackIsNamedWithHowMuchAndHowLong() {
        scene.highWatermark = 60;
        scene.has(1, 100, 0);
        scene.has(2, 90, 700);
        scene.has(3, 60, 2_500);

        assertThat(only().code()).isEqualTo(FindingCode.HIGH_WATERMARK_HELD_BACK);
        assertThat(only().nodes()).containsExactly(3);
        assertThat(only().measures())
                .isEqualTo(
                        Map.of(
                                Measure.RECORDS,
                                40L,
                                Measure.OFFSET,
                                60L,
                                Measure.DURATION_MS,
                                2_500L));
        assertThat(only().cause()).contains("40 records", "node 3, which is behind, since 2.5 s");
    }

    @Test
    void aWaitOfMillisecondsIsHowItAlwaysIs() {
        scene.highWatermark = 60;
        scene.has(3, 60, PartitionFindings.HELD_MS - 1);

        assertThat(only().code()).isEqualTo(FindingCode.HEALTHY);
    }

    @Test
    void aFollowerThatHasEverythingButNotOnItsDiskHoldsBackOnlyWhereThatCounts() {
        scene.highWatermark = 60;
        scene.has(3, 100, 60, 2_500);

        assertThat(only().cause()).contains("which has them, but not on its disk");

        scene.durability = Durability.REPLICATED;
        assertThat(only().code()).isEqualTo(FindingCode.HEALTHY);
    }

    @Test
    void aFollowerInSyncThatAsksForNothingHoldsBack() {
        scene.highWatermark = 60;
        scene.hasNoSession(3, 2_500);

        assertThat(only().cause()).contains("which asks for no records");
    }

    @Test
    void theLeadersOwnDiskHoldsBack() {
        scene.highWatermark = 60;
        scene.oldestFlushMs = 4_000;
        scene.has(1, 100, 60, 0);
        scene.has(2, 100, 0);

        assertThat(only().code()).isEqualTo(FindingCode.HIGH_WATERMARK_HELD_BACK);
        assertThat(only().nodes()).containsExactly(1);
        assertThat(only().command()).isEqualTo("weir cluster drain 1");
    }

    // ---- who is not in sync

    @Test
    void aNodeThatIsNotHeardIsFenced() {
        scene.isr = List.of(1, 2);
        scene.fenced(3);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_FENCED);
        assertThat(only().nodes()).containsExactly(3);
    }

    @Test
    void aNodeThatWasStoppedInOrderIsNotLookedForInItsLog() {
        scene.isr = List.of(1, 2);
        scene.stopped(3);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_STOPPED);
    }

    @Test
    void aFailedDirectoryIsNamedEvenIfItsNodeIsDownToo() {
        scene.isr = List.of(1, 2);
        scene.directoryFailed(3);
        scene.fenced(3);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_DIRECTORY_FAILED);
    }

    @Test
    void aNodeThatTheClusterDoesNotKnowIsNamed() {
        scene.isr = List.of(1, 2);
        scene.removed(3);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_UNREGISTERED);
    }

    @Test
    void aLiveNodeWithoutASessionDoesNotFollow() {
        scene.isr = List.of(1, 2);
        scene.hasNoSession(3, 12_000);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_WITHOUT_SESSION);
        assertThat(only().cause()).contains("does not follow node 1", "127.0.0.1:9501");
    }

    @Test
    void whoCatchesUpIsNamedWithHowFarItIs() {
        scene.isr = List.of(1, 2);
        scene.has(3, 40, 12_000);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_CATCHING_UP);
        assertThat(only().measures())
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
    void whoHasEverythingCommittedIsAboutToJoin() {
        scene.isr = List.of(1, 2);
        scene.logEnd = 105;
        scene.has(3, 100, 20);

        assertThat(only().code()).isEqualTo(FindingCode.REPLICA_JOINING);
    }
}
