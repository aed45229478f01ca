// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// How partitions are spread over members. See [TargetAssignmentBuilder].
public enum AssignmentStrategy {
    /// Even, and of those the assignment that moves least.
    STICKY(1),
    /// Even, topic after topic, whatever was before.
    UNIFORM(2),
    /// Neighbouring partitions of each topic together.
    RANGE(3),
    /// Like `STICKY`; of equally loaded members one in a rack that has a replica.
    RACK(4);

    private final int number;

    AssignmentStrategy(int number) {
        this.number = number;
    }

    /// Its number in `weir.v1.Assignor` and in what is written down.
    public int number() {
        return number;
    }

    /// The assignor with this number; `STICKY` for one that this version does not know.
    public static AssignmentStrategy of(int number) {
        for (var assignor : values()) {
            if (assignor.number == number) {
                return assignor;
            }
        }
        return STICKY;
    }
}
