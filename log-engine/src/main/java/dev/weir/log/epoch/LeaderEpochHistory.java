// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.epoch;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// An immutable list of the leader epochs in a log, each with the offset of its first record. It
/// corresponds to Kafka's leader epoch cache.
///
/// A follower compares its history with the leader's to find where their logs diverge (KIP-101,
/// KIP-279), so truncation never depends on the high watermark.
///
/// Epochs and start offsets are both strictly increasing. An epoch without records is replaced by
/// the next epoch that is assigned at the same offset.
///
/// Each log stores this list in a file. Rewriting thousands of these files would delay a failover,
/// so the file is written later (ADR 0052). Until then, the write-ahead journal holds the first
/// batches of the new epoch, and recovery can read the epoch from those batches. A leader change of
/// an idle partition writes nothing.
///
/// @param entries the epochs, oldest first; at most [#MAX_ENTRIES]
public record LeaderEpochHistory(List<Entry> entries) {

    /// The maximum number of entries. Each one requires an election followed by a write, so in
    /// practice this only bounds decoding.
    public static final int MAX_ENTRIES = 1 << 20;

    private static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES;
    private static final LeaderEpochHistory EMPTY = new LeaderEpochHistory(List.of());

    /// A leader epoch and its start offset.
    ///
    /// @param startOffset the offset of the first record written in this epoch
    public record Entry(int leaderEpoch, long startOffset) {

        /// Rejects negative values with an [IllegalArgumentException].
        public Entry {
            if (leaderEpoch < 0 || startOffset < 0) {
                throw new IllegalArgumentException(
                        "leaderEpoch "
                                + leaderEpoch
                                + " and startOffset "
                                + startOffset
                                + " must not be negative");
            }
        }
    }

    /// The end of a leader epoch in this log.
    ///
    /// @param leaderEpoch the requested epoch, or the largest lower one that the log contains
    /// @param endOffset the end of that epoch, exclusive
    public record EpochEnd(int leaderEpoch, long endOffset) {}

    /// Rejects entries that are not strictly increasing with an [IllegalArgumentException].
    public LeaderEpochHistory {
        entries = List.copyOf(entries);
        if (entries.size() > MAX_ENTRIES) {
            throw new IllegalArgumentException(
                    "the leader epoch history has "
                            + entries.size()
                            + " entries; the maximum is "
                            + MAX_ENTRIES);
        }
        for (var i = 1; i < entries.size(); i++) {
            var before = entries.get(i - 1);
            var entry = entries.get(i);
            if (entry.leaderEpoch() <= before.leaderEpoch()
                    || entry.startOffset() <= before.startOffset()) {
                throw new IllegalArgumentException(
                        "leader epochs and start offsets must increase, but "
                                + entry
                                + " follows "
                                + before);
            }
        }
    }

    /// Returns the history without any epochs.
    public static LeaderEpochHistory empty() {
        return EMPTY;
    }

    /// Returns the latest epoch, or empty if the history is empty.
    public OptionalInt latestEpoch() {
        return entries.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(entries.getLast().leaderEpoch());
    }

    /// Returns the epoch in which `offset` was written, or empty if it is below the start of the
    /// oldest epoch.
    public OptionalInt epochAt(long offset) {
        var low = 0;
        var high = entries.size();
        while (low < high) {
            var middle = (low + high) >>> 1;
            if (entries.get(middle).startOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? OptionalInt.empty() : OptionalInt.of(entries.get(low - 1).leaderEpoch());
    }

    /// Returns the history after a record of `leaderEpoch` is appended at `startOffset`. Returns
    /// this history if that is already the latest epoch.
    ///
    /// @throws IllegalArgumentException if the epoch or the offset is below that of the latest
    ///   entry
    public LeaderEpochHistory assign(int leaderEpoch, long startOffset) {
        if (entries.isEmpty()) {
            return new LeaderEpochHistory(List.of(new Entry(leaderEpoch, startOffset)));
        }
        var latest = entries.getLast();
        if (leaderEpoch < latest.leaderEpoch() || startOffset < latest.startOffset()) {
            throw new IllegalArgumentException(
                    "cannot assign leader epoch "
                            + leaderEpoch
                            + " at offset "
                            + startOffset
                            + ": the epoch or the offset is below the latest entry "
                            + latest);
        }
        if (leaderEpoch == latest.leaderEpoch()) {
            return this;
        }
        var next = new ArrayList<>(entries);
        if (startOffset == latest.startOffset()) {
            // The previous epoch has no records left in the log.
            next.removeLast();
        }
        next.add(new Entry(leaderEpoch, startOffset));
        return new LeaderEpochHistory(next);
    }

    /// Returns where an epoch ends in this log, which a follower needs to find its truncation
    /// offset.
    ///
    /// | requested epoch | result |
    /// |---|---|
    /// | the latest | (requested, log end offset) |
    /// | above the latest, or the history is empty | empty |
    /// | below the oldest | (requested, start of the oldest) |
    /// | otherwise | (largest epoch <= requested, start of the next epoch) |
    ///
    /// @param logEndOffset the end of this log, exclusive
    public Optional<EpochEnd> endOffsetFor(int leaderEpoch, long logEndOffset) {
        if (entries.isEmpty() || leaderEpoch > entries.getLast().leaderEpoch()) {
            return Optional.empty();
        }
        if (leaderEpoch == entries.getLast().leaderEpoch()) {
            return Optional.of(new EpochEnd(leaderEpoch, logEndOffset));
        }
        var next = 0;
        while (entries.get(next).leaderEpoch() <= leaderEpoch) {
            next++;
        }
        var epoch = next == 0 ? leaderEpoch : entries.get(next - 1).leaderEpoch();
        return Optional.of(new EpochEnd(epoch, entries.get(next).startOffset()));
    }

    /// Returns the history without the epochs that start at or above `endOffset`, the new log end
    /// offset.
    public LeaderEpochHistory truncateFromEnd(long endOffset) {
        var kept = entries.stream().filter(entry -> entry.startOffset() < endOffset).toList();
        return kept.size() == entries.size() ? this : new LeaderEpochHistory(kept);
    }

    /// Returns the history of the offsets from `startOffset` on, whose first epoch starts there.
    public LeaderEpochHistory truncateFromStart(long startOffset) {
        var kept = new ArrayList<Entry>();
        epochAt(startOffset).ifPresent(epoch -> kept.add(new Entry(epoch, startOffset)));
        entries.stream().filter(entry -> entry.startOffset() > startOffset).forEach(kept::add);
        return new LeaderEpochHistory(kept);
    }

    /// Encodes the history, big-endian: the count (int32), then each entry's epoch (int32) and
    /// start offset (int64). The encoding has no checksum; the caller adds one.
    public byte[] encode() {
        var buffer = ByteBuffer.allocate(Integer.BYTES + entries.size() * ENTRY_BYTES);
        buffer.putInt(entries.size());
        for (var entry : entries) {
            buffer.putInt(entry.leaderEpoch()).putLong(entry.startOffset());
        }
        return buffer.array();
    }

    /// Decodes the result of [#encode] from the buffer's position, and advances the position past
    /// it.
    ///
    /// @throws IllegalArgumentException if the bytes are not a valid history
    public static LeaderEpochHistory decode(ByteBuffer buffer) {
        try {
            var count = buffer.getInt();
            if (count < 0 || count > MAX_ENTRIES || count > buffer.remaining() / ENTRY_BYTES) {
                throw new IllegalArgumentException(
                        "invalid entry count " + count + " in the leader epoch history");
            }
            var entries = new ArrayList<Entry>(count);
            for (var i = 0; i < count; i++) {
                entries.add(new Entry(buffer.getInt(), buffer.getLong()));
            }
            return new LeaderEpochHistory(entries);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the leader epoch history is truncated", e);
        }
    }
}
