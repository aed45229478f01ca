// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.log.checkpoint.ChecksummedFrame;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The producers that wrote into one partition, each with its epoch and its last five batches.
///
/// Rules (KIP-98, and KAFKA-19880 for the first batch):
/// - A producer, and each new epoch of it, begins at sequence 0. Any other first sequence is a gap.
/// - Within an epoch sequences follow each other; after [Integer#MAX_VALUE] comes 0.
/// - A batch equal in epoch, base and last sequence to one of the last five is a duplicate. Five is
///   also the most batches a producer may have unanswered, so every retry is recognised.
/// - State that was idle for 24 h is gone. So is, above [#maxProducers], the longest idle
///   producer's.
///
/// **Threading:** owned by the partition's writer.
///
/// **Invariant:** holds exactly what the batches below [#mapEndOffset] say.
public final class ProducerStates {

    /// Batches remembered a producer; also the most it may have unanswered.
    public static final int MAX_BATCHES = 5;

    /// How long an idle producer is remembered, in milliseconds: 24 h.
    public static final long EXPIRATION_MS = 24L * 60 * 60 * 1000;

    /// Producers remembered a partition, unless configured otherwise.
    public static final int DEFAULT_MAX_PRODUCERS = 10_000;

    private static final String SNAPSHOT_KIND = "PROD";
    private static final int SNAPSHOT_VERSION = 1;
    private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;
    private static final int PRODUCER_BYTES = 2 * Long.BYTES + Short.BYTES + Byte.BYTES;
    private static final int BATCH_BYTES = 2 * Integer.BYTES + 3 * Long.BYTES;

    /// In order of last append, longest idle first.
    private final LinkedHashMap<Long, State> states = new LinkedHashMap<>(2);

    private final int maxProducers;
    private long mapEndOffset;

    private static final class State {
        final short epoch;
        final ArrayDeque<ProducerBatchMetadata> batches = new ArrayDeque<>(MAX_BATCHES);
        long lastAppendMs;

        State(short epoch) {
            this.epoch = epoch;
        }
    }

    /// @param maxProducers most producers remembered, at least 1
    /// @param mapEndOffset log offset up to which the log was looked at: its start
    public ProducerStates(int maxProducers, long mapEndOffset) {
        if (maxProducers < 1 || mapEndOffset < 0) {
            throw new IllegalArgumentException(
                    "producersMax " + maxProducers + ", mapEndOffset " + mapEndOffset);
        }
        this.maxProducers = maxProducers;
        this.mapEndOffset = mapEndOffset;
    }

    /// Exclusive end of the part of the log that this state reflects.
    public long mapEndOffset() {
        return mapEndOffset;
    }

    /// Most producers remembered.
    public int maxProducers() {
        return maxProducers;
    }

    /// Judges a batch against what the log holds. Changes nothing.
    ///
    /// @param producerId from 0
    /// @param producerEpoch from 0
    /// @param baseSequence from 0
    /// @param recordCount sequences the batch takes, at least 1
    /// @param nowMs wall time, milliseconds since the Unix epoch
    public SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        if (producerId < 0 || producerEpoch < 0 || baseSequence < 0 || recordCount < 1) {
            throw new IllegalArgumentException(
                    "producer %d epoch %d sequence %d count %d"
                            .formatted(producerId, producerEpoch, baseSequence, recordCount));
        }
        var state = unexpiredState(producerId, nowMs);
        if (state.isEmpty()) {
            return baseSequence == 0
                    ? new SequenceCheck.InOrder()
                    : new SequenceCheck.UnknownProducer();
        }
        return check(state.get(), producerEpoch, baseSequence, recordCount);
    }

    private static SequenceCheck check(
            State state, short producerEpoch, int baseSequence, int recordCount) {
        if (producerEpoch < state.epoch) {
            return new SequenceCheck.FencedEpoch(state.epoch);
        }
        if (producerEpoch > state.epoch) {
            return baseSequence == 0
                    ? new SequenceCheck.InOrder()
                    : new SequenceCheck.OutOfOrder(0);
        }
        var lastSequence = ProducerBatchMetadata.sequenceAfter(baseSequence, recordCount - 1);
        for (var batch : state.batches) {
            if (batch.baseSequence() == baseSequence && batch.lastSequence() == lastSequence) {
                return new SequenceCheck.Duplicate(
                        batch.baseOffset(), batch.lastOffset(), batch.timestampMs());
            }
        }
        var expected =
                ProducerBatchMetadata.sequenceAfter(state.batches.getLast().lastSequence(), 1);
        return baseSequence == expected
                ? new SequenceCheck.InOrder()
                : new SequenceCheck.OutOfOrder(expected);
    }

    /// Takes a batch that was appended to the log: by this leader after [#check], by a follower, or
    /// read again at recovery. The log is right, so nothing is checked but that it goes forward.
    ///
    /// @param nowMs wall time; what is read again at recovery counts as appended now
    public void append(
            long producerId, short producerEpoch, ProducerBatchMetadata batch, long nowMs) {
        advanceTo(batch.lastOffset() + 1);
        var state = states.get(producerId);
        if (state == null || state.epoch != producerEpoch || isExpired(state, nowMs)) {
            state = new State(producerEpoch);
        }
        states.putLast(producerId, state);
        if (state.batches.size() == MAX_BATCHES) {
            state.batches.removeFirst();
        }
        state.batches.addLast(batch);
        state.lastAppendMs = nowMs;
        evict();
    }

    /// Says that the log was looked at up to here, where the batches have no producer.
    ///
    /// @param endOffset exclusive; at least [#mapEndOffset]
    public void advanceTo(long endOffset) {
        if (endOffset < mapEndOffset) {
            throw new IllegalStateException(
                    "producer state at " + mapEndOffset + " cannot go to " + endOffset);
        }
        mapEndOffset = endOffset;
    }

    /// Those that are remembered, the longest idle first.
    public List<ActiveProducer> active(long nowMs) {
        var active = new ArrayList<ActiveProducer>();
        states.forEach(
                (producerId, state) -> {
                    if (!isExpired(state, nowMs)) {
                        var last = state.batches.getLast();
                        active.add(
                                new ActiveProducer(
                                        producerId,
                                        state.epoch,
                                        last.lastSequence(),
                                        last.timestampMs()));
                    }
                });
        return active;
    }

    /// The last offset of the newest batch of each producer.
    public Set<Long> lastOffsets() {
        var offsets = new HashSet<Long>();
        states.values().forEach(state -> offsets.add(state.batches.getLast().lastOffset()));
        return offsets;
    }

    /// What a log that begins at an offset has to know of the batches that it does not have.
    ///
    /// @param offset at most [#mapEndOffset]
    public ProducerStates snapshotAt(long offset) {
        var snapshot = new ProducerStates(maxProducers, offset);
        states.forEach(
                (producerId, state) -> {
                    var retained = new State(state.epoch);
                    retained.lastAppendMs = state.lastAppendMs;
                    for (var batch : state.batches) {
                        if (batch.lastOffset() < offset) {
                            retained.batches.addLast(batch);
                        }
                    }
                    if (!retained.batches.isEmpty()) {
                        snapshot.states.put(producerId, retained);
                    }
                });
        return snapshot;
    }

    /// Whether a cut left the state exact.
    public enum TruncationResult {
        /// The state is that of the log below the cut.
        EXACT,
        /// All that was remembered of some producer lay at or above the cut, so what it wrote
        /// before is in older batches only. This state must be replaced by a snapshot at or below
        /// the cut, or by an empty one at the log's start, and the batches up to the cut appended
        /// to it.
        REBUILD_NEEDED
    }

    /// Drops the batches at or above a cut. A cut at or above [#mapEndOffset] drops nothing.
    ///
    /// @param endOffset the new log end, exclusive
    public TruncationResult truncateTo(long endOffset) {
        if (endOffset >= mapEndOffset) {
            return TruncationResult.EXACT;
        }
        mapEndOffset = endOffset;
        var uncertain = false;
        for (var iterator = states.values().iterator(); iterator.hasNext(); ) {
            var state = iterator.next();
            state.batches.removeIf(batch -> batch.lastOffset() >= endOffset);
            if (state.batches.isEmpty()) {
                iterator.remove();
                uncertain = true;
            }
        }
        return uncertain ? TruncationResult.REBUILD_NEEDED : TruncationResult.EXACT;
    }

    /// The state as bytes: a [ChecksummedFrame] of kind `PROD`, so they can be stored or sent as
    /// they are.
    ///
    /// | size | field |
    /// |-----:|---|
    /// | 8 | `mapEndOffset` |
    /// | 4 | number of producers, longest idle first; each: |
    /// | 8 | producer id |
    /// | 2 | producer epoch |
    /// | 8 | time of last append, milliseconds since the Unix epoch |
    /// | 1 | number of batches, 1 to 5, oldest first; each: |
    /// | 4, 4 | base sequence, last sequence |
    /// | 8, 8 | base offset, last offset |
    /// | 8 | timestamp, milliseconds since the Unix epoch |
    public byte[] encodeSnapshot() {
        var bytes = HEADER_BYTES;
        for (var state : states.values()) {
            bytes += PRODUCER_BYTES + state.batches.size() * BATCH_BYTES;
        }
        var buffer = ByteBuffer.allocate(bytes);
        buffer.putLong(mapEndOffset).putInt(states.size());
        states.forEach((producerId, state) -> encode(buffer, producerId, state));
        return ChecksummedFrame.encode(SNAPSHOT_KIND, SNAPSHOT_VERSION, buffer.array());
    }

    private static void encode(ByteBuffer buffer, long producerId, State state) {
        buffer.putLong(producerId).putShort(state.epoch).putLong(state.lastAppendMs);
        buffer.put((byte) state.batches.size());
        for (var batch : state.batches) {
            buffer.putInt(batch.baseSequence()).putInt(batch.lastSequence());
            buffer.putLong(batch.baseOffset()).putLong(batch.lastOffset());
            buffer.putLong(batch.timestampMs());
        }
    }

    /// Reads a snapshot.
    ///
    /// @param maxProducers most producers remembered; of more the longest idle are left out
    /// @return empty if the bytes are no whole snapshot of a version known here: the state is then
    ///   rebuilt from an older snapshot or from the log's start
    public static Optional<ProducerStates> decodeSnapshot(byte[] bytes, int maxProducers) {
        return switch (ChecksummedFrame.decode(SNAPSHOT_KIND, SNAPSHOT_VERSION, bytes)) {
            case ChecksummedFrame.DecodeResult.Valid(_, var payload) ->
                    decode(payload, maxProducers);
            case ChecksummedFrame.DecodeResult.Corrupt _,
                    ChecksummedFrame.DecodeResult.UnsupportedVersion _ ->
                    Optional.empty();
        };
    }

    private static Optional<ProducerStates> decode(ByteBuffer payload, int maxProducers) {
        try {
            var result = new ProducerStates(maxProducers, payload.getLong());
            var count = payload.getInt();
            for (var i = 0; i < count; i++) {
                var producerId = payload.getLong();
                var state = new State(payload.getShort());
                state.lastAppendMs = payload.getLong();
                for (var remaining = payload.get(); remaining > 0; remaining--) {
                    state.batches.addLast(decodeBatch(payload));
                }
                if (state.batches.isEmpty() || state.batches.size() > MAX_BATCHES) {
                    return Optional.empty();
                }
                result.states.put(producerId, state);
                result.evict();
            }
            return payload.hasRemaining() ? Optional.empty() : Optional.of(result);
        } catch (BufferUnderflowException | IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    private static ProducerBatchMetadata decodeBatch(ByteBuffer payload) {
        return new ProducerBatchMetadata(
                payload.getInt(),
                payload.getInt(),
                payload.getLong(),
                payload.getLong(),
                payload.getLong());
    }

    private void evict() {
        if (states.size() > maxProducers) {
            states.pollFirstEntry();
        }
    }

    private Optional<State> unexpiredState(long producerId, long nowMs) {
        var state = states.get(producerId);
        return state == null || isExpired(state, nowMs) ? Optional.empty() : Optional.of(state);
    }

    private static boolean isExpired(State state, long nowMs) {
        return nowMs - state.lastAppendMs >= EXPIRATION_MS;
    }
}
