// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.admin.model.RetentionImpactQuery;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.segment.SegmentInfo;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// Tests the preview of deletions in a remote log of offsets 0 to 99, with 10 bytes per record. The
/// local log has offsets 80 to 119.
class RemoteRetentionImpactTest {

    private final RemoteRetentionImpact impact =
            new RemoteRetentionImpact(
                    new RemoteLogState(1, 0, 0, 0, 100, 0, 1_000, -1),
                    List.of(new SegmentInfo(Path.of("80.log"), 80, 120, 400, -1, false)));

    @Test
    void sizeLimitCountsRecordsInBothTiersOnce() {
        assertThat(impact.deletedEndOffset(query(1_200, false), 0)).isZero();
        assertThat(impact.deletedEndOffset(query(1_199, false), 0)).isOne();
        assertThat(impact.deletedEndOffset(query(700, false), 0)).isEqualTo(50);
        assertThat(impact.deletedEndOffset(query(0, false), 0)).isEqualTo(100);
    }

    @Test
    void timeLimitDeletesUpToTheFirstUnexpiredRecord() {
        assertThat(impact.deletedEndOffset(query(-1, false), 30)).isEqualTo(30);
        assertThat(impact.sizeBytes(0, 30)).isEqualTo(300);
    }

    @Test
    void disablingDeletesOnlyRecordsThatAreNotLocal() {
        assertThat(impact.deletedEndOffset(query(-1, true), 0)).isEqualTo(80);
    }

    private static RetentionImpactQuery query(long limitBytes, boolean deletesRemoteLog) {
        return new RetentionImpactQuery(
                new TopicIdPartition(new UUID(1, 1), 0),
                new RetentionPolicy(-1, limitBytes),
                false,
                deletesRemoteLog);
    }
}
