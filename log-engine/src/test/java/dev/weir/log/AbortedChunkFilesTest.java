// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedChunk;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.recovery.LogMetadataFileWriter;
import dev.weir.log.recovery.LogRecovery;
import dev.weir.log.recovery.RecoveryFixture;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.segment.SegmentList;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests a log with so many aborted transactions that their index is moved from the heap to files.
class AbortedChunkFilesTest {

    private static final int TRANSACTIONS = 2 * AbortedChunk.TRANSACTIONS + 10;

    private static final LogConfig CONFIG = new LogConfig(100_000, 1L << 40, 4_096);

    private final TransactionalReplica replica = new TransactionalReplica(CONFIG);
    private final List<AbortedTransaction> expected = new ArrayList<>();

    /// Aborts many short transactions, and then one that began before all of them.
    AbortedChunkFilesTest() {
        long outer = replica.write(2, 0, 0, "a");
        for (int i = 0; i < TRANSACTIONS; i++) {
            expected.add(
                    new AbortedTransaction(
                            1, replica.write(1, i, 0, "a"), replica.abort(1, i + 1)));
        }
        expected.add(new AbortedTransaction(2, outer, replica.abort(2, 1)));
        replica.flush();
    }

    @Test
    void indexSurvivesRestartsTruncationAndTheLossOfItsFiles() {
        assertThat(replica.files(".aborted")).hasSize(2);
        assertThat(replica.log.abortedIndex().chunks()).allMatch(AbortedChunk::isStored);
        assertThat(replica.log.abortedIndex().overlapping(1, 2))
                .containsExactly(expected.getFirst(), expected.getLast());
        assertThat(replica.log.abortedIndex().mayBlock(1)).isTrue();
        assertThat(replica.log.abortedIndex().mayBlock(expected.getLast().markerOffset()))
                .isFalse();

        replica.reopenWithout();
        assertThat(replica.aborted()).isEqualTo(expected);
        replica.reopenWithout(".aborted");
        assertThat(replica.aborted()).isEqualTo(expected);

        int kept = AbortedChunk.TRANSACTIONS + 5;
        replica.log.truncateTo(expected.get(kept).markerOffset());
        replica.crash(CrashPolicy.none());
        assertThat(replica.aborted()).isEqualTo(expected.subList(0, kept));
    }

    @Test
    void corruptFileFailsReadsOfItsRangeAndIsRebuiltByRecovery() {
        replica.reopenWithout();
        replica.files(".aborted").forEach(file -> replica.disk.corrupt(file, 100, 1));

        assertThatThrownBy(() -> replica.log.abortedIndex().overlapping(1, 2))
                .isInstanceOf(LogException.CorruptLogException.class);
        replica.reopenWithout();
        assertThat(replica.aborted()).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void corruptFilesAreRebuiltWhileTheLogIsOpen(int deletedSegments) {
        long start = replica.log.segments().get(deletedSegments).baseOffset();
        replica.log.advanceLogStart(start);
        replica.checkpointLogStart();
        replica.reopenWithout();
        replica.files(".aborted").forEach(file -> replica.disk.corrupt(file, 100, 1));
        var corrupt = replica.log.abortedIndex();
        for (var chunk : corrupt.chunks()) {
            assertThatThrownBy(chunk::content).isInstanceOf(LogException.CorruptLogException.class);
        }
        assertThat(replica.log.scrub().isCorrupt()).isTrue();

        assertThat(replica.log.scrub().rebuildAbortedIndex(_ -> {}, false)).isEqualTo(2);
        replica.log.installRebuiltAbortedIndex();

        assertThat(replica.log.scrub().isCorrupt()).isFalse();
        var rebuilt = replica.aborted();
        assertThat(rebuilt)
                .isEqualTo(
                        expected.stream()
                                .filter(it -> it.firstOffset() >= start || it.producerId() == 2)
                                .toList());
        // A reader with the old index may hold batches that have been deleted since.
        assertThatThrownBy(() -> corrupt.overlapping(1, 2))
                .isInstanceOf(LogException.CorruptLogException.class);
        replica.put("a");
        replica.reopenWithout();
        assertThat(replica.files(".aborted")).hasSize(2);
        assertThat(replica.aborted()).isEqualTo(rebuilt);
    }

    @Test
    void powerLossAtAnyStepOfAFlushKeepsAllAbortedTransactionsInTheLog() {
        var writer = new TransactionalReplica(CONFIG);
        var aborted = new ArrayList<AbortedTransaction>();
        for (int i = 0; i <= AbortedChunk.TRANSACTIONS; i++) {
            aborted.add(
                    new AbortedTransaction(1, writer.write(1, i, 0, "a"), writer.abort(1, i + 1)));
            if (i == AbortedChunk.TRANSACTIONS - 2) {
                writer.flush();
            }
        }
        var crashed = new ArrayList<SimulatedDisk>();
        var disk = writer.disk;
        disk.observe(_ -> crashed.add(disk.crashed(CrashPolicy.random(crashed.size()))));

        // The final flush writes the segment, the first file of the index and a snapshot.
        writer.log.close();

        assertThat(writer.files(".aborted")).hasSize(1);
        for (var each : crashed) {
            writer.disk = each;
            writer.crash(CrashPolicy.all());
            long end = writer.log.logEndOffset();
            assertThat(writer.aborted())
                    .isEqualTo(aborted.stream().filter(it -> it.markerOffset() < end).toList());
            assertThat(writer.lastStableOffset()).isEqualTo(end - end % 2);
        }
    }

    @Test
    void filesBelowTheLogStartAreDeletedWithTheNextSnapshot() {
        replica.log.advanceLogStart(replica.log.segments().getLast().baseOffset());
        replica.checkpointLogStart();

        replica.reopenWithout();

        assertThat(replica.files(".aborted")).hasSize(1);
        assertThat(replica.committed()).isEmpty();
    }

    @Test
    void fileWithTheEntriesOfAnotherIsNotUsed() {
        replica.log.close();
        var files = replica.files(".aborted");
        replica.disk.rename(files.getLast(), files.getFirst());

        replica.crash(CrashPolicy.all());

        assertThat(replica.aborted()).isEqualTo(expected);
    }

    @Test
    void flushStoresNoFileAfterATruncationOrOnAFullDisk() {
        var writer = new TransactionalReplica(CONFIG);
        for (int i = 0; i <= AbortedChunk.TRANSACTIONS; i++) {
            writer.write(1, i, 0, "a");
            writer.abort(1, i + 1);
        }
        var metadata =
                new LogMetadataFileWriter(
                        LogFixture.files(writer.directory),
                        writer.log.epochs(),
                        () -> 0,
                        writer.log::abortedIndex);
        metadata.beginGeneration(1);

        metadata.storeAbortedChunks(0);
        writer.disk.limitTo(0);
        metadata.storeAbortedChunks(1);
        assertThat(writer.files(".aborted")).isEmpty();

        writer.disk.limitTo(Long.MAX_VALUE);
        metadata.storeAbortedChunks(1);
        assertThat(writer.files(".aborted")).hasSize(1);
    }

    @Test
    void rebuildSkipsFileWhoseSegmentIsBeingReplaced() {
        replica.reopenWithout();
        replica.files(".aborted").forEach(file -> replica.disk.corrupt(file, 100, 1));
        var corrupt = replica.log.abortedIndex();
        assertThatThrownBy(corrupt.chunks().getFirst()::content)
                .isInstanceOf(LogException.CorruptLogException.class);
        var removed = new RecoveryFixture();
        removed.writeSealed(0, RecoveryFixture.batches(0, 1));
        var request = new LogRecovery.Request(2, RecoveryMode.KEEP_ALL, 4_096);
        var segments = new SegmentList(LogRecovery.recover(removed.files, request).segments());
        segments.all().getFirst().retire(Optional.empty());

        var scrubber = new LogScrubber(removed.files, () -> segments, () -> corrupt);

        assertThat(scrubber.rebuildAbortedIndex(_ -> {}, false)).isZero();
        assertThat(corrupt.isCorrupt()).isTrue();
    }

    @Test
    void rebuildPresumesAHeaderToBeIntactOnlyWithoutOtherReplicas() {
        var other = new TransactionalReplica(CONFIG);
        long producerId = RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
        for (int i = 0; i <= AbortedChunk.TRANSACTIONS; i++) {
            other.write(producerId, i, 0, "a");
            other.abort(producerId, i + 1);
        }
        other.reopenWithout();
        other.files(".aborted").forEach(file -> other.disk.corrupt(file, 100, 1));
        assertThatThrownBy(other.log.abortedIndex().chunks().getFirst()::content)
                .isInstanceOf(LogException.CorruptLogException.class);
        other.disk.corrupt(
                other.log.segments().getFirst().file(), RecordBatchFormat.HEADER_BYTES + 5, 0x55);

        assertThat(other.log.scrub().rebuildAbortedIndex(_ -> {}, true)).isZero();
        assertThat(other.log.scrub().rebuildAbortedIndex(_ -> {}, false)).isOne();
    }

    @Test
    void rebuildSkipsFileWhoseSegmentIsCorruptToo() {
        replica.reopenWithout();
        replica.files(".aborted").forEach(file -> replica.disk.corrupt(file, 100, 1));
        assertThatThrownBy(replica.log.abortedIndex().chunks().getFirst()::content)
                .isInstanceOf(LogException.CorruptLogException.class);
        for (int position = 0; position < 400; position++) {
            replica.disk.corrupt(replica.log.segments().getFirst().file(), position, 0x55);
        }

        assertThat(replica.log.scrub().rebuildAbortedIndex(_ -> {}, false)).isZero();
        assertThat(replica.log.scrub().firstCorruptSegment()).hasValue(0);
    }
}
