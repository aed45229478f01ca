// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;

/// Repairs corrupt batch headers in one segment while its log is open. It applies the same repairs
/// that log recovery applies at startup.
public final class SegmentRepair {

    private SegmentRepair() {}

    /// Restores the header fields whose original values are certain (see [BatchHeaderRepair]).
    /// Reads the whole segment. Durable on return.
    ///
    /// @param epochs the log's leader epoch history
    /// @param durableEndOffset the log's durable end offset
    /// @return whether any header was repaired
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
                                false,
                                indexIntervalBytes));
        BatchHeaderRepair.writeBack(disk, files.log(base), scan.repairedHeaders());
        return !scan.repairedHeaders().isEmpty();
    }
}
