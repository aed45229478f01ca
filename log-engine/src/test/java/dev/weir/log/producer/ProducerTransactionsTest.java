// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.LongStream;

/// Tests how [ProducerStates] treats transactional batches and markers.
class ProducerTransactionsTest {

    private final ProducerStates states = new ProducerStates(2, 0);

    private long write(long producerId, int epoch, int sequence) {
        long offset = states.mapEndOffset();
        states.appendTransactional(
                producerId,
                (short) epoch,
                new ProducerBatchMetadata(sequence, sequence, offset, offset, 5),
                0);
        return offset;
    }

    private long end(long producerId, int epoch, boolean isCommit) {
        long offset = states.mapEndOffset();
        states.appendMarker(new EndMarker(producerId, (short) epoch, isCommit), offset, 0);
        return offset;
    }

    private ProducerStates decoded() {
        return ProducerStates.decodeSnapshot(states.encodeSnapshot(), 2).orElseThrow();
    }

    @Test
    void markerWithHigherEpochStartsItWithoutBatches() {
        write(1, 0, 0);
        end(1, 1, true);

        for (var each : List.of(states, decoded(), states.copy())) {
            assertThat(each.check(1, (short) 0, 1, 1, 0))
                    .isEqualTo(new SequenceCheck.FencedEpoch((short) 1));
            assertThat(each.check(1, (short) 1, 1, 1, 0))
                    .isEqualTo(new SequenceCheck.OutOfOrder(0));
            assertThat(each.check(1, (short) 1, 0, 1, 0)).isEqualTo(new SequenceCheck.InOrder());
            assertThat(each.active(0)).containsExactly(new ActiveProducer(1, (short) 1, -1, 0, -1));
            assertThat(LongStream.range(0, 10).filter(each.lastOffsets())).isEmpty();
        }
    }

    @Test
    void markerWithSameOrLowerEpochKeepsTheSequence() {
        write(1, 3, 0);
        end(1, 3, true);
        write(1, 3, 1);
        end(1, 2, false);

        assertThat(states.openTransactions()).isEmpty();
        assertThat(states.check(1, (short) 3, 2, 1, 0)).isEqualTo(new SequenceCheck.InOrder());
        assertThat(states.check(1, (short) 3, 0, 1, 0)).isInstanceOf(SequenceCheck.Duplicate.class);
    }

    @Test
    void producerWithOpenTransactionNeitherExpiresNorIsEvicted() {
        long first = write(1, 0, 0);
        for (int other = 2; other < 10; other++) {
            write(other, 0, 0);
            end(other, 1, true);
        }
        long laterMs = 2 * ProducerStates.RETRY_WINDOW_MS;
        states.appendMarker(new EndMarker(9, (short) 2, true), states.mapEndOffset(), laterMs);

        for (var each : List.of(states, decoded())) {
            assertThat(each.active(laterMs))
                    .extracting(ActiveProducer::producerId)
                    .containsExactly(1L, 9L);
            assertThat(each.active(laterMs + ProducerStates.EXPIRATION_MS))
                    .containsExactly(new ActiveProducer(1, (short) 0, 0, 5, first));
            assertThat(each.check(1, (short) 0, 1, 1, ProducerStates.EXPIRATION_MS))
                    .isEqualTo(new SequenceCheck.InOrder());
        }
    }

    @Test
    void delayedCopyOfAnAbortedBatchIsADuplicateAfterTheExpirationTime() {
        long producerId = RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
        write(producerId, 0, 0);
        end(producerId, 0, false);

        for (var each : List.of(states, decoded())) {
            assertThat(each.check(producerId, (short) 0, 0, 1, ProducerStates.EXPIRATION_MS))
                    .isInstanceOf(SequenceCheck.Duplicate.class);
            assertThat(each.check(producerId, (short) 0, 1, 1, ProducerStates.EXPIRATION_MS))
                    .isEqualTo(new SequenceCheck.InOrder());
            assertThat(each.active(ProducerStates.EXPIRATION_MS)).isEmpty();
        }
    }

    @Test
    void snapshotWithoutTransactionsHasTheVersionThatOlderNodesRead() {
        states.append(1, (short) 0, new ProducerBatchMetadata(0, 0, 0, 0, 5), 0);
        assertThat(ChecksummedFrame.decode("PROD", 1, states.encodeSnapshot()))
                .isInstanceOf(ChecksummedFrame.DecodeResult.Valid.class);

        write(2, 0, 0);

        assertThat(ChecksummedFrame.decode("PROD", 1, states.encodeSnapshot()))
                .isEqualTo(new ChecksummedFrame.DecodeResult.UnsupportedVersion(2));
    }

    @Test
    void copyAndOriginalRecordTheirAbortsIndependently() {
        for (int epoch = 0; epoch < 3; epoch++) {
            write(1, epoch, 0);
            end(1, epoch + 1, false);
        }
        long first = write(1, 3, 0);
        var copy = states.copy();
        long marker = end(1, 4, false);

        copy.appendMarker(new EndMarker(1, (short) 4, false), marker + 5, 0);

        assertThat(states.aborted().overlapping(first, marker))
                .containsExactly(new AbortedTransaction(1, first, marker));
    }

    @Test
    void manyUnreplicatedTransactionsNeverRaiseTheStableOffset() {
        for (int i = 0; i < 2 * TransactionStates.MAX_UNREPLICATED; i++) {
            write(1, 0, i);
            end(1, 0, true);
        }
        long end = states.mapEndOffset();

        assertThat(states.stableOffset(3)).isZero();
        assertThat(states.stableOffset(end - 1)).isEqualTo(end - 2);
        assertThat(states.stableOffset(end)).isEqualTo(end);
    }
}
