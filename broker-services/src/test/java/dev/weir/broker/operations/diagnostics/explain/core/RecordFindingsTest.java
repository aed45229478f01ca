// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.replica.core.fetch.OffsetInspection;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests the findings of `weir explain record` for each state that an offset can be in.
class RecordFindingsTest {

    private static final OffsetInspection.BatchHeader BATCH =
            new OffsetInspection.BatchHeader(
                    90, 99, 10, 500, 0, 3, 1_000, -1, (short) -1, -1, false);
    private static final OffsetInspection STORED = new OffsetInspection.Stored(BATCH, 1_000);

    private final PartitionScenario scenario = new PartitionScenario();

    private List<Finding> findings(long offset, OffsetInspection content) {
        return RecordFindings.of(scenario.facts(), scenario.report(), offset, content);
    }

    private Finding onlyFinding(long offset, OffsetInspection content) {
        var findings = findings(offset, content);
        assertThat(findings).hasSize(1);
        return findings.getFirst();
    }

    @Test
    void onlyRecordsBelowTheLocalLogStartWaitForAQuorumRecovery() {
        scenario.isRecovered = true;

        assertThat(findings(3, new OffsetInspection.Removed(10)))
                .extracting(Finding::code)
                .containsExactly(HealthCode.RECORD_REMOVED, HealthCode.POSSIBLE_DATA_LOSS);
        assertThat(findings(3, new OffsetInspection.Remote("")))
                .extracting(Finding::code)
                .containsExactly(HealthCode.RECORD_NOT_DOWNLOADED, HealthCode.POSSIBLE_DATA_LOSS);
        assertThat(onlyFinding(99, STORED).code()).isEqualTo(HealthCode.RECORD_READABLE);
    }

    @Test
    void recordBelowHighWatermarkIsReadable() {
        assertThat(onlyFinding(99, STORED).code()).isEqualTo(HealthCode.RECORD_READABLE);
    }

    @Test
    void uncommittedRecordNamesReplicasThatLackIt() {
        scenario.highWatermark = 60;
        scenario.replicaAt(1, 100, 0);
        scenario.replicaAt(2, 95, 3);
        scenario.replicaAt(3, 60, 5);

        assertThat(onlyFinding(95, STORED).code()).isEqualTo(HealthCode.RECORD_NOT_COMMITTED);
        assertThat(onlyFinding(95, STORED).nodes()).containsExactly(2, 3);
        assertThat(onlyFinding(94, STORED).nodes()).containsExactly(3);
        assertThat(onlyFinding(94, STORED).cause()).endsWith("it is waiting for node 3");
    }

    @Test
    void uncommittedRecordUnderMinIsrNamesOutOfSyncReplicas() {
        scenario.highWatermark = 60;
        scenario.isr = List.of(1);
        scenario.fenced(2);
        scenario.fenced(3);

        var findings = findings(95, STORED);

        assertThat(findings.getFirst().nodes()).containsExactly(2, 3);
        assertThat(findings.stream().map(Finding::code))
                .startsWith(HealthCode.RECORD_NOT_COMMITTED, HealthCode.NOT_ENOUGH_REPLICAS);
    }

    @Test
    void recordRemovedByRetentionNamesSettings() {
        scenario.set(new ConfigScope.Topic(PartitionScenario.TOPIC), "retention.ms", "5000");

        var finding = onlyFinding(3, new OffsetInspection.Removed(10));

        assertThat(finding.code()).isEqualTo(HealthCode.RECORD_REMOVED);
        assertThat(finding.settings())
                .containsExactly(new EffectiveSetting("retention.ms", "5000", Source.TOPIC));
        assertThat(finding.cause()).contains("retention.ms=5000 (topic)");
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 10L));
    }

    @Test
    void removedRecordWithoutLimitsIsAttributedToEarlierRetention() {
        scenario.set(new ConfigScope.Topic(PartitionScenario.TOPIC), "cleanup.policy", "compact");

        var finding = onlyFinding(3, new OffsetInspection.Removed(10));

        assertThat(finding.settings()).isEmpty();
        assertThat(finding.cause()).contains("since been changed");
    }

    @Test
    void explicitlyDeletedRecordIsNotAttributedToRetention() {
        scenario.deletedBelow = 8;

        var deleted = onlyFinding(7, new OffsetInspection.Removed(10));

        assertThat(deleted.code()).isEqualTo(HealthCode.RECORD_DELETED);
        assertThat(deleted.settings()).isEmpty();
        assertThat(deleted.measures()).isEqualTo(Map.of(Measure.OFFSET, 8L));
        assertThat(onlyFinding(8, new OffsetInspection.Removed(10)).code())
                .isEqualTo(HealthCode.RECORD_REMOVED);
    }

    @Test
    void gapInATopicThatIsNotCompactedIsReportedAsMissing() {
        var finding = onlyFinding(50, new OffsetInspection.Compacted(57));

        assertThat(finding.code()).isEqualTo(HealthCode.RECORD_MISSING);
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 57L));
    }

    @Test
    void compactedRecordNamesCleanupPolicy() {
        scenario.set(new ConfigScope.Topic(PartitionScenario.TOPIC), "cleanup.policy", "compact");

        var finding = onlyFinding(50, new OffsetInspection.Compacted(57));

        assertThat(finding.code()).isEqualTo(HealthCode.RECORD_COMPACTED);
        assertThat(finding.settings())
                .containsExactly(new EffectiveSetting("cleanup.policy", "compact", Source.TOPIC));
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 57L));
    }

    @Test
    void undecodableBatchIsAttributedToProducer() {
        var finding = onlyFinding(95, new OffsetInspection.Undecodable(BATCH));

        assertThat(finding.cause()).contains("as the producer sent it");
        assertThat(finding.advice())
                .isEqualTo("resume reading at offset " + (BATCH.lastOffset() + 1));
    }

    @Test
    void reportsControlBatch() {
        assertThat(onlyFinding(95, new OffsetInspection.Control(BATCH)).code())
                .isEqualTo(HealthCode.RECORD_IS_CONTROL);
    }

    @Test
    void offsetBeyondLogEndIsNotWritten() {
        var finding = onlyFinding(200, new OffsetInspection.Unwritten(100));

        assertThat(finding.code()).isEqualTo(HealthCode.RECORD_NOT_WRITTEN);
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 100L));
    }

    @Test
    void corruptBatchNamesItsNode() {
        var finding = onlyFinding(95, new OffsetInspection.Corrupt());

        assertThat(finding.code()).isEqualTo(HealthCode.RECORD_CORRUPT);
        assertThat(finding.nodes()).containsExactly(1);
    }

    @Test
    void unreadableRecordIsReportedAsOfflineDirectory() {
        assertThat(onlyFinding(95, new OffsetInspection.Unreadable()).code())
                .isEqualTo(HealthCode.LOG_DIR_OFFLINE);
    }
}
