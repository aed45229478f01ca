// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatchFormat;

import org.jspecify.annotations.Nullable;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/// Tracks the epoch and the last five batches of each idempotent producer of a partition, to detect
/// duplicates and sequence gaps, and the partition's open and aborted transactions. It corresponds
/// to Kafka's `ProducerStateManager`.
///
/// The rules follow KIP-98:
/// - Each new epoch of a producer must start at sequence 0. For an unknown producer that does not,
///   the caller decides.
/// - Within an epoch, sequences are consecutive and wrap from [Integer#MAX_VALUE] to 0.
/// - A batch with the same epoch, base sequence and last sequence as one of the last five is a
///   duplicate. A producer has at most five batches in flight, so every retry is recognized.
/// - A producer's state expires after 24 hours without an append. Above [#maxProducers], idle
///   producers of large [owners][ProducerOwner] are evicted. A producer with an open transaction
///   does not expire, is not evicted and does not count toward that limit.
/// - While the state is [attached][#attach], the node's budget may remove producers too.
/// - No removal lets a retry pass as a new batch within the [#RETRY_WINDOW_MS].
/// - Unlike in Kafka, the state of a transactional producer does not expire between transactions
///   either. A legacy client keeps its epoch, so only its sequences keep a delayed copy of a batch
///   out of a later transaction, and the wall clock can jump while that copy is in flight. It can
///   still be evicted when it is idle.
/// - A marker with a higher epoch starts that epoch without batches (KIP-890). After a marker with
///   the same epoch, sequences continue.
///
/// The state always reflects exactly the batches below [#mapEndOffset].
///
/// The retry window follows the wall clock, so a forward jump of that clock shortens it.
///
/// Not thread-safe: used only by the partition's writer. See [ProducerTable] for the budget's
/// evictions.
public final class ProducerStates {

    /// The number of batches kept per producer, which is also the maximum that it may have in
    /// flight.
    public static final int MAX_BATCHES = 5;

    /// The time after which an idle producer's state expires, in milliseconds (24 hours).
    public static final long EXPIRATION_MS = 24L * 60 * 60 * 1000;

    /// The time after a producer's last write during which a retry is never stored twice, however
    /// short memory is, in milliseconds (15 minutes). A producer is *idle* after that time.
    public static final long RETRY_WINDOW_MS = 15 * 60 * 1000;

    /// Eviction starts when a producer has been idle for this long, so that one pass evicts many.
    public static final long EVICTION_DELAY_MS = 30_000;

    /// The default number of producers above which a partition evicts idle ones.
    public static final int DEFAULT_MAX_PRODUCERS = 10_000;

    private static final String SNAPSHOT_KIND = "PROD";
    private static final int PLAIN_VERSION = 1;
    private static final int TRANSACTIONS_VERSION = 2;
    private static final int PACKED_VERSION = 3;
    private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;
    private static final int PRODUCER_BYTES = 2 * Long.BYTES + Short.BYTES + Byte.BYTES;
    private static final int BATCH_BYTES = 2 * Integer.BYTES + 3 * Long.BYTES;

    /// A snapshot of more producers has the packed version, which is a quarter of the size.
    private static final int MAX_UNPACKED_PRODUCERS = 2 * DEFAULT_MAX_PRODUCERS;

    private final ProducerTable states;
    private final int maxProducers;
    private long mapEndOffset;

    /// Absent until the log has its first transactional batch or marker.
    private @Nullable TransactionStates transactions;

    /// Creates an empty state.
    ///
    /// @param maxProducers the number of producers above which idle ones are evicted, at least 1
    /// @param mapEndOffset the offset from which batches will be applied, normally the log start
    ///   offset
    public ProducerStates(int maxProducers, long mapEndOffset) {
        this(maxProducers, mapEndOffset, new ProducerTable());
    }

    private ProducerStates(int maxProducers, long mapEndOffset, ProducerTable states) {
        if (maxProducers < 1 || mapEndOffset < 0) {
            throw new IllegalArgumentException(
                    "maxProducers "
                            + maxProducers
                            + " must be positive and mapEndOffset "
                            + mapEndOffset
                            + " must not be negative");
        }
        this.states = states;
        this.maxProducers = maxProducers;
        this.mapEndOffset = mapEndOffset;
    }

    /// Returns the exclusive end of the part of the log that this state reflects.
    public long mapEndOffset() {
        return mapEndOffset;
    }

    /// Returns the number of producers above which idle ones are evicted.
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
        var state = unexpiredState(producerId, nowMs).orElse(null);
        if ((state == null || isBeforeTrackedBatches(state, producerEpoch, baseSequence))
                && states.mayHaveDropped(producerId, producerEpoch, nowMs)) {
            return new SequenceCheck.Unverifiable();
        }
        if (state == null) {
            return baseSequence == 0
                    ? new SequenceCheck.InOrder()
                    : new SequenceCheck.UnknownProducer();
        }
        return check(state, producerEpoch, baseSequence, recordCount);
    }

    /// A follower that has dropped a producer knows only the batches that it has received since. A
    /// client would resend an earlier one under a new epoch if it were rejected as out of order.
    private static boolean isBeforeTrackedBatches(ProducerEntry state, short epoch, int sequence) {
        var batches = state.batches();
        return epoch == state.epoch()
                && !batches.isEmpty()
                && batches.size() < MAX_BATCHES
                && precedes(sequence, batches.getFirst().baseSequence());
    }

    /// Compares two sequence numbers, which wrap from [Integer#MAX_VALUE] to 0. The shift makes the
    /// highest bit of their 31-bit difference its sign.
    private static boolean precedes(int first, int second) {
        return (second - first) << 1 > 0;
    }

    private static SequenceCheck check(
            ProducerEntry state, short producerEpoch, int baseSequence, int recordCount) {
        if (producerEpoch < state.epoch()) {
            return new SequenceCheck.FencedEpoch(state.epoch());
        }
        if (producerEpoch > state.epoch()) {
            return baseSequence == 0
                    ? new SequenceCheck.InOrder()
                    : new SequenceCheck.OutOfOrder(0);
        }
        var lastSequence = ProducerBatchMetadata.sequenceAfter(baseSequence, recordCount - 1);
        for (var batch : state.batches()) {
            if (batch.baseSequence() == baseSequence && batch.lastSequence() == lastSequence) {
                return new SequenceCheck.Duplicate(
                        batch.baseOffset(), batch.lastOffset(), batch.timestampMs());
            }
        }
        var expected =
                state.batches().isEmpty()
                        ? 0
                        : ProducerBatchMetadata.sequenceAfter(
                                state.batches().getLast().lastSequence(), 1);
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
        append(unexpiredState(producerId, nowMs), producerId, producerEpoch, batch, nowMs);
    }

    /// Returns whether a batch directly follows the last known batch of its producer and epoch.
    public boolean continuesLastBatch(
            long producerId, short producerEpoch, int baseSequence, long nowMs) {
        var state = unexpiredState(producerId, nowMs).orElse(null);
        return state != null
                && state.epoch() == producerEpoch
                && !state.batches().isEmpty()
                && baseSequence
                        == ProducerBatchMetadata.sequenceAfter(
                                state.batches().getLast().lastSequence(), 1);
    }

    /// Like [#append], for a transactional batch. Opens a transaction unless the producer has one.
    public void appendTransactional(
            long producerId, short producerEpoch, ProducerBatchMetadata batch, long nowMs) {
        // Read first, because the open transaction must not bring an expired state back.
        var previous = unexpiredState(producerId, nowMs);
        transactions().onBatch(producerId, producerEpoch, batch.baseOffset());
        append(previous, producerId, producerEpoch, batch, nowMs);
    }

    private void append(
            Optional<ProducerEntry> previous,
            long producerId,
            short epoch,
            ProducerBatchMetadata batch,
            long nowMs) {
        advanceTo(batch.lastOffset() + 1);
        var state =
                previous.isPresent() && previous.get().epoch() == epoch
                        ? previous.get()
                        : ProducerEntry.of(producerId, epoch, List.of(), nowMs, -1);
        states.put(state.withBatch(producerId, batch, nowMs, hasOpenTransaction(producerId)));
        states.trim(maxProducers, nowMs);
    }

    /// Applies a marker that is in the log. It ends the producer's open transaction, if there is
    /// one, whatever its epoch. It never lowers the producer's epoch.
    public void appendMarker(EndMarker marker, long offset, long nowMs) {
        advanceTo(offset + 1);
        var state = unexpiredState(marker.producerId(), nowMs).orElse(null);
        if (state == null || state.epoch() < marker.epoch()) {
            state = ProducerEntry.of(marker.producerId(), marker.epoch(), List.of(), nowMs, offset);
        }
        transactions().onMarker(marker, offset);
        states.put(state.withTransaction(false, nowMs));
        states.trim(maxProducers, nowMs);
    }

    private boolean hasOpenTransaction(long producerId) {
        return transactions != null && transactions.openTransaction(producerId) != null;
    }

    /// Charges the producers to a node's budget until [#detach]. From now on, [#setOrigin] must
    /// follow every append, and any thread may remove producers that have no open transaction.
    ///
    /// @param onShrunk called on the removing thread after many removals, so that copies of this
    ///   state can [shrink][#retainedIn] too; must not block
    public void attach(ProducerStateBudget budget, Runnable onShrunk) {
        states.attach(budget, onShrunk);
    }

    /// Releases the producers from the budget, if this state is attached to one.
    public void detach() {
        states.detach();
    }

    /// Notes the origin of a producer's batch or marker that has just been applied.
    ///
    /// @param writer the client that sent the batch, which is charged for the producer; if unknown,
    ///   the id determines the owner
    /// @param isLive whether the producer has sent the batch just now
    public void setOrigin(long producerId, ProducerOwner writer, boolean isLive) {
        states.setOrigin(producerId, writer, isLive);
    }

    /// Returns whether the limits allow the leader to append a batch. They always do for a known
    /// producer, unless the batch starts a transaction. May evict idle producers of any partition.
    ///
    /// @param nowMs the wall-clock time
    public boolean admit(
            ProducerStateBudget budget,
            ProducerOwner writer,
            long producerId,
            boolean isTransactional,
            long nowMs) {
        if (isTransactional
                && openTransaction(producerId).isEmpty()
                && !budget.admitsTransaction(writer)) {
            return false;
        }
        return contains(producerId)
                || (budget.admitProducer(writer, producerId, nowMs)
                        && states.admitProducer(writer.tag(), nowMs));
    }

    /// Forgets the dropped producers whose retry windows have ended. Every append does the same.
    ///
    /// @param nowMs the wall-clock time
    public void expireDropped(long nowMs) {
        states.expireDropped(nowMs);
    }

    /// Returns whether [#expireDropped] has anything left to remove. Thread-safe.
    public boolean hasDropped() {
        return states.hasDropped();
    }

    /// Returns the offset of the producer's last record, or of the marker that began its epoch if
    /// it has written nothing since. Empty if the producer has no state.
    public OptionalLong lastOffsetOf(long producerId) {
        var state = states.get(producerId);
        return state == null || state.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(state.lastOffset());
    }

    /// Returns whether the producer has a state, even an expired one.
    public boolean contains(long producerId) {
        return states.get(producerId) != null;
    }

    /// Returns the number of producers that have a state, even an expired one.
    public int size() {
        return states.size();
    }

    /// Returns this earlier state without the producers that have been removed from `current`.
    /// Neither this state nor the result may be modified afterwards. Thread-safe.
    public ProducerStates retainedIn(ProducerStates current) {
        var result = new ProducerStates(maxProducers, mapEndOffset, states.copy());
        result.transactions = transactions;
        result.states.retain(current.states);
        return result;
    }

    private TransactionStates transactions() {
        if (transactions == null) {
            transactions = new TransactionStates(0);
        }
        return transactions;
    }

    /// Returns whether the log has or had a transactional batch or a marker.
    public boolean hasTransactions() {
        return transactions != null;
    }

    /// Returns the transactions that have no marker yet, by ascending first offset.
    public List<OpenTransaction> openTransactions() {
        return transactions == null ? List.of() : transactions.openTransactions();
    }

    /// Returns a producer's open transaction, if it has one.
    public Optional<OpenTransaction> openTransaction(long producerId) {
        return transactions == null
                ? Optional.empty()
                : Optional.ofNullable(transactions.openTransaction(producerId));
    }

    /// Returns the aborted transactions as of now.
    public AbortedIndex aborted() {
        return transactions == null ? AbortedIndex.EMPTY : transactions.aborted();
    }

    /// Returns the offset from which [#aborted] is complete. It is at most the log start offset
    /// that was current when this state was built or last trimmed.
    public long abortedStartOffset() {
        return transactions == null ? 0 : transactions.indexStartOffset();
    }

    /// Forgets where the transactions began whose markers are below `endOffset`, which must be
    /// replicated and durable.
    public void onReplicated(long endOffset) {
        if (transactions != null) {
            transactions.onReplicated(endOffset);
        }
    }

    /// Returns the lowest of `limitOffset` and the first offsets of the transactions that have no
    /// marker below it. For the high watermark, this is the last stable offset.
    public long stableOffset(long limitOffset) {
        return transactions == null ? limitOffset : transactions.stableOffset(limitOffset);
    }

    /// Forgets the aborted transactions that end below the log start offset, which must be durable.
    public void onLogStartAdvanced(long logStartOffset) {
        if (transactions != null) {
            transactions.onLogStartAdvanced(logStartOffset);
        }
    }

    /// Forgets the aborted transactions that end below `endOffset`, after compaction has removed
    /// their records.
    public void onCompacted(long endOffset) {
        if (transactions != null) {
            transactions.onCompacted(endOffset);
        }
    }

    /// Replaces the corrupt chunks of [#aborted] that an [AbortedChunkRebuilder] has rebuilt.
    public void installRebuiltChunks() {
        if (transactions != null) {
            transactions.installRebuiltChunks();
        }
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

    /// Returns the producers that have an open transaction, and the last [#DEFAULT_MAX_PRODUCERS]
    /// others that have appended in the last 24 hours, least recently appended first.
    public List<ActiveProducer> active(long nowMs) {
        var order =
                Comparator.comparingLong(ProducerEntry::lastAppendMs)
                        .thenComparingLong(ProducerEntry::lastOffset);
        var selected = new ArrayList<ProducerEntry>();
        var recent = new PriorityQueue<ProducerEntry>(order);
        states.forEach(
                state -> {
                    if (state.hasOpenTransaction()) {
                        selected.add(state);
                    } else if (!isIdle(state.producerId(), state, nowMs)) {
                        recent.add(state);
                        if (recent.size() > DEFAULT_MAX_PRODUCERS) {
                            recent.remove();
                        }
                    }
                });
        selected.addAll(recent);
        return selected.stream().sorted(order).map(this::describe).toList();
    }

    private ActiveProducer describe(ProducerEntry state) {
        var last = state.batches().isEmpty() ? null : state.batches().getLast();
        return new ActiveProducer(
                state.producerId(),
                state.epoch(),
                last == null ? -1 : last.lastSequence(),
                last == null ? state.lastAppendMs() : last.timestampMs(),
                openTransaction(state.producerId()).map(OpenTransaction::firstOffset).orElse(-1L));
    }

    /// Returns an immutable test for the last offset of each producer's latest batch, if its epoch
    /// has one. While some producers count as dropped, any offset may be such an offset.
    public LongPredicate lastOffsets() {
        var offsets = LongStream.builder();
        states.forEach(
                state -> {
                    if (!state.batches().isEmpty()) {
                        offsets.accept(state.lastOffset());
                    }
                });
        // Checked last, because another thread may drop producers meanwhile.
        if (states.hasDropped()) {
            return _ -> true;
        }
        long[] sorted = offsets.build().toArray();
        Arrays.sort(sorted);
        return offset -> Arrays.binarySearch(sorted, offset) >= 0;
    }

    /// Returns a copy with only the tracked batches below `offset`. This is the initial state for a
    /// log that starts at that offset.
    ///
    /// @param offset at most [#mapEndOffset]
    public ProducerStates snapshotAt(long offset) {
        var copy = new ProducerStates(maxProducers, offset, states.copy());
        copy.transactions = transactions == null ? null : transactions.snapshotAt(offset);
        copy.states.rewrite(
                state -> {
                    var retained = state.below(offset);
                    boolean isOpen = copy.hasOpenTransaction(state.producerId());
                    return retained.isEmpty()
                            ? null
                            : retained.withTransaction(isOpen, state.lastAppendMs());
                });
        return copy;
    }

    /// Returns an independent copy.
    public ProducerStates copy() {
        var copy = new ProducerStates(maxProducers, mapEndOffset, states.copy());
        copy.transactions = transactions == null ? null : transactions.copy();
        return copy;
    }

    /// Indicates whether the state is still complete after a truncation.
    public enum TruncationResult {
        /// The state is correct for the truncated log.
        EXACT,
        /// The truncation removed a marker, the first batch of a transaction, or all tracked
        /// batches of some producer, so the earlier state is only in the log. The caller must
        /// replace this state: load a snapshot at or below the new end, or start empty at the log
        /// start, and replay the batches up to the new end.
        REBUILD_NEEDED
    }

    /// Removes the batches at or above `endOffset`, the new log end offset. Does nothing if that is
    /// at or above [#mapEndOffset].
    public TruncationResult truncateTo(long endOffset) {
        if (endOffset >= mapEndOffset) {
            return TruncationResult.EXACT;
        }
        if (transactions != null && endOffset <= transactions.lastChangeOffset()) {
            return TruncationResult.REBUILD_NEEDED;
        }
        mapEndOffset = endOffset;
        boolean[] losesProducer = {false};
        states.forEach(
                state ->
                        losesProducer[0] |=
                                !state.batches().isEmpty()
                                        && state.batches().getFirst().lastOffset() >= endOffset);
        if (losesProducer[0]) {
            // The copies from which the state is rebuilt must not shrink to this one.
            detach();
        }
        states.rewrite(
                state -> {
                    var retained = state.below(endOffset);
                    return retained.isEmpty() ? null : retained;
                });
        return losesProducer[0] ? TruncationResult.REBUILD_NEEDED : TruncationResult.EXACT;
    }

    /// Encodes the state as a [ChecksummedFrame] of kind `PROD`, which can be stored or sent as is.
    ///
    /// | size | field |
    /// |-----:|---|
    /// | 8 | `mapEndOffset` |
    /// | 4 | number of producers; for each: |
    /// | 8 | producer ID |
    /// | 2 | producer epoch |
    /// | 8 | time of the last append, in milliseconds since the Unix epoch |
    /// | 8 | version 2 only: offset of the marker that started the epoch, or -1 |
    /// | 1 | number of batches, 1 to 5, or 0 after such a marker; for each, oldest first: |
    /// | 4, 4 | base sequence, last sequence |
    /// | 8, 8 | base offset, last offset |
    /// | 8 | timestamp, in milliseconds since the Unix epoch |
    ///
    /// That is all of version 1, which is written while the log has never had a transaction.
    /// Version 2 continues:
    ///
    /// | size | field |
    /// |-----:|---|
    /// | 8 | [#abortedStartOffset] |
    /// | 8 | last offset at which a transaction began or a marker was written |
    /// | 4 | number of open transactions; for each, by first offset: |
    /// | 8, 2, 8 | producer ID, epoch, first offset |
    /// | 4 | number of ended transactions that may not be replicated; for each: |
    /// | 8, 8 | first offset, marker offset |
    /// | 4 | number of [AbortedChunk]s; for each, oldest first: |
    /// | 8, 8, 8, 4 | lowest first offset, last marker offset, lower bound for later first offsets, checksum |
    /// | 4 | number of aborted transactions after the chunks; for each: |
    /// | 8, 8, 8, 8 | producer ID, first offset, marker offset, lower bound for later first offsets |
    ///
    /// Version 3 is written only for very many producers, or while some count as dropped. It has
    /// the first two fields, the [packed entries][ProducerEntryCodec], the [DroppedProducers], and
    /// then the continuation of version 2 if the log has had a transaction.
    public byte[] encodeSnapshot() {
        // Another thread may remove producers meanwhile.
        var table = states.copy();
        return encodeTable(table, table.size() > MAX_UNPACKED_PRODUCERS || table.hasDropped());
    }

    /// Like [#encodeSnapshot], but does not choose version 3 for dropped producers whose retry
    /// window has ended.
    ///
    /// @param current the state at the log end, which knows whether any producer still counts as
    ///   dropped
    public byte[] encodeForFollower(ProducerStates current) {
        var table = states.copy();
        return encodeTable(
                table,
                table.size() > MAX_UNPACKED_PRODUCERS
                        || (table.hasDropped() && current.states.hasDropped()));
    }

    private byte[] encodeTable(ProducerTable table, boolean isPacked) {
        var bytes = HEADER_BYTES + (isPacked ? table.encodedBytes() : unpackedBytes(table));
        var buffer =
                ByteBuffer.allocate(
                        bytes + (transactions == null ? 0 : transactions.encodedBytes()));
        buffer.putLong(mapEndOffset).putInt(table.size());
        if (isPacked) {
            table.encode(buffer);
        } else {
            table.forEach(state -> encode(buffer, state));
        }
        if (transactions != null) {
            transactions.encode(buffer);
        }
        var version = transactions == null ? PLAIN_VERSION : TRANSACTIONS_VERSION;
        return ChecksummedFrame.encode(
                SNAPSHOT_KIND, isPacked ? PACKED_VERSION : version, buffer.array());
    }

    private int unpackedBytes(ProducerTable table) {
        int[] bytes = {table.size() * (PRODUCER_BYTES + (transactions == null ? 0 : Long.BYTES))};
        table.forEach(state -> bytes[0] += state.batches().size() * BATCH_BYTES);
        return bytes[0];
    }

    private void encode(ByteBuffer buffer, ProducerEntry state) {
        buffer.putLong(state.producerId()).putShort(state.epoch()).putLong(state.lastAppendMs());
        if (transactions != null) {
            buffer.putLong(state.markerOffset());
        }
        buffer.put((byte) state.batches().size());
        for (var batch : state.batches()) {
            buffer.putInt(batch.baseSequence()).putInt(batch.lastSequence());
            buffer.putLong(batch.baseOffset()).putLong(batch.lastOffset());
            buffer.putLong(batch.timestampMs());
        }
    }

    /// Decodes the result of [#encodeSnapshot].
    ///
    /// @param maxProducers the number of producers above which later appends evict idle ones
    /// @return empty if the snapshot is corrupt or has an unsupported version, in which case the
    ///   caller rebuilds the state from an older snapshot or from the log start
    public static Optional<ProducerStates> decodeSnapshot(byte[] bytes, int maxProducers) {
        return switch (ChecksummedFrame.decode(SNAPSHOT_KIND, PACKED_VERSION, bytes)) {
            case ChecksummedFrame.DecodeResult.Valid(var version, var payload) ->
                    decode(payload, version, maxProducers);
            case ChecksummedFrame.DecodeResult.Corrupt _,
                    ChecksummedFrame.DecodeResult.UnsupportedVersion _ ->
                    Optional.empty();
        };
    }

    private static Optional<ProducerStates> decode(
            ByteBuffer payload, int version, int maxProducers) {
        try {
            var result = new ProducerStates(maxProducers, payload.getLong());
            for (int remaining = payload.getInt(); remaining > 0; remaining--) {
                var state =
                        version == PACKED_VERSION
                                ? ProducerEntryCodec.decode(payload)
                                : decodeEntry(payload, version == TRANSACTIONS_VERSION);
                if (state.isEmpty() || state.batches().size() > MAX_BATCHES) {
                    return Optional.empty();
                }
                result.states.put(state);
            }
            if (version == PACKED_VERSION) {
                result.states.decodeDropped(payload);
            }
            if (version == TRANSACTIONS_VERSION
                    || (version == PACKED_VERSION && payload.hasRemaining())) {
                result.transactions = TransactionStates.decode(payload);
            }
            for (var open : result.openTransactions()) {
                var state = result.states.get(open.producerId());
                if (state != null) {
                    result.states.put(state.withTransaction(true, state.lastAppendMs()));
                }
            }
            return payload.hasRemaining() ? Optional.empty() : Optional.of(result);
        } catch (BufferUnderflowException | IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    private static ProducerEntry decodeEntry(ByteBuffer payload, boolean hasMarkerOffset) {
        long producerId = payload.getLong();
        short epoch = payload.getShort();
        long lastAppendMs = payload.getLong();
        long markerOffset = hasMarkerOffset ? payload.getLong() : -1;
        var batches = new ArrayList<ProducerBatchMetadata>();
        for (int remaining = payload.get(); remaining > 0; remaining--) {
            batches.add(decodeBatch(payload));
        }
        return ProducerEntry.of(producerId, epoch, batches, lastAppendMs, markerOffset);
    }

    private static ProducerBatchMetadata decodeBatch(ByteBuffer payload) {
        return new ProducerBatchMetadata(
                payload.getInt(),
                payload.getInt(),
                payload.getLong(),
                payload.getLong(),
                payload.getLong());
    }

    private Optional<ProducerEntry> unexpiredState(long producerId, long nowMs) {
        var state = states.get(producerId);
        return state == null || isExpired(producerId, state, nowMs)
                ? Optional.empty()
                : Optional.of(state);
    }

    private boolean isExpired(long producerId, ProducerEntry state, long nowMs) {
        return isIdle(producerId, state, nowMs)
                && producerId < RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    }

    private boolean isIdle(long producerId, ProducerEntry state, long nowMs) {
        return nowMs - state.lastAppendMs() >= EXPIRATION_MS && !hasOpenTransaction(producerId);
    }
}
