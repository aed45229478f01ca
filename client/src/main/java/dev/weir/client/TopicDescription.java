// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// A topic's partitions, replicas and configuration, from the cluster metadata.
public sealed interface TopicDescription permits Results.TopicDescriptionImpl {

    /// Returns the topic name.
    String name();

    /// Returns the topic ID, as 32 hexadecimal digits.
    String id();

    /// Returns whether the cluster manages the topic for its own use.
    boolean isInternal();

    /// Returns the partitions in ascending order.
    List<Partition> partitions();

    /// Returns the effective value of every configuration key that applies to the topic.
    List<ConfigValue> configs();

    /// Returns the metadata offset that the description reflects.
    long metadataOffset();

    /// The leader, replicas and offsets of one partition.
    sealed interface Partition permits Results.PartitionDescriptionImpl {

        /// Returns the partition index.
        int partition();

        /// Returns the leader's node ID, or empty if the partition has no leader.
        OptionalInt leader();

        /// Returns the leader's `HOST:PORT`, or an empty string if the partition has no leader.
        String leaderAddress();

        /// Returns the leader epoch.
        int leaderEpoch();

        /// Returns the version of the partition's metadata.
        int partitionEpoch();

        /// Returns the node IDs of all replicas, with the preferred leader first.
        List<Integer> replicas();

        /// Returns the node IDs of the in-sync replicas.
        List<Integer> isr();

        /// Returns the node IDs of the eligible leader replicas (KIP-966), which can be elected
        /// when no in-sync replica is available.
        List<Integer> elr();

        /// Returns the node IDs of replicas that lost unflushed data in a restart. While the ISR
        /// and ELR are empty, no leader is elected until all of them are back.
        List<Integer> recovering();

        /// Returns the first retained offset, inclusive; empty if the leader did not respond.
        OptionalLong logStartOffset();

        /// Returns the end of the committed records, exclusive; empty if the leader did not
        /// respond.
        OptionalLong highWatermark();

        /// Returns the replicas that a reassignment leads to; empty if there is none.
        List<Integer> targetReplicas();

        /// Returns the entries of `replicas` that a running reassignment has added.
        List<Integer> addedReplicas();

        /// Returns the replication factor, which a reassignment changes only when it completes.
        default int replicationFactor() {
            return replicas().size() - addedReplicas().size();
        }

        /// Returns whether a reassignment is queued or running.
        default boolean isReassigning() {
            return !targetReplicas().isEmpty();
        }
    }
}
