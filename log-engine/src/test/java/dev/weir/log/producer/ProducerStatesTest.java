// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerStates.TruncationResult;
import dev.weir.log.producer.SequenceCheck.Duplicate;
import dev.weir.log.producer.SequenceCheck.FencedEpoch;
import dev.weir.log.producer.SequenceCheck.InOrder;
import dev.weir.log.producer.SequenceCheck.OutOfOrder;
import dev.weir.log.producer.SequenceCheck.UnknownProducer;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Random;

/// Tests sequence checks, expiry, eviction, truncation and snapshots of [ProducerStates].
class ProducerStatesTest {

    private static final long PRODUCER = 7;
    private static final short EPOCH = 3;
    private static final long NOW = 1_000_000;
    private static final long DAY_MS = 24 * 3_600_000L;

    private final ProducerStates states = new ProducerStates(100, 0);

    @Test
    void aNewProducerBeginsAtSequenceZero() {
        assertThat(check(EPOCH, 0, 5)).isEqualTo(new InOrder());
        assertThat(check(EPOCH, 1, 5)).isEqualTo(new UnknownProducer());
    }

    @Test
    void requiresConsecutiveSequences() {
        append(EPOCH, 0, 5);

        assertThat(check(EPOCH, 5, 1)).isEqualTo(new InOrder());
        assertThat(check(EPOCH, 6, 1)).isEqualTo(new OutOfOrder(5));
        assertThat(check(EPOCH, 4, 1)).isEqualTo(new OutOfOrder(5));
    }

    @Test
    void checkingChangesNothing() {
        append(EPOCH, 0, 5);
        check(EPOCH, 5, 1);
        check((short) (EPOCH + 1), 0, 1);

        assertThat(check(EPOCH, 5, 1)).isEqualTo(new InOrder());
    }

    @Test
    void aNewEpochBeginsAtSequenceZero() {
        append(EPOCH, 0, 5);
        var next = (short) (EPOCH + 1);

        assertThat(check(next, 5, 1)).isEqualTo(new OutOfOrder(0));
        assertThat(check(next, 0, 1)).isEqualTo(new InOrder());
        append(next, 0, 2);
        assertThat(check(next, 2, 1)).isEqualTo(new InOrder());
        assertThat(check(next, 0, 5)).isEqualTo(new OutOfOrder(2));
    }

    @Test
    void anOldEpochIsFenced() {
        append(EPOCH, 0, 5);

        assertThat(check((short) (EPOCH - 1), 0, 1)).isEqualTo(new FencedEpoch(EPOCH));
        assertThat(check((short) (EPOCH - 1), 5, 1)).isEqualTo(new FencedEpoch(EPOCH));
    }

    @Test
    void detectsDuplicateOfLastFiveBatches() {
        for (var i = 0; i < 6; i++) {
            append(EPOCH, 10 * i, 10);
        }

        for (var i = 1; i < 6; i++) {
            assertThat(check(EPOCH, 10 * i, 10))
                    .isEqualTo(new Duplicate(10L * i, 10L * i + 9, NOW));
        }
        assertThat(check(EPOCH, 0, 10)).isEqualTo(new OutOfOrder(60));
    }

    @Test
    void overlappingBatchIsNotDuplicate() {
        append(EPOCH, 0, 5);

        assertThat(check(EPOCH, 0, 4)).isEqualTo(new OutOfOrder(5));
        assertThat(check(EPOCH, 1, 4)).isEqualTo(new OutOfOrder(5));
        assertThat(check(EPOCH, 0, 6)).isEqualTo(new OutOfOrder(5));
    }

    @Test
    void sequencesWrapToZero() {
        append(EPOCH, Integer.MAX_VALUE - 1, 2);
        assertThat(check(EPOCH, 0, 1)).isEqualTo(new InOrder());
        assertThat(check(EPOCH, 1, 1)).isEqualTo(new OutOfOrder(0));

        append(EPOCH, 0, 3);
        assertThat(check(EPOCH, 3, 1)).isEqualTo(new InOrder());
    }

    @Test
    void batchMaySpanSequenceWrap() {
        append(EPOCH, Integer.MAX_VALUE - 1, 5);

        assertThat(check(EPOCH, 3, 1)).isEqualTo(new InOrder());
        assertThat(check(EPOCH, Integer.MAX_VALUE - 1, 5)).isEqualTo(new Duplicate(0, 4, NOW));
        assertThat(ProducerBatchMetadata.sequenceAfter(Integer.MAX_VALUE, 1)).isZero();
        assertThat(ProducerBatchMetadata.sequenceAfter(Integer.MAX_VALUE, Integer.MAX_VALUE))
                .isEqualTo(Integer.MAX_VALUE - 1);
    }

    @Test
    void stateExpiresAfterADayIdle() {
        append(EPOCH, 0, 5);

        assertThat(states.check(PRODUCER, EPOCH, 5, 1, NOW + DAY_MS - 1)).isEqualTo(new InOrder());
        assertThat(states.check(PRODUCER, EPOCH, 5, 1, NOW + DAY_MS))
                .isEqualTo(new UnknownProducer());
        assertThat(states.check(PRODUCER, EPOCH, 0, 1, NOW + DAY_MS)).isEqualTo(new InOrder());
    }

    @Test
    void appendAfterExpiryStartsNewState() {
        append(EPOCH, 0, 5);
        states.append(PRODUCER, EPOCH, batch(0, 1), NOW + DAY_MS);

        assertThat(states.check(PRODUCER, EPOCH, 0, 5, NOW + DAY_MS)).isEqualTo(new OutOfOrder(1));
    }

    @Test
    void clockMovingBackwardsExpiresNothing() {
        append(EPOCH, 0, 5);

        assertThat(states.check(PRODUCER, EPOCH, 5, 1, NOW - DAY_MS)).isEqualTo(new InOrder());
    }

    @Test
    void evictsOnlyIdleProducersAtCapacity() {
        var few = new ProducerStates(2, 0);
        long later = NOW + ProducerStates.RETRY_WINDOW_MS + ProducerStates.EVICTION_DELAY_MS;
        few.append(1, EPOCH, new ProducerBatchMetadata(0, 0, 0, 0, NOW), NOW);
        few.append(2, EPOCH, new ProducerBatchMetadata(0, 0, 1, 1, NOW), NOW);
        few.append(3, EPOCH, new ProducerBatchMetadata(0, 0, 2, 2, NOW), NOW);
        few.append(1, EPOCH, new ProducerBatchMetadata(1, 1, 3, 3, NOW), NOW + 60_000);
        assertThat(few.check(2, EPOCH, 0, 1, NOW + 60_000)).isEqualTo(new Duplicate(1, 1, NOW));

        few.append(3, EPOCH, new ProducerBatchMetadata(1, 1, 4, 4, NOW), later);

        assertThat(few.check(2, EPOCH, 1, 1, later)).isEqualTo(new UnknownProducer());
        assertThat(few.check(1, EPOCH, 2, 1, later)).isEqualTo(new InOrder());
        assertThat(few.check(3, EPOCH, 2, 1, later)).isEqualTo(new InOrder());
    }

    @Test
    void producerContinuesUnderAnotherOwnersTag() {
        long id = new ProducerOwner(ResourceOwner.user("old")).idempotentId(5);
        long renamed = new ProducerOwner(ResourceOwner.user("new")).retag(id);
        states.append(id, EPOCH, batch(0, 2), NOW);

        assertThat(states.check(renamed, EPOCH, 0, 2, NOW)).isEqualTo(new Duplicate(0, 1, NOW));
        states.append(renamed, EPOCH, batch(2, 1), NOW);

        assertThat(states.check(id, EPOCH, 2, 1, NOW)).isEqualTo(new Duplicate(2, 2, NOW));
        assertThat(states.active(NOW))
                .extracting(ActiveProducer::producerId)
                .containsExactly(renamed);
    }

    @Test
    void keepsExtremeValuesOfManyProducersInAnyOrder() {
        var random = new Random(1);
        var batches = new HashMap<Long, List<ProducerBatchMetadata>>();
        long[] ids = random.longs(500, 0, 1L << 51).toArray();
        for (int i = 0; i < 3_000; i++) {
            long id = ids[random.nextInt(ids.length)];
            long offset = states.mapEndOffset() + random.nextLong(1L << 48);
            int sequence = random.nextInt(Integer.MAX_VALUE);
            var batch =
                    new ProducerBatchMetadata(
                            sequence,
                            ProducerBatchMetadata.sequenceAfter(sequence, random.nextInt(1 << 30)),
                            offset,
                            offset + random.nextInt(Integer.MAX_VALUE),
                            random.nextLong());
            states.append(id, Short.MAX_VALUE, batch, NOW);
            batches.computeIfAbsent(id, _ -> new ArrayList<>()).add(batch);
        }

        var decoded = ProducerStates.decodeSnapshot(states.encodeSnapshot(), 100).orElseThrow();
        for (var each : List.of(states, decoded, states.snapshotAt(states.mapEndOffset()))) {
            assertThat(each.size()).isEqualTo(batches.size());
            batches.forEach(
                    (id, all) -> {
                        for (var batch : all.subList(Math.max(0, all.size() - 5), all.size())) {
                            int span = batch.lastSequence() - batch.baseSequence();
                            int count = (span & Integer.MAX_VALUE) + 1;
                            assertThat(
                                            each.check(
                                                    id,
                                                    Short.MAX_VALUE,
                                                    batch.baseSequence(),
                                                    count,
                                                    NOW))
                                    .isEqualTo(
                                            new Duplicate(
                                                    batch.baseOffset(),
                                                    batch.lastOffset(),
                                                    batch.timestampMs()));
                        }
                    });
        }
    }

    @Test
    void truncationRemovesBatchesAtOrAboveOffset() {
        append(EPOCH, 0, 5);
        append(EPOCH, 5, 5);
        append(EPOCH, 10, 5);

        assertThat(states.truncateTo(10)).isEqualTo(TruncationResult.EXACT);
        assertThat(states.mapEndOffset()).isEqualTo(10);
        assertThat(check(EPOCH, 10, 5)).isEqualTo(new InOrder());
        assertThat(check(EPOCH, 5, 5)).isEqualTo(new Duplicate(5, 9, NOW));
    }

    @Test
    void truncationInsideBatchRemovesWholeBatch() {
        append(EPOCH, 0, 5);
        append(EPOCH, 5, 5);

        assertThat(states.truncateTo(9)).isEqualTo(TruncationResult.EXACT);
        assertThat(check(EPOCH, 5, 5)).isEqualTo(new InOrder());
    }

    @Test
    void truncationAtEndRemovesNothing() {
        append(EPOCH, 0, 5);

        assertThat(states.truncateTo(5)).isEqualTo(TruncationResult.EXACT);
        assertThat(check(EPOCH, 0, 5)).isEqualTo(new Duplicate(0, 4, NOW));
    }

    @Test
    void truncationBelowAllCachedBatchesRequiresRebuild() {
        append(EPOCH, 0, 5);
        for (var i = 0; i < 5; i++) {
            append((short) (EPOCH + 1), i, 1);
        }

        assertThat(states.truncateTo(5)).isEqualTo(TruncationResult.REBUILD_NEEDED);
    }

    @Test
    void snapshotPlusReplayReproducesState() {
        append(EPOCH, 0, 5);
        var snapshot = states.encodeSnapshot();
        append(EPOCH, 5, 5);

        var rebuilt = ProducerStates.decodeSnapshot(snapshot, 100).orElseThrow();
        rebuilt.append(PRODUCER, EPOCH, new ProducerBatchMetadata(5, 9, 5, 9, NOW), NOW);

        assertThat(rebuilt.encodeSnapshot()).isEqualTo(states.encodeSnapshot());
        assertThat(rebuilt.mapEndOffset()).isEqualTo(10);
    }

    @Test
    void snapshotPreservesWhichProducersAreIdle() {
        for (var producer = 20; producer > 0; producer--) {
            var end = states.mapEndOffset();
            long atMs = producer > 5 ? NOW : NOW + DAY_MS / 2;
            states.append(producer, EPOCH, new ProducerBatchMetadata(0, 0, end, end, NOW), atMs);
        }
        states.advanceTo(99);

        var restored = ProducerStates.decodeSnapshot(states.encodeSnapshot(), 5).orElseThrow();
        assertThat(restored.mapEndOffset()).isEqualTo(99);
        long nowMs = NOW + DAY_MS / 2;
        restored.append(1, EPOCH, new ProducerBatchMetadata(1, 1, 99, 99, NOW), nowMs);

        assertThat(restored.check(5, EPOCH, 1, 1, nowMs)).isEqualTo(new InOrder());
        assertThat(restored.check(6, EPOCH, 1, 1, nowMs)).isEqualTo(new UnknownProducer());
    }

    @Test
    void snapshotOfVeryManyProducersIsPacked() {
        int count = 25_000;
        for (int id = 0; id < count; id++) {
            states.append(id, EPOCH, batch(0, 1), NOW);
        }
        states.appendTransactional(count, EPOCH, batch(0, 1), NOW);

        var snapshot = states.encodeSnapshot();
        var restored = ProducerStates.decodeSnapshot(snapshot, 100).orElseThrow();

        assertThat(snapshot.length).isLessThan(25 * count);
        assertThat(restored.encodeSnapshot()).isEqualTo(snapshot);
        assertThat(restored.check(9, EPOCH, 0, 1, NOW)).isEqualTo(new Duplicate(9, 9, NOW));
        assertThat(restored.openTransactions()).hasSize(1);
        assertThat(restored.active(NOW)).hasSize(ProducerStates.DEFAULT_MAX_PRODUCERS + 1);
    }

    @Test
    void rejectsCorruptSnapshot() {
        append(EPOCH, 0, 5);
        append(EPOCH, 5, 5);
        var bytes = states.encodeSnapshot();
        for (var at = 0; at < bytes.length; at++) {
            var corrupt = bytes.clone();
            corrupt[at] ^= 4;
            assertThat(ProducerStates.decodeSnapshot(corrupt, 100)).as("byte %d", at).isEmpty();
            assertThat(ProducerStates.decodeSnapshot(Arrays.copyOf(bytes, at), 100)).isEmpty();
        }
    }

    @Test
    void rejectsDecreasingOffsets() {
        append(EPOCH, 0, 5);

        assertThatThrownBy(() -> states.advanceTo(4)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(
                        () ->
                                states.append(
                                        1, EPOCH, new ProducerBatchMetadata(0, 0, 3, 3, 0), NOW))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void rejectsInvalidArguments() {
        assertThatThrownBy(() -> states.check(-1, EPOCH, 0, 1, NOW))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> check((short) -1, 0, 1))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> check(EPOCH, -1, 1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> check(EPOCH, 0, 0)).isInstanceOf(IllegalArgumentException.class);
    }

    private SequenceCheck check(short epoch, int baseSequence, int count) {
        return states.check(PRODUCER, epoch, baseSequence, count, NOW);
    }

    private void append(short epoch, int baseSequence, int count) {
        states.append(PRODUCER, epoch, batch(baseSequence, count), NOW);
    }

    private ProducerBatchMetadata batch(int baseSequence, int count) {
        var baseOffset = states.mapEndOffset();
        return new ProducerBatchMetadata(
                baseSequence,
                ProducerBatchMetadata.sequenceAfter(baseSequence, count - 1),
                baseOffset,
                baseOffset + count - 1,
                NOW);
    }
}
