// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.replica.core.replication.ReplicationLane;

import java.util.UUID;

/// The first message in each direction of a replication stream, which identifies the sending node.
sealed interface ReplicationHandshake {

    /// The replication protocol version that this build implements.
    int PROTOCOL_VERSION = 1;

    /// The follower's request, which identifies the follower and the node that it expects to reach.
    record OfFollower(
            int protocolVersion,
            UUID clusterId,
            int nodeId,
            UUID incarnation,
            ReplicationLane lane,
            int toNodeId)
            implements ReplicationHandshake {}

    /// The leader's response.
    record OfLeader(int nodeId, UUID incarnation) implements ReplicationHandshake {}
}
