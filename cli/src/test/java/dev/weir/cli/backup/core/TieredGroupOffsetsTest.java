// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.TopicFilter;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests the group offsets of a backup whose tiered topics are uploaded only in part.
class TieredGroupOffsetsTest {
    private static final TieredSource SOURCE =
            new TieredSource(
                    "s3://b/p", "", "", null, new TopicFilter(List.of(), List.of("skipped")));
    private BackupManifest backup = BackupManifest.empty("cluster");

    private static TopicBackup topic(String name, long uploaded, long end) {
        return new TopicBackup(name, name, 1, 0, false, 1, Map.of(), Map.of(), List.of(), Map.of())
                .asTiered(List.of(PartitionBackup.tiered(0, uploaded, end, 0)));
    }

    private void run(long committed, TopicBackup... topics) {
        int run = backup.run() + 1;
        var selection =
                GroupOffsetSelector.select(
                        backup,
                        List.of(topics),
                        Set.of(),
                        new GroupOffsetSelector.Reading.Succeeded(
                                Map.of(
                                        "in",
                                        Map.of(
                                                "job",
                                                Map.of(0, new CommittedOffset(committed, ""))))),
                        Stream.of(topics)
                                .collect(
                                        Collectors.toMap(
                                                TopicBackup::id,
                                                each ->
                                                        Map.of(
                                                                0,
                                                                each.partitions()
                                                                        .getFirst()
                                                                        .endOffset()))),
                        run);
        backup =
                new BackupManifest(
                        "cluster",
                        run,
                        run,
                        selection.topics(),
                        Map.of(),
                        null,
                        selection.held(),
                        null,
                        null,
                        SOURCE,
                        null);
    }

    private BackupManifest restore(long remoteEnd) {
        return GroupOffsetSelector.selectForRestore(
                backup,
                backup.topics().stream()
                        .map(
                                each ->
                                        each.withPartitions(
                                                List.of(
                                                        each.partitions()
                                                                .getFirst()
                                                                .foundInBucket(
                                                                        0, remoteEnd, List.of()))))
                        .toList());
    }

    private static String state(BackupManifest manifest) {
        return BackupShortfall.of(manifest).status()
                + " "
                + manifest.topics().getFirst().groups().get("job").get(0).offset();
    }

    @Test
    void offsetsAdvanceOnlyWhenEveryTopicIsUploadedUpToItsEnd() {
        run(5, topic("in", 10, 10), topic("out", 9, 10));
        assertThat(state(backup)).isEqualTo("behind 0");
        run(15, topic("in", 12, 20), topic("out", 10, 20));
        assertThat(state(backup)).isEqualTo("behind 5");
        assertThat(state(restore(19))).isEqualTo("behind 5");
        assertThat(state(restore(20))).isEqualTo("complete 15");
        assertThat(state(restore(3))).isEqualTo("incomplete 3");
    }

    @Test
    void restoreKeepsOffsetThatWasResetAfterPendingOne() {
        run(8, topic("in", 0, 10));
        run(2, topic("in", 0, 10));
        assertThat(state(restore(10))).isEqualTo("behind 0");
    }

    @Test
    void offsetsAreAheadOnlyOfTopicThatMayBeOlderThanThey() {
        run(5, topic("in", 10, 10));
        run(6, topic("in", 10, 10), topic("new", 0, 10));
        assertThat(state(backup)).isEqualTo("behind 5");
        run(6, topic("in", 10, 10), topic("new", 0, 10), topic("skipped", 0, 10));
        assertThat(state(backup)).isEqualTo("incomplete 5");
    }

    @Test
    void emptyBucketIsIncompleteAndNoOffsetIsUsedAgain() {
        run(5, topic("in", 10, 10));
        assertThat(BackupShortfall.of(restore(0)).isIncomplete()).isTrue();
        assertThat(restore(0).topics().getFirst().partitions().getFirst().endOffset())
                .isEqualTo(10);
    }
}
