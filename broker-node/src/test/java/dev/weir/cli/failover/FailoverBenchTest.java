// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.failover.FailoverBenchPlan.PartitionInfo;
import dev.weir.cli.failover.FailoverBenchPlan.Victim;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeSet;

/// Tests the parts of `weir bench failover` that need no cluster: computing the failover time,
/// choosing the node to fail, and verifying the records.
class FailoverBenchTest {

    private static final List<PartitionInfo> EVEN =
            List.of(placement(0, 1), placement(1, 2), placement(2, 3));

    @Test
    void failoverTimeEndsWithLongestGapAfterFailure() {
        var timeline = timeline(10, 20, 90, 100, 130, 140);

        assertThat(timeline.failoverNs(25)).hasValue(90 - 25);
        assertThat(timeline.failoverNs(95)).hasValue(130 - 95);
    }

    @Test
    void countsGapThatBeganBeforeFailure() {
        assertThat(timeline(10, 20, 90, 120).failoverNs(80)).hasValue(90 - 80);
    }

    @Test
    void laterLongerGapDeterminesFailoverTime() {
        assertThat(timeline(10, 20, 60, 61, 62, 200, 201).failoverNs(25)).hasValue(200 - 25);
    }

    @Test
    void noFailoverTimeWithoutAckAfterFailure() {
        assertThat(timeline(10, 20).failoverNs(20)).isEmpty();
        assertThat(timeline().failoverNs(20)).isEmpty();
        assertThat(timeline(50).failoverNs(20)).hasValue(30);
    }

    @Test
    void timelineGrowsAsAcksAreAdded() {
        var timeline = new AckTimeline();
        for (var i = 0; i < 5_000; i++) {
            timeline.add(i);
        }

        assertThat(timeline.count()).isEqualTo(5_000);
        assertThat(timeline.lastNs()).hasValue(4_999);
    }

    @Test
    void leaderVictimIsNotController() {
        assertThat(FailoverBenchPlan.choose(Victim.LEADER, 1, EVEN))
                .isEqualTo(new FailoverBenchPlan(1, 2, 2));
        assertThat(FailoverBenchPlan.choose(Victim.STOP, 2, EVEN))
                .isEqualTo(new FailoverBenchPlan(0, 1, 1));
        assertThat(FailoverBenchPlan.choose(Victim.PLANNED, 1, List.of(placement(0, 1)))).isNull();
    }

    @Test
    void leaderAndControllerVictimIsOneNode() {
        assertThat(FailoverBenchPlan.choose(Victim.LEADER_AND_CONTROLLER, 3, EVEN))
                .isEqualTo(new FailoverBenchPlan(2, 3, 3));
        assertThat(
                        FailoverBenchPlan.choose(
                                Victim.LEADER_AND_CONTROLLER, 3, List.of(placement(0, 1))))
                .isNull();
    }

    @Test
    void followerVictimIsNeitherLeaderNorController() {
        assertThat(FailoverBenchPlan.choose(Victim.FOLLOWER, 2, List.of(placement(0, 1))))
                .isEqualTo(new FailoverBenchPlan(0, 1, 3));
        assertThat(FailoverBenchPlan.choose(Victim.FOLLOWER, 1, List.of(placement(0, 1))))
                .isEqualTo(new FailoverBenchPlan(0, 1, 2));
    }

    @Test
    void skipsPartitionWithoutLeader() {
        var leaderless = new PartitionInfo(0, OptionalInt.empty(), new TreeSet<>(List.of(1, 2, 3)));

        assertThat(FailoverBenchPlan.choose(Victim.LEADER, 1, List.of(leaderless, placement(1, 2))))
                .isEqualTo(new FailoverBenchPlan(1, 2, 2));
    }

    @Test
    void verifierAcceptsRecordsAtAcknowledgedOffsets() {
        var verifier = new AckedRecordVerifier(Map.of(0, 10L, 2, 12L));
        verifier.read(10, 0);
        verifier.read(11, 1);
        verifier.read(12, 2);

        assertCounts(verifier, 0, 0, 0);
        assertThat(verifier.distinct()).isEqualTo(3);
    }

    @Test
    void missingOrMovedAcknowledgedRecordCountsAsLost() {
        var verifier = new AckedRecordVerifier(Map.of(0, 10L, 1, 11L, 2, 12L));
        verifier.read(10, 0);
        verifier.read(11, 2);

        assertCounts(verifier, 2, 0, 0);
    }

    @Test
    void countsEachRepeatedRecordAsDuplicate() {
        var verifier = new AckedRecordVerifier(Map.of(0, 10L));
        verifier.read(10, 0);
        verifier.read(11, 0);
        verifier.read(12, 0);

        assertCounts(verifier, 0, 2, 0);
    }

    @Test
    void countsOutOfOrderRecord() {
        var verifier = new AckedRecordVerifier(Map.of());
        verifier.read(10, 1);
        verifier.read(11, 0);
        verifier.read(12, 2);

        assertCounts(verifier, 0, 0, 1);
    }

    @Test
    void medianOfEvenCountIsMeanOfMiddleValues() {
        assertThat(BenchFailoverCommand.median(new long[] {1, 5, 9})).isEqualTo(5);
        assertThat(BenchFailoverCommand.median(new long[] {1, 4, 7, 9})).isEqualTo(5.5);
        assertThat(BenchFailoverCommand.median(new long[] {3})).isEqualTo(3);
    }

    private static void assertCounts(
            AckedRecordVerifier verifier, int lost, int duplicates, int outOfOrder) {
        assertThat(List.of(verifier.lost(), verifier.duplicates(), verifier.outOfOrder()))
                .containsExactly(lost, duplicates, outOfOrder);
    }

    private static PartitionInfo placement(int partition, int leader) {
        return new PartitionInfo(
                partition, OptionalInt.of(leader), new TreeSet<>(List.of(1, 2, 3)));
    }

    private static AckTimeline timeline(long... timesNs) {
        var timeline = new AckTimeline();
        for (var timeNs : timesNs) {
            timeline.add(timeNs);
        }
        return timeline;
    }
}
