// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.SalvagePartitionResponse;

import java.util.List;

/// The result or preview of [Admin#salvagePartition], which rebuilds a partition's log from the
/// records that its replicas still have.
///
/// @param nodeId the replica that rebuilds its log and becomes the leader
/// @param logStartOffset the first offset of the rebuilt log, inclusive
/// @param nextOffset the offset that the next produced record gets
/// @param lost the offset ranges that no available replica has, in ascending order
/// @param skippedOffsets how many offsets just below `nextOffset` stay unused; nonzero if the
///   newest records are lost, because the last of them might not be in any checkpoint
/// @param unavailableNodes the replicas whose files could not be read
public record SalvageResult(
        int nodeId,
        long logStartOffset,
        long nextOffset,
        List<Range> lost,
        long skippedOffsets,
        List<Integer> unavailableNodes) {

    /// Whether a salvage is only previewed or carried out.
    public enum Mode {
        /// Reports the expected result without changing anything.
        PREVIEW,
        /// Salvages the partition if all of its replicas are available.
        EXECUTE,
        /// Salvages the partition even if replicas are unavailable. Records that only those
        /// replicas have are lost.
        EXECUTE_IGNORING_UNAVAILABLE
    }

    /// A range of offsets.
    ///
    /// @param startOffset the first offset, inclusive
    /// @param endOffset the end offset, exclusive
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
