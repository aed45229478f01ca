// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.BatchFingerprint;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.SecurityBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tests which older copies of topics are deleted when a backup is updated. The tests use real
/// files.
class BackupPrunerTest {
    private static final BackupListener SILENT =
            new BackupListener() {
                @Override
                public void onProgress(String state) {}

                @Override
                public void onWarning(String message) {}

                @Override
                public void onRetry(@Nullable String failure) {}
            };

    private final Set<String> deleted = new HashSet<>();
    private BackupDirectory directory;
    private BackupManifest manifest = BackupManifest.empty("cluster");
    private List<TopicBackup> uncommitted = List.of();
    private List<TopicBackup> resumed = List.of();
    private long nowMs = 1;
    private Set<String> discarded = Set.of();
    private @Nullable SecurityBackup security;

    @BeforeEach
    void open(@TempDir Path root) {
        directory = BackupDirectory.openForWriting(root);
        directory.begin(manifest, manifest);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    /// Adds a segment.
    ///
    /// @param records words such as `3a` for key `a` at offset 3, and `3a-` for its tombstone
    private PartitionBackup extend(PartitionBackup partition, int leaderEpoch, String records) {
        var result = partition.readIn(leaderEpoch);
        try (var writer = BackupSegmentWriter.create(directory, "0".repeat(32), 0, 0)) {
            for (var word : records.split(" ", -1)) {
                var builder = new RecordBatchBuilder(Compression.NONE, 1_000);
                builder.tryAppend(
                        1,
                        word.substring(1, 2).getBytes(UTF_8),
                        word.endsWith("-") ? null : new byte[1],
                        List.of());
                var bytes = builder.build();
                RecordBatch.stamp(bytes, 0, word.charAt(0) - '0', 0);
                var batch = RecordBatch.at(bytes, 0);
                writer.append(batch);
                result = result.extendedBy(writer.flush(), BatchFingerprint.of(batch));
            }
        }
        return result;
    }

    private PartitionBackup copy(String records) {
        return extend(PartitionBackup.empty(0), 0, records);
    }

    private TopicBackup topic(String name, String policy, PartitionBackup partition) {
        return topic(name, Map.of("cleanup.policy", policy), partition);
    }

    private TopicBackup topic(String name, Map<String, String> configs, PartitionBackup partition) {
        return new TopicBackup(
                name,
                name,
                manifest.run() + 1,
                0,
                false,
                1,
                configs,
                Map.of(),
                List.of(partition),
                Map.of());
    }

    /// Commits a run with `--prune`, verifies all files, and returns the labels.
    private List<String> run(TopicBackup... topics) {
        var result =
                new BackupManifest("cluster", manifest.run() + 1, 0, List.of(topics), Map.of())
                        .withSettings(Map.of(), security);
        var _ =
                new BackupPruner(
                                directory,
                                SILENT,
                                each -> deleted.contains(each.name()),
                                _ -> true,
                                discarded,
                                nowMs)
                        .commit(manifest, uncommitted, resumed, result);
        manifest = directory.requireManifest();
        var _ = new BackupVerifier(directory, SILENT).verify(manifest.topics());
        return manifest.topics().stream().map(TopicBackup::label).toList();
    }

    @Test
    void prunesOnlyConfirmedDeletionsThatAnEarlierRunReported() {
        run(topic("gone", "delete", copy("0a")), topic("hidden", "delete", copy("0a")));
        deleted.add("gone");

        assertThat(run()).containsExactly("gone@1", "hidden@1");
        assertThat(run()).containsExactly("hidden@1");
    }

    @Test
    void keepsDivergedVersionEvenAfterDeletionUntilItIsDiscarded() {
        var first = copy("0a 1b");
        run(topic("t", "delete", first));
        var second = extend(first.diverged(0), 1, "0a 1c 2d").startingAt(2);

        assertThat(run(topic("t", "delete", second))).containsExactly("t@1", "t");
        deleted.add("t");
        assertThat(run()).containsExactly("t@1", "t@2");
        assertThat(run()).containsExactly("t@1");
        assertThat(run()).containsExactly("t@1");
        discarded = Set.of("t@1");
        assertThat(run()).isEmpty();
    }

    @Test
    void followsRetentionButKeepsSegmentsThatVanishWithoutReason() {
        var first = copy("0a");
        run(retaining("1d", first));
        advance(Duration.ofDays(2));

        assertThat(run(retaining("1d", extend(first, 0, "1b").startingAt(1)))).containsExactly("t");
        assertThat(run(retaining("1d", copy("2c")))).containsExactly("t@2", "t");
    }

    /// Returns the topic `t` with a `retention.ms`. All records have the timestamp 1.
    private TopicBackup retaining(String retention, PartitionBackup partition) {
        return topic("t", Map.of("retention.ms", retention), partition);
    }

    private void advance(Duration time) {
        nowMs += time.toMillis();
    }

    /// Returns the offsets that a restore of a version writes.
    private List<Long> offsets(String label) {
        var version = manifest.topics().stream().filter(each -> each.label().equals(label));
        var partition = version.findFirst().orElseThrow().partitions().getFirst();
        var offsets = new ArrayList<Long>();
        try (var source = new RestoreBatchSource(directory, partition, 0)) {
            for (var bytes = source.next(); bytes != null; bytes = source.next()) {
                var batch = RecordBatch.at(bytes, 0);
                if (batch.recordCount() > 0) {
                    offsets.add(batch.baseOffset());
                }
            }
        }
        return offsets;
    }

    @Test
    void keepsEachDeletionOfRecordsForSevenDays() {
        var log = extend(copy("0a"), 0, "1b 2c");
        run(retaining("-1", log));
        run(retaining("-1", log.startingAt(1)));
        advance(Duration.ofDays(3));
        log = extend(log.startingAt(2), 0, "3d");
        run(retaining("-1", log));

        advance(Duration.ofDays(4).minusMillis(1));
        run(retaining("-1", log));
        assertThat(offsets("t@removed")).containsExactly(0L, 1L, 2L, 3L);
        assertThat(offsets("t")).containsExactly(2L, 3L);
        advance(Duration.ofHours(1));
        run(retaining("-1", log));
        assertThat(offsets("t@removed")).containsExactly(1L, 2L, 3L);
        advance(Duration.ofDays(3));
        assertThat(run(retaining("-1", log))).containsExactly("t");
    }

    @Test
    void removedRecordsOutliveTheirPrunedTopicOnlyForTheGracePeriod() {
        var log = copy("0a 1b");
        run(retaining("-1", log));
        run(retaining("-1", log.startingAt(2)));
        deleted.add("t");
        run();

        assertThat(run()).containsExactly("t@removed");
        assertThat(offsets("t@removed")).containsExactly(0L, 1L);
        advance(Duration.ofDays(8));
        assertThat(run()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "8, false"})
    void shortenedRetentionCountsAsIntendedAfterSevenDays(int days, boolean isKept) {
        var log = copy("0a 1b");
        advance(Duration.ofDays(2));
        run(retaining("30d", log));
        run(retaining("1d", log));
        advance(Duration.ofDays(days));
        run(retaining("1d", log));

        assertThat(run(retaining("1d", log.startingAt(2))).contains("t@removed")).isEqualTo(isKept);
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "3, true"})
    void sizeLimitExplainsOnlyARemovalThatLeavesEnoughRecords(int startOffset, boolean isKept) {
        var log = copy("0a 1b 2c 3d");
        var configs = Map.of("retention.bytes", String.valueOf(log.sizeBytes() / 2));
        run(topic("t", configs, log));

        var labels = run(topic("t", configs, log.startingAt(startOffset)));

        assertThat(labels.contains("t@removed")).isEqualTo(isKept);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "3, false"})
    void readsTheTimestampsOfSegmentsThatAnOlderReleaseWrote(int days, boolean isKept) {
        var written = copy("0a 1b");
        var segment = written.segments().getFirst();
        var log =
                written.extendedBy(
                        new BackupSegment(
                                segment.file(), segment.sizeBytes(), 2, segment.checksum()),
                        written.lastBatch());
        run(retaining("2d", log));
        advance(Duration.ofDays(days));

        assertThat(run(retaining("2d", log.startingAt(2))).contains("t@removed")).isEqualTo(isKept);
    }

    @Test
    void keepsRemovedRecordsThatOnlyAnUnfinishedRunHasCopied() {
        var first = copy("0a");
        run(retaining("-1", first));
        var second = extend(first, 0, "1b");
        resumed = List.of(retaining("-1", second));

        run(retaining("-1", extend(second.startingAt(2), 0, "2c")));

        assertThat(offsets("t@removed")).containsExactly(0L, 1L, 2L);
    }

    @Test
    void keepsRemovedRecordsApartFromAPartitionThatWasCopiedAgain() {
        var first = copy("0a 1b 2c");
        run(topic("t", "compact,delete", first));
        var second = extend(first.cleared(0).startingAt(1), 0, "1b 2c 3d");
        run(topic("t", "compact,delete", second));
        run(topic("t", "compact,delete", second.startingAt(3)));

        assertThat(offsets("t@removed")).containsExactly(0L, 1L, 2L);
        assertThat(offsets("t@removed.2")).containsExactly(1L, 2L, 3L);
    }

    @Test
    void lostRecordsNeverExpire() {
        var first = copy("0a 1b");
        run(topic("t", "compact,delete", first));
        var salvaged = extend(first.cleared(0), 1, "2c");
        run(topic("t", "compact,delete", salvaged));

        run(topic("t", "compact,delete", salvaged.startingAt(2)));
        advance(Duration.ofDays(8));

        assertThat(run(topic("t", "compact,delete", salvaged.startingAt(2))))
                .containsExactly("t@1", "t");
    }

    @Test
    void keepsRecordsThatOnlyAnUnfinishedRunHasCopied() {
        var first = copy("0a");
        var second = extend(first.diverged(0), 1, "0b");
        uncommitted = List.of(topic("t", "delete", first), topic("t", "delete", second));

        assertThat(run(topic("t", "delete", extend(second.diverged(0), 2, "0c"))))
                .containsExactlyInAnyOrder("t@1", "t@1.2", "t");
    }

    @ParameterizedTest
    @CsvSource({
        "0a 1b 2a, 1, 1b 3a, false",
        "0a 1b 2a-, 1, 1b 3c, false",
        "0a 1b 2a, 0, 2a 5c, false",
        "0a 1b 2a, 1, 2a 5c, true",
        "0a 1b 2a, 1, 0a 1b 3c, true",
        "0a 1b 2a-, 1, 0a 1b 3c, true"
    })
    void replacesCompactedCopyOnlyIfCompactionExplainsIt(
            String before, int leaderEpoch, String after, boolean isKept) {
        var first = copy(before);
        run(topic("t", "compact", first));

        var labels = run(topic("t", "compact", extend(first.cleared(0), leaderEpoch, after)));

        assertThat(labels.contains("t@1")).isEqualTo(isKept);
    }

    @Test
    void keepsTheLatestReplacedSecuritySettings() {
        for (int i = 1; i <= BackupPruner.MAX_FORMER_SETTINGS + 2; i++) {
            security = new SecurityBackup(List.of(), List.of(), List.of("user" + i));
            run();
        }
        run();

        var settings = new FormerSettings(directory);
        assertThat(settings.runs()).containsExactly(2, 3, 4, 5, 6, 7, 8, 9, 10, 11);
        assertThat(settings.applyTo(manifest, 5).security())
                .isEqualTo(new SecurityBackup(List.of(), List.of(), List.of("user5")));
    }
}
