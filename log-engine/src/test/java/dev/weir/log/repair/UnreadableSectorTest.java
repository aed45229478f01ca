// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.FlushResult;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests that a failed read is handled as corruption of that range and not as a failed directory.
class UnreadableSectorTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final LogConfig CONFIG = new LogConfig(20_000, 1_000_000, 200);
    private static final int BATCHES = 600;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DIRECTORY);
    private List<ByteBuffer> written = List.of();

    @BeforeEach
    void writeLog() {
        try (var directory = fixture.open();
                var log = open(directory)) {
            for (int i = 0; i < BATCHES; i++) {
                log.append(LogFixture.batch("batch" + i, 1), 0, 0);
            }
            written = LogFixture.batches(log, 0, 1_000);
        }
    }

    /// The last position is in the partial page at the end of the file.
    @ParameterizedTest
    @ValueSource(ints = {0, 9_000, 19_000})
    void scrubRepairsUnreadablePageFromAnotherReplica(int position) {
        disk.makeUnreadable(file(0, ".log"), position);
        try (var directory = fixture.open();
                var log = open(directory)) {
            assertThatThrownBy(() -> LogFixture.batches(log, 0, 1_000))
                    .isInstanceOf(LogException.CorruptLogException.class);
            assertThat(scrub(log, LogScrubber.RepairReader.NONE).repairedRanges()).isZero();

            var found = scrub(log, (offset, _) -> Optional.of(written.get((int) offset)));

            assertThat(found.repairedRanges()).isEqualTo(found.corruptRanges()).isPositive();
            assertThat(LogFixture.batches(log, 0, 1_000)).isEqualTo(written);
            assertThat(directory.failure()).isEmpty();
        }
        try (var directory = fixture.open();
                var log = open(directory)) {
            assertThat(LogFixture.batches(log, 0, 1_000)).isEqualTo(written);
        }
    }

    @Test
    void readsAndAppendsContinueAroundUnreadablePage() {
        disk.makeUnreadable(file(0, ".log"), 9_000);
        try (var directory = fixture.open();
                var log = open(directory)) {
            int unreadable = 0;
            for (int offset = 0; offset < BATCHES; offset++) {
                try {
                    ((ReadResult.Batches) log.read(offset, 1, BATCHES, true)).slice().release();
                } catch (LogException.CorruptLogException _) {
                    unreadable++;
                }
            }
            log.append(LogFixture.batch("more", 1), 0, 0);

            assertThat(unreadable).as("about one page of 80-byte batches").isBetween(45, 60);
            assertThat(LogFixture.flush(log)).isEqualTo(new FlushResult.Durable(BATCHES + 1));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {".sidecar", ".producers", "leader-epochs", "-checkpoint"})
    void recoveryRebuildsUnreadableIndexAndStateFiles(String suffix) {
        var files =
                Stream.concat(
                                disk.list(DIRECTORY).stream(),
                                disk.list(fixture.partitionPath()).stream())
                        .filter(file -> file.toString().endsWith(suffix))
                        .toList();
        assertThat(files).isNotEmpty().allSatisfy(file -> disk.makeUnreadable(file, 0));

        try (var directory = fixture.open();
                var log = open(directory)) {
            assertThat(LogFixture.batches(log, 0, 1_000)).isEqualTo(written);
            assertThat(directory.failure()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"KEEP_ALL", "KEEP_VALID_PREFIX"})
    void recoveryDoesNotTruncateAtUnreadablePageAboveRecoveryPoint(RecoveryMode mode) {
        SimulatedDisk crashed;
        try (var directory = fixture.open();
                var log = open(directory)) {
            log.append(LogFixture.batch("acknowledged", 1), 0, 0);
            LogFixture.flush(log);
            crashed = disk.crashed(CrashPolicy.all());
        }
        crashed.makeUnreadable(file(BATCHES, ".log"), 0);

        try (var directory = fixture.on(crashed).open()) {
            assertThatThrownBy(
                            () ->
                                    PartitionLog.open(
                                            directory, LogFixture.PARTITION, CONFIG, mode, 0))
                    .isInstanceOf(LogException.CorruptLogException.class);
            assertThat(directory.failure()).isEmpty();
        }
    }

    @Test
    void directoryFailsWhenReadsFailEverywhere() {
        try (var directory = fixture.open()) {
            int files = 0;
            for (; directory.failure().isEmpty() && files < 1_000; files++) {
                var path = DIRECTORY.resolve("file-" + files);
                try (var file = directory.disk().create(path)) {
                    file.write(0, ByteBuffer.allocate(10));
                    disk.makeUnreadable(path, 0);
                    file.read(0, ByteBuffer.allocate(10));
                } catch (LogException.DiskFailedException e) {
                    assertThat(e).hasMessageContaining("64 files are unreadable");
                }
            }
            assertThat(files).isEqualTo(65);
        }
    }

    /// Truncating a mapped file raises the same SIGBUS as a bad sector.
    @Test
    void faultInMappingIsReportedAsCorruption(@TempDir Path home) throws IOException {
        var real = LogFixture.formatted(new RealDisk(), home);
        try (var directory = real.open();
                var log = open(directory)) {
            written.subList(0, 300).forEach(batch -> log.append(batch, 0, 0));
            LogFixture.flush(log);
            try (var file =
                    FileChannel.open(log.segments().getFirst().file(), StandardOpenOption.WRITE)) {
                file.truncate(0);
            }

            assertThatThrownBy(() -> log.read(100, 1, 300, true))
                    .isInstanceOf(LogException.CorruptLogException.class);
            assertThat(log.scrub().isCorrupt()).isTrue();
        }
    }

    private static PartitionLog open(LogDirectory directory) {
        return PartitionLog.open(directory, LogFixture.PARTITION, CONFIG, 0);
    }

    private static LogScrubber.ScanResult scrub(PartitionLog log, LogScrubber.RepairReader copies) {
        return log.scrub().scan(0, new LogScrubber.Options(copies, _ -> {}, 0, 0));
    }

    private Path file(long baseOffset, String suffix) {
        return fixture.partitionPath().resolve(SegmentFileNames.of(baseOffset, suffix));
    }
}
