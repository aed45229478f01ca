// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.replica.Partition;

import org.apache.kafka.common.protocol.Errors;

/// Compares the leader epoch that a request names with the replica's. Kafka's clients want to hear
/// whether it is they that are behind, or the node.
final class LeaderEpochValidator {

    private static final int NO_EPOCH = -1;

    private LeaderEpochValidator() {}

    /// @param epoch the leader epoch that the client knows, or -1 if it sent none
    /// @param allowsFollower whether a replica that follows may answer
    /// @return `NONE` if this replica may answer
    static Errors check(Partition replica, int epoch, boolean allowsFollower) {
        var status = replica.status();
        if (epoch != NO_EPOCH && epoch < status.leaderEpoch()) {
            return Errors.FENCED_LEADER_EPOCH;
        }
        if (epoch != NO_EPOCH && epoch > status.leaderEpoch()) {
            return Errors.UNKNOWN_LEADER_EPOCH;
        }
        return status.leading() || allowsFollower ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER;
    }
}
