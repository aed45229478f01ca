// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A plan for a partition reassignment: the new replicas of each partition, the estimated duration,
/// and the effect on each node. Immutable.
///
/// @param partitions the partitions whose target replicas the plan changes, sorted by topic name
///   and number
/// @param minDurationMs the estimated duration if data is copied at the full rate that the
///   replication throttle allows, and producers write nothing
/// @param maxDurationMs the estimated duration if producers keep writing at their current rates;
///   empty if the partitions that wait to be moved grow much faster than they can be copied
/// @param nodes the effect on each registered node, sorted by node id
/// @param withoutSpace the partitions that were left out of the plan for lack of disk space, each
///   with a message that gives the cause and the remedy
public record PlacementPlan(
        List<PartitionChange> partitions,
        long minDurationMs,
        OptionalLong maxDurationMs,
        List<NodeChange> nodes,
        List<String> warnings,
        SortedMap<TopicIdPartition, String> withoutSpace) {
    /// The plan of a request that needed no planning.
    public static final PlacementPlan EMPTY =
            new PlacementPlan(
                    List.of(), 0, OptionalLong.of(0), List.of(), List.of(), new TreeMap<>());

    public PlacementPlan {
        partitions = List.copyOf(partitions);
        nodes = List.copyOf(nodes);
        warnings = List.copyOf(warnings);
        withoutSpace = Collections.unmodifiableSortedMap(new TreeMap<>(withoutSpace));
    }

    /// The new target of one partition.
    ///
    /// @param topic empty if the topic is hidden from the caller
    /// @param replicas the original replicas
    /// @param copyBytes the bytes that remain to be copied, over all new replicas
    /// @param isSizeKnown false if `copyBytes` is 0 only because no node has reported the size
    public record PartitionChange(
            TopicIdPartition id,
            String topic,
            List<Integer> replicas,
            List<Integer> target,
            long copyBytes,
            boolean isSizeKnown) {
        public Measurement measuredCopyBytes() {
            return new Measurement(copyBytes, isSizeKnown);
        }

        /// Returns whether the target has the same nodes as the original replicas, but another
        /// preferred leader.
        public boolean changesOnlyLeader() {
            return target.size() == replicas.size()
                    && target.containsAll(replicas)
                    && !target.getFirst().equals(replicas.getFirst());
        }
    }

    /// The effect on one node. The counts treat the reassignments that are already in progress as
    /// complete.
    ///
    /// @param rack empty if the node has none
    /// @param leadersBefore the number of partitions that have the node as their preferred leader
    /// @param disks empty if the node did not respond
    public record NodeChange(
            int nodeId,
            String rack,
            int replicasBefore,
            int replicasAfter,
            int leadersBefore,
            int leadersAfter,
            long incomingBytes,
            long outgoingBytes,
            List<DiskChange> disks) {}

    /// The used space of one data directory's file system, including the effect of the
    /// reassignments that are already in progress.
    public record DiskChange(
            String path, long totalBytes, long beforeBytes, long peakBytes, long afterBytes) {}

    /// Returns the changes that the caller may see.
    public List<PartitionChange> visiblePartitions() {
        return partitions.stream().filter(change -> !change.topic().isEmpty()).toList();
    }

    /// Returns the target replicas by partition.
    public SortedMap<TopicIdPartition, List<Integer>> targets() {
        var targets = new TreeMap<TopicIdPartition, List<Integer>>();
        partitions.forEach(change -> targets.put(change.id(), change.target()));
        return targets;
    }

    /// Returns the bytes to copy, over all new replicas.
    public long totalBytes() {
        return partitions.stream().mapToLong(PartitionChange::copyBytes).sum();
    }

    /// Returns a copy with further warnings.
    public PlacementPlan withWarnings(List<String> more) {
        return new PlacementPlan(
                partitions,
                minDurationMs,
                maxDurationMs,
                nodes,
                Stream.concat(warnings.stream(), more.stream()).toList(),
                withoutSpace);
    }

    public Measurement measuredTotalBytes() {
        return new Measurement(
                totalBytes(), partitions.stream().allMatch(PartitionChange::isSizeKnown));
    }
}
