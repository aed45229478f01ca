// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.ShareGroupFindings.Backlog;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Member;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/// Tests the diagnosis of a share group that has read one partition up to offset 10.
class ShareGroupFindingsTest {

    private static final TopicIdPartition ID = new TopicIdPartition(PartitionScenario.TOPIC, 0);

    private final PartitionScenario scenario = new PartitionScenario();

    @Test
    void groupIsNotHealthyWhileALossIsUnacknowledged() {
        scenario.hasLoss = true;
        assertThat(findings(Limit.NONE, Map.of(ID, new Backlog(0, 0))).ofGroup())
                .singleElement()
                .extracting(Finding::advice)
                .asString()
                .contains("acknowledge-loss --topic jobs --partition 0");

        scenario.hasLoss = false;
        scenario.isRecovered = true;
        assertThat(findings(Limit.NONE, Map.of(ID, new Backlog(0, 0))).ofGroup())
                .singleElement()
                .extracting(Finding::advice)
                .asString()
                .contains("acknowledge-loss --quorum-recovery");
    }

    @Test
    void groupIsHealthyOnlyIfItsBacklogIsKnown() {
        assertThat(findings(Limit.NONE, Map.of(ID, new Backlog(0, 0))).ofGroup())
                .extracting(Finding::code)
                .containsExactly(HealthCode.GROUP_HEALTHY);
        assertThat(findings(Limit.NONE, Map.of()).ofGroup())
                .extracting(Finding::code)
                .containsExactly(HealthCode.GROUP_PARTITIONS_UNAVAILABLE);
    }

    @Test
    void reportsRemovedRecordsBeforeTheGroupHasNoticedThem() {
        var findings = findings(Limit.NONE, Map.of(ID, new Backlog(17, 3))).ofGroup();

        assertThat(findings)
                .extracting(Finding::code)
                .containsExactly(HealthCode.GROUP_RECORDS_REMOVED, HealthCode.SHARE_BACKLOG);
        assertThat(findings)
                .extracting(each -> each.measures().get(Finding.Measure.RECORDS))
                .containsExactly(7L, 3L);
    }

    @Test
    void blockedRecordNamesItsPredecessorAndTheLimit() {
        var record =
                new ShareResult.Inspected(
                        ShareResult.RecordState.BLOCKED, 0, "", 0, OptionalLong.of(4));

        var findings = findings(Limit.PENDING_RECORDS, Map.of()).ofRecord(ID, record);

        assertThat(findings.getFirst().cause()).contains("waits for offset 4");
        assertThat(findings.getLast().advice()).contains("share.partition.max.pending.records");
    }

    private ShareGroupFindings findings(Limit limit, Map<TopicIdPartition, Backlog> backlogs) {
        var partition =
                new PartitionState(
                        "jobs",
                        ID,
                        10,
                        10,
                        new Counts(0, 0, 0, 0, 0),
                        new Totals(10, 0, 0, 0, 0),
                        limit,
                        "",
                        "",
                        0,
                        0,
                        ShareGroupSnapshot.Failing.NONE);
        var member = new Member("m", 1, "", "", "", List.of("jobs"), 0);
        var group =
                new ShareGroupSnapshot(
                        "workers", 1, List.of(member), List.of(partition), new TreeMap<>());
        return new ShareGroupFindings(scenario.facts().image(), group, false, "", backlogs);
    }
}
