// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The result or preview of [Admin#salvagePartition], which rebuilds a partition's log from the
/// records that its replicas still have.
public sealed interface SalvageResult permits Results.SalvageResultImpl {

    /// Returns the replica that rebuilds its log and becomes the leader.
    int nodeId();

    /// Returns the first offset of the rebuilt log, inclusive.
    long logStartOffset();

    /// Returns the offset that the next produced record gets.
    long nextOffset();

    /// Returns the offset ranges that no available replica has, in ascending order.
    List<Range> lost();

    /// Returns how many offsets just below `nextOffset` stay unused; nonzero if the newest records
    /// are lost, because the last of them might not be in any checkpoint.
    long skippedOffsets();

    /// Returns the replicas whose files could not be read.
    List<Integer> unavailableNodes();

    /// Whether a salvage is only previewed or carried out.
    enum Mode {
        /// Reports the expected result without changing anything.
        PREVIEW,
        /// Salvages the partition if all of its replicas are available.
        EXECUTE,
        /// Salvages the partition even if replicas are unavailable. Records that only those
        /// replicas have are lost.
        EXECUTE_IGNORING_UNAVAILABLE
    }

    /// A range of offsets.
    sealed interface Range permits Results.RangeImpl {

        /// Returns the first offset, inclusive.
        long startOffset();

        /// Returns the end offset, exclusive.
        long endOffset();
    }
}
