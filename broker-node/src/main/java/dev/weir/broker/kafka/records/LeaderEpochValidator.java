// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.replica.Partition;

import org.apache.kafka.common.protocol.Errors;

/// Compares the leader epoch in a request with the replica's (KIP-320). The error code shows which
/// side is stale: `FENCED_LEADER_EPOCH` for the client, `UNKNOWN_LEADER_EPOCH` for the node.
final class LeaderEpochValidator {

    private static final int NO_EPOCH = -1;

    private LeaderEpochValidator() {}

    /// Checks the leader epoch and the replica's role.
    ///
    /// @param epoch the leader epoch that the client sent, or -1 if it sent none
    /// @param allowsFollower whether a follower may serve the request
    /// @return `NONE` if this replica may serve the request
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
