// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// One message of a stream: what several partitions have to say at the moment. An empty one says
/// only that its sender lives.
///
/// @param hello in the first one of a direction, and no other
/// @param messages in order
/// @param heldBytes memory that its bytes stand in, in bytes; 0 for one that is to be sent
/// @param isReceiving from a follower only: it is in the middle of a slow transfer of one frame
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

    /// Gives back what its messages hold.
    void release() {
        messages.forEach(PartitionMessage::release);
    }
}
