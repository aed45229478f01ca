// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import java.util.HashMap;
import java.util.UUID;

/// Distinguishes log compaction from data loss when a newer backup of a partition lacks records
/// that an older backup has.
///
/// For each key, the check finds the last record in the older backup. Nothing was lost if the newer
/// backup has that record, or a later record with the same key. A key whose last record is a
/// tombstone may also be absent altogether.
///
/// If the leader has changed and the older backup is older than `delete.retention.ms`, a deleted
/// key cannot be told from a lost one, so the older backup is kept as a former version. More
/// frequent runs avoid this.
///
/// The check holds a bounded number of keys in memory, and reads the segment files several times if
/// the keys do not all fit. Not thread-safe.
final class CompactionCheck {
    private static final int MAX_KEYS_PER_PASS = 100_000;
    private static final int MAX_PASSES = 256;

    private final BackupDirectory directory;

    private record Latest(long offset, boolean isRequired) {}

    private interface KeyVisitor {
        /// Returns `false` to stop reading.
        boolean visit(long keyHash, long offset, boolean isTombstone);
    }

    private enum Outcome {
        KEPT,
        LOST,
        TOO_MANY_KEYS
    }

    CompactionCheck(BackupDirectory directory) {
        this.directory = directory;
    }

    /// Returns whether `next` has, for every key of `old`, its last record or a later one. A key
    /// that ends with a tombstone may be absent. Returns `false` if the copies cannot be compared.
    boolean keepsEveryKey(PartitionBackup old, PartitionBackup next) {
        try {
            for (int passes = 1; passes <= MAX_PASSES; passes *= 4) {
                var outcome = Outcome.KEPT;
                for (int pass = 0; pass < passes && outcome == Outcome.KEPT; pass++) {
                    outcome = compare(old, next, pass, passes);
                }
                if (outcome != Outcome.TOO_MANY_KEYS) {
                    return outcome == Outcome.KEPT;
                }
            }
            return false;
        } catch (BackupException | RecordFormatException _) {
            return false;
        }
    }

    private Outcome compare(PartitionBackup old, PartitionBackup next, int pass, int passes) {
        var keys = new HashMap<Long, Latest>();
        long startOffset = Math.max(old.logStartOffset(), next.logStartOffset());
        forEachKey(
                old,
                (key, offset, isTombstone) -> {
                    if (offset >= startOffset && Math.floorMod(key, passes) == pass) {
                        keys.put(key, new Latest(offset, !isTombstone));
                    }
                    return keys.size() <= MAX_KEYS_PER_PASS;
                });
        if (keys.size() > MAX_KEYS_PER_PASS) {
            return Outcome.TOO_MANY_KEYS;
        }
        forEachKey(
                next,
                (key, offset, _) -> {
                    var latest = keys.get(key);
                    if (latest != null) {
                        // An older value must be followed by the tombstone that deletes it.
                        keys.put(key, new Latest(latest.offset, offset < latest.offset));
                    }
                    return true;
                });
        return keys.values().stream().anyMatch(Latest::isRequired) ? Outcome.LOST : Outcome.KEPT;
    }

    private void forEachKey(PartitionBackup partition, KeyVisitor visitor) {
        try (var batches = new BackupBatchReader(directory, partition.segments())) {
            for (var batch = batches.next(); batch != null; batch = batches.next()) {
                if (batch.isControl() || batch.recordCount() == 0) {
                    continue;
                }
                try (var records = RecordReader.open(batch)) {
                    while (records.hasNext()) {
                        var record = records.next();
                        var key = record.keyBytes();
                        // No later record replaces one without a key.
                        long hash = key == null ? record.offset() : hash(key);
                        if (!visitor.visit(hash, record.offset(), record.value() == null)) {
                            return;
                        }
                    }
                }
            }
        }
    }

    private static long hash(byte[] key) {
        var digest = UUID.nameUUIDFromBytes(key);
        return digest.getMostSignificantBits() ^ digest.getLeastSignificantBits();
    }
}
