// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.retention;

/// Selects the retention policy of a log, and the records that it may delete.
///
/// Once a partition has records in remote storage, its local log keeps every record that has not
/// been uploaded. The two tiers therefore never have a gap between them. Uploaded records follow
/// the local retention, once the leader has found their manifest in the store.
///
/// @param usesLocalRetention whether the local retention applies, and not the total retention
/// @param deletedEndOffset the exclusive end of the records that may be deleted at any age
/// @param limitOffset the records at and above this offset are kept
public record RetentionScope(boolean usesLocalRetention, long deletedEndOffset, long limitOffset) {

    /// Returns the scope of a partition that has no records in remote storage.
    public static RetentionScope untiered(long deletedEndOffset) {
        return new RetentionScope(false, deletedEndOffset, Long.MAX_VALUE);
    }

    /// Returns whether a segment's largest timestamp determines its age. If not, the time of the
    /// append does. A timestamp in the future must not keep uploaded records on the disk.
    public boolean usesTimestamp(long maxTimestampMs, long nowMs) {
        return maxTimestampMs >= 0 && !(usesLocalRetention && maxTimestampMs > nowMs);
    }
}
