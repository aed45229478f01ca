// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.api.v1.AcknowledgeLossResponse;
import dev.weir.api.v1.ElectLeadersResponse;
import dev.weir.api.v1.ListLossesRequest;
import dev.weir.api.v1.ListLossesResponse;
import dev.weir.api.v1.PartitionLoss;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.loss.LossService;
import dev.weir.broker.service.admin.loss.core.UnacknowledgedLosses;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview;
import dev.weir.broker.service.admin.wire.ElectionPreviewCodec;

import java.util.List;
import java.util.Optional;

/// Converts the protobuf messages of the admin RPCs with which an operator previews, lists and
/// acknowledges a possible loss of records, such as that of an unclean election.
final class LossMessages {

    private LossMessages() {}

    static ElectLeadersResponse previews(List<UncleanElectionPreview> previews) {
        var response = ElectLeadersResponse.newBuilder();
        previews.forEach(each -> response.addPreviews(ElectionPreviewCodec.preview(each)));
        return response.build();
    }

    static Optional<RequestedTopic> topic(ListLossesRequest request) {
        return request.hasTopic()
                ? Optional.of(TopicRefs.key(request.getTopic()))
                : Optional.empty();
    }

    static ListLossesResponse listed(UnacknowledgedLosses losses) {
        return ListLossesResponse.newBuilder()
                .addAllPartitions(messages(losses.partitions()))
                .setTotalPartitions(losses.totalPartitions())
                .setRecoveryEpoch(losses.recoveryEpoch().orElse(0))
                .build();
    }

    static List<LossService.RequestedLoss> requested(AcknowledgeLossRequest request) {
        return request.getPartitionsList().stream()
                .map(
                        loss ->
                                new LossService.RequestedLoss(
                                        new RequestedPartition(
                                                TopicRefs.key(loss.getTopic()),
                                                loss.getPartition()),
                                        loss.getUncleanEpoch()))
                .toList();
    }

    static AcknowledgeLossResponse acknowledged(LossService.Acknowledged result) {
        return AcknowledgeLossResponse.newBuilder()
                .addAllRemaining(messages(result.remaining()))
                .setMetadataOffset(result.metadataOffset())
                .build();
    }

    private static List<PartitionLoss> messages(List<UnacknowledgedLosses.PartitionLoss> losses) {
        return losses.stream()
                .map(
                        loss ->
                                PartitionLoss.newBuilder()
                                        .setTopic(loss.topic())
                                        .setTopicId(TopicRefs.bytes(loss.id().topicId()))
                                        .setPartition(loss.id().partition())
                                        .setUncleanEpoch(loss.uncleanEpoch())
                                        .build())
                .toList();
    }
}
