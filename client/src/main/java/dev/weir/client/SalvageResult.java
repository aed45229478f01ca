// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.SalvagePartitionResponse;

import java.util.List;

/// The result or preview of [Admin#salvagePartition].
///
/// @param nodeId the replica that rebuilds its log and becomes the leader
/// @param nextOffset the offset that the next record gets
/// @param lost the offsets that no available replica has, ascending
/// @param skippedOffsets how many offsets just below `nextOffset` stay unused; not 0 if the newest
///   records are lost, because the last of them may be in no checkpoint
/// @param unavailableNodes the replicas whose files could not be read
public record SalvageResult(
        int nodeId,
        long logStartOffset,
        long nextOffset,
        List<Range> lost,
        long skippedOffsets,
        List<Integer> unavailableNodes) {

    /// The changes that a call may make.
    public enum Mode {
        /// Changes nothing.
        PREVIEW,
        /// Salvages the partition if all of its replicas are available.
        EXECUTE,
        /// Salvages the partition, and gives up the records that only unavailable replicas have.
        EXECUTE_IGNORING_UNAVAILABLE
    }

    /// A range of offsets.
    ///
    /// @param startOffset inclusive
    /// @param endOffset exclusive
    public record Range(long startOffset, long endOffset) {}

    static SalvageResult of(SalvagePartitionResponse response) {
        return new SalvageResult(
                response.getNodeId(),
                response.getLogStartOffset(),
                response.getNextOffset(),
                response.getLostList().stream()
                        .map(range -> new Range(range.getStartOffset(), range.getEndOffset()))
                        .toList(),
                response.getSkippedOffsets(),
                List.copyOf(response.getUnavailableNodesList()));
    }
}
