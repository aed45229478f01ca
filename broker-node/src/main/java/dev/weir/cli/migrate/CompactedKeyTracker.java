// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.record.Record;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/// Judges one side's gaps in a compacted topic: a record may be missing if a later one of its key
/// is there, or if it only says that the key is deleted.
///
/// Both sides compact by themselves, each when it gets to it, so neither has all that the other
/// has. One thread.
final class CompactedKeyTracker {

    /// Keys that are remembered; about 80 bytes each.
    private static final int MAX_KEYS = 1_000_000;

    private static final long FNV_BASIS = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /// Offset of the newest record that this side lacks, by the hash of its key.
    private final Map<Long, Long> missingOffsets = new HashMap<>();

    private long unverified;

    /// The other side has a record, and this one does not.
    void onMissing(Record record, ByteBuffer key) {
        long hash = hash(key);
        if (record.value() == null) {
            missingOffsets.remove(hash);
        } else if (missingOffsets.size() < MAX_KEYS || missingOffsets.containsKey(hash)) {
            missingOffsets.put(hash, record.offset());
        } else {
            unverified++;
        }
    }

    /// This side has a record.
    void onPresent(Record record) {
        if (!missingOffsets.isEmpty() && record.key() != null) {
            missingOffsets.remove(hash(record.key()));
        }
    }

    /// The first record that is missing for no reason, of those from an offset on; empty if all is
    /// well.
    OptionalLong firstMissing(long startOffset) {
        return missingOffsets.values().stream()
                .mapToLong(Long::longValue)
                .filter(offset -> offset >= startOffset)
                .min();
    }

    /// Missing records that were too many to be judged.
    long unverified() {
        return unverified;
    }

    private static long hash(ByteBuffer key) {
        long hash = FNV_BASIS;
        for (int i = key.position(); i < key.limit(); i++) {
            hash = (hash ^ (key.get(i) & 0xff)) * FNV_PRIME;
        }
        return hash;
    }
}
