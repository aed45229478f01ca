// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.UUID;

/// Identifies the partition, data directory and base offset to which a segment file belongs.
/// Batches do not name their partition, so this is stored in the segment's sidecar file to detect
/// misplaced files.
///
/// @param directoryId the ID of the data directory in which the segment was written
/// @param nonce a random number that distinguishes successive segments with the same base offset
/// @param baseOffset the lowest offset that the segment can contain
public record SegmentIdentity(
        UUID topicId, int partition, UUID directoryId, long nonce, long baseOffset) {

    /// Returns whether both identities are equal apart from their nonces.
    public boolean isSameLocation(SegmentIdentity other) {
        return topicId.equals(other.topicId)
                && partition == other.partition
                && directoryId.equals(other.directoryId)
                && baseOffset == other.baseOffset;
    }
}
