// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static dev.weir.log.producer.ProducerStates.RETRY_WINDOW_MS;

import java.nio.ByteBuffer;
import java.util.TreeMap;

/// Remembers which producers of a partition were dropped within their [retry
/// window][ProducerStates#RETRY_WINDOW_MS], as one range of ids for each owner tag. A leader cannot
/// tell whether a batch of such a producer is a retry.
///
/// New ids are higher than earlier ones, so new producers are normally outside the range.
///
/// Not thread-safe.
final class DroppedProducers {

    /// Further owners share one range, which applies to all tags.
    private static final int MAX_OWNERS = 64;

    private static final int ANY_TAG = -1;
    private static final int RANGE_BYTES = Integer.BYTES + 3 * Long.BYTES + Short.BYTES;

    /// The inclusive bounds of the dropped keys, epochs and times of the last append.
    private record Range(long firstKey, long lastKey, short lastEpoch, long lastAppendMs) {

        Range union(Range other) {
            return new Range(
                    Math.min(firstKey, other.firstKey),
                    Math.max(lastKey, other.lastKey),
                    (short) Math.max(lastEpoch, other.lastEpoch),
                    Math.max(lastAppendMs, other.lastAppendMs));
        }

        /// A time far in the future is from before the clock was set back.
        boolean hasEnded(long nowMs) {
            return Math.abs(nowMs - lastAppendMs) >= RETRY_WINDOW_MS;
        }
    }

    private final TreeMap<Integer, Range> ranges = new TreeMap<>();

    boolean isEmpty() {
        return ranges.isEmpty();
    }

    /// Notes that a producer is dropped. Does nothing if its retry window has ended.
    void add(ProducerEntry entry, long nowMs) {
        long key = ProducerOwner.keyOf(entry.producerId());
        long appendMs =
                entry.lastAppendMs() - nowMs < RETRY_WINDOW_MS ? entry.lastAppendMs() : nowMs;
        var range = new Range(key, key, entry.epoch(), appendMs);
        if (!range.hasEnded(nowMs)) {
            add(ProducerOwner.tagOf(entry.producerId()), range);
        }
    }

    void addAll(DroppedProducers other) {
        other.ranges.forEach(this::add);
    }

    private void add(int tag, Range range) {
        boolean fits = ranges.size() < MAX_OWNERS || ranges.containsKey(tag);
        ranges.merge(fits ? tag : ANY_TAG, range, Range::union);
    }

    /// Forgets the ranges whose retry windows have ended.
    void expire(long nowMs) {
        if (!ranges.isEmpty()) {
            ranges.values().removeIf(range -> range.hasEnded(nowMs));
        }
    }

    /// Returns whether this epoch of a producer may have been dropped within its retry window.
    boolean mayContain(long producerId, short epoch, long nowMs) {
        long key = ProducerOwner.keyOf(producerId);
        return contains(ProducerOwner.tagOf(producerId), key, epoch, nowMs)
                || contains(ANY_TAG, key, epoch, nowMs);
    }

    private boolean contains(int tag, long key, short epoch, long nowMs) {
        var range = ranges.get(tag);
        return range != null
                && key >= range.firstKey()
                && key <= range.lastKey()
                && epoch <= range.lastEpoch()
                && !range.hasEnded(nowMs);
    }

    int encodedBytes() {
        return Integer.BYTES + ranges.size() * RANGE_BYTES;
    }

    void encode(ByteBuffer out) {
        out.putInt(ranges.size());
        ranges.forEach(
                (tag, range) ->
                        out.putInt(tag)
                                .putLong(range.firstKey())
                                .putLong(range.lastKey())
                                .putShort(range.lastEpoch())
                                .putLong(range.lastAppendMs()));
    }

    /// Adds the ranges that [#encode] has written.
    void decode(ByteBuffer in) {
        for (int remaining = in.getInt(); remaining > 0; remaining--) {
            ranges.put(
                    in.getInt(),
                    new Range(in.getLong(), in.getLong(), in.getShort(), in.getLong()));
        }
    }
}
