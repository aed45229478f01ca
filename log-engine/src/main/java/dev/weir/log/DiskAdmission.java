// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.WritePriority;

/// Decides which logs of a data directory may use the remaining space when its disk is nearly full.
///
/// Implementations are called on any thread, and must not block.
public interface DiskAdmission {

    /// Leaves the decision to the file system.
    DiskAdmission UNLIMITED =
            new DiskAdmission() {
                @Override
                public boolean admitsAppend(
                        TopicIdPartition log, long bytes, WritePriority priority) {
                    return true;
                }

                @Override
                public boolean isNearlyFull() {
                    return false;
                }
            };

    /// Returns whether `bytes` may be appended to a log. If not, the append throws
    /// `LogException.DiskFullException`.
    boolean admitsAppend(TopicIdPartition log, long bytes, WritePriority priority);

    /// Returns whether so little space is free that some appends may be rejected.
    boolean isNearlyFull();
}
