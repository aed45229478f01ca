// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.backup.core.GroupOffsetSelector.Reading;
import dev.weir.cli.copy.CommittedOffset;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tests the consumer group offsets that successive backups store for an application that copies
/// topic `in` to topic `out`.
class GroupOffsetSelectorTest {
    private BackupManifest manifest = BackupManifest.empty("cluster");
    private long inputStartOffset;

    private static PartitionBackup upTo(long startOffset, long endOffset) {
        return new PartitionBackup(startOffset, endOffset, List.of(), null, 0, 0);
    }

    private static TopicBackup topic(String name, PartitionBackup partition) {
        return new TopicBackup(
                name, name, 1, 0, false, 1, Map.of(), Map.of(), List.of(partition), Map.of());
    }

    private static Reading at(long offset) {
        return new Reading.Succeeded(
                Map.of(
                        "in",
                        Map.of("job", Map.of(0, new CommittedOffset(offset, ""))),
                        "out",
                        Map.of()));
    }

    /// Returns the job's stored offset.
    ///
    /// @param outputEnd the end offset that the run has read of `out`, by partition
    private long run(Reading reading, PartitionBackup output, Map<Integer, Long> outputEnd) {
        return run(reading, List.of(topic("out", output)), outputEnd);
    }

    private long runWithoutOutput(long offset) {
        return run(at(offset), List.of(), Map.of());
    }

    private long run(Reading reading, List<TopicBackup> outputs, Map<Integer, Long> outputEnd) {
        int run = manifest.run() + 1;
        var topics = new ArrayList<>(outputs);
        topics.add(topic("in", upTo(inputStartOffset, 1_000)));
        var selection =
                GroupOffsetSelector.select(
                        manifest,
                        topics,
                        Set.of(),
                        reading,
                        Map.of("in", Map.of(0, 1_000L), "out", outputEnd),
                        run);
        manifest =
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
                        null,
                        null);
        return manifest.topics().getFirst().groups().get("job").get(0).offset();
    }

    /// Runs while the job is at `offset` and the output is readable below `stableOffset`.
    private long run(long offset, long stableOffset) {
        var output = upTo(0, stableOffset);
        return run(
                at(offset),
                stableOffset < offset
                        ? output.lacking(MissingRange.openTransaction(stableOffset, offset))
                        : output,
                Map.of(0, offset));
    }

    @Test
    void heldShareGroupKeepsItsTypeAndIgnoresEarlierConsumerGroup() {
        assertThat(run(10, 10)).isEqualTo(10);
        var offsets = Map.of("job", Map.of(0, CommittedOffset.ofShareGroup(30)));
        var reading = new Reading.Succeeded(Map.of("in", offsets, "out", Map.of()));
        var output = upTo(0, 20).lacking(MissingRange.openTransaction(20, 30));

        assertThat(run(reading, output, Map.of(0, 30L))).isZero();
        assertThat(manifest.topics().getFirst().isShareGroup("job")).isTrue();
    }

    @Test
    void offsetsAdvanceAlthoughTransactionsAlwaysOutlastTwoRuns() {
        assertThat(run(100, 0)).isZero();
        assertThat(run(200, 50)).isZero();
        assertThat(run(300, 150)).isEqualTo(100);
        assertThat(run(400, 250)).isEqualTo(100);
        assertThat(run(500, 350)).isEqualTo(300);
        assertThat(BackupShortfall.of(manifest).status()).isEqualTo("behind");
        assertThat(run(600, 600)).isEqualTo(600);
        assertThat(BackupShortfall.of(manifest).status()).isEqualTo("complete");
    }

    @Test
    void offlineCorruptOrSkippedOutputHoldsOffsets() {
        run(100, 100);

        assertThat(run(at(200), upTo(0, 100).unavailable("offline"), Map.of())).isEqualTo(100);
        assertThat(run(at(200), upTo(0, 100), Map.of())).isEqualTo(100);
        assertThat(
                        run(
                                at(300),
                                upTo(0, 300).lacking(MissingRange.corrupt(150, 160)),
                                Map.of(0, 300L)))
                .isEqualTo(100);
        assertThat(BackupShortfall.of(manifest).status()).isEqualTo("incomplete");
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 200})
    void offsetsAreAheadOfAnAddedTopicUntilItHasTheirOutput(long nextOffset) {
        runWithoutOutput(100);

        for (long stableOffset : List.of(30L, 30L, 60L)) {
            assertThat(run(nextOffset, stableOffset)).isEqualTo(100);
            var shortfall = BackupShortfall.of(manifest);
            assertThat(shortfall.offsetsAheadOf()).containsExactly("out");
            assertThat(shortfall.status()).isEqualTo("incomplete");
        }
        assertThat(BackupShortfall.of(manifest, manifest.topics().subList(0, 1)).isIncomplete())
                .isFalse();

        assertThat(run(300, 250)).isEqualTo(nextOffset);
        assertThat(BackupShortfall.of(manifest).status()).isEqualTo("behind");
    }

    @Test
    void offsetsAreAheadOfAnAddedTopicThatIsOffline() {
        runWithoutOutput(100);

        run(at(100), upTo(0, 0).unavailable("offline"), Map.of());

        assertThat(BackupShortfall.of(manifest).describe())
                .anyMatch(line -> line.contains("may be ahead of 1 topic(s), such as out"))
                .noneMatch(line -> line.contains("none is ahead"));
    }

    @Test
    void offsetsAreAheadOfASecondCopyThatIsShorterThanTheFirst() {
        run(100, 100);

        run(100, 90);

        assertThat(BackupShortfall.of(manifest).offsetsAheadOf()).containsExactly("out");
    }

    @Test
    void offsetsAtTheStartAreNotAheadOfAnAddedTopic() {
        runWithoutOutput(0);

        assertThat(run(100, 30)).isZero();

        assertThat(BackupShortfall.of(manifest).status()).isEqualTo("behind");
    }

    @Test
    void heldOffsetFollowsResetAndStaysInRange() {
        run(100, 100);

        assertThat(run(40, 30)).isEqualTo(40);
        inputStartOffset = 70;
        assertThat(run(200, 30)).isEqualTo(70);
    }

    @Test
    void unreadableGroupsKeepTheirOffsetsAndMakeBackupIncomplete() {
        run(100, 100);

        assertThat(run(new Reading.Failed("no coordinator"), upTo(0, 200), Map.of(0, 200L)))
                .isEqualTo(100);
        assertThat(BackupShortfall.of(manifest).isIncomplete()).isTrue();
    }
}
