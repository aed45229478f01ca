// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.ShareProblemTracker.Kind;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Member;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;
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
        assertThat(sample(120_000, Limit.LOCKS, 2, 0)).containsExactly(Kind.STALLED);
        assertThat(sample(125_000, Limit.NONE, 2, 0)).isEmpty();
        assertThat(sample(130_000, Limit.LOCKS, 2, 0)).isEmpty();
    }

    @Test
    void removalIsReportedForAnHour() {
        assertThat(sample(3_600_000, Limit.NONE, 0, 1)).containsExactly(Kind.REMOVED);
        assertThat(sample(3_600_001, Limit.NONE, 0, 1)).isEmpty();
    }

    private Set<Kind> sample(long nowMs, Limit limit, long accepted, long lastRemovalMs) {
        var partition =
                new PartitionState(
                        "jobs",
                        new TopicIdPartition(new UUID(1, 1), 0),
                        0,
                        100,
                        new Counts(0, 0, 100, 0, 0),
                        new Totals(accepted, 0, 0, 0, 0),
                        limit,
                        "",
                        "",
                        lastRemovalMs);
        var member = new Member("m", 1, "", "", "", List.of("jobs"), 100);
        var group =
                new ShareGroupSnapshot(
                        "workers", 1, List.of(member), List.of(partition), new TreeMap<>());
        return tracker.update(List.of(group), nowMs, nowMs).keySet();
    }
}
