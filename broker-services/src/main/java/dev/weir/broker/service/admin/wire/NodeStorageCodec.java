// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import dev.weir.api.internal.v1.EstimateDeletionRequest;
import dev.weir.api.internal.v1.EstimateDeletionResponse;
import dev.weir.api.internal.v1.NodeStorageServiceGrpc;
import dev.weir.api.internal.v1.RetentionQuery;
import dev.weir.api.v1.DeletionEstimate;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.model.DeletionPlan;
import dev.weir.broker.service.admin.model.RetentionImpactEstimate;
import dev.weir.broker.service.admin.model.RetentionImpactQuery;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.retention.RetentionPolicy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Converts retention previews to and from protobuf. A preview describes the records that a
/// configuration change would delete. Stateless.
public final class NodeStorageCodec {

    private static final int MAX_LISTED_PARTITIONS = 1_000;

    private NodeStorageCodec() {}

    /// Asks another node for estimates; see [PeerClient#call].
    public static CompletableFuture<Map<Integer, RetentionImpactEstimate>> callEstimate(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            List<RetentionImpactQuery> queries) {
        var request = EstimateDeletionRequest.newBuilder();
        queries.forEach(query -> request.addPartitions(query(query)));
        var method = NodeStorageServiceGrpc.getEstimateDeletionMethod();
        return peers.call(nodeId, caller, method, request.build(), NodeStorageCodec::estimates);
    }

    public static List<RetentionImpactQuery> queries(EstimateDeletionRequest request) {
        return request.getPartitionsList().stream().map(NodeStorageCodec::query).toList();
    }

    public static EstimateDeletionResponse response(
            Map<Integer, RetentionImpactEstimate> estimates) {
        var response = EstimateDeletionResponse.newBuilder();
        estimates.forEach((index, each) -> response.putEstimates(index, estimate(each)));
        return response.build();
    }

    private static Map<Integer, RetentionImpactEstimate> estimates(
            EstimateDeletionResponse response) {
        var estimates = new HashMap<Integer, RetentionImpactEstimate>();
        response.getEstimatesMap().forEach((index, each) -> estimates.put(index, estimate(each)));
        return estimates;
    }

    /// Returns the message, or empty if the plan deletes nothing.
    public static Optional<dev.weir.api.v1.DeletionPlan> plan(DeletionPlan plan) {
        if (plan.partitions().isEmpty()) {
            return Optional.empty();
        }
        var message =
                dev.weir.api.v1.DeletionPlan.newBuilder()
                        .setTotalPartitions(plan.partitions().size())
                        .setUnknownPartitions(plan.unknownPartitions())
                        .setTotal(estimate(plan.total()));
        for (var entry : plan.visiblePartitions().stream().limit(MAX_LISTED_PARTITIONS).toList()) {
            var partition =
                    message.addPartitionsBuilder()
                            .setTopic(entry.topic())
                            .setPartition(entry.partition());
            entry.estimate().map(NodeStorageCodec::estimate).ifPresent(partition::setEstimate);
        }
        return Optional.of(message.build());
    }

    private static DeletionEstimate estimate(RetentionImpactEstimate estimate) {
        return DeletionEstimate.newBuilder()
                .setRecords(estimate.records())
                .setBytes(estimate.bytes())
                .setExpiredRecords(estimate.expiredRecords())
                .setCompactableRecords(estimate.compactableRecords())
                .build();
    }

    private static RetentionImpactEstimate estimate(DeletionEstimate message) {
        return new RetentionImpactEstimate(
                message.getRecords(),
                message.getBytes(),
                message.getExpiredRecords(),
                message.getCompactableRecords());
    }

    private static RetentionQuery query(RetentionImpactQuery query) {
        return RetentionQuery.newBuilder()
                .setTopicId(TopicRefs.bytes(query.partition().topicId()))
                .setPartition(query.partition().partition())
                .setRetentionMs(query.retention().ageMs())
                .setRetentionBytes(query.retention().bytes())
                .setCompacts(query.compacts())
                .setDeletesRemoteLog(query.deletesRemoteLog())
                .build();
    }

    private static RetentionImpactQuery query(RetentionQuery message) {
        return new RetentionImpactQuery(
                TopicIdPartition.validated(
                        TopicRefs.id(message.getTopicId()), message.getPartition()),
                new RetentionPolicy(message.getRetentionMs(), message.getRetentionBytes()),
                message.getCompacts(),
                message.getDeletesRemoteLog());
    }
}
