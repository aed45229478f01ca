// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.DeletionPlan;
import dev.weir.api.v1.Membership;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// The implementations of the client's result types.
///
/// They are not public, because a public record cannot gain a component without breaking the
/// applications that call its constructor or match it with a record pattern.
final class Results {

    private Results() {}

    record AlteredTopicImpl(
            TopicDescription topic, List<String> warnings, DeletionPlan deletionPlan)
            implements AlteredTopic {}

    record ClusterDescriptionImpl(
            String clusterId,
            OptionalInt controllerId,
            List<ClusterDescription.Broker> brokers,
            long metadataOffset,
            int featureLevel)
            implements ClusterDescription {}

    record BrokerImpl(
            int nodeId,
            String address,
            String rack,
            boolean isFenced,
            String incarnation,
            List<String> directoryIds,
            long registration,
            Optional<ClusterDescription.NodeInfo> info,
            Membership membership,
            int minFeatureLevel,
            int maxFeatureLevel)
            implements ClusterDescription.Broker {}

    record NodeInfoImpl(String version, String commit, long clockAheadMs, String clockWarning)
            implements ClusterDescription.NodeInfo {}

    record ConfigValueImpl(
            String name,
            String value,
            String source,
            String defaultValue,
            String description,
            boolean isDynamic,
            boolean isSensitive)
            implements ConfigValue {}

    record ConsumerRecordImpl(TopicPartition partition, int leaderEpoch, Record record)
            implements ConsumerRecord {}

    record DeletedRecordsImpl(
            TopicPartition partition,
            long logStartOffset,
            ClientException.@Nullable Rejected failure)
            implements DeletedRecords {}

    record FetchedBatchImpl(TopicPartition partition, long fromOffset, RecordBatch batch)
            implements FetchedBatch {}

    record GroupDescriptionImpl(
            String groupId,
            GroupState state,
            int coordinator,
            Assignor assignor,
            List<GroupDescription.Member> members,
            List<GroupDescription.Partition> partitions,
            boolean isClassic,
            String protocolType,
            String protocol)
            implements GroupDescription {}

    record MemberImpl(
            String id,
            String groupInstanceId,
            String clientId,
            long epoch,
            boolean isConnected,
            boolean isStandby,
            List<String> topics,
            String topicPattern,
            String host)
            implements GroupDescription.Member {}

    record GroupPartitionImpl(
            TopicPartition partition,
            String owner,
            OptionalLong committedOffset,
            String metadata,
            OptionalLong highWatermark,
            OptionalLong lag)
            implements GroupDescription.Partition {}

    record GroupListingImpl(String groupId, GroupState state, int memberCount, boolean isClassic)
            implements GroupListing {}

    record OffsetResetImpl(
            TopicPartition partition, OptionalLong oldOffset, long newOffset, String owner)
            implements OffsetReset {}

    record QuorumDescriptionImpl(
            OptionalInt leaderId,
            long term,
            long committedIndex,
            long appliedIndex,
            List<QuorumDescription.Voter> voters,
            List<QuorumDescription.Observer> observers)
            implements QuorumDescription {}

    record ObserverImpl(int nodeId, OptionalLong matchIndex)
            implements QuorumDescription.Observer {}

    record VoterImpl(int nodeId, String peerId, String address, OptionalLong matchIndex)
            implements QuorumDescription.Voter {}

    record ReceiptImpl(
            String topic,
            int partition,
            long offset,
            int leaderEpoch,
            Durability durability,
            List<Integer> replicas,
            List<Integer> durableReplicas,
            long logAppendTimeMs)
            implements Receipt {}

    record ReplicaUsageImpl(
            int partition,
            int nodeId,
            long sizeBytes,
            long bytesPerSecond,
            OptionalLong lastWriteMs)
            implements ReplicaUsage {}

    record SalvageResultImpl(
            int nodeId,
            long logStartOffset,
            long nextOffset,
            List<SalvageResult.Range> lost,
            long skippedOffsets,
            List<Integer> unavailableNodes)
            implements SalvageResult {}

    record RangeImpl(long startOffset, long endOffset) implements SalvageResult.Range {}

    record ServerInfoImpl(
            String clusterId,
            int nodeId,
            String version,
            List<String> features,
            int maxBatchBytes,
            int maxMessageBytes,
            long initialProduceCreditBytes,
            int maxInFlightBatches,
            long maxFetchCreditBytes)
            implements ServerInfo {}

    record BoundsImpl(long logStartOffset, long highWatermark, long lastStableOffset)
            implements StoredBatchReader.Bounds {}

    record ChunkImpl(ByteBuffer batches, long lastStableOffset, int leaderEpoch)
            implements StoredBatchReader.Chunk {}

    record TopicDescriptionImpl(
            String name,
            String id,
            boolean isInternal,
            List<TopicDescription.Partition> partitions,
            List<ConfigValue> configs,
            long metadataOffset)
            implements TopicDescription {}

    record PartitionDescriptionImpl(
            int partition,
            OptionalInt leader,
            String leaderAddress,
            int leaderEpoch,
            int partitionEpoch,
            List<Integer> replicas,
            List<Integer> isr,
            List<Integer> elr,
            List<Integer> recovering,
            OptionalLong logStartOffset,
            OptionalLong highWatermark,
            List<Integer> targetReplicas,
            List<Integer> addedReplicas)
            implements TopicDescription.Partition {}

    record TopicListingImpl(
            String name, String id, int partitions, int replicationFactor, boolean isInternal)
            implements TopicListing {}

    record VoterChangeImpl(
            List<Integer> previousVoters,
            List<VoterChange.Step> steps,
            int completedSteps,
            List<String> warnings)
            implements VoterChange {}

    record StepImpl(List<Integer> voters, List<Integer> added, List<Integer> removed)
            implements VoterChange.Step {}
}
