// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Failing;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Member;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.broker.service.share.model.ShareGroupDetails.Backlog;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/// Tests when the state of a share group becomes a health problem.
class ShareProblemTrackerTest {

    private final ShareProblemTracker tracker = new ShareProblemTracker();

    @Test
    void limitIsReportedOnlyAfterAMinuteWithoutProgress() {
        assertThat(sample(0, Limit.LOCKS, 1, 0)).isEmpty();
        assertThat(sample(60_000, Limit.LOCKS, 2, 0)).isEmpty();
        assertThat(sample(119_999, Limit.LOCKS, 2, 0)).isEmpty();
        assertThat(sample(120_000, Limit.LOCKS, 2, 0)).containsExactly(ShareProblem.STALLED);
        assertThat(sample(125_000, Limit.NONE, 2, 0)).isEmpty();
        assertThat(sample(130_000, Limit.LOCKS, 2, 0)).isEmpty();
    }

    @Test
    void unreadableRecordIsReportedWhileOthersAreFinished() {
        assertThat(sample(0, Limit.NONE, 1, 0, "corrupt")).isEmpty();
        assertThat(sample(60_000, Limit.NONE, 2, 0, "corrupt"))
                .containsExactly(ShareProblem.STALLED);
        assertThat(sample(65_000, Limit.NONE, 3, 0, "")).isEmpty();
    }

    @Test
    void failingRecordsAreReportedUntilTheyAreFinished() {
        assertThat(sample(0, 0, 0, new Failing(20, 0))).containsExactly(ShareProblem.FAILING);
        assertThat(sample(5_000, 0, 0, Failing.NONE)).isEmpty();
    }

    @Test
    void discardsAreReportedForAnHourAndAreNoProgress() {
        assertThat(sample(1, 1, 1, Failing.NONE)).containsExactly(ShareProblem.DISCARDED);
        assertThat(sample(60_001, 2, 60_001, Failing.NONE))
                .containsExactly(ShareProblem.DISCARDED, ShareProblem.STALLED);
        assertThat(sample(3_660_001, 2, 60_001, Failing.NONE))
                .containsExactly(ShareProblem.STALLED);
    }

    @Test
    void removalIsReportedForAnHour() {
        assertThat(sample(3_600_000, Limit.NONE, 0, 1)).containsExactly(ShareProblem.REMOVED);
        assertThat(sample(3_600_001, Limit.NONE, 0, 1)).isEmpty();
    }

    @Test
    void steadyLagIsReportedAfterTenMinutesUntilItIsKnownToHaveEnded() {
        assertThat(measure(0, true, backlog(0, 200))).isEmpty();
        assertThat(measure(30_000, true, backlog(0, 200))).isEmpty();
        assertThat(measure(599_999, true, backlog(0, 200))).isEmpty();
        assertThat(measure(600_000, true, backlog(0, 200))).containsExactly(ShareProblem.LAGGING);
        assertThat(measure(630_000, true, Optional.empty())).containsExactly(ShareProblem.LAGGING);
        assertThat(measure(660_000, true, backlog(0, 100))).isEmpty();
    }

    @Test
    void growingLagIsReportedAfterAMinute() {
        assertThat(measure(0, true, backlog(0, 200))).isEmpty();
        assertThat(measure(30_000, true, backlog(0, 300))).isEmpty();
        assertThat(measure(60_000, true, backlog(0, 400))).containsExactly(ShareProblem.LAGGING);
    }

    @Test
    void newCoordinatorReportsLagUntilItKnowsThatItDoesNotGrow() {
        assertThat(measure(60_000, true, backlog(0, 400))).containsExactly(ShareProblem.LAGGING);
        assertThat(measure(90_000, true, backlog(0, 300))).containsExactly(ShareProblem.LAGGING);
        assertThat(measure(120_000, true, backlog(0, 200))).isEmpty();
    }

    @Test
    void newCoordinatorReportsABacklogWithoutMembersAtOnce() {
        assertThat(measure(60_000, false, backlog(0, 200))).containsExactly(ShareProblem.LAGGING);
        assertThat(measure(120_000, false, backlog(0, 200)))
                .containsExactly(ShareProblem.WITHOUT_MEMBERS);
    }

    @Test
    void groupIsMeasuredOnceItsLeadersHaveAnsweredOrAfterThirtySeconds() {
        sample(0, Limit.NONE, 0, 0);
        assertThat(tracker.measuredGroups(0)).isEmpty();

        measure(0, true, Optional.empty());
        assertThat(tracker.measuredGroups(29_999)).isEmpty();
        assertThat(tracker.measuredGroups(30_000)).containsExactly("workers");

        measure(1_000, true, backlog(0, 200));
        assertThat(tracker.measuredGroups(1_000)).containsExactly("workers");
    }

    @Test
    void newRecordsWithoutMembersAreReportedForADay() {
        assertThat(measure(0, true, backlog(0, 200))).isEmpty();
        assertThat(measure(60_000, false, backlog(0, 200))).isEmpty();
        assertThat(measure(90_000, false, backlog(0, 201)))
                .containsExactly(ShareProblem.WITHOUT_MEMBERS);
        assertThat(measure(86_400_000, false, backlog(0, 202))).isEmpty();
    }

    @Test
    void retentionThatPassesAnIdleGroupIsReportedForAnHour() {
        assertThat(measure(0, false, backlog(100, 100))).isEmpty();
        assertThat(measure(30_000, false, backlog(101, 101))).containsExactly(ShareProblem.REMOVED);
        assertThat(measure(3_630_000, false, backlog(101, 101))).isEmpty();
    }

    /// Samples a partition that is at its limit of locks, and has accepted nothing.
    private Set<ShareProblem> sample(
            long nowMs, long discarded, long lastDiscardMs, Failing failing) {
        var partition =
                new PartitionState(
                        "jobs",
                        new TopicIdPartition(new UUID(1, 1), 0),
                        0,
                        100,
                        new Counts(0, 0, 100, 0, 0),
                        new Totals(0, 0, 0, discarded, 0),
                        Limit.LOCKS,
                        "",
                        "",
                        0,
                        lastDiscardMs,
                        failing);
        var member = new Member("m", 1, "", "", "", List.of("jobs"), 100);
        var group =
                new ShareGroupSnapshot(
                        "workers", 1, List.of(member), List.of(partition), new TreeMap<>());
        return tracker.update(List.of(group), nowMs, nowMs).keySet();
    }

    /// Returns the backlog of a group at offset 100, in a log whose records have timestamp 0.
    private static Optional<Backlog> backlog(long logStart, long end) {
        long lag = end - Math.max(100, logStart);
        return Optional.of(
                new Backlog(
                        logStart,
                        end,
                        0,
                        lag,
                        lag > 0 ? OptionalLong.of(0) : OptionalLong.empty()));
    }

    private Set<ShareProblem> measure(long nowMs, boolean hasMember, Optional<Backlog> backlog) {
        var id = new TopicIdPartition(new UUID(1, 1), 0);
        var partition =
                new PartitionState(
                        "jobs",
                        id,
                        100,
                        100,
                        new Counts(0, 0, 0, 0, 0),
                        new Totals(100, 0, 0, 0, 0),
                        Limit.NONE,
                        "",
                        "",
                        0,
                        0,
                        ShareGroupSnapshot.Failing.NONE);
        var member = new Member("m", 1, "", "", "", List.of("jobs"), 0);
        var group =
                new ShareGroupSnapshot(
                        "workers",
                        1,
                        hasMember ? List.of(member) : List.of(),
                        List.of(partition),
                        new TreeMap<>());
        var backlogs = new TreeMap<TopicIdPartition, Backlog>();
        backlog.ifPresent(known -> backlogs.put(id, known));
        tracker.onBacklog(new ShareGroupDetails(group, 1, false, "", backlogs), nowMs, nowMs);
        return tracker.update(List.of(group), nowMs, nowMs).keySet();
    }

    private Set<ShareProblem> sample(long nowMs, Limit limit, long accepted, long lastRemovalMs) {
        return sample(nowMs, limit, accepted, lastRemovalMs, "");
    }

    private Set<ShareProblem> sample(
            long nowMs, Limit limit, long accepted, long lastRemovalMs, String failure) {
        var partition =
                new PartitionState(
                        "jobs",
                        new TopicIdPartition(new UUID(1, 1), 0),
                        0,
                        100,
                        new Counts(0, 0, 100, 0, 0),
                        new Totals(accepted, 0, 0, 0, 0),
                        limit,
                        failure,
                        "",
                        lastRemovalMs,
                        0,
                        ShareGroupSnapshot.Failing.NONE);
        var member = new Member("m", 1, "", "", "", List.of("jobs"), 100);
        var group =
                new ShareGroupSnapshot(
                        "workers", 1, List.of(member), List.of(partition), new TreeMap<>());
        return tracker.update(List.of(group), nowMs, nowMs).keySet();
    }
}
