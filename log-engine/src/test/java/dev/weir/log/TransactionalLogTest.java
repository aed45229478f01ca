// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.producer.OpenTransaction;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests the last stable offset and the index of aborted transactions through appends, restarts,
/// truncation, retention and corruption.
class TransactionalLogTest {

    private static final long PRODUCER_ID = RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;

    private final TransactionalReplica replica = new TransactionalReplica();

    @Test
    void lastStableOffsetWaitsUntilTheMarkerIsBelowTheHighWatermark() {
        replica.put("a");
        long first = replica.write(1, 0, 0, "a");
        long second = replica.write(2, 0, 0, "a");
        long marker = replica.commit(1, 1);
        replica.abort(2, 1);
        replica.flush();

        assertThat(replica.log.producers().openTransactions()).isEmpty();
        assertThat(replica.log.lastStableOffset(marker)).isEqualTo(first);
        assertThat(replica.log.lastStableOffset(marker + 1)).isEqualTo(second);
        assertThat(replica.log.lastStableOffset(marker + 2)).isEqualTo(marker + 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {".none", ".producers", ".sidecar"})
    void restartKeepsOpenUnreplicatedAndAbortedTransactions(String lostFiles) {
        replica.write(1, 0, 0, "a");
        replica.roll();
        replica.write(2, 4, 0, "a");
        replica.abort(1, 1);
        replica.roll();

        replica.reopenWithout(lostFiles);

        assertThat(replica.log.producers().openTransactions())
                .containsExactly(new OpenTransaction(2, (short) 4, 1));
        assertThat(replica.aborted()).containsExactly(new AbortedTransaction(1, 0, 2));
        assertThat(replica.log.lastStableOffset(2)).isZero();
        assertThat(replica.log.lastStableOffset(3)).isEqualTo(1);
        assertThat(replica.log.checkSequence(1, (short) 0, 1, 1, 0))
                .isEqualTo(new SequenceCheck.FencedEpoch((short) 1));
    }

    @Test
    void corruptSnapshotsAndSidecarsAreRebuilt() {
        replica.write(1, 0, 0, "a");
        replica.roll();
        replica.abort(1, 1);
        replica.roll();
        Stream.of(".producers", ".sidecar")
                .flatMap(it -> replica.files(it).stream())
                .forEach(file -> replica.disk.corrupt(file, 30, 1));

        replica.crash(CrashPolicy.all());

        assertThat(replica.aborted()).containsExactly(new AbortedTransaction(1, 0, 1));
    }

    /// A fetch from a later segment misses some of the aborted transactions in its range, and
    /// delivers their records (AutoMQ/automq 754).
    @Test
    void abortedTransactionsAreFoundFromEverySegmentThatTheySpan() {
        replica.write(1, 0, 0, "a");
        replica.roll();
        replica.write(2, 0, 0, "a");
        replica.abort(2, 1);
        replica.roll();
        replica.put("a");
        replica.write(2, 1, 0, "a");
        replica.abort(2, 2);
        replica.abort(1, 1);
        var outer = new AbortedTransaction(1, 0, 6);

        assertThat(replica.log.abortedIndex().overlapping(0, 1)).containsExactly(outer);
        assertThat(replica.log.abortedIndex().overlapping(3, 4)).containsExactly(outer);
        assertThat(replica.log.abortedIndex().overlapping(3, 5))
                .containsExactly(new AbortedTransaction(2, 4, 5), outer);
        assertThat(replica.log.abortedIndex().overlapping(7, 8)).isEmpty();
        assertThat(replica.committed()).containsExactly(3L);
    }

    @Test
    void abortIsInTheIndexBeforeAReaderCanSeeItsMarker() throws InterruptedException {
        int transactions = 500;
        var log = replica.log;
        var writer =
                Thread.ofPlatform()
                        .start(
                                () -> {
                                    for (int epoch = 0; epoch < transactions; epoch++) {
                                        replica.write(1, epoch, 0, "a");
                                        replica.abort(1, epoch + 1);
                                    }
                                });

        while (writer.isAlive()) {
            long ended = log.logEndOffset() / 2;
            assertThat(log.abortedIndex().overlapping(0, 2 * ended).size()).isEqualTo(ended);
        }
        writer.join();
        assertThat(replica.aborted()).hasSize(transactions);
    }

    @Test
    void truncationOfAMarkerOpensItsTransactionAgain() {
        replica.write(1, 0, 0, "a");
        replica.roll();
        replica.write(1, 0, 1, "b");
        long marker = replica.abort(1, 1);
        replica.roll();
        assertThat(replica.lastStableOffset()).isEqualTo(marker + 1);

        replica.log.truncateTo(marker);

        assertThat(replica.lastStableOffset()).isZero();
        assertThat(replica.aborted()).isEmpty();
        assertThat(replica.log.checkSequence(1, (short) 0, 2, 1, 0))
                .isEqualTo(new SequenceCheck.InOrder());
        replica.commit(1, 1);
        assertThat(replica.committed()).containsExactly(0L, 1L);
    }

    /// A truncation leaves the first unstable offset pointing at records that no longer exist
    /// (KAFKA-12153).
    @Test
    void truncationOfAFirstBatchClosesItsTransaction() {
        replica.write(1, 0, 0, "a");
        replica.commit(1, 0);
        long first = replica.write(1, 0, 1, "a");

        replica.log.truncateTo(first);

        assertThat(replica.log.producers().openTransactions()).isEmpty();
        assertThat(replica.lastStableOffset()).isEqualTo(first);
    }

    @Test
    void truncationOfAllTrackedBatchesKeepsTheSequenceOfAnOpenTransaction() {
        replica.write(1, 0, 0, "a");
        replica.commit(1, 1);
        long kept = replica.write(1, 1, 0, "a");
        for (int sequence = 1; sequence <= ProducerStates.MAX_BATCHES; sequence++) {
            replica.write(1, 1, sequence, "a");
        }

        replica.log.truncateTo(kept + 1);

        assertThat(replica.log.checkSequence(1, (short) 1, 0, 1, 0))
                .isInstanceOf(SequenceCheck.Duplicate.class);
        assertThat(replica.log.checkSequence(1, (short) 1, 1, 1, 0))
                .isEqualTo(new SequenceCheck.InOrder());
    }

    @Test
    void lastStableOffsetDoesNotRiseWhileATruncationRebuildsTheState() {
        replica.write(1, 0, 0, "a");
        replica.roll();
        replica.write(2, 0, 0, "a");
        long marker = replica.commit(2, 1);
        var seen = new HashSet<Long>();
        replica.disk.observe(_ -> seen.add(replica.log.lastStableOffset(marker)));

        replica.log.truncateTo(marker);

        assertThat(seen).containsExactly(0L);
    }

    @Test
    void truncationInALargeSegmentReplaysOnlyItsEnd() {
        var large = new TransactionalReplica(new LogConfig(1 << 30, 1L << 40, 4_096));
        large.write(1, 0, 0, "a");
        long aborted = large.abort(1, 1);
        var value = new byte[(int) RecentProducerStates.INTERVAL_BYTES];
        long first =
                large.log
                        .append(TransactionalReplica.batch(1, 1, 0, "a", value), 0, 0)
                        .baseOffset();
        large.put("a");
        long marker = large.abort(1, 2);
        // A replay from the start of the segment would fail on this marker.
        int markerEnd = large.batches(0).getFirst().sizeBytes() + EndMarker.SIZE_BYTES;
        large.disk.corrupt(large.files(".log").getFirst(), markerEnd - 1, 0xff);

        large.log.truncateTo(marker);

        assertThat(large.lastStableOffset()).isEqualTo(first);
        assertThat(large.aborted()).containsExactly(new AbortedTransaction(1, 0, aborted));
    }

    @Test
    void retentionStopsBeforeAnOpenTransaction() {
        replica.put("a");
        replica.roll();
        long first = replica.write(1, 0, 0, "a");
        replica.roll();
        long marker = replica.abort(1, 1);
        replica.roll();

        assertThat(replica.log.retentionStartOffset(marker + 1, marker, 0)).isEqualTo(first);
        assertThat(replica.log.retentionStartOffset(marker + 1, marker + 1, 0))
                .isEqualTo(marker + 1);
    }

    @Test
    void logStartInsideAnAbortedTransactionHidesItsRestOnLeaderAndResetFollower() {
        replica.write(1, 0, 0, "a");
        replica.write(2, 0, 0, "a");
        replica.abort(2, 1);
        replica.roll();
        long start = replica.write(1, 0, 1, "b");
        long plain = replica.put("c");
        replica.abort(1, 1);
        replica.flush();
        replica.log.advanceLogStart(start);
        replica.checkpointLogStart();
        var follower = new TransactionalReplica();

        follower.follow(replica, Long.MAX_VALUE, 2);
        assertThat(follower.lastStableOffset()).isEqualTo(start);
        follower.follow(replica);

        assertThat(replica.aborted()).hasSize(1);
        replica.reopenWithout();
        for (var each : List.of(replica, follower)) {
            assertThat(each.committed()).containsExactly(plain);
            assertThat(each.log.checkSequence(2, (short) 0, 1, 1, 0))
                    .isEqualTo(new SequenceCheck.FencedEpoch((short) 1));
        }
    }

    @Test
    void resetForgetsTheTransactionsOfTheOldLog() {
        var follower = new TransactionalReplica();
        replica.write(1, 0, 0, "a");
        replica.write(2, 0, 0, "a");
        replica.abort(2, 1);
        follower.follow(replica);
        long start = replica.commit(1, 1) + 1;
        replica.roll();
        replica.log.advanceLogStart(start);

        follower.follow(replica);

        assertThat(follower.log.producers().openTransactions()).isEmpty();
        assertThat(follower.aborted()).isEmpty();
        assertThat(follower.lastStableOffset()).isEqualTo(start);
    }

    @Test
    void crashBetweenTheFilesOfALogStartCheckpointKeepsAbortedRecordsHidden() {
        replica.write(1, 0, 0, "a");
        long start = replica.abort(1, 1) + 1;
        replica.roll();
        replica.log.advanceLogStart(start);
        replica.log.beginLogStartCheckpoint().orElseThrow().run();
        replica.files("log-start").forEach(replica.disk::delete);

        replica.crash(CrashPolicy.all());

        assertThat(replica.log.logStartOffset()).isZero();
        assertThat(replica.committed()).isEmpty();
    }

    @Test
    void flippedBitInABatchOrMarkerChangesNoOutcomeAndIsRepaired() {
        replica.write(PRODUCER_ID, 0, 0, "a");
        replica.write(PRODUCER_ID, 0, 1, "a");
        replica.abort(PRODUCER_ID, 1);
        long plain = replica.put("a");
        var original = prepareReplayOfUnscannedSegment();
        var batches = replica.batches(0);
        int markerPosition = batches.get(0).sizeBytes() + batches.get(1).sizeBytes();
        var intact = new TransactionalReplica();
        intact.follow(replica);
        LogScrubber.RepairReader copies =
                (offset, _) -> Optional.of(intact.batches(offset).getFirst().bytes());

        for (int batchPosition : new int[] {0, markerPosition}) {
            int bytes = batchPosition == 0 ? batches.getFirst().sizeBytes() : EndMarker.SIZE_BYTES;
            for (int at = RecordBatchFormat.CRC_POSITION; at < bytes; at++) {
                // The masks include the transactional and control flags and the marker's type.
                for (int mask : new int[] {0x01, 0x10, 0x20}) {
                    replica.disk = original.crashed(CrashPolicy.all());
                    replica.disk.corrupt(
                            replica.files(".log").getFirst(), batchPosition + at, mask);

                    replica.crash(CrashPolicy.all());

                    replica.log.requireVerifiedProducerState();
                    assertThat(replica.aborted())
                            .as("byte " + (batchPosition + at))
                            .containsExactly(new AbortedTransaction(PRODUCER_ID, 0, 2));
                    assertThat(replica.log.scrub().isCorrupt()).isTrue();
                    replica.log.scrub().scan(0, new LogScrubber.Options(copies, _ -> {}, 0, 0));
                    assertThat(replica.committed()).containsExactly(plain);
                }
            }
        }
    }

    @Test
    void markerThatCannotBeReadFailsRecoveryInsteadOfLeavingItsTransactionOpen() {
        replica.write(1, 0, 0, "a");
        replica.abort(1, 1);
        replica.put("a");
        prepareReplayOfUnscannedSegment();
        int markerEnd = replica.batches(0).getFirst().sizeBytes() + EndMarker.SIZE_BYTES;
        replica.disk.corrupt(replica.files(".log").getFirst(), markerEnd - 9, 0xff);

        assertThatThrownBy(() -> replica.crash(CrashPolicy.all()))
                .isInstanceOf(LogException.CorruptLogException.class);
    }

    @Test
    void flippedTransactionalFlagInABatchWithCorruptRecordsOpensNoTransaction() {
        var builder = new RecordBatchBuilder(Compression.NONE, Integer.MAX_VALUE);
        builder.producer(7, (short) 0, 0).tryAppend(1_000, new byte[1], new byte[1], List.of());
        replica.log.append(builder.build(), 0, 0);
        replica.put("a");
        prepareReplayOfUnscannedSegment();
        var file = replica.files(".log").getFirst();
        replica.disk.corrupt(
                file,
                RecordBatchFormat.ATTRIBUTES_POSITION + 1,
                RecordBatchFormat.TRANSACTIONAL_MASK);
        replica.disk.corrupt(file, RecordBatchFormat.HEADER_BYTES + 5, 0x04);

        replica.crash(CrashPolicy.all());

        assertThat(replica.log.producers().hasTransactions()).isFalse();
        assertThat(replica.lastStableOffset()).isEqualTo(2);
        assertThat(replica.log.checkSequence(7, (short) 0, 0, 1, 0))
                .isInstanceOf(SequenceCheck.Duplicate.class);
        assertThat(replica.log.scrub().isCorrupt()).isTrue();
    }

    @Test
    void corruptBatchWhoseFlagAndProducerIdDisagreeFailsRecoveryOfALogWithTransactions() {
        replica.commit(PRODUCER_ID, 0);
        replica.write(PRODUCER_ID, 0, 0, "a");
        replica.abort(PRODUCER_ID, 1);
        prepareReplayOfUnscannedSegment();
        var file = replica.files(".log").getFirst();
        replica.disk.corrupt(
                file, EndMarker.SIZE_BYTES + RecordBatchFormat.PRODUCER_ID_POSITION + 1, 0x10);
        replica.disk.corrupt(file, EndMarker.SIZE_BYTES + RecordBatchFormat.HEADER_BYTES + 5, 0x04);

        assertThatThrownBy(() -> replica.crash(CrashPolicy.all()))
                .isInstanceOf(LogException.CorruptLogException.class);
    }

    /// Leaves a sealed segment below the recovery point and no snapshot, and returns the disk.
    private SimulatedDisk prepareReplayOfUnscannedSegment() {
        replica.roll();
        replica.log.close();
        replica.directory.close();
        replica.files(".producers").forEach(replica.disk::delete);
        var disk = replica.disk.crashed(CrashPolicy.all());
        replica.open();
        return disk;
    }
}
