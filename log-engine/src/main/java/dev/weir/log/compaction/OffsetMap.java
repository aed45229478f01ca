// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// A fixed-size hash table from record keys to their latest offsets, used by log compaction like
/// Kafka's `SkimpyOffsetMap`.
///
/// Keys are stored as 128 bits of their SHA-256 hash, so that a producer cannot craft a key that
/// displaces another.
///
/// Not thread-safe.
final class OffsetMap {

    private static final int SLOT_LONGS = 3;
    private static final int SLOT_BYTES = SLOT_LONGS * Long.BYTES;
    private static final int MIN_SLOTS = 16;
    private static final int HASH_BYTES = 32;

    private final MessageDigest digest;
    private final byte[] hash = new byte[HASH_BYTES];
    private final ByteBuffer words = ByteBuffer.wrap(hash);

    /// Three longs per slot: two for the hash, then the offset plus one, or 0 if the slot is free.
    private final long[] slots;

    private final int mask;
    private final int maxKeys;
    private int keyCount;

    /// @param bytes the approximate memory limit
    OffsetMap(int bytes) {
        var count = Integer.highestOneBit(Math.max(MIN_SLOTS, bytes / SLOT_BYTES));
        this.slots = new long[count * SLOT_LONGS];
        this.mask = count - 1;
        this.maxKeys = count / 4 * 3;
        try {
            this.digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available in this JDK", e);
        }
    }

    /// Sets the latest offset of a key. The offsets of a key must be added in ascending order.
    ///
    /// @return `false`, with the map unchanged, if the key is new and the map is full
    boolean put(ByteBuffer key, long offset) {
        var index = slotOf(key);
        if (slots[index + 2] == 0) {
            if (keyCount == maxKeys) {
                return false;
            }
            keyCount++;
            slots[index] = words.getLong(0);
            slots[index + 1] = words.getLong(Long.BYTES);
        }
        slots[index + 2] = offset + 1;
        return true;
    }

    /// Returns the latest offset of a key, or -1 if it is not in the map.
    long latestOffset(ByteBuffer key) {
        return slots[slotOf(key) + 2] - 1;
    }

    /// Returns the index of the key's slot, or of the free slot that it would use. Leaves the key's
    /// hash in `words`.
    private int slotOf(ByteBuffer key) {
        digest.update(key.duplicate());
        try {
            digest.digest(hash, 0, HASH_BYTES);
        } catch (DigestException e) {
            throw new IllegalStateException("failed to compute the SHA-256 hash of a key", e);
        }
        var high = words.getLong(0);
        var low = words.getLong(Long.BYTES);
        for (var slot = (int) high & mask; ; slot = slot + 1 & mask) {
            var index = slot * SLOT_LONGS;
            if (slots[index + 2] == 0 || (slots[index] == high && slots[index + 1] == low)) {
                return index;
            }
        }
    }
}
