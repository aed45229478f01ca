// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// Consecutive entries of a log's index of aborted transactions ([AbortedIndex]), ordered by the
/// offsets of their abort markers. Immutable.
final class AbortedEntries {

    static final AbortedEntries EMPTY = new AbortedEntries(new long[0], 0, false);

    private static final int PRODUCER_ID = 0;
    private static final int FIRST_OFFSET = 1;
    private static final int MARKER_OFFSET = 2;

    /// A lower bound for the first offsets of all later entries, which ends a search early.
    private static final int LATER_FIRST_OFFSET = 3;

    private static final int FIELDS = 4;

    /// Successive instances share the array, and each reads only its own `count` entries.
    private final long[] fields;

    private final int count;

    /// Whether [#with] may write to the unused part of the array.
    private final boolean ownsArray;

    private AbortedEntries(long[] fields, int count, boolean ownsArray) {
        this.fields = fields;
        this.count = count;
        this.ownsArray = ownsArray;
    }

    int count() {
        return count;
    }

    /// Adds the transactions that overlap a range of offsets to `found`.
    void findOverlapping(long fromOffset, long toOffset, List<AbortedTransaction> found) {
        for (int i = countBelow(fromOffset); i < count; i++) {
            if (get(i, FIRST_OFFSET) < toOffset) {
                found.add(
                        new AbortedTransaction(
                                get(i, PRODUCER_ID), get(i, FIRST_OFFSET), get(i, MARKER_OFFSET)));
            }
            if (get(i, LATER_FIRST_OFFSET) >= toOffset) {
                return;
            }
        }
    }

    /// Returns the bounds of the entries, of which there must be at least one.
    AbortedChunk.Bounds bounds() {
        long minFirstOffset = Long.MAX_VALUE;
        for (int i = 0; i < count; i++) {
            minFirstOffset = Math.min(minFirstOffset, get(i, FIRST_OFFSET));
        }
        return new AbortedChunk.Bounds(
                minFirstOffset, get(count - 1, MARKER_OFFSET), get(count - 1, LATER_FIRST_OFFSET));
    }

    /// Returns equal entries that can be extended independently of these.
    AbortedEntries fork() {
        return new AbortedEntries(fields, count, false);
    }

    /// Returns these entries and one more. May be called only once, unless this is a [#fork].
    AbortedEntries with(AbortedTransaction aborted, long laterFirstOffset) {
        int at = count * FIELDS;
        var target =
                ownsArray && at < fields.length
                        ? fields
                        : Arrays.copyOf(fields, (count + count / 2 + 1) * FIELDS);
        target[at + PRODUCER_ID] = aborted.producerId();
        target[at + FIRST_OFFSET] = aborted.firstOffset();
        target[at + MARKER_OFFSET] = aborted.markerOffset();
        target[at + LATER_FIRST_OFFSET] = laterFirstOffset;
        return new AbortedEntries(target, count + 1, true);
    }

    /// Returns the entries whose markers are at or above `offset`.
    AbortedEntries from(long offset) {
        int removed = countBelow(offset);
        return removed == 0
                ? this
                : new AbortedEntries(
                        Arrays.copyOfRange(fields, removed * FIELDS, count * FIELDS),
                        count - removed,
                        true);
    }

    private int countBelow(long markerOffset) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (get(middle, MARKER_OFFSET) < markerOffset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private long get(int entry, int field) {
        return fields[entry * FIELDS + field];
    }

    int encodedBytes() {
        return Integer.BYTES + count * FIELDS * Long.BYTES;
    }

    void encode(ByteBuffer buffer) {
        buffer.putInt(count);
        for (int i = 0; i < count * FIELDS; i++) {
            buffer.putLong(fields[i]);
        }
    }

    static AbortedEntries decode(ByteBuffer buffer) {
        int count = buffer.getInt();
        if (count < 0 || count > buffer.remaining() / (FIELDS * Long.BYTES)) {
            throw new IllegalArgumentException("invalid number of aborted transactions: " + count);
        }
        var fields = new long[count * FIELDS];
        Arrays.setAll(fields, _ -> buffer.getLong());
        return new AbortedEntries(fields, count, true);
    }
}
