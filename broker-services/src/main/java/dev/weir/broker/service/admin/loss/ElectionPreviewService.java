// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview;
import dev.weir.broker.service.admin.wire.ElectionPreviewCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;
import dev.weir.replica.core.replication.LogTail;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Shows an operator what an unclean leader election would do, without performing the election. It
/// asks a partition's running replicas where their logs end, and compares the answers. Thread-safe;
/// never blocks.
///
/// @param nodeId the id of this node
/// @param localReplicas looks up a replica on this node
public record ElectionPreviewService(
        int nodeId,
        MetadataSource metadata,
        AccessControl access,
        PeerClient peers,
        Function<TopicIdPartition, Optional<Partition>> localReplicas) {

    private static final long TIMEOUT_MS = 2_000;

    /// Previews the partitions that an unclean election would change. Requires `OPERATE` on the
    /// cluster and `DESCRIBE` on the topics.
    ///
    /// @throws ApiException if the list is empty, or a partition does not exist
    public CompletionStage<List<UncleanElectionPreview>> preview(
            List<RequestedPartition> requested, RequestContext caller) {
        access.requireOperate(caller);
        if (requested.isEmpty()) {
            throw new ApiException(
                    ApiError.badField("partitions", "must not be empty for an unclean election"));
        }
        var image = metadata.image();
        var needed = new TreeSet<TopicIdPartition>();
        for (var key : requested) {
            var topic = access.resolveTopic(image, key.topic(), caller, Operation.DESCRIBE);
            if (key.number() < 0 || key.number() >= topic.partitions().size()) {
                throw new ApiException(
                        ApiError.of(
                                ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                                "partition %s-%d does not exist"
                                        .formatted(topic.name(), key.number())));
            }
            if (UncleanElectionPreview.isNeeded(topic.partitions().get(key.number()))) {
                needed.add(new TopicIdPartition(topic.topicId(), key.number()));
            }
        }
        return compareLogs(image, needed);
    }

    /// Previews partitions of `image` that the caller is already authorized to describe. Takes up
    /// to two seconds if a node does not respond.
    public CompletableFuture<List<UncleanElectionPreview>> compareLogs(
            ClusterImage image, Collection<TopicIdPartition> partitions) {
        var byNode = new TreeMap<Integer, List<TopicIdPartition>>();
        for (var id : partitions) {
            for (int node : image.topics().partition(id).orElseThrow().replicas()) {
                if (isRunning(image, node)) {
                    byNode.computeIfAbsent(node, _ -> new ArrayList<>()).add(id);
                }
            }
        }
        var responses = new ConcurrentHashMap<Integer, Map<TopicIdPartition, LogTail>>();
        var pending = new ArrayList<CompletableFuture<?>>();
        byNode.forEach(
                (node, ids) ->
                        pending.add(
                                tails(node, ids)
                                        .thenAccept(tails -> responses.put(node, tails))
                                        .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)));
        // A node whose call failed has no entry in the responses, which the previews show.
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .handle(
                        (_, _) ->
                                partitions.stream()
                                        .map(id -> previewOf(id, image, responses))
                                        .toList());
    }

    /// Returns the ends of this node's logs, without those that it cannot use. The caller must be
    /// authorized to describe all topics.
    public CompletableFuture<Map<TopicIdPartition, LogTail>> localTails(
            List<TopicIdPartition> partitions, RequestContext caller) {
        access.requireDescribeAll(caller, metadata.image(), List.of());
        var tails = new ConcurrentHashMap<TopicIdPartition, LogTail>();
        var pending = new ArrayList<CompletableFuture<?>>();
        for (var id : partitions) {
            var replica = localReplicas.apply(id).orElse(null);
            if (replica != null) {
                pending.add(
                        replica.tail()
                                .thenAccept(found -> found.ifPresent(tail -> tails.put(id, tail))));
            }
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> tails);
    }

    /// Like [#localTails], for any node and with this node's permissions. Fails if the node does
    /// not respond within two seconds.
    public CompletableFuture<Map<TopicIdPartition, LogTail>> tails(
            int node, List<TopicIdPartition> partitions) {
        var self =
                RequestContext.ofNode(nodeId).withDeadline(Clock.SYSTEM.monotonicMs() + TIMEOUT_MS);
        return node == nodeId
                ? localTails(partitions, self)
                : ElectionPreviewCodec.call(peers, node, self, partitions);
    }

    private static boolean isRunning(ClusterImage image, int node) {
        return image.brokers().broker(node).filter(broker -> !broker.isFenced()).isPresent();
    }

    private static UncleanElectionPreview previewOf(
            TopicIdPartition id,
            ClusterImage image,
            Map<Integer, Map<TopicIdPartition, LogTail>> responses) {
        var topic = image.topics().topic(id.topicId()).orElseThrow();
        var state = topic.partitions().get(id.partition());
        var replicas = new ArrayList<UncleanElectionPreview.Replica>();
        for (int node : state.replicas()) {
            var response = responses.get(node);
            var tail = response == null ? null : response.get(id);
            if (tail != null) {
                replicas.add(new UncleanElectionPreview.Reported(node, tail));
            } else if (response != null) {
                replicas.add(new UncleanElectionPreview.LogOffline(node));
            } else if (isRunning(image, node)) {
                replicas.add(new UncleanElectionPreview.NoResponse(node));
            } else {
                replicas.add(new UncleanElectionPreview.NodeDown(node));
            }
        }
        return new UncleanElectionPreview(topic.name(), id.partition(), state.leader(), replicas);
    }
}
