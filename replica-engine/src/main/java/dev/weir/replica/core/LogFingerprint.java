// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// The checksums of two batches, with which replicas check that they have the same records in a
/// leader epoch.
///
/// Normally, equal epochs and offsets imply equal records. After `weir recover-quorum` they may
/// not, because the lost quorum and the recovered quorum may both have assigned the same epoch (ADR
/// 0045).
///
/// Each value has the checksum of the header fields that compaction preserves in its high 32 bits,
/// and that of the records in its low 32 bits. Both halves are 0 if the log lacks the batch. The
/// low half is also 0 if compaction may have removed some of the batch's records.
///
/// @param firstBatch the checksums of the first batch of the epoch, which compaction never removes
/// @param lastBatch the checksums of the batch at which the follower's log ends, which retention
///   removes last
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
    boolean differsFrom(LogFingerprint other) {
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
