// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.wire;

import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.RemoteLogDescription;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.explain.core.EffectiveSetting;
import dev.weir.broker.operations.diagnostics.explain.core.Finding;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.broker.operations.diagnostics.explain.model.GroupExplanation;
import dev.weir.broker.operations.diagnostics.explain.model.PartitionExplanation;
import dev.weir.broker.operations.diagnostics.explain.model.PartitionExplanation.LeaderLog;
import dev.weir.broker.service.group.wire.GroupDescriptionMessages;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.status.ReplicaProgress;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Asks another node to diagnose a partition, a record or a consumer group. It builds the request
/// for `weir.v1.ExplainService`, makes the call and decodes the response. For errors, see
/// [PeerClient#call].
public final class ExplainCodec {
    private ExplainCodec() {}

    /// Asks about a partition, or about its record at `offset`.
    public static CompletableFuture<PartitionExplanation> call(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            TopicIdPartition id,
            OptionalLong offset) {
        var topic = TopicRefs.ref(id.topicId());
        if (offset.isEmpty()) {
            var request =
                    ExplainPartitionRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(id.partition());
            var method = ExplainServiceGrpc.getExplainPartitionMethod();
            return peers.call(nodeId, caller, method, request.build(), ExplainCodec::partition);
        }
        var request =
                ExplainRecordRequest.newBuilder().setTopic(topic).setPartition(id.partition());
        request.setOffset(offset.getAsLong());
        var method = ExplainServiceGrpc.getExplainRecordMethod();
        return peers.call(nodeId, caller, method, request.build(), ExplainCodec::record);
    }

    /// Asks a share group's coordinator about the delivery of a record.
    public static CompletableFuture<List<Finding>> call(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            TopicIdPartition id,
            long offset,
            String group) {
        var request =
                ExplainRecordRequest.newBuilder()
                        .setTopic(TopicRefs.ref(id.topicId()))
                        .setPartition(id.partition())
                        .setOffset(offset)
                        .setGroup(group)
                        .build();
        var method = ExplainServiceGrpc.getExplainRecordMethod();
        return peers.call(
                nodeId, caller, method, request, response -> findings(response.getFindingsList()));
    }

    /// Asks about a group.
    public static CompletableFuture<GroupExplanation> call(
            PeerClient peers, int nodeId, RequestContext caller, String group) {
        var request = ExplainGroupRequest.newBuilder().setGroup(group).build();
        var method = ExplainServiceGrpc.getExplainGroupMethod();
        return peers.call(nodeId, caller, method, request, ExplainCodec::group);
    }

    private static GroupExplanation group(ExplainGroupResponse response) {
        var group = Optional.of(response.getGroup()).filter(_ -> response.hasGroup());
        return new GroupExplanation(
                findings(response.getFindingsList()),
                group.map(GroupDescriptionMessages::fromMessage),
                response.getNodeId(),
                response.getMetadataOffset());
    }

    private static PartitionExplanation partition(ExplainPartitionResponse response) {
        var partition = response.getPartition();
        var replicas = response.getReplicasList().stream().map(ExplainCodec::progress).toList();
        return new PartitionExplanation(
                findings(response.getFindingsList()),
                partition.getPartition(),
                state(partition),
                partition.getLeaderAddress(),
                log(partition, response.getLogEndOffset(), replicas),
                Optional.empty(),
                response.getNodeId(),
                response.getMetadataOffset(),
                Optional.empty());
    }

    private static PartitionExplanation record(ExplainRecordResponse response) {
        var partition = response.getPartition();
        return new PartitionExplanation(
                findings(response.getFindingsList()),
                partition.getPartition(),
                state(partition),
                partition.getLeaderAddress(),
                log(partition, response.getLogEndOffset(), List.of()),
                response.hasBatch() ? Optional.of(content(response)) : Optional.empty(),
                response.getNodeId(),
                response.getMetadataOffset(),
                Optional.empty());
    }

    /// A forwarded request is answered only by the leader, so the offsets are always present.
    private static Optional<LeaderLog> log(
            PartitionDescription partition, long endOffset, List<ReplicaProgress> replicas) {
        long startOffset = partition.getLogStartOffset();
        return Optional.of(
                new LeaderLog(startOffset, partition.getHighWatermark(), endOffset, replicas));
    }

    private static PartitionState state(PartitionDescription message) {
        int replicas = message.getReplicasCount();
        return PartitionState.builder(
                        message.getReplicasList(), Collections.nCopies(replicas, new UUID(0, 0)))
                .replicationFactor(replicas - message.getAddedReplicasCount())
                .targetReplicas(message.getTargetReplicasList())
                .isr(message.getIsrList())
                .elr(message.getElrList())
                .recovering(message.getRecoveringList())
                .leader(
                        message.hasLeader()
                                ? OptionalInt.of(message.getLeader())
                                : OptionalInt.empty())
                .leaderEpoch(message.getLeaderEpoch())
                .partitionEpoch(message.getPartitionEpoch())
                .deleted(new DeletionBoundary(message.getDeletedEndOffset(), 0))
                .remoteLog(remoteLog(message.getRemoteLog()))
                .build();
    }

    /// A description does not name the manifest, so the result serves only for display.
    private static RemoteLogState remoteLog(RemoteLogDescription message) {
        return new RemoteLogState(
                message.getVersion(),
                0,
                0,
                message.getStartOffset(),
                message.getEndOffset(),
                -1,
                message.getSizeBytes(),
                -1);
    }

    private static ReplicaProgress progress(dev.weir.api.v1.ReplicaProgress message) {
        return new ReplicaProgress(
                message.getNodeId(),
                message.getAwaited(),
                message.getHasSession(),
                optional(message.hasLogEndOffset(), message.getLogEndOffset()),
                optional(message.hasDurableEndOffset(), message.getDurableEndOffset()),
                message.getLagMs());
    }

    private static OptionalLong optional(boolean isPresent, long value) {
        return isPresent ? OptionalLong.of(value) : OptionalLong.empty();
    }

    private static OffsetInspection content(ExplainRecordResponse response) {
        var batch = response.getBatch();
        var header =
                new OffsetInspection.BatchHeader(
                        batch.getBaseOffset(),
                        batch.getLastOffset(),
                        batch.getRecordCount(),
                        batch.getSizeBytes(),
                        batch.getCompressionValue(),
                        batch.getLeaderEpoch(),
                        batch.getMaxTimestampMs(),
                        batch.hasProducerId() ? batch.getProducerId() : -1,
                        (short) batch.getProducerEpoch(),
                        batch.getBaseSequence(),
                        batch.getTransactional());
        if (batch.getControl()) {
            return new OffsetInspection.Control(header);
        }
        return response.hasTimestampMs()
                ? new OffsetInspection.Stored(header, response.getTimestampMs())
                : new OffsetInspection.Undecodable(header);
    }

    private static List<Finding> findings(List<dev.weir.api.v1.Finding> messages) {
        return messages.stream().map(ExplainCodec::finding).toList();
    }

    private static Finding finding(dev.weir.api.v1.Finding message) {
        var settings = new ArrayList<EffectiveSetting>();
        for (var each : message.getConfigsList()) {
            var source = constant("CONFIG_SOURCE_", each.getSource(), Source.DEFAULT);
            settings.add(new EffectiveSetting(each.getName(), each.getValue(), source));
        }
        var measures = new EnumMap<Measure, Long>(Measure.class);
        for (var measure : Measure.values()) {
            var value =
                    switch (measure) {
                        case RECORDS -> optional(message.hasRecords(), message.getRecords());
                        case OFFSET -> optional(message.hasOffset(), message.getOffset());
                        case DURATION_MS ->
                                optional(message.hasDurationMs(), message.getDurationMs());
                        case REPLICAS_NEEDED ->
                                optional(message.hasReplicasNeeded(), message.getReplicasNeeded());
                    };
            value.ifPresent(present -> measures.put(measure, present));
        }
        return new Finding(
                constant("FINDING_CODE_", message.getCode(), HealthCode.UNSPECIFIED),
                message.getNodesList(),
                message.getCause(),
                message.getAdvice(),
                message.getCommand(),
                settings,
                measures);
    }

    /// Returns the constant with the same name, or `unknown` for a value of a newer node.
    private static <E extends Enum<E>> E constant(String prefix, Enum<?> value, E unknown) {
        return Arrays.stream(unknown.getDeclaringClass().getEnumConstants())
                .filter(each -> value.name().equals(prefix + each.name()))
                .findFirst()
                .orElse(unknown);
    }
}
