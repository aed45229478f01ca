// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

/// Checksums with which a leader and a follower verify that they have the same records in a leader
/// epoch. Two batches serve as samples: the first batch of the epoch, and the follower's last
/// batch.
///
/// Normally, records with the same epoch and offset are identical. However, a metadata quorum that
/// was rebuilt with `weir recover-quorum` may assign an epoch that the lost quorum had already
/// used. Two leaders may then have written different records in the same epoch (ADR 0045).
///
/// A follower that opens a session after a recovery sends the checksums for its last epoch. If the
/// leader's batches differ, the leader responds with `Diverged`. The follower then truncates all
/// records of that epoch, and repeats the comparison with the previous epoch.
///
/// Each `long` holds two checksums of one batch, or is 0 if the log lacks the batch:
///
/// - The high 32 bits cover the header fields that compaction preserves.
/// - The low 32 bits cover the records. They are 0 if compaction may have removed some records.
///
/// The samples miss a reused epoch if each of the two batches is equal in both histories, is
/// corrupt, or has been removed from one of the logs.
///
/// @param firstBatch the checksums of the epoch's first batch, chosen because compaction never
///   removes it
/// @param lastBatch the checksums of the follower's last batch, chosen because retention deletes
///   older batches first
public record LogFingerprint(long firstBatch, long lastBatch) {

    /// The value for a batch that a log lacks.
    public static final long NO_BATCH = 0;

    /// The fingerprint that differs from no other.
    public static final LogFingerprint NONE = new LogFingerprint(NO_BATCH, NO_BATCH);

    /// Returns the value for one batch.
    ///
    /// @param recordsChecksum 0 if unknown
    public static long ofBatch(int headerChecksum, int recordsChecksum) {
        return ((long) headerChecksum << Integer.SIZE) | Integer.toUnsignedLong(recordsChecksum);
    }

    /// Returns whether a checksum that both fingerprints have proves that the logs differ.
    public boolean differsFrom(LogFingerprint other) {
        return batchesDiffer(firstBatch, other.firstBatch)
                || batchesDiffer(lastBatch, other.lastBatch);
    }

    private static boolean batchesDiffer(long one, long other) {
        return checksumsDiffer((int) (one >>> Integer.SIZE), (int) (other >>> Integer.SIZE))
                || checksumsDiffer((int) one, (int) other);
    }

    private static boolean checksumsDiffer(int one, int other) {
        return one != 0 && other != 0 && one != other;
    }
}
