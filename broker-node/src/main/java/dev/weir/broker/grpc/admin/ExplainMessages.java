// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ClusterNotice;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.FailureImpact;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.HealthStatus;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.QuorumMargin;
import dev.weir.api.v1.RelevantConfig;
import dev.weir.api.v1.Severity;
import dev.weir.api.v1.StoredBatch;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.operations.diagnostics.explain.core.Finding;
import dev.weir.broker.operations.diagnostics.explain.model.GroupExplanation;
import dev.weir.broker.operations.diagnostics.explain.model.PartitionExplanation;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth;
import dev.weir.broker.operations.diagnostics.health.core.FaultTolerance;
import dev.weir.broker.operations.diagnostics.health.core.QuorumHealth;
import dev.weir.broker.service.admin.wire.ElectionPreviewCodec;
import dev.weir.broker.service.group.wire.GroupDescriptionMessages;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetInspection.BatchHeader;
import dev.weir.replica.core.status.ReplicaProgress;

import java.util.List;

/// Builds the protobuf responses of `weir.v1.ExplainService`.
final class ExplainMessages {
    private static final String CODE_PREFIX = "FINDING_CODE_";

    private ExplainMessages() {}

    static ExplainPartitionResponse partition(PartitionExplanation result) {
        var message =
                ExplainPartitionResponse.newBuilder()
                        .addAllFindings(findings(result.findings()))
                        .setPartition(description(result))
                        .setNodeId(result.nodeId())
                        .setMetadataOffset(result.metadataOffset());
        result.uncleanElection()
                .map(ElectionPreviewCodec::preview)
                .ifPresent(message::setUncleanElection);
        if (result.log().isPresent()) {
            message.setLogEndOffset(result.log().get().endOffset());
            result.log().get().replicas().forEach(each -> message.addReplicas(progress(each)));
        }
        return message.build();
    }

    static ExplainRecordResponse record(PartitionExplanation result) {
        var message =
                ExplainRecordResponse.newBuilder()
                        .addAllFindings(findings(result.findings()))
                        .setPartition(description(result))
                        .setNodeId(result.nodeId())
                        .setMetadataOffset(result.metadataOffset());
        result.log().ifPresent(log -> message.setLogEndOffset(log.endOffset()));
        switch (result.content().orElse(null)) {
            case OffsetInspection.Stored(var batch, var timestampMs) ->
                    message.setBatch(batch(batch)).setTimestampMs(timestampMs);
            case OffsetInspection.Aborted(var batch, var timestampMs, _) ->
                    message.setBatch(batch(batch)).setTimestampMs(timestampMs);
            case OffsetInspection.Undecodable(var batch) -> message.setBatch(batch(batch));
            case OffsetInspection.Control(var batch) ->
                    message.setBatch(batch(batch).toBuilder().setControl(true));
            case null, default -> {
                // There is no batch to show.
            }
        }
        return message.build();
    }

    static ExplainGroupResponse group(GroupExplanation result) {
        var message =
                ExplainGroupResponse.newBuilder()
                        .addAllFindings(findings(result.findings()))
                        .setNodeId(result.nodeId())
                        .setMetadataOffset(result.metadataOffset());
        result.group().map(GroupDescriptionMessages::toResponse).ifPresent(message::setGroup);
        return message.build();
    }

    static ExplainClusterResponse cluster(ClusterHealth health) {
        var message =
                ExplainClusterResponse.newBuilder()
                        .setTitle(health.title())
                        .setDetail(health.detail())
                        .setNodeId(health.nodeId())
                        .setMetadataOffset(health.metadataOffset())
                        .setStatus(HealthStatus.valueOf("HEALTH_STATUS_" + health.status().name()))
                        .setReady(health.isReady());
        health.quorum().ifPresent(quorum -> message.setQuorum(margin(quorum)));
        health.faultTolerance().ifPresent(known -> message.setFaultTolerance(tolerance(known)));
        for (var finding : health.findings()) {
            var findingMessage =
                    dev.weir.api.v1.ClusterFinding.newBuilder()
                            .setSeverity(Severity.valueOf("SEVERITY_" + finding.severity().name()))
                            .setCode(finding.code().name())
                            .setActionRequired(finding.actionRequired())
                            .setTitle(finding.title())
                            .setDetail(finding.detail())
                            .setCommand(finding.command());
            var name = finding.subject().name();
            switch (finding.subject().kind()) {
                case TOPIC -> findingMessage.setTopic(name);
                case GROUP -> findingMessage.setGroup(name);
                case NODE -> findingMessage.setNode(Integer.parseInt(name));
                case CLUSTER -> {
                    // The cluster needs no name.
                }
            }
            if (finding.sinceMs() > 0) {
                findingMessage.setSinceMs(finding.sinceMs());
            }
            message.addFindings(findingMessage);
        }
        for (var skip : health.skips()) {
            message.addSkippedRecordsBuilder()
                    .setGroup(skip.group())
                    .setTopic(skip.topic())
                    .setTopicId(TopicRefs.bytes(skip.partition().topicId()))
                    .setPartition(skip.partition().partition())
                    .setStartOffset(skip.range().startOffset())
                    .setEndOffset(skip.range().endOffset())
                    .setRecords(skip.range().records());
        }
        for (var notice : health.notices()) {
            message.addNotices(
                    ClusterNotice.newBuilder()
                            .setCode(notice.code().name())
                            .setTitle(notice.title())
                            .setDetail(notice.detail())
                            .setCommand(notice.command()));
        }
        return message.build();
    }

    private static dev.weir.api.v1.FaultTolerance tolerance(FaultTolerance tolerance) {
        var message =
                dev.weir.api.v1.FaultTolerance.newBuilder()
                        .setNodeLoss(impact(tolerance.nodeLoss()))
                        .addAllCommands(tolerance.commands());
        tolerance.rackLoss().ifPresent(loss -> message.setRackLoss(impact(loss)));
        return message.build();
    }

    private static FailureImpact impact(FaultTolerance.Impact impact) {
        return FailureImpact.newBuilder()
                .setSurvives(impact.survives())
                .setQuorumSurvives(impact.quorumSurvives())
                .setPartitionsAtRisk(impact.partitionsAtRisk())
                .build();
    }

    private static QuorumMargin margin(QuorumHealth quorum) {
        var margin =
                QuorumMargin.newBuilder()
                        .setVoterCount(quorum.voters().size())
                        .setSpareVoters(quorum.spareVoters());
        quorum.unavailable().forEach(voter -> margin.addUnavailableVoters(voter.nodeId()));
        return margin.build();
    }

    private static PartitionDescription description(PartitionExplanation result) {
        var message = MetadataImageMessages.partition(result.partition(), result.state());
        result.log()
                .ifPresent(
                        log ->
                                message.setLogStartOffset(log.startOffset())
                                        .setHighWatermark(log.highWatermark()));
        return message.setLeaderAddress(result.leaderAddress()).build();
    }

    private static List<dev.weir.api.v1.Finding> findings(List<Finding> findings) {
        return findings.stream().map(ExplainMessages::finding).toList();
    }

    private static dev.weir.api.v1.Finding finding(Finding finding) {
        var message =
                dev.weir.api.v1.Finding.newBuilder()
                        .setCode(FindingCode.valueOf(CODE_PREFIX + finding.code().name()))
                        .addAllNodes(finding.nodes())
                        .setCause(finding.cause())
                        .setAdvice(finding.advice())
                        .setCommand(finding.command());
        for (var setting : finding.settings()) {
            message.addConfigs(
                    RelevantConfig.newBuilder()
                            .setName(setting.name())
                            .setValue(setting.value())
                            .setSource(ConfigMessages.source(setting.source())));
        }
        for (var measure : finding.measures().entrySet()) {
            long value = measure.getValue();
            switch (measure.getKey()) {
                case RECORDS -> message.setRecords(value);
                case OFFSET -> message.setOffset(value);
                case DURATION_MS -> message.setDurationMs(value);
                case REPLICAS_NEEDED -> message.setReplicasNeeded(Math.toIntExact(value));
            }
        }
        return message.build();
    }

    private static dev.weir.api.v1.ReplicaProgress progress(ReplicaProgress replica) {
        var message =
                dev.weir.api.v1.ReplicaProgress.newBuilder()
                        .setNodeId(replica.nodeId())
                        .setAwaited(replica.isInMaximalIsr())
                        .setHasSession(replica.hasSession())
                        .setLagMs(replica.lagMs());
        replica.appendedOffset().ifPresent(message::setLogEndOffset);
        replica.durableOffset().ifPresent(message::setDurableEndOffset);
        return message.build();
    }

    private static StoredBatch batch(BatchHeader batch) {
        var message =
                StoredBatch.newBuilder()
                        .setBaseOffset(batch.baseOffset())
                        .setLastOffset(batch.lastOffset())
                        .setRecordCount(batch.recordCount())
                        .setSizeBytes(batch.sizeBytes())
                        .setCompressionValue(batch.compressionId())
                        .setLeaderEpoch(batch.leaderEpoch())
                        .setMaxTimestampMs(batch.maxTimestampMs())
                        .setTransactional(batch.isTransactional());
        if (batch.producerId() >= 0) {
            message.setProducerId(batch.producerId())
                    .setProducerEpoch(batch.producerEpoch())
                    .setBaseSequence(batch.baseSequence());
        }
        return message.build();
    }
}
