// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static dev.weir.log.producer.ProducerEntryCodec.keyAt;
import static dev.weir.log.producer.ProducerEntryCodec.lengthAt;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/// A memory-efficient map that holds the state of each producer of a partition.
///
/// To avoid one Java object per producer, the entries are [encoded][ProducerEntryCodec] into small
/// byte arrays, called *pages*. Entries are sorted by a [key][ProducerOwner#keyOf] derived from the
/// producer id. Lookups use binary search, so clients cannot slow them down by choosing ids whose
/// hashes collide. An update replaces a page instead of modifying it, so copies of the map can
/// share pages.
///
/// Not thread-safe.
final class ProducerPages {

    /// An entry's part of the header of its page, and of the reference to it.
    static final int ENTRY_OVERHEAD_BYTES = 3;

    /// A larger page is split. It is more than twice the largest entry.
    private static final int MAX_PAGE_BYTES = 512;

    /// A change to one entry in [#rewrite].
    @FunctionalInterface
    interface Change {

        /// Returns the new entry, which must have the same key, or null to remove it.
        @Nullable ProducerEntry apply(ProducerEntry entry);
    }

    /// No page is empty.
    private ArrayList<byte[]> pages = new ArrayList<>();

    private int size;

    int size() {
        return size;
    }

    ProducerPages copy() {
        var copy = new ProducerPages();
        copy.pages.addAll(pages);
        copy.size = size;
        return copy;
    }

    @Nullable ProducerEntry get(long key) {
        if (pages.isEmpty()) {
            return null;
        }
        var page = pages.get(pageOf(key));
        int position = positionOf(page, key);
        return position < page.length && keyAt(page, position) == key
                ? ProducerEntryCodec.decode(ByteBuffer.wrap(page).position(position))
                : null;
    }

    /// Adds or replaces an entry, and returns the length of the replaced one, or 0.
    int put(byte[] entry) {
        if (pages.isEmpty()) {
            pages.add(entry);
            size++;
            return 0;
        }
        long key = keyAt(entry, 0);
        int index = pageOf(key);
        var old = pages.get(index);
        int start = positionOf(old, key);
        int replaced = start < old.length && keyAt(old, start) == key ? lengthAt(old, start) : 0;
        int end = start + replaced;
        var page = Arrays.copyOf(old, old.length - replaced + entry.length);
        System.arraycopy(entry, 0, page, start, entry.length);
        System.arraycopy(old, end, page, start + entry.length, old.length - end);
        if (page.length <= MAX_PAGE_BYTES) {
            pages.set(index, page);
        } else {
            int middle = 0;
            while (middle < page.length / 2) {
                middle += lengthAt(page, middle);
            }
            pages.set(index, Arrays.copyOf(page, middle));
            pages.add(index + 1, Arrays.copyOfRange(page, middle, page.length));
        }
        size += replaced == 0 ? 1 : 0;
        return replaced;
    }

    /// Returns the index of the last page that starts at or below the key, or else 0.
    private int pageOf(long key) {
        int low = 0;
        int high = pages.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (keyAt(pages.get(middle), 0) <= key) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /// Returns the position of the first entry at or above the key, or the page's length.
    private static int positionOf(byte[] page, long key) {
        int position = 0;
        while (position < page.length && keyAt(page, position) < key) {
            position += lengthAt(page, position);
        }
        return position;
    }

    /// Passes every entry to `action`, in the order of the keys.
    void forEach(Consumer<ProducerEntry> action) {
        for (var page : pages) {
            var in = ByteBuffer.wrap(page);
            while (in.hasRemaining()) {
                action.accept(ProducerEntryCodec.decode(in));
            }
        }
    }

    /// Applies a change to every entry, and merges the pages that become small.
    ///
    /// @param onKept receives each remaining entry with its encoded length
    void rewrite(Change change, ObjIntConsumer<ProducerEntry> onKept) {
        var result = new ArrayList<byte[]>();
        var pending = ByteBuffer.allocate(2 * MAX_PAGE_BYTES);
        size = 0;
        for (int i = 0; i < pages.size(); i++) {
            // Releases the old page, so that the memory does not double.
            var page = pages.set(i, new byte[0]);
            var in = ByteBuffer.wrap(page);
            while (in.hasRemaining()) {
                int start = in.position();
                var before = ProducerEntryCodec.decode(in);
                var after = change.apply(before);
                if (after != null) {
                    int length = pending.position();
                    if (after.equals(before)) {
                        pending.put(page, start, in.position() - start);
                    } else {
                        pending.put(ProducerEntryCodec.encode(after));
                    }
                    onKept.accept(after, pending.position() - length);
                    size++;
                }
                if (pending.position() > MAX_PAGE_BYTES) {
                    result.add(takePage(pending, page));
                }
            }
            if (pending.position() >= MAX_PAGE_BYTES / 3
                    || (i == pages.size() - 1 && pending.position() > 0)) {
                result.add(takePage(pending, page));
            }
        }
        pages = result;
    }

    /// Empties the buffer into a page, which is the old one if they are equal.
    private static byte[] takePage(ByteBuffer pending, byte[] old) {
        var page = new byte[pending.position()];
        pending.get(0, page).clear();
        return Arrays.equals(page, old) ? old : page;
    }

    /// Returns the length of all encoded entries.
    int encodedBytes() {
        return pages.stream().mapToInt(page -> page.length).sum();
    }

    void encode(ByteBuffer out) {
        pages.forEach(out::put);
    }
}
