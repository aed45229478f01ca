// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ClusterNotice;
import dev.weir.api.v1.Compression;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.HealthStatus;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.QuorumMargin;
import dev.weir.api.v1.RelevantConfig;
import dev.weir.api.v1.Severity;
import dev.weir.api.v1.StoredBatch;
import dev.weir.broker.explain.core.Finding;
import dev.weir.broker.explain.core.GroupFacts;
import dev.weir.broker.explain.core.GroupFindings;
import dev.weir.broker.explain.core.LeaderReport;
import dev.weir.broker.explain.core.PartitionFacts;
import dev.weir.broker.explain.core.PartitionFindings;
import dev.weir.broker.explain.core.RecordFindings;
import dev.weir.broker.group.GroupDetails;
import dev.weir.broker.group.wire.GroupDescriptionMessages;
import dev.weir.broker.health.core.ClusterHealth;
import dev.weir.broker.health.core.QuorumHealth;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.LogBounds;
import dev.weir.replica.core.OffsetInspection;
import dev.weir.replica.core.OffsetInspection.BatchHeader;
import dev.weir.replica.core.ReplicaDiagnostics;
import dev.weir.replica.core.ReplicaProgress;

import java.util.List;
import java.util.Map;

/// Builds the protobuf responses of `ExplainService` from diagnostic findings.
///
/// @param nodeId the id of this node, which is included in each response
record ExplainMessages(int nodeId) {

    private static final String CODE_PREFIX = "FINDING_CODE_";

    ExplainPartitionResponse partition(PartitionFacts facts) {
        var message =
                ExplainPartitionResponse.newBuilder()
                        .addAllFindings(findings(PartitionFindings.of(facts)))
                        .setPartition(description(facts))
                        .setNodeId(nodeId)
                        .setMetadataOffset(facts.image().offset());
        if (facts.leader() instanceof LeaderReport.Available(var report, _, _, _, _)) {
            message.setLogEndOffset(report.logEndOffset());
            report.replicas().forEach(replica -> message.addReplicas(progress(replica)));
        }
        return message.build();
    }

    /// Builds the response for a record whose leader is unavailable.
    ExplainRecordResponse record(PartitionFacts facts) {
        return record(facts, PartitionFindings.of(facts)).build();
    }

    /// Builds the response for a record.
    ///
    /// @param content what the leader's log contains at `offset`
    ExplainRecordResponse record(
            PartitionFacts facts,
            ReplicaDiagnostics report,
            long offset,
            OffsetInspection content) {
        var message =
                record(facts, RecordFindings.of(facts, report, offset, content))
                        .setLogEndOffset(report.logEndOffset());
        switch (content) {
            case OffsetInspection.Stored(var batch, var timestampMs) ->
                    message.setBatch(batch(batch)).setTimestampMs(timestampMs);
            case OffsetInspection.Undecodable(var batch) -> message.setBatch(batch(batch));
            case OffsetInspection.Control(var batch) ->
                    message.setBatch(batch(batch).toBuilder().setControl(true));
            case OffsetInspection.Compacted _,
                    OffsetInspection.Removed _,
                    OffsetInspection.Unwritten _,
                    OffsetInspection.Corrupt _,
                    OffsetInspection.Unreadable _ -> {
                // There is no batch to show.
            }
        }
        return message.build();
    }

    /// Builds the response for a group that could not be described.
    ///
    /// @param offset the metadata offset on which the findings are based
    ExplainGroupResponse group(List<Finding> findings, long offset) {
        return ExplainGroupResponse.newBuilder()
                .addAllFindings(findings(findings))
                .setNodeId(nodeId)
                .setMetadataOffset(offset)
                .build();
    }

    /// Builds the response for a group, including its description.
    ///
    /// @param bounds the same log bounds as in `facts`
    ExplainGroupResponse group(GroupFacts facts, Map<TopicIdPartition, LogBounds> bounds) {
        var group =
                GroupDetails.of(facts.group(), nodeId, facts.image())
                        .withBounds(facts.image(), bounds);
        return group(GroupFindings.of(facts), facts.image().offset()).toBuilder()
                .setGroup(GroupDescriptionMessages.toResponse(group))
                .build();
    }

    ExplainClusterResponse cluster(ClusterHealth health) {
        var message =
                ExplainClusterResponse.newBuilder()
                        .setTitle(health.title())
                        .setDetail(health.detail())
                        .setNodeId(nodeId)
                        .setMetadataOffset(health.metadataOffset())
                        .setStatus(HealthStatus.valueOf("HEALTH_STATUS_" + health.status().name()))
                        .setReady(health.isReady());
        health.quorum().ifPresent(quorum -> message.setQuorum(margin(quorum)));
        for (var finding : health.findings()) {
            var findingMessage =
                    dev.weir.api.v1.ClusterFinding.newBuilder()
                            .setSeverity(
                                    switch (finding.severity()) {
                                        case BROKEN -> Severity.SEVERITY_BROKEN;
                                        case DEGRADED -> Severity.SEVERITY_DEGRADED;
                                    })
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

    private static QuorumMargin margin(QuorumHealth quorum) {
        var margin =
                QuorumMargin.newBuilder()
                        .setVoterCount(quorum.voters().size())
                        .setSpareVoters(quorum.spareVoters());
        quorum.unavailable().forEach(voter -> margin.addUnavailableVoters(voter.nodeId()));
        return margin.build();
    }

    private ExplainRecordResponse.Builder record(PartitionFacts facts, List<Finding> findings) {
        return ExplainRecordResponse.newBuilder()
                .addAllFindings(findings(findings))
                .setPartition(description(facts))
                .setNodeId(nodeId)
                .setMetadataOffset(facts.image().offset());
    }

    private static PartitionDescription description(PartitionFacts facts) {
        var message = MetadataImageMessages.partition(facts.partition(), facts.state());
        facts.image()
                .brokers()
                .broker(facts.state().leader().orElse(-1))
                .ifPresent(
                        leader ->
                                message.setLeaderAddress(
                                        leader.registration().clientEndpoint().toString()));
        if (facts.leader() instanceof LeaderReport.Available(var report, _, _, _, _)) {
            message.setLogStartOffset(report.logStartOffset())
                    .setHighWatermark(report.highWatermark());
        }
        return message.build();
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
        finding.measures()
                .forEach(
                        (measure, value) -> {
                            var _ =
                                    switch (measure) {
                                        case RECORDS -> message.setRecords(value);
                                        case OFFSET -> message.setOffset(value);
                                        case DURATION_MS -> message.setDurationMs(value);
                                        case REPLICAS_NEEDED ->
                                                message.setReplicasNeeded(Math.toIntExact(value));
                                    };
                        });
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
                        .setCompression(Compression.forNumber(batch.compressionId()))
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
