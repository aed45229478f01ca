// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

/// One node in the reassignment planner's working model ([ReplicaLayout]), with the load of the
/// replicas that are currently planned for it. Not thread-safe.
final class LayoutNode {
    private final int id;
    private final int rack;
    private final boolean isActive;
    private final boolean isAssignable;
    private final long availableBytes;
    private final int[] topicReplicas;
    private final int[] topicLeaders;
    private int replicas;
    private int leaders;
    private long bytes;
    private long incomingBytes;

    /// @param rack a number that is equal for the nodes of one rack
    /// @param availableBytes the disk space for new replicas
    /// @param topics the number of topics in the layout
    LayoutNode(
            int id,
            int rack,
            boolean isActive,
            boolean isAssignable,
            long availableBytes,
            int topics) {
        this.id = id;
        this.rack = rack;
        this.isActive = isActive;
        this.isAssignable = isAssignable;
        this.availableBytes = availableBytes;
        topicReplicas = new int[topics];
        topicLeaders = new int[topics];
    }

    int id() {
        return id;
    }

    int rack() {
        return rack;
    }

    /// Returns whether the node has a working directory and is not leaving. It may be down.
    boolean isAssignable() {
        return isAssignable;
    }

    /// Returns whether the node can receive a replica right now.
    boolean isEligible() {
        return isActive && isAssignable;
    }

    int replicas() {
        return replicas;
    }

    int replicas(int topic) {
        return topicReplicas[topic];
    }

    int leaders() {
        return leaders;
    }

    int leaders(int topic) {
        return topicLeaders[topic];
    }

    long bytes() {
        return bytes;
    }

    boolean hasSpaceFor(LayoutPartition partition) {
        return !partition.isNewOn(this) || incomingBytes + partition.sizeBytes() <= availableBytes;
    }

    /// Counts one replica of the partition.
    ///
    /// @param sign 1 to add the replica, -1 to remove it
    void count(LayoutPartition partition, boolean isLeader, int sign) {
        replicas += sign;
        topicReplicas[partition.topic()] += sign;
        bytes += sign * partition.sizeBytes();
        if (partition.isNewOn(this)) {
            incomingBytes += sign * partition.sizeBytes();
        }
        if (isLeader) {
            leaders += sign;
            topicLeaders[partition.topic()] += sign;
        }
    }
}
