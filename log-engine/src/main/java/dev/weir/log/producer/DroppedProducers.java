// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static dev.weir.log.producer.ProducerStates.RETRY_WINDOW_MS;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/// Remembers the idempotent producers whose state a partition evicted to save memory while they
/// [could still retry a batch][ProducerStates#RETRY_WINDOW_MS]. The leader can no longer detect
/// duplicates from such a producer, so it must not mistake it for a new producer.
///
/// A set of all evicted ids would itself need too much memory. The ids are therefore grouped by the
/// user or client to which they were issued ([ProducerOwner]) and by the [counter that generated
/// them][ProducerOwner#seriesOf]. Only the lowest and highest id of each group are kept, and every
/// id in between counts as possibly evicted. Counters increase, so a new producer's id is normally
/// above that range.
///
/// A range does not cover a producer that continues as another user after it was dropped, because
/// its id then has another tag.
///
/// Not thread-safe.
final class DroppedProducers {

    /// Further owners in a series share one range, which applies to all tags. They are those with
    /// the lowest ids, so an owner that invents high ids cannot extend it to future ids.
    private static final int MAX_OWNERS = 64;

    /// Higher than every tag.
    private static final int ANY_TAG = 1 << 17;

    private static final int SERIES_SHIFT = 18;
    private static final int RANGE_BYTES = Integer.BYTES + 3 * Long.BYTES + Short.BYTES;

    /// The inclusive bounds of the dropped [numbers][ProducerOwner#numberOf], epochs and times of
    /// the last append.
    private record Range(long first, long last, short lastEpoch, long lastAppendMs) {

        Range union(Range other) {
            return new Range(
                    Math.min(first, other.first),
                    Math.max(last, other.last),
                    (short) Math.max(lastEpoch, other.lastEpoch),
                    Math.max(lastAppendMs, other.lastAppendMs));
        }

        /// A time far in the future is from before the clock was set back. The window then starts
        /// again, instead of lasting until the clock has caught up.
        Range adjustedTo(long nowMs) {
            return lastAppendMs - nowMs < RETRY_WINDOW_MS
                    ? this
                    : new Range(first, last, lastEpoch, nowMs);
        }

        boolean hasEnded(long nowMs) {
            return nowMs - lastAppendMs >= RETRY_WINDOW_MS;
        }
    }

    /// The ranges by [#slot].
    private final TreeMap<Integer, Range> ranges = new TreeMap<>();

    private static int slot(int series, int tag) {
        return (series << SERIES_SHIFT) + tag;
    }

    boolean isEmpty() {
        return ranges.isEmpty();
    }

    /// Notes that a producer is dropped. Does nothing if its retry window has ended.
    void add(ProducerEntry entry, long nowMs) {
        long id = entry.producerId();
        long number = ProducerOwner.numberOf(id);
        var range = new Range(number, number, entry.epoch(), entry.lastAppendMs());
        if (!range.hasEnded(nowMs)) {
            add(slot(ProducerOwner.seriesOf(id), ProducerOwner.tagOf(id)), range.adjustedTo(nowMs));
        }
    }

    void addAll(DroppedProducers other) {
        other.ranges.forEach(this::add);
    }

    private void add(int slot, Range range) {
        ranges.merge(slot, range, Range::union);
        if (ranges.size() <= MAX_OWNERS) {
            return;
        }
        int series = slot >> SERIES_SHIFT;
        var owners = ranges.subMap(slot(series, 0), slot(series, ANY_TAG));
        if (owners.size() > MAX_OWNERS) {
            Map.Entry<Integer, Range> lowest =
                    Collections.min(
                            owners.entrySet(),
                            Comparator.comparingLong(it -> it.getValue().last()));
            var shared = lowest.getValue();
            ranges.remove(lowest.getKey());
            ranges.merge(slot(series, ANY_TAG), shared, Range::union);
        }
    }

    /// Forgets the ranges whose retry windows have ended.
    void expire(long nowMs) {
        if (!ranges.isEmpty()) {
            ranges.replaceAll((_, range) -> range.adjustedTo(nowMs));
            ranges.values().removeIf(range -> range.hasEnded(nowMs));
        }
    }

    /// Returns whether this epoch of a producer may have been dropped within its retry window.
    boolean mayContain(long producerId, short epoch, long nowMs) {
        int series = ProducerOwner.seriesOf(producerId);
        long number = ProducerOwner.numberOf(producerId);
        return contains(slot(series, ProducerOwner.tagOf(producerId)), number, epoch, nowMs)
                || contains(slot(series, ANY_TAG), number, epoch, nowMs);
    }

    private boolean contains(int slot, long number, short epoch, long nowMs) {
        var range = ranges.get(slot);
        return range != null
                && number >= range.first()
                && number <= range.last()
                && epoch <= range.lastEpoch()
                && !range.hasEnded(nowMs);
    }

    int encodedBytes() {
        return Integer.BYTES + ranges.size() * RANGE_BYTES;
    }

    void encode(ByteBuffer out) {
        out.putInt(ranges.size());
        ranges.forEach(
                (slot, range) ->
                        out.putInt(slot)
                                .putLong(range.first())
                                .putLong(range.last())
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
