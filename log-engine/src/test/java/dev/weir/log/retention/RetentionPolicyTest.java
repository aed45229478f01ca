// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogConfig;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;

/// Tests which segments time-based and size-based retention delete.
class RetentionPolicyTest {

    private static final long NONE = Long.MIN_VALUE;
    private static final long NO_LIMIT = 1_000;

    /// Three segments of ten records and 100 bytes each, with maximum timestamps of 1,000, 2,000
    /// and 3,000 ms.
    private static final List<SegmentInfo> SEGMENTS =
            List.of(segment(0, 1_000), segment(10, 2_000), segment(20, 3_000));

    private static SegmentInfo segment(long baseOffset, long maxTimestampMs) {
        return new SegmentInfo(
                Path.of("x"), baseOffset, baseOffset + 10, 100, maxTimestampMs, true);
    }

    private static long start(RetentionPolicy retention, long limitOffset, long nowMs) {
        return retention.startOffset(SEGMENTS, 0, limitOffset, nowMs);
    }

    @Test
    void removesSegmentsWhoseNewestRecordIsTooOld() {
        var retention = new RetentionPolicy(500, -1);

        assertThat(start(retention, NO_LIMIT, 1_500)).isEqualTo(NONE);
        assertThat(start(retention, NO_LIMIT, 1_501)).isEqualTo(10);
        assertThat(start(retention, NO_LIMIT, 9_999)).isEqualTo(30);
    }

    @Test
    void keepsAtLeastRetentionBytes() {
        assertThat(start(new RetentionPolicy(-1, 201), NO_LIMIT, 0)).isEqualTo(NONE);
        assertThat(start(new RetentionPolicy(-1, 200), NO_LIMIT, 0)).isEqualTo(10);
        assertThat(start(new RetentionPolicy(-1, 1), NO_LIMIT, 0)).isEqualTo(20);
        assertThat(start(new RetentionPolicy(-1, 0), NO_LIMIT, 0)).isEqualTo(30);
    }

    @Test
    void keepsSegmentsAboveLimitOffset() {
        var everything = new RetentionPolicy(0, 0);

        assertThat(start(everything, 9, 9_999)).isEqualTo(NONE);
        assertThat(start(everything, 10, 9_999)).isEqualTo(10);
        assertThat(start(everything, 29, 9_999)).isEqualTo(20);
    }

    @Test
    void keepsEverythingForever() {
        assertThat(start(RetentionPolicy.FOREVER, NO_LIMIT, Long.MAX_VALUE)).isEqualTo(NONE);
    }

    @Test
    void removesFullyDeletedSegmentsRegardlessOfRetention() {
        assertThat(RetentionPolicy.FOREVER.startOffset(SEGMENTS, 9, NO_LIMIT, 0)).isEqualTo(NONE);
        assertThat(RetentionPolicy.FOREVER.startOffset(SEGMENTS, 29, NO_LIMIT, 0)).isEqualTo(20);
        assertThat(RetentionPolicy.FOREVER.startOffset(SEGMENTS, 30, NO_LIMIT, 0)).isEqualTo(30);
        assertThat(RetentionPolicy.FOREVER.startOffset(SEGMENTS, 30, 20, 0)).isEqualTo(20);
    }

    @Test
    void segmentsWithoutTimestampsExpireByAppendTime() {
        var directory = LogFixture.formatted(new SimulatedDisk(), Path.of("/data")).open();
        var config =
                new LogConfig(
                        1, 1L << 40, 300, true, new RetentionPolicy(500, -1), CompactionConfig.OFF);
        var log = PartitionLog.open(directory, LogFixture.PARTITION, config, 0);
        for (long appendMs : List.of(1_000L, 2_000L, 3_000L)) {
            var builder = new RecordBatchBuilder(Compression.NONE, 1 << 10);
            builder.tryAppend(-1, (byte[]) null, new byte[1], List.of());
            log.append(builder.build(), 0, appendMs);
        }

        assertThat(log.retentionStartOffset(0, NO_LIMIT, 1_500)).isZero();
        assertThat(log.retentionStartOffset(0, NO_LIMIT, 2_501)).isEqualTo(1);
        assertThat(log.retentionStartOffset(0, NO_LIMIT, 3_500)).isEqualTo(1);
        assertThat(log.retentionStartOffset(0, NO_LIMIT, 3_501)).isEqualTo(3);

        LogFixture.flush(log);
        log.close();
        var openedWithWrongClock = PartitionLog.open(directory, LogFixture.PARTITION, config, 1);
        assertThat(openedWithWrongClock.retentionStartOffset(0, NO_LIMIT, 3_100)).isZero();
        assertThat(openedWithWrongClock.retentionStartOffset(0, NO_LIMIT, 3_601)).isEqualTo(3);
    }

    @Test
    void segmentsWithoutTimestampsExpireWithNextExpiredSegment() {
        var retention = new RetentionPolicy(500, -1);
        var segments =
                List.of(segment(0, -1), segment(10, -1), segment(20, 1_000), segment(30, -1));

        assertThat(retention.startOffset(segments, 0, NO_LIMIT, 1_500)).isEqualTo(NONE);
        assertThat(retention.startOffset(segments, 0, NO_LIMIT, 1_501)).isEqualTo(30);
        assertThat(retention.startOffset(segments, 0, 29, 1_501)).isEqualTo(NONE);
    }
}
