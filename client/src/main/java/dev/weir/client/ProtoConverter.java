// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.NodeInfo;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.api.v1.SalvagePartitionResponse;
import dev.weir.api.v1.TopicPartitions;
import dev.weir.api.v1.TopicRef;

import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Converts between protobuf messages and the client's public types for topics, configuration and
/// cluster metadata.
final class ProtoConverter {

    private static final HexFormat HEX = HexFormat.of();
    private static final String SOURCE_PREFIX = "CONFIG_SOURCE_";

    private ProtoConverter() {}

    /// Extracts the partition count from a topic description.
    static TopicPartitions partitionCount(DescribeTopicResponse response) {
        var topic = response.getTopic();
        return TopicPartitions.newBuilder()
                .setTopic(topic.getName())
                .setTopicId(topic.getId())
                .setPartitions(topic.getPartitionsCount())
                .setMetadataOffset(response.getMetadataOffset())
                .build();
    }

    static TopicRef topicRef(String name) {
        return TopicRef.newBuilder().setName(name).build();
    }

    static dev.weir.api.v1.ConfigScope scope(ConfigResource scope) {
        var builder = dev.weir.api.v1.ConfigScope.newBuilder();
        return switch (scope) {
            case ConfigResource.Cluster() -> builder.setCluster(true).build();
            case ConfigResource.Broker(int nodeId) -> builder.setBroker(nodeId).build();
            case ConfigResource.Group(String name) -> builder.setGroup(name).build();
            case ConfigResource.Topic(String name) -> builder.setTopic(name).build();
        };
    }

    static dev.weir.api.v1.StartPosition startPosition(StartPosition start) {
        var builder = dev.weir.api.v1.StartPosition.newBuilder();
        return switch (start) {
            case StartPosition.Earliest() -> builder.setEarliest(true).build();
            case StartPosition.Latest() -> builder.setLatest(true).build();
            case StartPosition.AtOffset(long offset) -> builder.setOffset(offset).build();
            case StartPosition.AtTimestamp(long timestampMs) ->
                    builder.setTimestampMs(timestampMs).build();
        };
    }

    static TopicListing listing(dev.weir.api.v1.TopicListing topic) {
        return new Results.TopicListingImpl(
                topic.getName(),
                hex(topic.getId()),
                topic.getPartitions(),
                topic.getReplicationFactor(),
                topic.getInternal());
    }

    static TopicDescription topic(dev.weir.api.v1.TopicDescription topic, long metadataOffset) {
        return new Results.TopicDescriptionImpl(
                topic.getName(),
                hex(topic.getId()),
                topic.getInternal(),
                topic.getPartitionsList().stream().map(ProtoConverter::partition).toList(),
                topic.getConfigsList().stream().map(ProtoConverter::config).toList(),
                metadataOffset);
    }

    static DeletedRecords deletedRecords(dev.weir.api.v1.DeletedRecords deleted) {
        return new Results.DeletedRecordsImpl(
                new TopicPartition(deleted.getTopic(), deleted.getPartition()),
                deleted.getLogStartOffset(),
                deleted.hasError() ? GrpcErrorMapper.toException(deleted.getError()) : null);
    }

    static ConfigValue config(ConfigEntry entry) {
        var source = entry.getSource().name();
        return new Results.ConfigValueImpl(
                entry.getName(),
                entry.getValue(),
                source.startsWith(SOURCE_PREFIX)
                        ? source.substring(SOURCE_PREFIX.length()).toLowerCase(Locale.ROOT)
                        : source,
                entry.getDefaultValue(),
                entry.getDescription(),
                entry.getDynamic(),
                entry.getSensitive());
    }

    static ClusterDescription cluster(DescribeClusterResponse cluster) {
        return new Results.ClusterDescriptionImpl(
                cluster.getClusterId(),
                cluster.hasControllerId()
                        ? OptionalInt.of(cluster.getControllerId())
                        : OptionalInt.empty(),
                cluster.getBrokersList().stream().map(ProtoConverter::broker).toList(),
                cluster.getMetadataOffset(),
                cluster.getFeatureLevel());
    }

    static QuorumDescription quorum(DescribeQuorumResponse quorum) {
        return new Results.QuorumDescriptionImpl(
                quorum.hasLeaderId() ? OptionalInt.of(quorum.getLeaderId()) : OptionalInt.empty(),
                quorum.getTerm(),
                quorum.getCommittedIndex(),
                quorum.getAppliedIndex(),
                voters(quorum.getVotersList()),
                quorum.getObserversList().stream()
                        .<QuorumDescription.Observer>map(
                                observer ->
                                        new Results.ObserverImpl(
                                                observer.getNodeId(),
                                                observer.hasMatchIndex()
                                                        ? OptionalLong.of(observer.getMatchIndex())
                                                        : OptionalLong.empty()))
                        .toList());
    }

    static List<QuorumDescription.Voter> voters(List<QuorumVoter> voters) {
        return voters.stream()
                .<QuorumDescription.Voter>map(
                        voter ->
                                new Results.VoterImpl(
                                        voter.getNodeId(),
                                        voter.getPeerId(),
                                        voter.getAddress(),
                                        voter.hasMatchIndex()
                                                ? OptionalLong.of(voter.getMatchIndex())
                                                : OptionalLong.empty()))
                .toList();
    }

    static ServerInfo serverInfo(GetServerInfoResponse info) {
        var limits = info.getLimits();
        return new Results.ServerInfoImpl(
                info.getClusterId(),
                info.getNodeId(),
                info.getVersion(),
                List.copyOf(info.getFeaturesList()),
                limits.getMaxBatchBytes(),
                limits.getMaxMessageBytes(),
                limits.getInitialProduceCreditBytes(),
                limits.getMaxInFlightBatches(),
                limits.getMaxFetchCreditBytes());
    }

    static String hex(ByteString bytes) {
        return HEX.formatHex(bytes.toByteArray());
    }

    private static TopicDescription.Partition partition(PartitionDescription partition) {
        return new Results.PartitionDescriptionImpl(
                partition.getPartition(),
                partition.hasLeader() ? OptionalInt.of(partition.getLeader()) : OptionalInt.empty(),
                partition.getLeaderAddress(),
                partition.getLeaderEpoch(),
                partition.getPartitionEpoch(),
                List.copyOf(partition.getReplicasList()),
                List.copyOf(partition.getIsrList()),
                List.copyOf(partition.getElrList()),
                List.copyOf(partition.getRecoveringList()),
                partition.hasLogStartOffset()
                        ? OptionalLong.of(partition.getLogStartOffset())
                        : OptionalLong.empty(),
                partition.hasHighWatermark()
                        ? OptionalLong.of(partition.getHighWatermark())
                        : OptionalLong.empty(),
                List.copyOf(partition.getTargetReplicasList()),
                List.copyOf(partition.getAddedReplicasList()));
    }

    private static ClusterDescription.Broker broker(BrokerDescription broker) {
        return new Results.BrokerImpl(
                broker.getNodeId(),
                broker.getAddress(),
                broker.getRack(),
                broker.getFenced(),
                hex(broker.getIncarnation()),
                broker.getDirectoryIdsList().stream().map(ProtoConverter::hex).toList(),
                broker.getRegistration(),
                broker.hasInfo() ? Optional.of(nodeInfo(broker.getInfo())) : Optional.empty(),
                broker.getMembership(),
                broker.getMinFeatureLevel(),
                broker.getMaxFeatureLevel());
    }

    private static ClusterDescription.NodeInfo nodeInfo(NodeInfo info) {
        return new Results.NodeInfoImpl(
                info.getVersion(),
                info.getCommit(),
                info.getClockAheadMs(),
                info.getClockWarning());
    }

    static ReplicaUsage replicaUsage(dev.weir.api.v1.ReplicaUsage usage) {
        return new Results.ReplicaUsageImpl(
                usage.getPartition(),
                usage.getNodeId(),
                usage.getSizeBytes(),
                usage.getBytesPerSecond(),
                usage.hasLastWriteMs()
                        ? OptionalLong.of(usage.getLastWriteMs())
                        : OptionalLong.empty());
    }

    static SalvageResult salvageResult(SalvagePartitionResponse response) {
        return new Results.SalvageResultImpl(
                response.getNodeId(),
                response.getLogStartOffset(),
                response.getNextOffset(),
                response.getLostList().stream()
                        .<SalvageResult.Range>map(
                                range ->
                                        new Results.RangeImpl(
                                                range.getStartOffset(), range.getEndOffset()))
                        .toList(),
                response.getSkippedOffsets(),
                List.copyOf(response.getUnavailableNodesList()));
    }

    static VoterChange voterChange(dev.weir.api.v1.VoterChange message) {
        return new Results.VoterChangeImpl(
                message.getPreviousVotersList(),
                message.getStepsList().stream()
                        .<VoterChange.Step>map(
                                step ->
                                        new Results.StepImpl(
                                                step.getVotersList(),
                                                step.getAddedList(),
                                                step.getRemovedList()))
                        .toList(),
                message.getCompletedSteps(),
                List.copyOf(message.getWarningsList()));
    }
}
