// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatches;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests logs whose small appends are durable in the journal, but not yet in their segments.
class BufferedAppendsTest {
    private static final Path PATH = Path.of("/data");
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final LogConfig LOG_CONFIG = new LogConfig(SEGMENT_BYTES, Long.MAX_VALUE, 200);

    /// Buffers of 16 KiB, and so few files that many logs are flushed as a group.
    private static final LogDirectoryConfig CONFIG =
            LogFixture.BUDGETS
                    .withJournal(new JournalConfig(512, 64 << 10, 128))
                    .withMaxOpenFiles(300);

    /// Enough records to pass the part of a segment that is written at once.
    private static final int RECORDS = 20;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, PATH);
    private final LogDirectory directory = fixture.open(CONFIG, Runnable::run);

    private List<PartitionLog> startBuffering(int logCount) {
        var logs = IntStream.range(0, logCount).mapToObj(index -> open(directory, index)).toList();
        logs.forEach(log -> log.setWriteBehind(true));
        IntStream.range(0, RECORDS).forEach(_ -> logs.forEach(this::appendDurably));
        assertThat(logs).allMatch(PartitionLog::mayHaveBufferedAppends);
        return logs;
    }

    private static PartitionLog open(LogDirectory directory, int index) {
        return PartitionLog.open(
                directory, new TopicIdPartition(new UUID(1, 1), index), LOG_CONFIG, 0);
    }

    private void appendDurably(PartitionLog log) {
        log.append(LogFixture.batch("x".repeat(1_000), 1), 0, 0);
        var ticket = log.beginFlush().orElseThrow();
        directory.journalFlush(List.of(ticket)).forEach(Runnable::run);
        assertThat(log.complete(ticket)).isEqualTo(new FlushResult.Durable(log.logEndOffset()));
    }

    private void runCheckpoints() {
        IntStream.range(0, 200).forEach(_ -> directory.journal().checkpoint());
        assertThat(directory.journal().needsCheckpoint()).isFalse();
    }

    private LogDirectory reopen(SimulatedDisk crashed) {
        return fixture.on(crashed).open(CONFIG, Runnable::run);
    }

    private long zeroBytes(PartitionLog log, int segmentIndex) {
        var segment = log.segments().get(segmentIndex);
        return disk.status(segment.file()).orElseThrow().sizeBytes() - segment.sizeBytes();
    }

    /// One cache's flush frees the journal's entries for another cache (apache/bookkeeper 3329).
    @ParameterizedTest
    @ValueSource(ints = {2, 140})
    void checkpointFreesNoRecordThatIsStillBuffered(int logCount) {
        startBuffering(logCount);

        runCheckpoints();

        var recovered = reopen(disk.crashed(CrashPolicy.none()));
        assertThat(IntStream.range(0, logCount).mapToObj(i -> open(recovered, i).logEndOffset()))
                .containsOnly((long) RECORDS);
    }

    /// After a partial write of a buffer, later entries are at wrong positions (apache/bookkeeper
    /// 4855).
    @Test
    void partialWriteOfABufferFailsTheDirectoryAndLosesNothing() {
        var log = startBuffering(1).getFirst();
        disk.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.WRITE
                                        && operation.path().toString().endsWith(".log")
                                ? new DiskFault.TornWrite(1_500)
                                : new DiskFault.None());

        assertThat(log.drain()).isFalse();

        assertThat(directory.failure()).isPresent();
        assertThatThrownBy(() -> appendDurably(log)).isInstanceOf(LogException.class);
        var repaired = disk.restarted();
        repaired.delete(PATH.resolve(DiskFailureMarker.FILE));
        assertThat(open(reopen(repaired), 0).logEndOffset()).isEqualTo(RECORDS);
    }

    /// A buffer is written only when another record arrives (LigaData/Kamanja 1495).
    @Test
    void idleLogIsWrittenInTheBackground() {
        var log = startBuffering(1).getFirst();

        runCheckpoints();

        assertThat(directory.journal().statistics().usedBytes()).isZero();
        var segment = log.segments().getFirst().file();
        assertThat(LogInspector.inspect(disk, segment, new InspectionVisitor() {}).records())
                .isEqualTo(RECORDS);
    }

    /// A read returns the zeros after the last record (apache/kafka 23446).
    @Test
    void readsReturnAllRecordsAndNoZeros() {
        var log = startBuffering(1).getFirst();

        var slice = ((ReadResult.Batches) log.read(0, 1 << 20, Long.MAX_VALUE, true)).slice();

        assertThat(zeroBytes(log, 0)).isPositive();
        assertThat(slice.sizeBytes()).isEqualTo(log.segments().getFirst().sizeBytes());
        assertThat(RecordBatches.in(slice.buffer())).hasSize(RECORDS);
        slice.release();
    }

    /// A preallocated tail is reported as corruption (scylladb/scylladb 31740).
    @Test
    void zerosAreNoCorruptionAfterAKill() {
        assertThat(zeroBytes(startBuffering(1).getFirst(), 0)).isPositive();
        var killed = disk.restarted();

        assertThat(LogInspector.inspect(killed, PATH, new InspectionVisitor() {}).problems())
                .isZero();
        var recovered = reopen(killed);
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(RECORDS);
        assertThat(recovered.isUnverified()).isFalse();
        assertThat(recovered.quarantine().list()).isEmpty();
    }

    @Test
    void toolsWarnOfAPartitionThatWasMovedAwayFromItsJournal() {
        var partition = startBuffering(1).getFirst().segments().getFirst().file().getParent();
        var killed = disk.restarted();
        var separated = new ArrayList<Path>();
        var visitor =
                new InspectionVisitor() {
                    @Override
                    public void separatedFromJournal(Path partitionDirectory) {
                        separated.add(partitionDirectory);
                    }
                };
        var moved = Path.of("/").resolve(partition.getFileName());

        LogInspector.inspect(killed, partition, visitor);
        killed.rename(partition, moved);
        LogInspector.inspect(killed, moved, visitor);

        assertThat(separated).containsExactly(moved);
    }

    /// A finished segment keeps its preallocated size (apache/kafka 3525).
    @Test
    void sealedSegmentsHaveNoZeros() {
        var log = startBuffering(1).getFirst();

        while (log.segments().size() < 3) {
            appendDurably(log);
        }

        assertThat(List.of(zeroBytes(log, 0), zeroBytes(log, 1))).containsOnly(0L);
    }

    /// A slow writer causes megabytes of zeros for each record (fluree/db 1821).
    @Test
    void slowWriterGetsFewZeros() {
        var log = startBuffering(1).getFirst();

        for (int i = 0; i < RECORDS; i++) {
            runCheckpoints();
            appendDurably(log);

            assertThat(zeroBytes(log, 0)).isLessThanOrEqualTo(2 * DiskFile.PAGE_BYTES);
        }
    }
}
