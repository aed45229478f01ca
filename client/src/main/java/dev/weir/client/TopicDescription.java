// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// A topic's partitions, replicas and configuration, from the cluster metadata.
///
/// @param name the topic name
/// @param id the topic ID, as 32 hexadecimal digits
/// @param isInternal whether the cluster manages the topic for its own use
/// @param partitions the partitions in ascending order
/// @param configs the effective value of every configuration key that applies to the topic
/// @param metadataOffset the metadata offset that the description reflects
public record TopicDescription(
        String name,
        String id,
        boolean isInternal,
        List<Partition> partitions,
        List<ConfigValue> configs,
        long metadataOffset) {

    /// The leader, replicas and offsets of one partition.
    ///
    /// @param partition the partition index
    /// @param leader the leader's node ID, or empty if the partition has no leader
    /// @param leaderAddress the leader's `HOST:PORT`, or an empty string if the partition has no
    ///   leader
    /// @param leaderEpoch the leader epoch
    /// @param partitionEpoch the version of the partition's metadata
    /// @param replicas the node IDs of all replicas, with the preferred leader first
    /// @param isr the node IDs of the in-sync replicas
    /// @param elr the node IDs of the eligible leader replicas (KIP-966), which can be elected when
    ///   no in-sync replica is available
    /// @param recovering the node IDs of replicas that lost unflushed data in a restart. While the
    ///   ISR and ELR are empty, no leader is elected until all of them are back.
    /// @param logStartOffset the first retained offset, inclusive; empty if the leader did not
    ///   respond
    /// @param highWatermark the end of the committed records, exclusive; empty if the leader did
    ///   not respond
    /// @param targetReplicas the replicas that a reassignment leads to; empty if there is none
    /// @param addedReplicas the entries of `replicas` that a running reassignment has added
    public record Partition(
            int partition,
            OptionalInt leader,
            String leaderAddress,
            int leaderEpoch,
            int partitionEpoch,
            List<Integer> replicas,
            List<Integer> isr,
            List<Integer> elr,
            List<Integer> recovering,
            OptionalLong logStartOffset,
            OptionalLong highWatermark,
            List<Integer> targetReplicas,
            List<Integer> addedReplicas) {

        /// Returns the replication factor, which a reassignment changes only when it completes.
        public int replicationFactor() {
            return replicas.size() - addedReplicas.size();
        }

        /// Returns whether a reassignment is queued or running.
        public boolean isReassigning() {
            return !targetReplicas.isEmpty();
        }
    }
}
