// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The aborted transactions of a partition's log, ordered by marker offset. It corresponds to
/// Kafka's `.txnindex` files, and takes 32 bytes per transaction.
///
/// Immutable, so readers on any thread can use the instance that the log's writer has published.
public final class AbortedIndex {

    /// The index of a log without aborted transactions.
    public static final AbortedIndex EMPTY = new AbortedIndex(new long[0], 0, false);

    private static final int PRODUCER_ID = 0;
    private static final int FIRST_OFFSET = 1;
    private static final int MARKER_OFFSET = 2;

    /// A lower bound for the first offsets of all later entries, which ends a search early.
    private static final int LATER_FIRST_OFFSET = 3;

    private static final int FIELDS = 4;

    /// The entries. Successive instances share the array, and each reads only its own `count`.
    private final long[] fields;

    private final int count;

    /// Whether [#with] may write to the unused part of the array.
    private final boolean ownsArray;

    private AbortedIndex(long[] fields, int count, boolean ownsArray) {
        this.ownsArray = ownsArray;
        this.fields = fields;
        this.count = count;
    }

    /// Returns the transactions that overlap a range of offsets, ordered by marker offset.
    ///
    /// @param fromOffset the start of the range, inclusive
    /// @param toOffset the end of the range, exclusive
    public List<AbortedTransaction> overlapping(long fromOffset, long toOffset) {
        if (count == 0 || fromOffset >= toOffset) {
            return List.of();
        }
        var found = new ArrayList<AbortedTransaction>();
        for (int i = countBelow(fromOffset); i < count; i++) {
            if (get(i, FIRST_OFFSET) < toOffset) {
                found.add(
                        new AbortedTransaction(
                                get(i, PRODUCER_ID), get(i, FIRST_OFFSET), get(i, MARKER_OFFSET)));
            }
            if (get(i, LATER_FIRST_OFFSET) >= toOffset) {
                break;
            }
        }
        return found;
    }

    /// Returns whether a batch holds aborted records. Reads only the batch's header.
    public boolean contains(RecordBatch batch) {
        for (var aborted : overlapping(batch.baseOffset(), batch.nextOffset())) {
            if (aborted.contains(batch)) {
                return true;
            }
        }
        return false;
    }

    /// Returns the number of transactions.
    public int size() {
        return count;
    }

    /// Returns an equal index that can be extended independently of this one.
    AbortedIndex fork() {
        return new AbortedIndex(fields, count, false);
    }

    /// Returns an index with one more entry. May be called only once, unless this is a [#fork].
    ///
    /// @param laterFirstOffset the lowest offset at which a transaction that ends later can begin
    AbortedIndex with(AbortedTransaction aborted, long laterFirstOffset) {
        int at = count * FIELDS;
        var target =
                ownsArray && at < fields.length
                        ? fields
                        : Arrays.copyOf(fields, (count + count / 2 + 1) * FIELDS);
        target[at + PRODUCER_ID] = aborted.producerId();
        target[at + FIRST_OFFSET] = aborted.firstOffset();
        target[at + MARKER_OFFSET] = aborted.markerOffset();
        target[at + LATER_FIRST_OFFSET] = laterFirstOffset;
        return new AbortedIndex(target, count + 1, true);
    }

    /// Returns an index without the transactions whose markers are below `offset`.
    AbortedIndex from(long offset) {
        int removed = countBelow(offset);
        return removed == 0
                ? this
                : new AbortedIndex(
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

    static AbortedIndex decode(ByteBuffer buffer) {
        var index = EMPTY;
        for (int remaining = buffer.getInt(); remaining > 0; remaining--) {
            var aborted =
                    new AbortedTransaction(buffer.getLong(), buffer.getLong(), buffer.getLong());
            index = index.with(aborted, buffer.getLong());
        }
        return index;
    }
}
