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

/// Tracks the epoch and the last five batches of each idempotent producer of a partition, to detect
/// duplicates and sequence gaps. It corresponds to Kafka's `ProducerStateManager`.
///
/// The rules follow KIP-98, and KAFKA-19880 for the first batch:
/// - A new producer, and each new epoch of a producer, must start at sequence 0.
/// - Within an epoch, sequences are consecutive and wrap from [Integer#MAX_VALUE] to 0.
/// - A batch with the same epoch, base sequence and last sequence as one of the last five is a
///   duplicate. A producer has at most five batches in flight, so every retry is recognized.
/// - A producer's state expires after 24 hours without an append. Above [#maxProducers], the
///   producer that has been idle longest is evicted.
///
/// The state always reflects exactly the batches below [#mapEndOffset].
///
/// Not thread-safe: used only by the partition's writer.
public final class ProducerStates {

    /// The number of batches kept per producer, which is also the maximum that it may have in
    /// flight.
    public static final int MAX_BATCHES = 5;

    /// The time after which an idle producer's state expires, in milliseconds (24 hours).
    public static final long EXPIRATION_MS = 24L * 60 * 60 * 1000;

    /// The default maximum number of producers tracked per partition.
    public static final int DEFAULT_MAX_PRODUCERS = 10_000;

    private static final String SNAPSHOT_KIND = "PROD";
    private static final int SNAPSHOT_VERSION = 1;
    private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;
    private static final int PRODUCER_BYTES = 2 * Long.BYTES + Short.BYTES + Byte.BYTES;
    private static final int BATCH_BYTES = 2 * Integer.BYTES + 3 * Long.BYTES;

    /// The state by producer ID, least recently appended first.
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

    /// Creates an empty state.
    ///
    /// @param maxProducers the maximum number of producers to track, at least 1
    /// @param mapEndOffset the offset from which batches will be applied, normally the log start
    ///   offset
    public ProducerStates(int maxProducers, long mapEndOffset) {
        if (maxProducers < 1 || mapEndOffset < 0) {
            throw new IllegalArgumentException(
                    "maxProducers "
                            + maxProducers
                            + " must be positive and mapEndOffset "
                            + mapEndOffset
                            + " must not be negative");
        }
        this.maxProducers = maxProducers;
        this.mapEndOffset = mapEndOffset;
    }

    /// Returns the exclusive end of the part of the log that this state reflects.
    public long mapEndOffset() {
        return mapEndOffset;
    }

    /// Returns the maximum number of producers that are tracked.
    public int maxProducers() {
        return maxProducers;
    }

    /// Checks a batch's epoch and sequence numbers against its producer's state. Does not change
    /// the state.
    ///
    /// @param recordCount the number of sequence numbers that the batch uses, at least 1
    /// @param nowMs the wall-clock time, in milliseconds since the Unix epoch
    /// @throws IllegalArgumentException if the producer ID, epoch or sequence is negative, or
    ///   `recordCount` is not positive
    public SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        if (producerId < 0 || producerEpoch < 0 || baseSequence < 0 || recordCount < 1) {
            throw new IllegalArgumentException(
                    "invalid producer batch: producer id %d, epoch %d, base sequence %d, record count %d"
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

    /// Applies a batch that is in the log: appended by the leader after [#check], appended by a
    /// follower, or replayed during recovery. The log is authoritative, so the only check is that
    /// offsets do not decrease.
    ///
    /// @param nowMs the wall-clock time; a batch replayed during recovery counts as appended at
    ///   this time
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

    /// Advances [#mapEndOffset] over batches that have no producer ID.
    ///
    /// @param endOffset the new end, exclusive; at least [#mapEndOffset]
    public void advanceTo(long endOffset) {
        if (endOffset < mapEndOffset) {
            throw new IllegalStateException(
                    "cannot move the producer state back from offset "
                            + mapEndOffset
                            + " to "
                            + endOffset);
        }
        mapEndOffset = endOffset;
    }

    /// Returns the producers that have not expired, least recently appended first.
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

    /// Returns the last offset of each producer's latest batch.
    public Set<Long> lastOffsets() {
        var offsets = new HashSet<Long>();
        states.values().forEach(state -> offsets.add(state.batches.getLast().lastOffset()));
        return offsets;
    }

    /// Returns a copy with only the tracked batches below `offset`. This is the initial state for a
    /// log that starts at that offset.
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

    /// Indicates whether the state is still complete after a truncation.
    public enum TruncationResult {
        /// The state is correct for the truncated log.
        EXACT,
        /// All tracked batches of some producer were truncated, so its earlier state is only in the
        /// log. The caller must replace this state: load a snapshot at or below the new end, or
        /// start empty at the log start, and replay the batches up to the new end.
        REBUILD_NEEDED
    }

    /// Removes the batches at or above `endOffset`, the new log end offset. Does nothing if that is
    /// at or above [#mapEndOffset].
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

    /// Encodes the state as a [ChecksummedFrame] of kind `PROD`, which can be stored or sent as is.
    ///
    /// | size | field |
    /// |-----:|---|
    /// | 8 | `mapEndOffset` |
    /// | 4 | number of producers; for each, least recently appended first: |
    /// | 8 | producer ID |
    /// | 2 | producer epoch |
    /// | 8 | time of the last append, in milliseconds since the Unix epoch |
    /// | 1 | number of batches, 1 to 5; for each, oldest first: |
    /// | 4, 4 | base sequence, last sequence |
    /// | 8, 8 | base offset, last offset |
    /// | 8 | timestamp, in milliseconds since the Unix epoch |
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

    /// Decodes the result of [#encodeSnapshot].
    ///
    /// @param maxProducers the maximum number of producers to track; those idle longest are dropped
    /// @return empty if the snapshot is corrupt or has an unsupported version, in which case the
    ///   caller rebuilds the state from an older snapshot or from the log start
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
