// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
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
public record ReplicaDiskUsageService(
        int nodeId, MetadataSource metadata, PartitionRegistry partitions, AccessControl access) {

    /// The disk usage of one replica.
    public record ReplicaUsage(int partition, int nodeId, Partition.Usage usage) {}

    /// The combined responses of the nodes.
    ///
    /// @param replicas sorted by partition and then by node; replicas that cannot be opened are
    ///   omitted
    /// @param unresponsiveNodes the nodes that did not respond
    public record Result(List<ReplicaUsage> replicas, List<Integer> unresponsiveNodes) {}

    /// Fetches the usage of another node's local replicas.
    @FunctionalInterface
    public interface PeerClient {

        /// Completes with the node's replicas of a topic, or with an empty result if it does not
        /// respond in time.
        CompletableFuture<Optional<List<ReplicaUsage>>> query(
                int nodeId, UUID topicId, RequestContext caller);
    }

    /// Queries all nodes that host replicas of a topic. For a forwarded request, reports only the
    /// local replicas.
    ///
    /// @throws dev.weir.broker.error.ApiException as for [AccessControl#resolveTopic]
    public CompletionStage<Result> describeTopic(
            RequestedTopic key, RequestContext caller, PeerClient peers) {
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

    /// The usage of this node's replicas of one topic.
    public record TopicUsage(TopicImage topic, List<ReplicaUsage> replicas) {}

    /// Returns the usage of this node's replicas, for the topics that the caller may describe.
    public CompletionStage<List<TopicUsage>> describeNode(RequestContext caller) {
        var responses = new ArrayList<CompletableFuture<TopicUsage>>();
        for (var topic : metadata.image().topics().all()) {
            if (access.mayDescribeTopic(caller, topic.name())) {
                responses.add(
                        localUsage(topic).thenApply(replicas -> new TopicUsage(topic, replicas)));
            }
        }
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> responses.stream().map(CompletableFuture::join).toList());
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
        var found = new TreeMap<Integer, CompletableFuture<Optional<Partition.Usage>>>();
        for (var partitionIndex = 0; partitionIndex < topic.partitions().size(); partitionIndex++) {
            var partition = partitions.find(new TopicIdPartition(topic.topicId(), partitionIndex));
            if (partition.isPresent()) {
                found.put(partitionIndex, partition.get().usage());
            }
        }
        return CompletableFuture.allOf(found.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            var replicas = new ArrayList<ReplicaUsage>();
                            found.forEach(
                                    (partitionIndex, usage) ->
                                            usage.join()
                                                    .map(
                                                            u ->
                                                                    new ReplicaUsage(
                                                                            partitionIndex,
                                                                            nodeId,
                                                                            u))
                                                    .ifPresent(replicas::add));
                            return replicas;
                        });
    }
}
