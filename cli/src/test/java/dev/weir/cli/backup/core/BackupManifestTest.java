// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import static dev.weir.cli.copy.CommittedOffset.ofShareGroup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.backup.core.BatchFingerprint.Continuity;
import dev.weir.cli.copy.CommittedOffset;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests the rules by which `weir backup create` updates a backup's manifest.
class BackupManifestTest {
    private static final BatchFingerprint LAST = new BatchFingerprint(10, 20, 3, 10, 77);
    private static final PartitionBackup PARTITION =
            PartitionBackup.empty(1_000)
                    .extendedBy(segment(0, 10), LAST)
                    .extendedBy(segment(10, 20), LAST);

    private static BackupSegment segment(long baseOffset, long endOffset) {
        return new BackupSegment(
                "%032x-0-%020d-%016x.log".formatted(1, baseOffset, 0), 2 << 20, endOffset, 0);
    }

    private static TopicBackup topic(String name, String id, int run, PartitionBackup partition) {
        return new TopicBackup(
                name, id, run, 0, false, 1, Map.of(), Map.of(), List.of(partition), Map.of());
    }

    @Test
    void missingRangesMergeShrinkAndExpire() {
        var partition =
                PARTITION
                        .lacking(MissingRange.corrupt(2, 4))
                        .lacking(MissingRange.corrupt(4, 8))
                        .unavailable("offline");

        assertThat(partition.withoutMissingTail().missingRanges())
                .containsExactly(MissingRange.corrupt(2, 8));
        assertThat(partition.withoutMissingTail().filled(4, 5, null).missingRanges())
                .containsExactly(MissingRange.corrupt(2, 4), MissingRange.corrupt(5, 8));
        assertThat(partition.startingAt(3).firstMissingOffset()).isEqualTo(3);
        assertThat(partition.startingAt(8).firstMissingOffset()).isEqualTo(20);
    }

    @Test
    void dropsSegmentsBeforeLogStartOffset() {
        assertThat(PARTITION.startingAt(9).segments()).hasSize(2);
        assertThat(PARTITION.startingAt(10).segments()).containsExactly(segment(10, 20));
        assertThat(PARTITION.startingAt(10).startingAt(5).logStartOffset()).isEqualTo(10);
        assertThat(PARTITION.startingAt(25))
                .isEqualTo(new PartitionBackup(25, 25, List.of(), null, 1_000, 0));
    }

    @Test
    void comparesLastBatchByEpochAndContentsButToleratesCompaction() {
        assertThat(LAST.compareWith(LAST)).isEqualTo(Continuity.CONTINUES);
        assertThat(LAST.compareWith(new BatchFingerprint(10, 20, 3, 4, 1)))
                .as("compacted")
                .isEqualTo(Continuity.CONTINUES);
        assertThat(LAST.compareWith(new BatchFingerprint(30, 40, 3, 4, 1)))
                .as("removed")
                .isEqualTo(Continuity.CONTINUES);
        assertThat(LAST.compareWith(new BatchFingerprint(30, 40, 4, 4, 1)))
                .isEqualTo(Continuity.UNKNOWN);
        assertThat(LAST.compareWith(new BatchFingerprint(10, 20, 4, 10, 77)))
                .isEqualTo(Continuity.DIVERGED);
        assertThat(LAST.compareWith(new BatchFingerprint(10, 20, 3, 10, 78)))
                .isEqualTo(Continuity.DIVERGED);
        assertThat(LAST.compareWith(new BatchFingerprint(15, 25, 3, 9, 1)))
                .isEqualTo(Continuity.DIVERGED);
    }

    @Test
    void copiesCompactedPartitionAgainIfTombstonesMayBeMissedOrItIsOversized() {
        assertThat(PARTITION.mayMissTombstones(1_499, 500)).isFalse();
        assertThat(PARTITION.mayMissTombstones(1_500, 500)).isTrue();
        assertThat(PARTITION.mayMissTombstones(999, 500)).as("the clock was set back").isTrue();
        assertThat(PARTITION.isOversized(2 << 20)).isFalse();
        assertThat(PARTITION.isOversized((2 << 20) - 1)).isTrue();
    }

    @Test
    void restoresShareGroupWithinLogOfEveryPartition() {
        var topic =
                topic("t", "a", 1, PARTITION)
                        .withPartitions(List.of(PARTITION, PARTITION.startingAt(5), PARTITION))
                        .withGroups(
                                Map.of(
                                        "share",
                                        Map.of(0, ofShareGroup(21), 1, ofShareGroup(0)),
                                        "consumer",
                                        Map.of(1, new CommittedOffset(0, ""))));

        assertThat(topic.offsetsToRestore("share"))
                .isEqualTo(Map.of(0, ofShareGroup(20), 1, ofShareGroup(5), 2, ofShareGroup(0)));
        assertThat(topic.offsetsToRestore("consumer")).isEqualTo(topic.groups().get("consumer"));
    }

    @Test
    void capsGroupOffsetsAtEndOffset() {
        var topic =
                topic("t", "a", 1, PARTITION)
                        .withGroups(Map.of("g", Map.of(0, new CommittedOffset(21, "m"))));

        assertThat(topic.groups()).isEqualTo(Map.of("g", Map.of(0, new CommittedOffset(20, "m"))));
    }
}
