// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.limits.DiskReserve;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.config.ReassignmentConfig;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Predicts the use of each disk while reassignments run, and decides whether there is space for
/// one more reassignment.
///
/// Space that a reassignment frees is never counted as available, because the order in which
/// reassignments complete is not known. A new replica is assumed to go to the node's directory with
/// the fewest replicas, because the controller chooses that directory. Not thread-safe.
///
/// Each data directory is assumed to have its own file system, so free space that two directories
/// share is counted twice.
final class DiskProjection {

    private final ClusterUsage usage;

    /// The working disks of the nodes that responded, by node id.
    private final Map<Integer, List<ProjectedDisk>> disks = new TreeMap<>();

    private final Map<TopicIdPartition, ProjectedDisk> rejected = new TreeMap<>();

    /// Creates a projection of the reassignments that are already in progress.
    ///
    /// @param replaced the partitions to leave out, because they are about to get another target
    DiskProjection(ClusterUsage usage, Set<TopicIdPartition> replaced) {
        this.usage = usage;
        var image = usage.image();
        var replicas = image.topics().counts().directories();
        for (var broker : image.brokers().all()) {
            var report = usage.nodes().get(broker.nodeId());
            for (var disk : report == null ? List.<NodeUsage.Disk>of() : report.disks()) {
                if (!broker.failedDirectories().contains(disk.directoryId())) {
                    long minFreeBytes =
                            Math.max(
                                    DiskReserve.UNUSABLE_BYTES,
                                    ReassignmentConfig.minFreeBytes(
                                            image.configs(), disk.totalBytes()));
                    var projected = new ProjectedDisk(broker.nodeId(), disk, minFreeBytes);
                    disks.computeIfAbsent(broker.nodeId(), _ -> new ArrayList<>()).add(projected);
                    projected.replicas = (int) replicas.of(disk.directoryId());
                }
            }
        }
        for (var id : image.topics().reassigning()) {
            if (!replaced.contains(id)) {
                add(id, usage.state(id).targetReplicas());
            }
        }
    }

    /// Returns about how many more bytes the node can receive, or `Long.MAX_VALUE` if that is
    /// unknown. The fullest disk is the limit, because new replicas are spread over all disks.
    long availableBytes(int nodeId) {
        var own = disksOf(nodeId);
        return own.isEmpty()
                ? Long.MAX_VALUE
                : own.size()
                        * own.stream().mapToLong(ProjectedDisk::availableBytes).min().orElseThrow();
    }

    /// Adds a reassignment if each node that it newly targets has space. Otherwise the partition
    /// keeps its current target and appears in [#rejections].
    boolean tryAdd(TopicIdPartition id, List<Integer> target) {
        var state = usage.state(id);
        for (int node : target) {
            if (state.replicas().contains(node) || state.targetReplicas().contains(node)) {
                continue;
            }
            var disk = diskFor(state, node).orElse(null);
            long bytes = usage.missingBytes(id, node);
            if (disk != null && bytes > disk.availableBytes()) {
                disk.rejectedBytes += bytes;
                rejected.put(id, disk);
                add(id, state.finalReplicas());
                return false;
            }
        }
        add(id, target);
        return true;
    }

    private void add(TopicIdPartition id, List<Integer> target) {
        var state = usage.state(id);
        for (int node : target) {
            diskFor(state, node)
                    .ifPresent(
                            disk -> {
                                disk.incomingBytes += usage.missingBytes(id, node);
                                disk.replicas += state.replicas().contains(node) ? 0 : 1;
                            });
        }
        for (int node : state.replicas()) {
            if (!target.contains(node)) {
                diskFor(state, node)
                        .ifPresent(disk -> disk.outgoingBytes += usage.storedBytes(id, node));
            }
        }
    }

    private Optional<ProjectedDisk> diskFor(PartitionState state, int nodeId) {
        var own = disksOf(nodeId).stream();
        return state.replicas().contains(nodeId)
                ? own.filter(disk -> disk.reported.directoryId().equals(state.directoryOf(nodeId)))
                        .findFirst()
                : own.min(Comparator.comparingInt(disk -> disk.replicas));
    }

    private List<ProjectedDisk> disksOf(int nodeId) {
        return disks.getOrDefault(nodeId, List.of());
    }

    /// Returns the cause and remedy for each partition that [#tryAdd] has rejected.
    SortedMap<TopicIdPartition, String> rejections() {
        var messages = new HashMap<ProjectedDisk, String>();
        var result = new TreeMap<TopicIdPartition, String>();
        rejected.forEach(
                (id, disk) ->
                        result.put(
                                id,
                                messages.computeIfAbsent(disk, ProjectedDisk::describeShortage)));
        return result;
    }

    List<PlacementPlan.DiskChange> changes(int nodeId) {
        return disksOf(nodeId).stream().map(ProjectedDisk::change).toList();
    }

    private static final class ProjectedDisk {
        private final int nodeId;
        private final NodeUsage.Disk reported;
        private final long minFreeBytes;
        private int replicas;
        private long incomingBytes;
        private long outgoingBytes;
        private long rejectedBytes;

        ProjectedDisk(int nodeId, NodeUsage.Disk reported, long minFreeBytes) {
            this.nodeId = nodeId;
            this.reported = reported;
            this.minFreeBytes = minFreeBytes;
        }

        /// Returns -1 if not even an empty replica fits.
        long availableBytes() {
            return reported.freeBytes() < minFreeBytes
                    ? -1
                    : Math.max(-1, reported.freeBytes() - minFreeBytes - incomingBytes);
        }

        PlacementPlan.DiskChange change() {
            long before = reported.totalBytes() - reported.freeBytes();
            long peak = before + incomingBytes;
            return new PlacementPlan.DiskChange(
                    reported.path(),
                    reported.totalBytes(),
                    before,
                    peak,
                    Math.max(0, peak - outgoingBytes));
        }

        String describeShortage() {
            return "node %d would receive %s in %s, which has %s free and must keep %s; free disk space, add a node, or lower %s"
                    .formatted(
                            nodeId,
                            DisplayText.bytes(incomingBytes + rejectedBytes),
                            reported.path(),
                            DisplayText.bytes(reported.freeBytes()),
                            DisplayText.bytes(minFreeBytes),
                            ConfigKeys.REPLICA_REASSIGNMENT_MIN_FREE_BYTES.name());
        }
    }
}
