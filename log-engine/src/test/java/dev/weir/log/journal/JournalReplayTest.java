// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import static dev.weir.log.recovery.RecoveryFixture.BATCH_BYTES;
import static dev.weir.log.recovery.RecoveryFixture.DIRECTORY;
import static dev.weir.log.recovery.RecoveryFixture.batch;
import static dev.weir.log.recovery.RecoveryFixture.batches;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.recovery.RecoveryFixture;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskOperation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/// Tests which parts of the write-ahead journal are applied after a crash, and which of the skipped
/// parts are reported as lost.
class JournalReplayTest {

    private static final long JOURNAL_ID = 77;
    private static final Path JOURNAL = DIRECTORY.resolve(JournalFile.NAME);
    private static final JournalConfig CONFIG = new JournalConfig(512, 1 << 16, 1);

    private final RecoveryFixture log = new RecoveryFixture();
    private final JournalFile journal = JournalFile.create(log.disk, DIRECTORY, JOURNAL_ID, CONFIG);
    private final List<String> losses = new ArrayList<>();
    private final List<OptionalLong> quarantined = new ArrayList<>();
    private long recoveryPoint = 1;
    private long nextSequence = 1;

    JournalReplayTest() {
        journal.advanceToFreeChunk(1);
    }

    /// Writes a frame with one batch.
    private void journal(SegmentIdentity segment, int position, long offset) {
        var frame = ByteBuffer.allocate(CONFIG.blockBytes()).position(JournalFrame.HEADER_BYTES);
        JournalFrame.putEntryHeader(frame, segment, position, BATCH_BYTES);
        journal.append(frame.put(batch(offset, 1)), nextSequence++);
    }

    /// Writes a segment with one batch, whose second batch is only in the journal.
    private void writeJournaledSegment() {
        journal(log.writeActive(0, batches(0)), BATCH_BYTES, 1);
    }

    private void replay() {
        replay(log.files.context().disk());
    }

    private void replay(Disk disk) {
        journal.close();
        var logs =
                new SegmentRestorer.Logs() {
                    @Override
                    public PartitionFiles files(TopicIdPartition partition) {
                        return log.files;
                    }

                    @Override
                    public long recoveryPoint(TopicIdPartition partition) {
                        return recoveryPoint;
                    }

                    @Override
                    public void quarantine(
                            TopicIdPartition partition,
                            Path staging,
                            OptionalLong pendingEndOffset) {
                        quarantined.add(pendingEndOffset);
                    }
                };
        JournalReplay.run(disk, DIRECTORY, logs, losses::add);
        assertThat(log.disk.exists(JOURNAL)).isFalse();
    }

    private long storedBatches() {
        return log.sizeBytes(log.files.log(0)) / BATCH_BYTES;
    }

    private void assertLoss(String reason) {
        assertThat(losses).singleElement().asString().contains(reason);
    }

    // ---- frames

    @ParameterizedTest
    @ValueSource(ints = {-1, JournalFrame.HEADER_BYTES - 1, Integer.MAX_VALUE})
    void lastFrameWithImpossibleSizeIsATornTail(int size) {
        writeJournaledSegment();
        log.overwrite(JOURNAL, 12, ByteBuffer.allocate(Integer.BYTES).putInt(0, size));

        replay();

        assertThat(losses).isEmpty();
        assertThat(storedBatches()).isOne();
        assertThat(TornJournalMarker.exists(log.disk.crashed(CrashPolicy.none()), DIRECTORY))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 8, 15, 23, 30, 100})
    void wrongBitInTheLastFrameIsATornTail(int position) {
        writeJournaledSegment();
        log.disk.corrupt(JOURNAL, position, 1);

        replay();

        assertThat(TornJournalMarker.exists(log.disk, DIRECTORY)).isTrue();
    }

    @Test
    void missingLastSegmentWithJournaledBatchesIsATornTail() {
        log.writeSealed(0, batches(0));
        journal(log.writeActive(1, batches(1)), BATCH_BYTES, 2);
        log.disk.delete(log.files.log(1));

        replay();

        assertThat(TornJournalMarker.exists(log.disk, DIRECTORY)).isTrue();
    }

    @Test
    void intactJournalHasNoTornTail() {
        writeJournaledSegment();

        replay();

        assertThat(TornJournalMarker.exists(log.disk, DIRECTORY)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {Long.BYTES - 1, 10})
    void ignoresEndOfFileThatIsShorterThanAFrameHeader(int remainingBytes) {
        writeJournaledSegment();
        try (var file = log.disk.open(JOURNAL)) {
            file.trimTo(CONFIG.blockBytes() + remainingBytes);
        }

        replay();

        assertThat(losses).isEmpty();
        assertThat(storedBatches()).isEqualTo(2);
    }

    @Test
    void unreadablePageIsALossAlthoughTheOtherFramesAreApplied() {
        writeJournaledSegment();
        log.disk.makeUnreadable(JOURNAL, DiskFile.PAGE_BYTES);

        replay();

        assertLoss("is unreadable at position 4096");
        assertThat(storedBatches()).isEqualTo(2);
    }

    @Test
    void frameThatChangesDuringTheReplayIsALoss() {
        var segment = log.writeActive(0, batches(0));
        journal(segment, BATCH_BYTES, 1);
        journal(segment, 2 * BATCH_BYTES, 2);
        log.disk.observe(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.WRITE
                            && operation.path().equals(log.files.log(0))) {
                        log.disk.corrupt(JOURNAL, CONFIG.blockBytes() + 100, 1);
                    }
                });

        replay();

        assertLoss("is corrupt at position 512");
        assertThat(storedBatches()).isEqualTo(2);
    }

    // ---- the checkpoint file

    @Test
    void checkpointOfAnotherJournalDoesNotHideFrames() {
        writeJournaledSegment();
        new JournalCheckpoint(9, 9).write(log.disk, DIRECTORY, JOURNAL_ID + 1);

        replay();

        assertLoss("journal-checkpoint is missing or corrupt");
        assertThat(storedBatches()).isEqualTo(2);
    }

    @Test
    void checkpointOfTheWrongSizeNamesNoJournal() {
        new CheckpointFile(log.disk, DIRECTORY, JournalFile.CHECKPOINT_NAME, "JRNL", 1)
                .write(ByteBuffer.allocate(Long.BYTES).putLong(JOURNAL_ID).array());

        assertThat(JournalCheckpoint.read(log.disk, DIRECTORY, JOURNAL_ID)).isEmpty();
        assertThat(JournalCheckpoint.journalId(log.disk, DIRECTORY)).isEmpty();
    }

    @Test
    void removesRemainsOfAnInterruptedCreationWithoutALoss() {
        LogDirectoryIdentity.clearJournal(log.disk, DIRECTORY);
        log.disk.delete(DIRECTORY.resolve(JournalFile.CHECKPOINT_NAME));

        replay();

        assertThat(losses).isEmpty();
    }

    // ---- segments

    @Test
    void skipsEntryOfDeletedPartition() {
        journal(log.files.identity(0), 0, 0);
        log.disk.delete(log.files.directory());
        recoveryPoint = 0;

        replay();

        assertThat(quarantined).isEmpty();
        assertThat(losses).isEmpty();
        assertThat(log.files.exists()).isFalse();
    }

    @Test
    void skipsEntriesOfTruncatedOrReplacedSegments() {
        journal(log.writeSealed(0, batches(0)), BATCH_BYTES, 1);
        log.writeActive(1, batches(1));
        journal(log.files.identity(1), BATCH_BYTES, 2);

        replay();

        assertThat(losses).isEmpty();
        assertThat(storedBatches()).isOne();
        assertThat(log.sizeBytes(log.files.log(1))).isEqualTo(BATCH_BYTES);
    }

    @Test
    void entryBeyondTheEndOfItsSegmentIsALoss() {
        journal(log.writeActive(0, batches(0)), 2 * BATCH_BYTES, 2);

        replay();

        assertLoss("ends before the batches");
        assertThat(quarantined).containsExactly(OptionalLong.of(3));
        assertThat(storedBatches()).isOne();
    }

    @Test
    void entryThatEndsInAnUnreadablePageIsALoss() {
        var segment = log.writeActive(0, batches(LongStream.range(0, 100).toArray()));
        int straddling = DiskFile.PAGE_BYTES / BATCH_BYTES;
        journal(segment, straddling * BATCH_BYTES, straddling);
        log.disk.makeUnreadable(log.files.log(0), DiskFile.PAGE_BYTES);

        replay();

        assertLoss("is unreadable where the journal has batches");
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1", "1, 2, 0", "2, 1, 0"})
    void entryWithoutASidecarIsReplayedOnlyIntoTheLastFlushedSegment(
            long flushedOffset, int batchCount, int quarantinedCount) {
        writeJournaledSegment();
        log.writeActive(2, batches(2));
        log.disk.delete(log.files.sidecar(0));
        recoveryPoint = flushedOffset;

        replay();

        assertThat(losses).isEmpty();
        assertThat(storedBatches()).isEqualTo(batchCount);
        assertThat(quarantined).hasSize(quarantinedCount);
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "5, 1"})
    void entryThatDoesNotContinueASegmentWithoutASidecarIsALoss(long offset, int epoch) {
        journal(log.writeActive(0, List.of(batch(offset, epoch))), BATCH_BYTES, 1);
        log.disk.delete(log.files.sidecar(0));

        replay();

        assertLoss("do not continue it");
        assertThat(storedBatches()).isOne();
        assertThat(quarantined).containsExactly(OptionalLong.of(2));
    }

    @Test
    void skipsEntryThatDoesNotContinueAnUnflushedSegmentWithoutASidecar() {
        journal(log.writeActive(0, List.of(batch(0, 2))), BATCH_BYTES, 1);
        log.disk.delete(log.files.sidecar(0));
        recoveryPoint = 0;

        replay();

        assertEntrySkipped();
    }

    @Test
    void skipsEntryWithoutASidecarBelowTheLogStart() {
        writeJournaledSegment();
        log.disk.delete(log.files.sidecar(0));
        log.files.writeLogStart(2);

        replay();

        assertEntrySkipped();
    }

    @Test
    void skipsEntryWithoutASidecarWhoseOffsetsBelongToTheNextSegment() {
        writeJournaledSegment();
        log.writeActive(1, batches(1));
        log.disk.delete(log.files.sidecar(0));
        recoveryPoint = 0;

        replay();

        assertEntrySkipped();
    }

    private void assertEntrySkipped() {
        assertThat(losses).isEmpty();
        assertThat(quarantined).isEmpty();
        assertThat(storedBatches()).isOne();
    }

    /// Recovery truncates the segment at an invalid batch unless that batch was durable.
    @ParameterizedTest
    @CsvSource({"0, 1, 1", "1, 2, 0"})
    void entryAfterMissingFramesAndAnInvalidBatchIsReplayedOnlyIfThatBatchWasFlushed(
            long flushedOffset, int batchCount, int quarantinedCount) {
        nextSequence = 2;
        writeJournaledSegment();
        log.disk.corrupt(log.files.log(0), BATCH_BYTES - 2, 1);
        recoveryPoint = flushedOffset;

        replay();

        assertLoss("missing frames: 1");
        assertThat(storedBatches()).isEqualTo(batchCount);
        assertThat(quarantined).hasSize(quarantinedCount);
    }

    @Test
    void skipsEntryOfMissingSegmentBelowTheLogStart() {
        writeJournaledSegment();
        log.disk.delete(log.files.log(0));
        log.files.writeLogStart(2);

        replay();

        assertThat(quarantined).isEmpty();
        assertThat(TornJournalMarker.exists(log.disk, DIRECTORY)).isFalse();
    }

    @Test
    void skipsEntryOfMissingSegmentWhoseSidecarRecordsATruncation() {
        writeJournaledSegment();
        var path = log.files.sidecar(0);
        var content = SegmentSidecar.read(log.disk, path).orElseThrow();
        try (var sidecar = SegmentSidecar.of(log.disk, path, content)) {
            sidecar.writeTruncation(new SegmentIndex.Entry(0, 0, -1, 0));
            sidecar.flush();
        }
        log.disk.delete(log.files.log(0));
        recoveryPoint = 0;

        replay();

        assertThat(quarantined).isEmpty();
    }

    @Test
    void quarantinesEntryOfMissingSealedSegmentAboveTheRecoveryPoint() {
        journal(log.writeSealed(0, batches(0, 1)), BATCH_BYTES, 1);
        log.disk.delete(log.files.log(0));
        recoveryPoint = 0;

        replay();

        assertThat(quarantined).containsExactly(OptionalLong.empty());
    }

    @Test
    void quarantinesEntryOfMissingDurableSegmentBetweenTwoOthersAsPending() {
        log.writeSealed(0, batches(0));
        journal(log.files.identity(1), BATCH_BYTES, 2);
        log.writeActive(3, batches(3));
        recoveryPoint = 3;

        replay();

        assertThat(quarantined).containsExactly(OptionalLong.of(3));
    }

    @Test
    void quarantinesNothingOfSegmentsThatWereMergedOrAreBeingRemoved() {
        log.writeSealed(0, batches(0, 1, 2));
        journal(log.files.identity(1), BATCH_BYTES, 2);
        journal(log.writeActive(3, batches(3)), BATCH_BYTES, 4);
        log.disk.rename(log.files.log(3), Path.of(log.files.log(3) + ".00ff.gone"));
        recoveryPoint = 3;

        replay();

        assertThat(quarantined).isEmpty();
    }

    @Test
    void flushesEachOfManySegmentsIfTheFileSystemCannotBeFlushedAtOnce() {
        for (long base = 0; base < 200; base += 2) {
            journal(log.writeActive(base, List.of()), 0, base);
        }

        replay(
                new ForwardingDisk(log.disk) {
                    @Override
                    public DiskFile create(Path file) {
                        return disk.create(file);
                    }

                    @Override
                    public Optional<Disk.Volume> volume(Path directory) {
                        return Optional.empty();
                    }
                });

        var afterPowerLoss = log.disk.crashed(CrashPolicy.none());
        for (long base = 0; base < 200; base += 2) {
            try (var file = afterPowerLoss.open(log.files.log(base))) {
                assertThat(file.sizeBytes()).isEqualTo(BATCH_BYTES);
            }
        }
    }
}
