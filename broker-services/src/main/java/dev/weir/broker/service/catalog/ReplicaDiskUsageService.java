// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Reports the disk usage of partition replicas, either of one topic across all nodes or of all
/// topics on this node. Stateless.
///
/// @param nodeId the ID of this node
/// @param partitions this node's replicas
/// @param directories this node's data directories, in the order of its registration
public record ReplicaDiskUsageService(
        int nodeId,
        MetadataSource metadata,
        PartitionRegistry partitions,
        AccessControl access,
        Peers peers,
        List<Path> directories) {

    /// The disk usage of one replica.
    ///
    /// @param uploadBacklogBytes the estimated size of the records that await their upload; empty
    ///   unless the replica leads and its topic uploads to tiered storage
    public record ReplicaUsage(
            int partition, int nodeId, Partition.Usage usage, OptionalLong uploadBacklogBytes) {}

    /// The combined responses of the nodes.
    ///
    /// @param replicas sorted by partition and then by node; replicas that cannot be opened are
    ///   omitted
    /// @param unresponsiveNodes the nodes that did not respond
    public record Result(List<ReplicaUsage> replicas, List<Integer> unresponsiveNodes) {}

    /// Fetches the usage of another node's local replicas.
    @FunctionalInterface
    public interface Peers {

        /// Completes with the node's replicas of a topic, or with an empty result if it does not
        /// respond in time.
        CompletableFuture<Optional<List<ReplicaUsage>>> query(
                int nodeId, UUID topicId, RequestContext caller);
    }

    /// Queries all nodes that host replicas of a topic. For a forwarded request, reports only the
    /// local replicas.
    ///
    /// @throws dev.weir.broker.foundation.error.ApiException as for [AccessControl#resolveTopic]
    public CompletionStage<Result> describeTopic(RequestedTopic key, RequestContext caller) {
        var topic = access.resolveTopic(metadata.image(), key, caller, Operation.DESCRIBE);
        var local = localUsage(topic).thenApply(Optional::of);
        if (caller.isForwarded()) {
            return local.thenApply(replicas -> new Result(replicas.orElseThrow(), List.of()));
        }
        var responses = new TreeMap<Integer, CompletableFuture<Optional<List<ReplicaUsage>>>>();
        for (var node : nodes(topic)) {
            responses.put(
                    node, node == nodeId ? local : peers.query(node, topic.topicId(), caller));
        }
        return CompletableFuture.allOf(responses.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> merge(responses));
    }

    /// The contents of one data directory.
    ///
    /// @param isFailed whether it had an I/O error or was missing
    /// @param topics the replicas by topic name
    public record DirectoryUsage(
            Path path, boolean isFailed, SortedMap<String, List<ReplicaUsage>> topics) {}

    /// Returns this node's data directories with the replicas of the topics that the caller may
    /// describe. Requires `DESCRIBE` on the cluster.
    public CompletionStage<List<DirectoryUsage>> describeNode(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var image = metadata.image();
        var byId = new LinkedHashMap<UUID, DirectoryUsage>();
        var broker = image.brokers().broker(nodeId).orElse(null);
        if (broker != null) {
            var ids = broker.registration().directories();
            for (int i = 0; i < Math.min(ids.size(), directories.size()); i++) {
                boolean isFailed = broker.failedDirectories().contains(ids.get(i));
                byId.put(
                        ids.get(i),
                        new DirectoryUsage(directories.get(i), isFailed, new TreeMap<>()));
            }
        }
        var topics =
                image.topics().all().stream()
                        .filter(topic -> access.mayDescribeTopic(caller, topic.name()))
                        .toList();
        var usages = topics.stream().map(this::localUsage).toList();
        return CompletableFuture.allOf(usages.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            for (int i = 0; i < topics.size(); i++) {
                                add(byId, topics.get(i), usages.get(i).join());
                            }
                            return List.copyOf(byId.values());
                        });
    }

    private void add(
            Map<UUID, DirectoryUsage> byId, TopicImage topic, List<ReplicaUsage> replicas) {
        for (var replica : replicas) {
            var state = topic.partitions().get(replica.partition());
            // A replica that a reassignment has removed stays open for a moment.
            var directory =
                    state.replicas().contains(nodeId) ? byId.get(state.directoryOf(nodeId)) : null;
            if (directory != null) {
                directory
                        .topics()
                        .computeIfAbsent(topic.name(), _ -> new ArrayList<>())
                        .add(replica);
            }
        }
    }

    private static TreeSet<Integer> nodes(TopicImage topic) {
        var nodes = new TreeSet<Integer>();
        topic.partitions().forEach(state -> nodes.addAll(state.replicas()));
        return nodes;
    }

    private static Result merge(
            TreeMap<Integer, CompletableFuture<Optional<List<ReplicaUsage>>>> responses) {
        var replicas = new ArrayList<ReplicaUsage>();
        var unresponsiveNodes = new ArrayList<Integer>();
        responses.forEach(
                (node, response) ->
                        response.join()
                                .ifPresentOrElse(
                                        replicas::addAll, () -> unresponsiveNodes.add(node)));
        replicas.sort(
                Comparator.comparingInt(ReplicaUsage::partition)
                        .thenComparingInt(ReplicaUsage::nodeId));
        return new Result(replicas, unresponsiveNodes);
    }

    private CompletableFuture<List<ReplicaUsage>> localUsage(TopicImage topic) {
        var found = new ArrayList<CompletableFuture<Optional<ReplicaUsage>>>();
        var image = metadata.image();
        boolean isUploading =
                TopicTieringConfig.isEnabled(image.configs(), topic.topicId())
                        && TopicTieringConfig.of(
                                        new ConfigResolver(image, nodeId, Map.of()),
                                        topic.topicId())
                                .isUploading();
        for (int i = 0; i < topic.partitions().size(); i++) {
            var id = new TopicIdPartition(topic.topicId(), i);
            partitions
                    .find(id)
                    .ifPresent(replica -> found.add(usage(id.partition(), replica, isUploading)));
        }
        return CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> found.stream().flatMap(usage -> usage.join().stream()).toList());
    }

    private CompletableFuture<Optional<ReplicaUsage>> usage(
            int number, Partition replica, boolean isUploading) {
        return replica.usage()
                .thenApply(
                        found ->
                                found.map(
                                        usage ->
                                                new ReplicaUsage(
                                                        number,
                                                        nodeId,
                                                        usage,
                                                        isUploading
                                                                ? backlogBytes(replica, usage)
                                                                : OptionalLong.empty())));
    }

    private static OptionalLong backlogBytes(Partition replica, Partition.Usage usage) {
        var tiers = replica.tierStatus().orElse(null);
        if (tiers == null) {
            // A log that has never been used is not opened.
            return replica.status().leading() && usage.sizeBytes() == 0
                    ? OptionalLong.of(0)
                    : OptionalLong.empty();
        }
        long uploadedEnd =
                tiers.remote().isEmpty() ? tiers.localStartOffset() : tiers.remote().endOffset();
        return OptionalLong.of(
                SegmentInfo.estimateBytesFrom(
                        tiers.segments(), Math.max(uploadedEnd, tiers.deletedEndOffset())));
    }
}
