// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.zip.CRC32C;

/// A fixed-size hash table from record keys to their latest offsets, used by log compaction like
/// Kafka's `SkimpyOffsetMap`. It is in native memory, which [#close] frees.
///
/// Keys are stored as 128 bits of their SHA-256 hash, so that a producer cannot craft a key that
/// displaces another. That hash is slow, and most keys of a large log are not in the map. A Bloom
/// filter over the CRC of the keys therefore rejects most absent keys first.
///
/// Not thread-safe, but may be passed between threads.
final class OffsetMap implements AutoCloseable {

    private static final int SLOT_LONGS = 3;

    /// Includes one byte of the filter.
    private static final int SLOT_BYTES = SLOT_LONGS * Long.BYTES + 1;

    private static final int MIN_SLOTS = 16;
    private static final int MAX_LOAD_PERCENT = 80;
    private static final int HASH_BYTES = 32;

    /// The multiplier of Fibonacci hashing (Knuth, TAOCP volume 3, section 6.4).
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private final MessageDigest digest = sha256();
    private final CRC32C crc = new CRC32C();
    private final byte[] hash = new byte[HASH_BYTES];
    private final ByteBuffer words = ByteBuffer.wrap(hash);
    private final Arena arena = Arena.ofShared();

    /// Three longs per slot: two for the hash, then the offset plus one, or 0 if the slot is free.
    private final MemorySegment slots;

    /// Each key sets three bits of one long.
    private final MemorySegment filter;

    private final long slotCount;
    private final long slotMultiplier;
    private final long maxKeys;
    private long keyCount;

    /// @param maxBytes the approximate memory limit
    /// @param neededKeys an upper bound for the number of keys; no memory is taken for more
    /// @param seed a random number, which keeps a producer from choosing keys with adjacent slots
    OffsetMap(long maxBytes, long neededKeys, long seed) {
        long maxSlots = maxBytes / SLOT_BYTES;
        long neededSlots = Math.ceilDiv(Math.min(neededKeys, maxSlots) * 100, MAX_LOAD_PERCENT);
        this.slotCount = Math.max(MIN_SLOTS, Math.min(maxSlots, neededSlots));
        this.slotMultiplier = seed | 1;
        this.maxKeys = slotCount * MAX_LOAD_PERCENT / 100;
        var memory = arena.allocate(slotCount * SLOT_BYTES, Long.BYTES);
        this.slots = memory.asSlice(0, slotCount * SLOT_LONGS * Long.BYTES);
        this.filter = memory.asSlice(slots.byteSize());
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available in this JDK", e);
        }
    }

    /// Sets the latest offset of a key. The offsets of a key must be added in ascending order.
    ///
    /// @return `false`, with the map unchanged, if the key is new and the map is full
    boolean put(ByteBuffer key, long offset) {
        long index = slotOf(key);
        if (offsetAt(index) < 0) {
            if (keyCount == maxKeys) {
                return false;
            }
            keyCount++;
            slots.setAtIndex(JAVA_LONG, index, words.getLong(0));
            slots.setAtIndex(JAVA_LONG, index + 1, words.getLong(Long.BYTES));
            addToFilter(filterHash(key));
        }
        slots.setAtIndex(JAVA_LONG, index + 2, offset + 1);
        return true;
    }

    /// Returns the latest offset of a key, or -1 if it is not in the map.
    long latestOffset(ByteBuffer key) {
        return mayContain(filterHash(key)) ? offsetAt(slotOf(key)) : -1;
    }

    private long offsetAt(long index) {
        return slots.getAtIndex(JAVA_LONG, index + 2) - 1;
    }

    /// Returns the index of the key's slot, or of the free slot that it would use. Leaves the key's
    /// hash in `words`.
    private long slotOf(ByteBuffer key) {
        digest.update(key.duplicate());
        try {
            digest.digest(hash, 0, HASH_BYTES);
        } catch (DigestException e) {
            throw new IllegalStateException("failed to compute the SHA-256 hash of a key", e);
        }
        long high = words.getLong(0);
        long low = words.getLong(Long.BYTES);
        long slot = Math.unsignedMultiplyHigh(high * slotMultiplier, slotCount);
        while (true) {
            long index = slot * SLOT_LONGS;
            if (offsetAt(index) < 0
                    || (slots.getAtIndex(JAVA_LONG, index) == high
                            && slots.getAtIndex(JAVA_LONG, index + 1) == low)) {
                return index;
            }
            slot = slot + 1 == slotCount ? 0 : slot + 1;
        }
    }

    private long filterHash(ByteBuffer key) {
        crc.reset();
        crc.update(key.duplicate());
        return crc.getValue() * GOLDEN_RATIO;
    }

    private void addToFilter(long filterHash) {
        long index = filterIndex(filterHash);
        filter.setAtIndex(
                JAVA_LONG, index, filter.getAtIndex(JAVA_LONG, index) | filterBits(filterHash));
    }

    private boolean mayContain(long filterHash) {
        long bits = filterBits(filterHash);
        return (filter.getAtIndex(JAVA_LONG, filterIndex(filterHash)) & bits) == bits;
    }

    private long filterIndex(long filterHash) {
        return Math.unsignedMultiplyHigh(filterHash, slotCount / Long.BYTES);
    }

    /// Each shift of `1L` uses only the lowest six bits of its distance.
    private static long filterBits(long filterHash) {
        return (1L << filterHash) | (1L << (filterHash >>> 6)) | (1L << (filterHash >>> 12));
    }

    /// Frees the memory. Must be called once.
    @Override
    public void close() {
        arena.close();
    }
}
