// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A mutable cluster for the tests of the reassignment planner: its metadata, and the sizes that
/// its nodes report. Nodes are numbered from 1.
final class ClusterModel {
    static final long MB = 1_000_000;
    static final long GB = 1_000_000_000;
    static final long DISK_BYTES = 1_000 * GB;

    private ClusterImage image = ClusterImage.EMPTY;
    private final Map<TopicIdPartition, Long> sizes = new HashMap<>();
    private final Map<TopicIdPartition, Long> writeRates = new HashMap<>();
    private final Map<TopicIdPartition, NodeUsage.Replica> partialCopies = new HashMap<>();
    private final Map<UUID, Long> freeBytes = new HashMap<>();
    private final Map<Integer, Long> downForMs = new HashMap<>();
    private final Set<Integer> silent = new HashSet<>();

    /// Creates nodes without racks.
    static ClusterModel ofNodes(int count) {
        return ofRacks(Collections.nCopies(count, "").toArray(String[]::new));
    }

    static ClusterModel ofRacks(String... racks) {
        var cluster = new ClusterModel();
        Stream.of(racks).forEach(rack -> cluster.addNode(rack, 1));
        return cluster;
    }

    /// @param rack empty for none
    ClusterModel addNode(String rack, int disks) {
        int id = image.brokers().all().size() + 1;
        var address = new Endpoint("10.0.0." + id, 9400);
        var directories =
                IntStream.range(0, disks).mapToObj(disk -> new UUID(disk + 1, id)).toList();
        return apply(
                new BrokerRegistered(
                        new BrokerRegistration(
                                id,
                                new UUID(9, id),
                                id,
                                address,
                                address,
                                Optional.of(rack).filter(name -> !name.isEmpty()),
                                directories,
                                1,
                                3)),
                new BrokerUnfenced(id, id));
    }

    /// Adds a topic with partitions of equal size.
    ///
    /// @param partitions the replicas of each partition as digits, such as `"123 231"`
    ClusterModel topic(String name, long sizeBytes, String partitions) {
        return topic(
                name,
                sizeBytes,
                Stream.of(partitions.split(" ")).map(ClusterModel::nodes).toList());
    }

    ClusterModel topic(String name, long sizeBytes, List<List<Integer>> partitions) {
        var topicId = new UUID(1, image.topics().all().size() + 1);
        var records = new ArrayList<MetadataRecord>(List.of(new TopicCreated(topicId, name)));
        for (int i = 0; i < partitions.size(); i++) {
            records.add(
                    new PartitionCreated(
                            topicId,
                            i,
                            PartitionState.builder(
                                            partitions.get(i), directories(partitions.get(i)))
                                    .build()));
            sizes.put(new TopicIdPartition(topicId, i), sizeBytes);
        }
        image = image.with(records);
        return this;
    }

    static List<Integer> nodes(String digits) {
        return digits.chars().map(digit -> digit - '0').boxed().toList();
    }

    private static List<UUID> directories(List<Integer> nodes) {
        return nodes.stream().map(node -> new UUID(1, node)).toList();
    }

    TopicIdPartition id(String topic, int partition) {
        return new TopicIdPartition(image.topics().topic(topic).orElseThrow().topicId(), partition);
    }

    ClusterModel size(TopicIdPartition id, long sizeBytes) {
        sizes.put(id, sizeBytes);
        return this;
    }

    ClusterModel writeRate(TopicIdPartition id, long bytesPerSecond) {
        writeRates.put(id, bytesPerSecond);
        return this;
    }

    /// Sets the free space of a node's first disk.
    ClusterModel freeBytes(int node, long bytes) {
        freeBytes.put(new UUID(1, node), bytes);
        return this;
    }

    /// Makes a live node send no report.
    ClusterModel silence(int node) {
        silent.add(node);
        return this;
    }

    ClusterModel config(String key, Object value) {
        return apply(new ConfigSet(new ConfigScope.Cluster(), key, value.toString()));
    }

    ClusterModel membership(int node, BrokerMembership membership) {
        return apply(new BrokerMembershipChanged(node, new UUID(1, node), membership));
    }

    ClusterModel leaving(int node) {
        return membership(node, BrokerMembership.DECOMMISSIONING);
    }

    /// Fences a node and removes it from all ISRs. A last in-sync replica moves to the ELR.
    ClusterModel down(int node, long forMs) {
        downForMs.put(node, forMs);
        for (var id : sizes.keySet()) {
            var state = state(id);
            if (state.isr().contains(node)) {
                var isr = state.isr().stream().filter(each -> each != node).toList();
                update(
                        id,
                        state.toBuilder()
                                .isr(isr)
                                .elr(isr.isEmpty() ? List.of(node) : List.of())
                                .leader(isr.stream().mapToInt(each -> each).findFirst()));
            }
        }
        return apply(new BrokerFenced(node, node));
    }

    /// Stores a target without adding its replicas.
    ClusterModel queued(TopicIdPartition id, String target) {
        return update(id, state(id).toBuilder().targetReplicas(nodes(target)));
    }

    /// Stores a target and adds its replicas, which have `copiedBytes` each.
    ClusterModel copying(TopicIdPartition id, String target, long copiedBytes, boolean isDiskFull) {
        var all =
                Stream.concat(state(id).replicas().stream(), nodes(target).stream())
                        .distinct()
                        .toList();
        partialCopies.put(id, new NodeUsage.Replica(copiedBytes, 0, isDiskFull, false));
        return update(
                id,
                state(id).toBuilder()
                        .targetReplicas(nodes(target))
                        .replicas(all, directories(all)));
    }

    /// Gives the partitions of a plan their targets, as if all data had been copied.
    ClusterModel complete(PlacementPlan plan) {
        plan.targets()
                .forEach(
                        (id, target) ->
                                update(id, PartitionState.builder(target, directories(target))));
        return this;
    }

    private ClusterModel update(TopicIdPartition id, PartitionState.Builder next) {
        var state = state(id);
        return apply(
                new ReplicasChanged(
                        id.topicId(),
                        id.partition(),
                        next.leaderEpoch(state.leaderEpoch() + 1)
                                .partitionEpoch(state.partitionEpoch() + 1)
                                .build()));
    }

    private ClusterModel apply(MetadataRecord... records) {
        image = image.with(List.of(records));
        return this;
    }

    ClusterImage image() {
        return image;
    }

    PartitionState state(TopicIdPartition id) {
        return image.topics().partition(id).orElseThrow();
    }

    ClusterUsage usage() {
        var replicas = new HashMap<Integer, Map<TopicIdPartition, NodeUsage.Replica>>();
        sizes.forEach(
                (id, size) -> {
                    var complete =
                            new NodeUsage.Replica(
                                    size, writeRates.getOrDefault(id, 0L), false, false);
                    var state = state(id);
                    for (int node : state.replicas()) {
                        replicas.computeIfAbsent(node, _ -> new HashMap<>())
                                .put(
                                        id,
                                        state.originalReplicas().contains(node)
                                                ? complete
                                                : partialCopies.getOrDefault(id, complete));
                    }
                });
        var reports = new HashMap<Integer, NodeUsage>();
        for (var broker : image.brokers().all()) {
            if (!broker.isFenced() && !silent.contains(broker.nodeId())) {
                var disks =
                        broker.registration().directories().stream()
                                .map(
                                        id ->
                                                new NodeUsage.Disk(
                                                        id,
                                                        "/disk" + id.getMostSignificantBits(),
                                                        DISK_BYTES,
                                                        freeBytes.getOrDefault(id, DISK_BYTES / 2)))
                                .toList();
                reports.put(
                        broker.nodeId(),
                        new NodeUsage(disks, replicas.getOrDefault(broker.nodeId(), Map.of())));
            }
        }
        return new ClusterUsage(image, reports, downForMs, Visibility.ALL);
    }
}
