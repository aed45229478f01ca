// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static dev.weir.broker.operations.diagnostics.health.core.ClusterFactsBuilder.PARTITION;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Status;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.common.DeletionBoundary;
import dev.weir.metadata.record.RecordsDeleted;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/// Tests how health reports records that left the log before a group had finished them, or soon
/// will.
class RetentionFindingsTest {

    private static final long DAY_MS = Duration.ofDays(1).toMillis();
    private static final CommittedOffset AT_TEN = new CommittedOffset(10, "", 0);

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    @BeforeEach
    void keepRecordsForAWeek() {
        cluster.configureTopic("retention.ms", Long.toString(7 * DAY_MS));
    }

    @Test
    void groupBelowTheLogStartIsAFindingThatDoesNotBlockARestart() {
        cluster.logStartOffset = 60;
        cluster.groupAt("billing", 1, true, AT_TEN);

        assertThat(health().status()).isEqualTo(Status.DEGRADED);
        assertThat(health().isReady()).isTrue();
        assertThat(health().findings())
                .extracting(ClusterFinding::title)
                .containsExactly(
                        "Group billing has missed up to 50 records: offsets 10 to 59 of t-0, and"
                                + " later ones if its consumer reset to the latest offset");
    }

    @Test
    void groupWithoutMembersIsANotice() {
        cluster.logStartOffset = 60;
        cluster.groupAt("billing", 0, false, AT_TEN);

        assertOnlyNotice(HealthCode.GROUP_RECORDS_REMOVED);
        assertThat(health().skippedRecords()).contains(50L);
    }

    /// See https://github.com/themoah/klag/issues/92.
    @Test
    void topicThatTheMembersHaveLeftIsANotice() {
        cluster.logStartOffset = 60;
        cluster.groupAt("billing", 1, false, AT_TEN);

        assertOnlyNotice(HealthCode.GROUP_RECORDS_REMOVED);
    }

    @Test
    void purgeAfterTheCoordinatorsReportIsNoSkip() {
        cluster.groupAt("streams", 1, true, AT_TEN);
        cluster.logStartOffset = 60;
        cluster.extraRecords.add(
                new RecordsDeleted(PARTITION.topicId(), 0, new DeletionBoundary(60, 3)));

        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(health().skips()).isEmpty();
    }

    @Test
    void hiddenGroupsAndTopicsAreNotNamed() {
        cluster.logStartOffset = 60;
        cluster.groupAt("billing", 1, true, AT_TEN);
        cluster.groupAt("billing-idle", 0, false, AT_TEN);

        for (var hiding :
                List.of(
                        new Visibility(_ -> false, _ -> true),
                        new Visibility(_ -> true, _ -> false))) {
            cluster.visibility = hiding;
            assertThat(health().status()).isEqualTo(Status.DEGRADED);
            assertThat(health().toString()).doesNotContain("billing", "t-0");
        }
    }

    @Test
    void abandonedGroupIsWarnedOfBeforeItsRecordsExpire() {
        cluster.group("recent", 0, false, 5 * DAY_MS, 5 * DAY_MS);
        cluster.group("billing", 0, false, 6 * DAY_MS, 6 * DAY_MS);

        assertOnlyNotice(HealthCode.GROUP_RECORDS_EXPIRING);
        assertThat(health().notices().getFirst().title()).contains("billing", "t-0");

        cluster.configureTopic("cleanup.policy", "compact");
        assertThat(health().notices()).isEmpty();
    }

    @Test
    void sizeLimitCountsOnlyTheGroupsBacklog() {
        cluster.logBytes = 1_000_000;
        cluster.configureTopic("retention.bytes", "1000000");
        cluster.groupAt("near", 0, false, new CommittedOffset(200, "", 0));
        cluster.groupAt("far", 0, false, new CommittedOffset(300, "", 0));

        assertOnlyNotice(HealthCode.GROUP_RECORDS_EXPIRING);
        assertThat(health().notices().getFirst().title()).contains("near");
    }

    @Test
    void shareGroupIsWarnedOfEvenWithoutMembers() {
        cluster.shareGroup("workers", 0, 6 * DAY_MS, new ShareProgress.Position(20, 20));

        assertThat(health().isReady()).isTrue();
        assertThat(health().findings())
                .singleElement()
                .satisfies(
                        finding -> {
                            assertThat(finding.code()).isEqualTo(HealthCode.GROUP_RECORDS_EXPIRING);
                            assertThat(finding.title()).contains("workers", "t-0");
                        });
    }

    @Test
    void abandonedShareGroupThatRetentionHasPassedIsANotice() {
        cluster.logStartOffset = 60;
        cluster.shareGroup("workers", 0, 1, new ShareProgress.Position(20, 0));

        assertOnlyNotice(HealthCode.GROUP_RECORDS_REMOVED);
    }

    @Test
    void manyAbandonedGroupsAreSummarizedButAllCanBeAcknowledged() {
        cluster.logStartOffset = 60;
        IntStream.range(0, 30).forEach(i -> cluster.groupAt("g" + i, 0, false, AT_TEN));

        assertThat(health().notices()).hasSize(11);
        assertThat(health().notices().getLast().title()).startsWith("20 more");
        assertThat(health().skips()).hasSize(30);
    }

    private void assertOnlyNotice(HealthCode code) {
        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(health().notices()).extracting(ClusterNotice::code).containsExactly(code);
    }

    private ClusterHealth health() {
        return HealthEvaluator.evaluate(cluster.build());
    }
}
