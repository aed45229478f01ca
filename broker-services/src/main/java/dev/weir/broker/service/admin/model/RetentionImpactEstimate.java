// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.model;

/// An estimate of the records and bytes that stricter retention settings would delete. Records are
/// counted as offsets, so the counts are upper bounds for a log that has been compacted.
///
/// The estimate includes expired records whose segment cannot be deleted yet. Otherwise a partition
/// whose records are all in the active segment would appear to lose nothing.
///
/// @param records the records that the next retention check deletes
/// @param bytes the size of their segments on one replica
/// @param expiredRecords further records that are older than the new retention, and are deleted
///   once the rest of their segment is that old too
/// @param compactableRecords further records that become subject to compaction
public record RetentionImpactEstimate(
        long records, long bytes, long expiredRecords, long compactableRecords) {

    /// Nothing is deleted.
    public static final RetentionImpactEstimate NONE = new RetentionImpactEstimate(0, 0, 0, 0);

    RetentionImpactEstimate plus(RetentionImpactEstimate other) {
        return new RetentionImpactEstimate(
                records + other.records,
                bytes + other.bytes,
                expiredRecords + other.expiredRecords,
                compactableRecords + other.compactableRecords);
    }
}
