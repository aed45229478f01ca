// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.record.Record;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/// Verifies that compaction explains the differences between Kafka's and Weir's copies of a
/// migrated partition. A record may be missing from one copy only if it is a tombstone or a later
/// record has the same key.
///
/// The source and the target compact independently, so each may lack records that the other still
/// has. Not thread-safe.
final class CompactionGapVerifier {

    /// The maximum number of tracked keys. Each takes about 80 bytes.
    private static final int MAX_KEYS = 1_000_000;

    private static final long FNV_BASIS = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /// The offset of the newest record that this side lacks, by key hash.
    private final Map<Long, Long> missingOffsets = new HashMap<>();

    private long unverified;

    /// Notes a record that only the other side has.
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

    /// Notes a record that this side has, which explains any earlier missing record with the same
    /// key.
    void onPresent(Record record) {
        if (!missingOffsets.isEmpty() && record.key() != null) {
            missingOffsets.remove(hash(record.key()));
        }
    }

    /// Returns the lowest offset, at or after `startOffset`, of a missing record that compaction
    /// does not explain. Empty if there is none.
    OptionalLong firstMissing(long startOffset) {
        return missingOffsets.values().stream()
                .mapToLong(Long::longValue)
                .filter(offset -> offset >= startOffset)
                .min();
    }

    /// Returns the number of missing records that were not checked because [#MAX_KEYS] was reached.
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
