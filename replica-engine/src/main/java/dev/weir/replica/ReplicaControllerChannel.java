// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.ReplicaEffect;

/// The way from this node's replicas to the controller. Answers come through
/// [LocalPartition#isrAnswered][dev.weir.replica.shell.LocalPartition#onIsrResponse] and with the
/// image; one that never comes does no harm, because the partition asks again.
///
/// **Threading:** any thread; nothing here blocks or calls back before it has returned.
public interface ReplicaControllerChannel {

    /// Proposes an in-sync set (AlterPartition). A retry repeats the same bytes.
    void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal);

    /// Reports that all members hold durably what a change to `fsync` found. The image answers.
    void confirmFsync(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation);

    /// Reports that a partition's leader lacks committed records that the replica here has. The
    /// image answers, with another leader.
    void reportIncompleteLeader(
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report);

    /// Loses everything.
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
