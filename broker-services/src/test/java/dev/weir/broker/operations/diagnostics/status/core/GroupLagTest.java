// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.UUID;

/// Tests how [GroupLag] computes a group's lag from its committed offsets and the log bounds.
class GroupLagTest {

    private static final UUID TOPIC = new UUID(1, 1);
    private static final long NOW_MS = 1_000_000;

    private final Map<TopicIdPartition, CommittedOffset> offsets = new HashMap<>();
    private final Map<TopicIdPartition, LedPartition> ends = new HashMap<>();
    private final Map<RecordPosition, Long> times = new HashMap<>();
    private final TreeSet<TopicIdPartition> subscribed = new TreeSet<>();

    private static TopicIdPartition partition(int number) {
        return new TopicIdPartition(TOPIC, number);
    }

    private void setLogBounds(int number, long start, long end) {
        ends.put(
                partition(number),
                new LedPartition(
                        partition(number), 0, 0, OptionalLong.empty(), start, end, end, false));
    }

    private void committed(int number, long offset) {
        offsets.put(partition(number), new CommittedOffset(offset, "", 500));
    }

    private GroupLag lag() {
        var group = new GroupSummary("g", GroupSummary.State.STABLE, 1, false);
        return GroupLag.of(
                new GroupReport(group, offsets, Map.of(), subscribed, Map.of(), 0),
                ends,
                times,
                NOW_MS);
    }

    @Test
    void lagIsEndOffsetMinusCommittedOffset() {
        setLogBounds(0, 0, 100);
        committed(0, 90);
        times.put(new RecordPosition(partition(0), 90), NOW_MS - 4_000);

        assertThat(lag().lag()).isEqualTo(10);
        assertThat(lag().lagMs()).isEqualTo(4_000);
        assertThat(lag().lastCommitMs()).hasValue(500);
    }

    @Test
    void shareGroupLagOmitsFinishedRecordsAboveTheStartOffset() {
        setLogBounds(0, 0, 100);
        committed(0, 10);
        times.put(new RecordPosition(partition(0), 10), NOW_MS - 4_000);
        var share =
                new ShareProgress(
                        Map.of(partition(0), new ShareProgress.Position(95, 2)), List.of());
        var report =
                new GroupReport(
                        lag().summary(),
                        offsets,
                        Map.of(),
                        subscribed,
                        Map.of(),
                        0,
                        Optional.of(share));

        var lag = GroupLag.of(report, ends, times, NOW_MS);

        assertThat(lag.measuredLag()).isEqualTo(Measurement.exact(7));
        assertThat(lag.lagMs()).isEqualTo(4_000);
        assertThat(lag.committedOffsetSum()).isEqualTo(93);
        assertThat(lag.lastCommitMs()).isEmpty();
    }

    @Test
    void recordsRemovedByRetentionDoNotCountAsLag() {
        setLogBounds(0, 1_000_000, 1_000_000);
        committed(0, 3);

        assertThat(lag().lag()).isZero();
        assertThat(lag().lagMs()).isZero();
    }

    @Test
    void commitBeyondLogEndGivesZeroLag() {
        setLogBounds(0, 0, 5);
        committed(0, 1_000);

        assertThat(lag().lag()).isZero();
    }

    @Test
    void partitionWithoutACommitHasUnknownLag() {
        setLogBounds(0, 40, 50);
        subscribed.add(partition(0));
        times.put(new RecordPosition(partition(0), 40), NOW_MS - 900_000);

        assertThat(lag().partitions().getFirst().lag()).isEmpty();
        assertThat(lag().unknownLagPartitions()).isEqualTo(1);
        assertThat(lag().lag()).isZero();
        assertThat(lag().lagMs()).isZero();
        assertThat(lag().lastCommitMs()).isEmpty();
    }

    @Test
    void unreportedPartitionHasUnknownLag() {
        committed(0, 7);

        assertThat(lag().partitions().getFirst().lag()).isEmpty();
    }

    @Test
    void totalWithAnUnreportedPartitionIsALowerBound() {
        setLogBounds(0, 0, 100);
        committed(0, 90);
        assertThat(lag().measuredLag()).isEqualTo(Measurement.exact(10));

        committed(1, 7);
        assertThat(lag().measuredLag()).isEqualTo(new Measurement(10, false));
    }

    @Test
    void timeLagIsUnknownWithoutATimestampAndZeroWithoutAnUnreadRecord() {
        setLogBounds(0, 0, 100);
        committed(0, 90);
        assertThat(lag().measuredLagMs()).isEqualTo(Measurement.UNKNOWN);

        times.put(new RecordPosition(partition(0), 90), GroupLag.NO_UNREAD_RECORD);
        assertThat(lag().measuredLagMs()).isEqualTo(Measurement.ZERO);
        assertThat(lag().lag()).isEqualTo(10);
    }

    @Test
    void returningPartitionIsNotABurstOfRecords() {
        setLogBounds(0, 0, 100);
        committed(0, 90);
        committed(1, 1_000_000);
        var trend = LagTrend.NONE.with(lag(), 0, Long.MAX_VALUE);
        setLogBounds(1, 0, 1_000_000);
        trend = trend.with(lag(), 30_000, Long.MAX_VALUE);
        setLogBounds(0, 0, 160);
        var samples = trend.with(lag(), 60_000, Long.MAX_VALUE).samples();

        assertThat(samples.get(1).producedPerSecond(samples.get(0))).isEqualTo(Measurement.UNKNOWN);
        assertThat(samples.get(2).producedPerSecond(samples.get(1)))
                .isEqualTo(Measurement.exact(2));
    }

    @Test
    void groupIsLaggingIfARecordOfAnOwnedPartitionHasWaitedTenMinutes() {
        setLogBounds(0, 0, 100);
        committed(0, 99);
        var owned =
                new GroupReport(
                        lag().summary(),
                        offsets,
                        Map.of(partition(0), "member"),
                        subscribed,
                        Map.of(),
                        0);
        var waiting = new RecordPosition(partition(0), 99);

        times.put(waiting, NOW_MS - 599_999);
        assertThat(GroupLag.of(owned, ends, times, NOW_MS).isLagging()).isFalse();

        times.put(waiting, NOW_MS - 600_000);
        assertThat(GroupLag.of(owned, ends, times, NOW_MS).isLagging()).isTrue();
        assertThat(lag().isLagging()).as("without an owner").isFalse();
    }
}
