// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// The newest offset of each key, in bounded memory.
///
/// A key is known by 128 bits of its SHA-256: nobody can make a key that takes another's place.
///
/// **Threading:** one thread.
final class OffsetMap {

    private static final int SLOT_LONGS = 3;
    private static final int SLOT_BYTES = SLOT_LONGS * Long.BYTES;
    private static final int MIN_SLOTS = 16;
    private static final int HASH_BYTES = 32;

    private final MessageDigest digest;
    private final byte[] hash = new byte[HASH_BYTES];
    private final ByteBuffer words = ByteBuffer.wrap(hash);

    /// Two words of the hash, and the offset plus one; 0: a free slot.
    private final long[] slots;

    private final int mask;
    private final int maxKeys;
    private int keyCount;

    /// @param bytes of memory, about
    OffsetMap(int bytes) {
        var count = Integer.highestOneBit(Math.max(MIN_SLOTS, bytes / SLOT_BYTES));
        this.slots = new long[count * SLOT_LONGS];
        this.mask = count - 1;
        this.maxKeys = count / 4 * 3;
        try {
            this.digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has it", e);
        }
    }

    /// Notes a record. Offsets of a key come in order.
    ///
    /// @return `false` if there is no room for another key: nothing was noted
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

    /// The newest offset of a key; -1 for one that was not noted.
    long latestOffset(ByteBuffer key) {
        return slots[slotOf(key) + 2] - 1;
    }

    /// The key's slot, or the free one where it would be. Its hash is in `words` afterwards.
    private int slotOf(ByteBuffer key) {
        digest.update(key.duplicate());
        try {
            digest.digest(hash, 0, HASH_BYTES);
        } catch (DigestException e) {
            throw new IllegalStateException("the buffer is as long as the hash", e);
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
