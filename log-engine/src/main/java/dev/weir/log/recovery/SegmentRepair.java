// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;

/// Mends what the disk has changed in a segment that is in use, as an opening would.
public final class SegmentRepair {

    private SegmentRepair() {}

    /// Gives batches back what they began with, where that is certain. Reads the whole segment;
    /// durable on return.
    ///
    /// @param epochs of the log
    /// @param durableEndOffset of the log
    /// @return whether anything was changed
    public static boolean repair(
            PartitionFiles files,
            LogSegment segment,
            LeaderEpochHistory epochs,
            long durableEndOffset,
            int indexIntervalBytes) {
        var disk = files.context().disk();
        long base = segment.baseOffset();
        var scan =
                SegmentRecoveryScanner.scan(
                        disk,
                        new SegmentRecoveryScanner.Request(
                                files.log(base),
                                files.sidecar(base),
                                segment.identity(),
                                Long.MAX_VALUE,
                                durableEndOffset,
                                epochs,
                                epochs,
                                true,
                                indexIntervalBytes));
        BatchHeaderRepair.writeBack(disk, files.log(base), scan.repairedHeaders());
        return !scan.repairedHeaders().isEmpty();
    }
}
