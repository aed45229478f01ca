// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalInt;
import java.util.SortedSet;

/// The plan for one run of the failover benchmark: the partition to write to and the node to fail.
///
/// @param leader the id of the partition's leader before the failure
/// @param node the id of the node to fail
record FailoverBenchPlan(int partition, int leader, int node) {

    /// The role of the node to fail, and the kind of failure.
    enum Victim {
        /// Kills (SIGKILL) a leader that is not the active controller.
        LEADER("leader"),
        /// Kills a leader that is also the active controller.
        LEADER_AND_CONTROLLER("leader+controller"),
        /// Kills a follower of the measured partition.
        FOLLOWER("follower"),
        /// Pauses (SIGSTOP) a leader that is not the active controller, simulating a hang.
        STOP("stop"),
        /// Gracefully shuts down (SIGTERM) a leader that is not the active controller.
        PLANNED("planned");

        private final String label;

        Victim(String label) {
            this.label = label;
        }

        /// Returns the name used on the command line.
        @Override
        public String toString() {
            return label;
        }
    }

    /// The leader and ISR of a candidate partition.
    record PartitionInfo(int partition, OptionalInt leader, SortedSet<Integer> isr) {}

    /// Returns a plan for the first partition that suits `victim`.
    ///
    /// @param controller the active controller's node id
    /// @return null if no partition is suitable
    static @Nullable FailoverBenchPlan choose(
            Victim victim, int controller, List<PartitionInfo> partitions) {
        for (var info : partitions) {
            if (info.leader().isEmpty()) {
                continue;
            }
            var leader = info.leader().getAsInt();
            var isController = leader == controller;
            switch (victim) {
                case LEADER, STOP, PLANNED -> {
                    if (!isController) {
                        return new FailoverBenchPlan(info.partition(), leader, leader);
                    }
                }
                case LEADER_AND_CONTROLLER -> {
                    if (isController) {
                        return new FailoverBenchPlan(info.partition(), leader, leader);
                    }
                }
                case FOLLOWER -> {
                    for (var follower : info.isr()) {
                        if (follower != leader && follower != controller) {
                            return new FailoverBenchPlan(info.partition(), leader, follower);
                        }
                    }
                }
            }
        }
        return null;
    }
}
