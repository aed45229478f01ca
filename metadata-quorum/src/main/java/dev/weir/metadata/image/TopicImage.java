// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.record.PartitionState;

import org.pcollections.PVector;

import java.util.UUID;

/// A topic's id, name and partition states in the cluster metadata. Immutable.
///
/// @param topicId a random id that is never reused
/// @param partitions the partition states, indexed by partition number
/// @param owner pays for the topic's replicas
public record TopicImage(
        UUID topicId, String name, PVector<PartitionState> partitions, ResourceOwner owner) {

    TopicImage withPartitions(PVector<PartitionState> next) {
        return new TopicImage(topicId, name, next, owner);
    }

    /// Returns the number of this topic's replicas on a node, counting reassignments as complete.
    public int replicaCountOn(int nodeId) {
        int count = 0;
        for (var partition : partitions) {
            count += partition.finalReplicas().contains(nodeId) ? 1 : 0;
        }
        return count;
    }

    /// Returns the owner whose share this topic uses. All topics that no user has created share
    /// that of [ResourceOwner#UNKNOWN].
    public ResourceOwner payer() {
        return payerFor(owner);
    }

    /// Returns the [#payer] of a topic with this owner.
    public static ResourceOwner payerFor(ResourceOwner owner) {
        return owner.kind() == ResourceOwner.Kind.USER ? owner : ResourceOwner.UNKNOWN;
    }
}
