// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.metadata.name.ConfigScope;
import dev.weir.replica.core.OffsetContent;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

class RecordFindingsTest {

    private static final OffsetContent.BatchFacts BATCH =
            new OffsetContent.BatchFacts(90, 99, 10, 500, 0, 3, 1_000, -1, (short) -1, -1, false);
    private static final OffsetContent STORED = new OffsetContent.Stored(BATCH, 1_000);

    private final Scene scene = new Scene();

    private List<Finding> findings(long offset, OffsetContent content) {
        return RecordFindings.of(scene.facts(), scene.report(), offset, content);
    }

    private Finding only(long offset, OffsetContent content) {
        var findings = findings(offset, content);
        assertThat(findings).hasSize(1);
        return findings.getFirst();
    }

    @Test
    void belowTheHighWatermarkARecordIsReadable() {
        assertThat(only(99, STORED).code()).isEqualTo(FindingCode.RECORD_READABLE);
    }

    @Test
    void anAppendedRecordWaitsForWhomeverLacksIt() {
        scene.highWatermark = 60;
        scene.has(1, 100, 0);
        scene.has(2, 95, 3);
        scene.has(3, 60, 5);

        assertThat(only(95, STORED).code()).isEqualTo(FindingCode.RECORD_NOT_COMMITTED);
        assertThat(only(95, STORED).nodes()).containsExactly(2, 3);
        assertThat(only(94, STORED).nodes()).containsExactly(3);
        assertThat(only(94, STORED).cause()).endsWith("it waits for node 3");
    }

    @Test
    void whileTooFewAreInSyncARecordWaitsForTheOthersAndTheSettingIsNamed() {
        scene.highWatermark = 60;
        scene.isr = List.of(1);
        scene.fenced(2);
        scene.fenced(3);

        var findings = findings(95, STORED);

        assertThat(findings.getFirst().nodes()).containsExactly(2, 3);
        assertThat(findings.stream().map(Finding::code))
                .startsWith(FindingCode.RECORD_NOT_COMMITTED, FindingCode.NOT_ENOUGH_REPLICAS);
    }

    @Test
    void whatRetentionRemovedIsNamedWithTheSettingsThatLimit() {
        scene.set(new ConfigScope.Topic(Scene.TOPIC), "retention.ms", "5000");

        var finding = only(3, new OffsetContent.Removed(10));

        assertThat(finding.code()).isEqualTo(FindingCode.RECORD_REMOVED);
        assertThat(finding.settings())
                .containsExactly(new Setting("retention.ms", "5000", Source.TOPIC));
        assertThat(finding.cause()).contains("retention.ms=5000 (topic)");
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 10L));
    }

    @Test
    void whereNothingLimitsTheTopicAnEarlierRetentionDid() {
        scene.set(new ConfigScope.Topic(Scene.TOPIC), "cleanup.policy", "compact");

        var finding = only(3, new OffsetContent.Removed(10));

        assertThat(finding.settings()).isEmpty();
        assertThat(finding.cause()).contains("changed since");
    }

    @Test
    void whatSomebodyHadDeletedIsNotBlamedOnRetention() {
        scene.deletedBelow = 8;

        var deleted = only(7, new OffsetContent.Removed(10));

        assertThat(deleted.code()).isEqualTo(FindingCode.RECORD_DELETED);
        assertThat(deleted.settings()).isEmpty();
        assertThat(deleted.measures()).isEqualTo(Map.of(Measure.OFFSET, 8L));
        assertThat(only(8, new OffsetContent.Removed(10)).code())
                .isEqualTo(FindingCode.RECORD_REMOVED);
    }

    @Test
    void gapInATopicThatIsNotCompactedIsReportedAsMissing() {
        var finding = only(50, new OffsetContent.Compacted(57));

        assertThat(finding.code()).isEqualTo(FindingCode.RECORD_MISSING);
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 57L));
    }

    @Test
    void whatCompactionRemovedIsNamedWithThePolicy() {
        scene.set(new ConfigScope.Topic(Scene.TOPIC), "cleanup.policy", "compact");

        var finding = only(50, new OffsetContent.Compacted(57));

        assertThat(finding.code()).isEqualTo(FindingCode.RECORD_COMPACTED);
        assertThat(finding.settings())
                .containsExactly(new Setting("cleanup.policy", "compact", Source.TOPIC));
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 57L));
    }

    @Test
    void aBatchWithoutRecordsInsideIsNotBlamedOnTheDisk() {
        var finding = only(95, new OffsetContent.NoRecords(BATCH));

        assertThat(finding.cause()).contains("as its producer sent it");
        assertThat(finding.advice()).isEqualTo("read on from offset " + (BATCH.lastOffset() + 1));
    }

    @Test
    void aControlBatchIsNoRecordOfAnybodys() {
        assertThat(only(95, new OffsetContent.Control(BATCH)).code())
                .isEqualTo(FindingCode.RECORD_IS_CONTROL);
    }

    @Test
    void beyondTheEndNothingWasWritten() {
        var finding = only(200, new OffsetContent.Unwritten(100));

        assertThat(finding.code()).isEqualTo(FindingCode.RECORD_NOT_WRITTEN);
        assertThat(finding.measures()).isEqualTo(Map.of(Measure.OFFSET, 100L));
    }

    @Test
    void aDamagedBatchNamesTheNodeThatHasIt() {
        var finding = only(95, new OffsetContent.Damaged());

        assertThat(finding.code()).isEqualTo(FindingCode.RECORD_CORRUPT);
        assertThat(finding.nodes()).containsExactly(1);
    }

    @Test
    void aDiskThatDoesNotGiveARecordHasFailed() {
        assertThat(only(95, new OffsetContent.Unreadable()).code())
                .isEqualTo(FindingCode.LOG_DIR_OFFLINE);
    }
}
