// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.record.RecordBatch;

import java.util.Arrays;
import java.util.List;

/// The sparse in-memory index of one segment, with an entry every few KiB. It combines an offset
/// index, a time index and checksums for detecting corruption.
///
/// There must be a single writer, but any thread may call [#downsample]. Readers on other threads
/// use an immutable [View].
public final class SegmentIndex {

    /// An index entry, or the end of a segment.
    ///
    /// @param offset the base offset of the batch at `position`, or the end offset; all earlier
    ///   records are below it
    /// @param position the byte position in the segment file
    /// @param maxTimestampMs the maximum timestamp of the batches before `position`, or -1 if there
    ///   is none
    /// @param chain the [ChainedChecksum] of the batches before `position`
    public record Entry(long offset, int position, long maxTimestampMs, int chain) {}

    private static final long NO_TIMESTAMP = -1;

    /// The interval is at least the position divided by this, which keeps the index of the largest
    /// segment at a few MB.
    private static final int POSITION_PER_INTERVAL = 1 << 16;

    private final int intervalBytes;
    private final ChainedChecksum chainedChecksum = new ChainedChecksum();
    private volatile View view;
    private volatile boolean isDownsampled;
    private int chain;
    private long maxTimestampMs = NO_TIMESTAMP;

    /// @param baseOffset the base offset of the segment
    /// @param intervalBytes the minimum number of bytes between two entries
    public SegmentIndex(long baseOffset, int intervalBytes) {
        this.intervalBytes = intervalBytes;
        this.view = View.initial(baseOffset);
    }

    /// Adds the next batch of the segment, which starts at `position`.
    ///
    /// @return whether the batch got an entry
    public boolean add(RecordBatch batch, int position) {
        int distanceBytes = position - view.last().position();
        boolean isIndexed =
                distanceBytes >= Math.max(intervalBytes, position / POSITION_PER_INTERVAL);
        if (isIndexed) {
            append(new Entry(batch.baseOffset(), position, maxTimestampMs, chain));
        }
        chain = chainedChecksum.next(chain, batch);
        maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
        return isIndexed;
    }

    private synchronized void append(Entry entry) {
        view = view.with(entry);
    }

    /// See [View#downsampled]. Thread-safe.
    public synchronized void downsample(int minIntervalBytes, int keptTailCount) {
        var before = view;
        var after = before.downsampled(minIntervalBytes, keptTailCount);
        if (after.count() < before.count()) {
            isDownsampled = true;
            view = after;
        }
    }

    /// Returns whether [#downsample] has ever removed an entry. Thread-safe.
    boolean isDownsampled() {
        return isDownsampled;
    }

    /// Replaces the entries after their checksums have been rebuilt.
    synchronized void replace(View entries) {
        view = entries;
    }

    /// Removes the entries beyond `end`, and resets the checksum and the maximum timestamp to its
    /// values.
    public synchronized void truncateTo(Entry end) {
        view = view.truncatedTo(end.position());
        chain = end.chain();
        maxTimestampMs = end.maxTimestampMs();
    }

    /// Adds an entry that was loaded from the sidecar, and continues from its checksum and
    /// timestamp.
    public void restore(Entry entry) {
        if (entry.position() > view.last().position()) {
            append(entry);
        }
        chain = entry.chain();
        maxTimestampMs = entry.maxTimestampMs();
    }

    /// Continues from the checksum and timestamp of a stored entry, without adding that entry.
    public void restoreEnd(Entry end) {
        chain = end.chain();
        maxTimestampMs = end.maxTimestampMs();
    }

    /// Returns an entry for the end of the batches added so far.
    ///
    /// @param endOffset the end offset of the batches, exclusive
    /// @param endPosition their total size in bytes
    public Entry end(long endOffset, int endPosition) {
        return new Entry(endOffset, endPosition, maxTimestampMs, chain);
    }

    /// Returns the maximum timestamp of all batches added, or -1 if there is none.
    public long maxTimestampMs() {
        return maxTimestampMs;
    }

    /// Returns a snapshot of the entries. Thread-safe.
    public View view() {
        return view;
    }

    /// An immutable snapshot of the index. Its first entry is always the start of the segment.
    public static final class View {

        // The array is shared between views; slots at and above count belong to later views.
        private final Entry[] entries;
        private final int count;

        private View(Entry[] entries, int count) {
            this.entries = entries;
            this.count = count;
        }

        private static View initial(long baseOffset) {
            return new View(new Entry[] {new Entry(baseOffset, 0, NO_TIMESTAMP, 0)}, 1);
        }

        /// @param entries all entries, starting with the one for position 0
        static View of(List<Entry> entries) {
            return new View(entries.toArray(Entry[]::new), entries.size());
        }

        private View with(Entry entry) {
            var grown =
                    count == entries.length
                            ? Arrays.copyOf(entries, Math.max(8, count * 2))
                            : entries;
            grown[count] = entry;
            return new View(grown, count + 1);
        }

        private View truncatedTo(int position) {
            var retained = count;
            while (retained > 1 && entries[retained - 1].position() > position) {
                retained--;
            }
            return new View(Arrays.copyOf(entries, retained), retained);
        }

        /// Returns a view with the first entry in each interval of the segment, and with the newest
        /// `keptTailCount` entries. It is this view if no entry has to go.
        View downsampled(int intervalBytes, int keptTailCount) {
            var kept = new Entry[count];
            int keptCount = 0;
            for (int i = 0; i < count; i++) {
                if (i == 0
                        || i >= count - keptTailCount
                        || entries[i].position() / intervalBytes
                                > entries[i - 1].position() / intervalBytes) {
                    kept[keptCount++] = entries[i];
                }
            }
            return keptCount == count ? this : new View(Arrays.copyOf(kept, keptCount), keptCount);
        }

        /// Returns a view that also has those of `others` that lie below `endPosition`.
        ///
        /// @param others entries of the same segment, by ascending position
        View merged(List<Entry> others, int endPosition) {
            var all = new Entry[count + others.size()];
            int allCount = 0;
            int own = 0;
            for (var other : others) {
                while (own < count && entries[own].position() <= other.position()) {
                    all[allCount++] = entries[own++];
                }
                if (other.position() > all[allCount - 1].position()
                        && other.position() < endPosition) {
                    all[allCount++] = other;
                }
            }
            System.arraycopy(entries, own, all, allCount, count - own);
            return new View(all, allCount + count - own);
        }

        /// Returns the size of [#stored].
        public int storedCount() {
            return count - 1;
        }

        /// Returns the number of entries, including the first.
        public int count() {
            return count;
        }

        /// Returns the entry at index `i`, from 0.
        public Entry get(int i) {
            if (i >= count) {
                throw new IndexOutOfBoundsException(
                        "index entry " + i + " is out of bounds; there are " + count + " entries");
            }
            return entries[i];
        }

        /// Returns the entries that a sidecar stores: all but the first, which its header implies.
        public List<Entry> stored() {
            return Arrays.asList(entries).subList(1, count);
        }

        /// Returns the entry with the highest position.
        public Entry last() {
            return entries[count - 1];
        }

        /// Returns the index of the last entry at or below a position.
        int indexAt(long position) {
            return floorIndex(Long.MAX_VALUE, position);
        }

        /// Returns the last entry at or below an offset, or the first entry if there is none.
        public Entry floorOffset(long offset) {
            var low = 0;
            var high = count - 1;
            while (low < high) {
                var middle = (low + high + 1) >>> 1;
                if (entries[middle].offset() <= offset) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return entries[low];
        }

        /// Returns the last entry at or below both an offset and a position, or the first entry if
        /// there is none.
        public Entry floor(long offset, long position) {
            return entries[floorIndex(offset, position)];
        }

        /// Returns the entry before [#floor], or the first entry if there is none.
        public Entry entryBeforeFloor(long offset, long position) {
            return entries[Math.max(0, floorIndex(offset, position) - 1)];
        }

        private int floorIndex(long offset, long position) {
            var low = 0;
            var high = count - 1;
            while (low < high) {
                var middle = (low + high + 1) >>> 1;
                var entry = entries[middle];
                if (entry.offset() <= offset && entry.position() <= position) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return low;
        }

        /// Returns the last entry before which all timestamps are below `timestampMs`.
        public Entry floorTimestamp(long timestampMs) {
            var low = 0;
            var high = count - 1;
            while (low < high) {
                var middle = (low + high + 1) >>> 1;
                if (entries[middle].maxTimestampMs() < timestampMs) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return entries[low];
        }
    }
}
