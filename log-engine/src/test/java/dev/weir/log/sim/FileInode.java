// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import dev.weir.log.disk.DiskFile;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;

/// The contents of a simulated file, both in the page cache and on stable storage.
///
/// A disk and its crashed copies share the byte arrays, which are copied on write.
final class FileInode implements Inode {

    /// The unit that a power loss keeps or drops atomically, in bytes.
    private static final int SECTOR = 512;

    private static final byte[] EMPTY = {};

    /// The contents visible to readers. Bytes from `size` on are zero.
    private byte[] cache = EMPTY;

    private boolean cacheShared = true;
    private int size;

    /// The contents on stable storage. Bytes from `durableSize` on are zero, except for sectors
    /// that were flushed or misdirected there.
    private byte[] durable = EMPTY;

    private boolean durableShared = true;
    private int durableSize;

    /// The sectors in which `cache` is newer than `durable`.
    private final BitSet unsynced = new BitSet();

    /// The sizes that the file has had since `durableSize`, oldest first.
    private final List<Integer> unsyncedSizes = new ArrayList<>();

    /// The pages that cannot be read until they are completely overwritten.
    final BitSet unreadablePages = new BitSet();

    /// The pages that mappings report as not cached, until they are read.
    final BitSet evictedPages = new BitSet();

    private final List<byte[]> mappings = new ArrayList<>();

    int size() {
        return size;
    }

    void resize(int newSize) {
        if (newSize < size) {
            ownCache(size);
            Arrays.fill(cache, newSize, size, (byte) 0);
            unsynced.set(newSize / SECTOR, sectors(size));
        } else if (newSize > size) {
            ownCache(newSize);
            unsynced.set(size / SECTOR, sectors(newSize));
        }
        if (newSize != size) {
            size = newSize;
            unsyncedSizes.add(newSize);
        }
    }

    /// Writes to the cache, growing the file if necessary.
    void write(int position, byte[] bytes) {
        if (bytes.length == 0) {
            return;
        }
        store(position, bytes);
        unsynced.set(position / SECTOR, sectors(position + bytes.length));
    }

    /// Writes to the cache without marking the sectors unsynced, so a flush does not persist the
    /// data.
    void writeLost(int position, byte[] bytes) {
        var before = (BitSet) unsynced.clone();
        store(position, bytes);
        unsynced.clear();
        unsynced.or(before);
    }

    /// Writes to stable storage without changing the cache.
    void writeDurableElsewhere(int position, byte[] bytes) {
        var at = Math.max(0, position);
        ownDurable(at + bytes.length);
        System.arraycopy(bytes, 0, durable, at, bytes.length);
    }

    private void store(int position, byte[] bytes) {
        var end = position + bytes.length;
        if (end > size) {
            resize(end);
        }
        ownCache(end);
        System.arraycopy(bytes, 0, cache, position, bytes.length);
        for (var mapping : mappings) {
            var count = Math.min(bytes.length, mapping.length - position);
            if (count > 0) {
                System.arraycopy(bytes, 0, mapping, position, count);
            }
        }
    }

    /// Flips the bits in `mask` on stable storage. Reads and mappings see the change too, as if the
    /// page had been evicted from the cache.
    ///
    /// @return `false`, with nothing changed, if the byte is not yet on stable storage
    boolean corrupt(int position, int mask) {
        if (position >= Math.min(size, durableSize) || unsynced.get(position / SECTOR)) {
            return false;
        }
        ownDurable(durableSize);
        durable[position] ^= (byte) mask;
        corruptCache(position, mask);
        return true;
    }

    /// Flips the bits in `mask` in the cache and the mappings only.
    void corruptCache(int position, int mask) {
        ownCache(size);
        cache[position] ^= (byte) mask;
        for (var mapping : mappings) {
            if (position < mapping.length) {
                mapping[position] ^= (byte) mask;
            }
        }
    }

    boolean isCached(int position, int bytes) {
        int page = evictedPages.nextSetBit(position / DiskFile.PAGE_BYTES);
        return page < 0 || page * DiskFile.PAGE_BYTES >= position + bytes;
    }

    int read(int position, ByteBuffer destination) {
        var count = Math.max(0, Math.min(destination.remaining(), size - position));
        if (count > 0) {
            destination.put(cache, position, count);
            evictedPages.clear(
                    position / DiskFile.PAGE_BYTES,
                    Math.ceilDiv(position + count, DiskFile.PAGE_BYTES));
        }
        return count;
    }

    void flush() {
        if (!unsynced.isEmpty()) {
            ownDurable(size);
            unsynced.stream().forEach(sector -> copySector(cache, durable, sector));
            unsynced.clear();
        }
        durableSize = size;
        unsyncedSizes.clear();
    }

    /// Simulates a failed flush: marks the sectors clean without persisting them.
    void dropUnsynced() {
        unsynced.clear();
    }

    byte[] map(int bytes) {
        var mapping = Arrays.copyOf(cache, bytes);
        mappings.add(mapping);
        return mapping;
    }

    void unmap(byte[] mapping) {
        mappings.removeIf(each -> each == mapping);
    }

    /// Returns the file as it would be after a power loss.
    FileInode crashed(CrashPolicy policy, SplittableRandom random) {
        var after = new FileInode();
        durableShared = true;
        after.durable = durable;
        after.unreadablePages.or(unreadablePages);
        after.durableSize = durableSize;
        if (!unsyncedSizes.isEmpty() && random.nextDouble() < policy.sizes()) {
            var newest = policy.sizes() >= 1;
            var pick = newest ? unsyncedSizes.size() - 1 : random.nextInt(unsyncedSizes.size());
            after.durableSize = unsyncedSizes.get(pick);
        }
        for (var s = unsynced.nextSetBit(0); s >= 0; s = unsynced.nextSetBit(s + 1)) {
            if (random.nextDouble() < policy.sectors()) {
                after.ownDurable(Math.max(size, after.durableSize));
                copySector(cache, after.durable, s);
            }
        }
        after.zeroBeyondDurableSize();
        if (after.durable.length < after.durableSize) {
            after.ownDurable(after.durableSize);
        }
        after.durableShared = true;
        after.cache = after.durable;
        after.size = after.durableSize;
        return after;
    }

    /// Returns an independent copy, including unsynced data and sizes.
    FileInode copy() {
        var copy = new FileInode();
        cacheShared = true;
        durableShared = true;
        copy.cache = cache;
        copy.size = size;
        copy.durable = durable;
        copy.durableSize = durableSize;
        copy.unsynced.or(unsynced);
        copy.unreadablePages.or(unreadablePages);
        copy.unsyncedSizes.addAll(unsyncedSizes);
        return copy;
    }

    private void zeroBeyondDurableSize() {
        for (var i = durableSize; i < durable.length; i++) {
            if (durable[i] != 0) {
                ownDurable(durable.length);
                Arrays.fill(durable, durableSize, durable.length, (byte) 0);
                return;
            }
        }
    }

    private static int sectors(int bytes) {
        return (bytes + SECTOR - 1) / SECTOR;
    }

    private static void copySector(byte[] from, byte[] to, int sector) {
        var at = sector * SECTOR;
        for (var i = at; i < Math.min(at + SECTOR, to.length); i++) {
            to[i] = i < from.length ? from[i] : 0;
        }
    }

    private void ownCache(int bytes) {
        if (cacheShared || cache.length < bytes) {
            cache = Arrays.copyOf(cache, Math.max(cache.length, bytes));
            cacheShared = false;
        }
    }

    private void ownDurable(int bytes) {
        if (durableShared || durable.length < bytes) {
            durable = Arrays.copyOf(durable, Math.max(durable.length, bytes));
            durableShared = false;
        }
    }
}
