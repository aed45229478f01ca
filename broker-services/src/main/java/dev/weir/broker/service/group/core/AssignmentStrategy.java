// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.StableConstants;

/// The server-side strategies for assigning partitions to the members of a consumer group.
/// [TargetAssignmentBuilder] implements them.
@StableConstants
public enum AssignmentStrategy {
    /// Balances the partitions while moving as few as possible.
    STICKY(1),
    /// Balances the partitions topic by topic, ignoring the previous assignment.
    UNIFORM(2),
    /// Gives each member a contiguous range of each topic's partitions.
    RANGE(3),
    /// Like `STICKY`, but prefers a member in a rack that has a replica of the partition, as far as
    /// the balance allows.
    RACK(4);

    private final int number;

    AssignmentStrategy(int number) {
        this.number = number;
    }

    /// Returns the strategy's number in `weir.v1.Assignor` and in persisted records.
    public int number() {
        return number;
    }

    /// Returns the strategy with this number, or `STICKY` if the number is unknown.
    public static AssignmentStrategy of(int number) {
        for (var assignor : values()) {
            if (assignor.number == number) {
                return assignor;
            }
        }
        return STICKY;
    }
}
