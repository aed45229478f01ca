// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// One gRPC message on a replication stream, which bundles the messages of several partitions. An
/// empty frame is a heartbeat.
///
/// @param hello the handshake; set only in the first frame of each direction
/// @param messages the partitions' messages, in send order
/// @param heldBytes the size of the buffer that backs a received frame; 0 for an outgoing frame
/// @param isReceiving set only by a follower, while it is slowly receiving a single frame
record ReplicationFrame(
        @Nullable ReplicationHandshake hello,
        List<PartitionMessage> messages,
        int heldBytes,
        boolean isReceiving) {

    /// Reports a slow transfer to the leader.
    static final ReplicationFrame RECEIVING = new ReplicationFrame(null, List.of(), 0, true);

    static ReplicationFrame of(ReplicationHandshake hello) {
        return new ReplicationFrame(hello, List.of(), 0, false);
    }

    static ReplicationFrame of(List<PartitionMessage> messages) {
        return new ReplicationFrame(null, messages, 0, false);
    }

    /// Releases the record batches of all messages.
    void release() {
        messages.forEach(PartitionMessage::release);
    }
}
