// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.ReplicaMessage;

/// A replication message together with the partition that it belongs to.
record PartitionMessage(TopicIdPartition partition, ReplicaMessage message) {

    /// Returns the approximate number of bytes that the message holds in memory or in a mapped
    /// segment.
    int sizeBytes() {
        return switch (message) {
            case ReplicaMessage.Push push -> FrameWriter.MESSAGE_BYTES + push.batches().sizeBytes();
            case ReplicaMessage.Reset reset ->
                    FrameWriter.MESSAGE_BYTES
                            + reset.epochHistory().remaining()
                            + reset.producerStates().remaining();
            case ReplicaMessage.OpenSession _,
                    ReplicaMessage.Ack _,
                    ReplicaMessage.Diverged _,
                    ReplicaMessage.Rejected _ ->
                    FrameWriter.MESSAGE_BYTES;
        };
    }

    /// Releases the message's record batches, if it has any.
    void release() {
        if (message instanceof ReplicaMessage.Push push) {
            push.batches().release();
        }
    }
}
