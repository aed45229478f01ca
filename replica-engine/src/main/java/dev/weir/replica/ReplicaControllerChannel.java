// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.ReplicaEffect;

/// Sends requests from this node's replicas to the controller, such as ISR changes.
///
/// Responses arrive through
/// [LocalPartition#onIsrResponse][dev.weir.replica.shell.LocalPartition#onIsrResponse] or as a new
/// metadata image. A lost response is harmless, because the replica retries.
///
/// Thread-safe. No method blocks or invokes a callback before it returns.
public interface ReplicaControllerChannel {

    /// Proposes a new ISR, like Kafka's AlterPartition. A retry sends an identical request.
    void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal);

    /// Reports that, after the topic's durability changed to `fsync`, all members have flushed the
    /// records that existed at the time of the change. The result arrives in a metadata image.
    void confirmFsync(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation);

    /// Reports that the partition's leader lacks committed records that this replica has. The
    /// result arrives as a metadata image with a different leader.
    void reportIncompleteLeader(
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report);

    /// A channel that discards all requests.
    ReplicaControllerChannel NONE =
            new ReplicaControllerChannel() {
                @Override
                public void proposeIsr(
                        TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal) {}

                @Override
                public void confirmFsync(
                        TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation) {}

                @Override
                public void reportIncompleteLeader(
                        TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report) {}
            };
}
