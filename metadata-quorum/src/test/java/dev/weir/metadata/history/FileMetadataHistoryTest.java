// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.QuorumException;
import dev.weir.time.Clock;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tests image lookups, retention and recovery from corruption in [FileMetadataHistory].
class FileMetadataHistoryTest {

    private static final HistoryRetention GENEROUS = new HistoryRetention(3_600_000, 1L << 30);

    @TempDir private Path directory;

    private final AppliedBatchGenerator batches = new AppliedBatchGenerator();
    private long wallMs = 1_000_000;
    private FileMetadataHistory history;

    @AfterEach
    void closeHistory() {
        if (history != null) {
            history.close();
        }
    }

    @Test
    void returnsImageAtEveryOffset() {
        open(GENEROUS);

        batches.generate(50, this::append);

        assertAllImagesReadable(0);
    }

    @Test
    void offsetBetweenBatchesReturnsEarlierImage() {
        open(GENEROUS);
        batches.generate(3, this::append);

        var at = history.imageAt(4);

        assertThat(at).isEqualTo(new ImageLookupResult.Found(batches.imageAt(3)));
        assertThat(batches.imageAt(3).offset()).isEqualTo(3);
    }

    @Test
    void offsetAboveLatestIsUnavailable() {
        open(GENEROUS);
        batches.generate(3, this::append);

        assertThat(history.imageAt(6)).isEqualTo(new ImageLookupResult.Unavailable(0, 5));
    }

    @Test
    void historySurvivesRestart() {
        open(GENEROUS);
        batches.generate(20, this::append);

        reopen(GENEROUS);
        batches.generate(20, this::append);

        assertAllImagesReadable(0);
    }

    @Test
    void ignoresBatchesThatAreReplayed() throws IOException {
        open(GENEROUS);
        var all = new ArrayList<AppliedBatchGenerator.Applied>();
        batches.generate(
                20,
                applied -> {
                    all.add(applied);
                    append(applied);
                });
        var bytes = bytesOnDisk();

        reopen(GENEROUS);
        all.forEach(this::append);

        assertThat(bytesOnDisk()).isEqualTo(bytes);
        assertAllImagesReadable(0);
    }

    @Test
    void returnsImagesAcrossSegments() throws IOException {
        var small = new HistoryRetention(3_600_000, 8 * 512);
        open(new HistoryRetention(3_600_000, 1L << 20));
        batches.generate(2_000, this::append);
        reopen(small);
        batches.generate(1, this::append);

        assertThat(segmentCount()).isBetween(1L, 8L);
        assertAllImagesReadable(history.earliestOffset());
        assertThat(history.imageAt(history.earliestOffset() - 1))
                .isInstanceOf(ImageLookupResult.Unavailable.class);
    }

    @Test
    void staysWithinRetentionBytesPlusOneSegment() throws IOException {
        open(new HistoryRetention(3_600_000, 16 * 1024));

        batches.generate(3_000, this::append);

        assertThat(bytesOnDisk()).isLessThan(20 * 1024);
        assertThat(history.earliestOffset()).isPositive();
        assertAllImagesReadable(history.earliestOffset());
    }

    @Test
    void deletesOnlySegmentsOlderThanRetention() {
        open(new HistoryRetention(80_000, 1L << 30));
        for (var i = 0; i < 200; i++) {
            wallMs += 1_000;
            batches.generate(1, this::append);
        }

        // 200 s have passed, with one batch per second at every second offset.
        var youngest = batches.image().offset() - 2 * 80;
        assertThat(history.imageAt(youngest)).isInstanceOf(ImageLookupResult.Found.class);
        assertThat(history.earliestOffset()).isGreaterThan(youngest - 2 * 30);
        assertAllImagesReadable(history.earliestOffset());
    }

    @Test
    void truncatesTornTailAtAnyPosition() throws IOException {
        open(GENEROUS);
        var file = only(".deltas");
        var offsetByLength = new TreeMap<>(Map.of(0, 0L));
        var lengths = new TreeSet<Integer>();
        for (var i = 0; i < 10; i++) {
            batches.generate(1, this::append);
            var end = (int) Files.size(file);
            offsetByLength.put(end, batches.image().offset());
            lengths.addAll(List.of(end - 1, end));
        }
        history.close();
        var whole = Files.readAllBytes(file);
        for (var length = 0; length < whole.length; length += 13) {
            lengths.add(length);
        }

        for (int length : lengths) {
            Files.write(file, Arrays.copyOf(whole, length));
            open(GENEROUS);
            assertThat(history.latestOffset())
                    .as("the last complete batch in %d bytes", length)
                    .isEqualTo(offsetByLength.floorEntry(length).getValue());
            assertAllImagesReadable(0, history.latestOffset());
            history.close();
        }
    }

    @Test
    void replayRestoresTornTail() throws IOException {
        open(GENEROUS);
        var all = new ArrayList<AppliedBatchGenerator.Applied>();
        batches.generate(
                10,
                applied -> {
                    all.add(applied);
                    append(applied);
                });
        history.close();
        var file = only(".deltas");
        try (var raw = new RandomAccessFile(file.toFile(), "rw")) {
            raw.setLength(raw.length() - 30);
        }

        open(GENEROUS);
        all.forEach(this::append);

        assertAllImagesReadable(0);
    }

    @Test
    void dropsHistoryOnGapBeforeInstalledSnapshot() {
        open(GENEROUS);
        batches.generate(5, this::append);
        batches.generate(5, applied -> {});
        var installed = batches.image();

        history.resume(installed);
        batches.generate(5, this::append);

        assertThat(history.earliestOffset()).isEqualTo(installed.offset());
        assertThat(history.imageAt(installed.offset() - 1))
                .isInstanceOf(ImageLookupResult.Unavailable.class);
        assertAllImagesReadable(installed.offset());
    }

    @Test
    void keepsHistoryWhenSnapshotIsOlder() {
        open(GENEROUS);
        batches.generate(10, this::append);

        history.resume(batches.imageAt(5));

        assertAllImagesReadable(0);
    }

    @Test
    void corruptSegmentFailsInsteadOfReturningOlderImage() throws IOException {
        open(new HistoryRetention(80_000, 1L << 30));
        batches.generate(20, this::append);
        wallMs += 20_000;
        batches.generate(2, this::append);
        var first = directory.resolve("%020d.deltas".formatted(0));
        var bytes = Files.readAllBytes(first);
        bytes[bytes.length / 2] ^= 1;
        Files.write(first, bytes);

        assertThatThrownBy(() -> history.imageAt(35)).isInstanceOf(QuorumException.Corrupt.class);
        assertThat(history.imageAt(3)).isEqualTo(new ImageLookupResult.Found(batches.imageAt(3)));
    }

    @Test
    void opensWithCorruptImageAndKeepsLaterSegments() throws IOException {
        open(new HistoryRetention(80_000, 1L << 30));
        batches.generate(20, this::append);
        wallMs += 20_000;
        batches.generate(2, this::append);
        var later = history.latestOffset();
        history.close();
        Files.write(directory.resolve("%020d.image".formatted(0)), new byte[3]);

        open(GENEROUS);

        assertThat(history.earliestOffset()).isPositive();
        assertThat(history.latestOffset()).isEqualTo(later);
        assertAllImagesReadable(history.earliestOffset());
    }

    @Test
    void corruptActiveFileNeverYieldsWrongImage() throws IOException {
        open(GENEROUS);
        batches.generate(10, this::append);
        history.close();
        var file = only(".deltas");
        var whole = Files.readAllBytes(file);
        var random = new Random(42);

        for (var round = 0; round < 60; round++) {
            var corrupted = whole.clone();
            corrupted[random.nextInt(corrupted.length)] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, corrupted);
            open(GENEROUS);
            assertAllImagesReadable(0, history.latestOffset());
            history.close();
        }
    }

    private void open(HistoryRetention limits) {
        history = FileMetadataHistory.open(directory, limits, Clock.of(() -> 0, () -> wallMs));
    }

    private void reopen(HistoryRetention limits) {
        history.close();
        open(limits);
    }

    private void append(AppliedBatchGenerator.Applied applied) {
        history.append(applied.index(), applied.term(), applied.bytes(), applied.image());
    }

    private void assertAllImagesReadable(long from) {
        assertThat(history.latestOffset()).isEqualTo(batches.image().offset());
        assertAllImagesReadable(from, history.latestOffset());
    }

    private void assertAllImagesReadable(long from, long to) {
        var step = Math.max(1, (to - from) / 40);
        for (var offset = from; offset <= to; offset += step) {
            assertThat(history.imageAt(offset))
                    .isEqualTo(new ImageLookupResult.Found(batches.imageAt(offset)));
        }
        assertThat(history.imageAt(to)).isEqualTo(new ImageLookupResult.Found(batches.imageAt(to)));
    }

    private Path only(String suffix) throws IOException {
        var found = files().stream().filter(file -> file.toString().endsWith(suffix)).toList();
        assertThat(found).hasSize(1);
        return found.getFirst();
    }

    private long segmentCount() throws IOException {
        return files().stream().filter(file -> file.toString().endsWith(".image")).count();
    }

    private long bytesOnDisk() throws IOException {
        var bytes = 0L;
        for (var file : files()) {
            bytes += Files.size(file);
        }
        return bytes;
    }

    private List<Path> files() throws IOException {
        try (var files = Files.list(directory)) {
            return files.toList();
        }
    }
}
