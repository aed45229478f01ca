// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import com.google.protobuf.ByteString;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.Endpoint;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.QuorumVoter;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.v1.LeaderAndIsr;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/// Converts the values in metadata records, controller commands and their outcomes to and from
/// protobuf.
///
/// Sentinel values of the wire format are translated here. Decoding an invalid value throws
/// [MalformedMetadataException], or [IllegalArgumentException] from the value's own constructor.
public final class MetadataProtoConverter {

    /// The size of a 128-bit id, which is stored big-endian.
    private static final int ID_BYTES = 16;

    private MetadataProtoConverter() {}

    /// Encodes an id as 16 bytes.
    public static ByteString bytes(UUID id) {
        return bytes(List.of(id));
    }

    /// Encodes ids as consecutive 16-byte values.
    public static ByteString bytes(List<UUID> ids) {
        var buffer = ByteBuffer.allocate(ids.size() * ID_BYTES);
        ids.forEach(
                id ->
                        buffer.putLong(id.getMostSignificantBits())
                                .putLong(id.getLeastSignificantBits()));
        return ByteString.copyFrom(buffer.flip());
    }

    /// Decodes an id from exactly 16 bytes.
    public static UUID id(ByteString bytes) {
        if (bytes.size() != ID_BYTES) {
            throw new MalformedMetadataException(
                    "an id has " + bytes.size() + " bytes instead of " + ID_BYTES);
        }
        return ids(bytes).getFirst();
    }

    /// Decodes consecutive 16-byte ids.
    public static List<UUID> ids(ByteString bytes) {
        if (bytes.size() % ID_BYTES != 0) {
            throw new MalformedMetadataException(
                    "a list of ids has "
                            + bytes.size()
                            + " bytes, which is not a multiple of "
                            + ID_BYTES);
        }
        var buffer = bytes.asReadOnlyByteBuffer();
        var ids = new ArrayList<UUID>(bytes.size() / ID_BYTES);
        while (buffer.hasRemaining()) {
            ids.add(new UUID(buffer.getLong(), buffer.getLong()));
        }
        return ids;
    }

    /// Returns `nodeId` after checking that it is at least 1.
    public static int node(int nodeId) {
        if (nodeId < 1) {
            throw new MalformedMetadataException("node id must be at least 1, but is " + nodeId);
        }
        return nodeId;
    }

    /// Returns a count, epoch or index after checking that it is not negative.
    public static int nonNegative(int value, String fieldName) {
        return Math.toIntExact(nonNegative((long) value, fieldName));
    }

    /// Returns a 64-bit value after checking that it is not negative.
    public static long nonNegative(long value, String fieldName) {
        if (value < 0) {
            throw new MalformedMetadataException(
                    fieldName + " must not be negative, but is " + value);
        }
        return value;
    }

    /// Encodes a topic id and partition index.
    public static dev.weir.metadata.v1.TopicPartition proto(TopicIdPartition partition) {
        return dev.weir.metadata.v1.TopicPartition.newBuilder()
                .setTopicId(bytes(partition.topicId()))
                .setPartition(partition.partition())
                .build();
    }

    /// Encodes the ids of several partitions.
    public static List<dev.weir.metadata.v1.TopicPartition> proto(
            Collection<TopicIdPartition> partitions) {
        return partitions.stream().map(MetadataProtoConverter::proto).toList();
    }

    /// Decodes a topic id and partition index.
    public static TopicIdPartition partition(dev.weir.metadata.v1.TopicPartition proto) {
        return new TopicIdPartition(
                id(proto.getTopicId()), nonNegative(proto.getPartition(), "partition"));
    }

    /// Decodes the ids of several partitions.
    public static SortedSet<TopicIdPartition> partitions(
            List<dev.weir.metadata.v1.TopicPartition> protos) {
        var partitions = new TreeSet<TopicIdPartition>();
        protos.forEach(proto -> partitions.add(partition(proto)));
        return partitions;
    }

    /// Encodes the initial state of a partition.
    public static dev.weir.metadata.v1.PartitionCreated proto(PartitionCreated created) {
        var state = created.state();
        var proto =
                dev.weir.metadata.v1.PartitionCreated.newBuilder()
                        .setTopicId(bytes(created.topicId()))
                        .setPartition(created.partition())
                        .addAllReplicas(state.replicas())
                        .setDirectories(bytes(state.directories()))
                        .setAddedReplicaCount(state.addedReplicas().size())
                        .addAllTargetReplicas(state.targetReplicas())
                        .setAcknowledgedUncleanEpoch(state.acknowledgedUncleanEpoch())
                        .setLeaderAndIsr(
                                proto(
                                        PartitionChanged.to(
                                                created.topicId(), created.partition(), state),
                                        state.leader()));
        if (!state.deleted().equals(DeletionBoundary.NONE)) {
            proto.setDeleted(proto(state.deleted()));
        }
        if (!state.remoteLog().equals(RemoteLogState.NONE)) {
            proto.setRemoteLog(RemoteLogProtoConverter.proto(state.remoteLog()));
        }
        return proto.build();
    }

    /// Encodes the acknowledgement of a partition's possible loss.
    public static dev.weir.metadata.v1.LossAcknowledged proto(LossAcknowledged loss) {
        return dev.weir.metadata.v1.LossAcknowledged.newBuilder()
                .setTopicId(bytes(loss.topicId()))
                .setPartition(loss.partition())
                .setUncleanEpoch(loss.uncleanEpoch())
                .build();
    }

    /// Decodes the acknowledgement of a partition's possible loss.
    public static LossAcknowledged record(dev.weir.metadata.v1.LossAcknowledged proto) {
        return new LossAcknowledged(
                id(proto.getTopicId()), proto.getPartition(), proto.getUncleanEpoch());
    }

    /// Encodes a partition's deletion boundary.
    public static dev.weir.metadata.v1.RecordsDeleted proto(RecordsDeleted deletion) {
        return dev.weir.metadata.v1.RecordsDeleted.newBuilder()
                .setTopicId(bytes(deletion.topicId()))
                .setPartition(deletion.partition())
                .setDeleted(proto(deletion.deleted()))
                .build();
    }

    /// Decodes a partition's deletion boundary.
    public static RecordsDeleted record(dev.weir.metadata.v1.RecordsDeleted proto) {
        return new RecordsDeleted(
                id(proto.getTopicId()), proto.getPartition(), record(proto.getDeleted()));
    }

    private static dev.weir.metadata.v1.DeletedRecords proto(DeletionBoundary deleted) {
        return dev.weir.metadata.v1.DeletedRecords.newBuilder()
                .setEndOffset(deleted.endOffset())
                .setLeaderEpoch(deleted.leaderEpoch())
                .build();
    }

    private static DeletionBoundary record(dev.weir.metadata.v1.DeletedRecords deleted) {
        var boundary = new DeletionBoundary(deleted.getEndOffset(), deleted.getLeaderEpoch());
        return boundary.equals(DeletionBoundary.NONE) ? DeletionBoundary.NONE : boundary;
    }

    static dev.weir.metadata.v1.PartitionChanged proto(PartitionChanged changed) {
        return dev.weir.metadata.v1.PartitionChanged.newBuilder()
                .setTopicId(bytes(changed.topicId()))
                .setPartition(changed.partition())
                .setLeaderAndIsr(proto(changed, changed.leader()))
                .build();
    }

    private static LeaderAndIsr proto(PartitionChanged changed, OptionalInt leader) {
        return LeaderAndIsr.newBuilder()
                .setLeader(leader.orElse(0))
                .setLeaderEpoch(changed.leaderEpoch())
                .setPartitionEpoch(changed.partitionEpoch())
                .addAllIsr(changed.isr())
                .addAllElr(changed.elr())
                .addAllRecovering(changed.recovering())
                .setFsyncUnproven(changed.fsyncUnproven())
                .setUncleanEpoch(changed.uncleanEpoch())
                .addAllTornTails(changed.tornTails())
                .setReopenedEpoch(changed.reopenedEpoch())
                .build();
    }

    /// Decodes the initial state of a partition.
    public static PartitionCreated record(dev.weir.metadata.v1.PartitionCreated created) {
        var change =
                record(created.getTopicId(), created.getPartition(), created.getLeaderAndIsr());
        return new PartitionCreated(
                change.topicId(),
                change.partition(),
                PartitionState.builder(created.getReplicasList(), ids(created.getDirectories()))
                        .replicationFactor(
                                created.getReplicasCount() - created.getAddedReplicaCount())
                        .targetReplicas(
                                created.getTargetReplicasCount() == 0
                                        ? List.of()
                                        : created.getTargetReplicasList().stream()
                                                .map(MetadataProtoConverter::node)
                                                .toList())
                        .apply(change)
                        .deleted(record(created.getDeleted()))
                        .remoteLog(
                                created.hasRemoteLog()
                                        ? RemoteLogProtoConverter.state(created.getRemoteLog())
                                        : RemoteLogState.NONE)
                        .acknowledgedUncleanEpoch(created.getAcknowledgedUncleanEpoch())
                        .build());
    }

    static PartitionChanged record(dev.weir.metadata.v1.PartitionChanged changed) {
        return record(changed.getTopicId(), changed.getPartition(), changed.getLeaderAndIsr());
    }

    private static PartitionChanged record(
            ByteString topicId, int partition, LeaderAndIsr members) {
        return new PartitionChanged(
                id(topicId),
                partition,
                members.getLeader() == 0
                        ? OptionalInt.empty()
                        : OptionalInt.of(members.getLeader()),
                members.getLeaderEpoch(),
                members.getPartitionEpoch(),
                members.getIsrList(),
                members.getElrList(),
                members.getRecoveringList(),
                members.getFsyncUnproven(),
                members.getUncleanEpoch(),
                members.getTornTailsList(),
                members.getReopenedEpoch());
    }

    /// Encodes the scope of a configuration value.
    public static dev.weir.metadata.v1.ConfigScope proto(ConfigScope scope) {
        var proto = dev.weir.metadata.v1.ConfigScope.newBuilder();
        return switch (scope) {
            case ConfigScope.Cluster _ -> proto.setCluster(true).build();
            case ConfigScope.Broker(var nodeId) -> proto.setBroker(nodeId).build();
            case ConfigScope.Group(var name) -> proto.setGroup(name).build();
            case ConfigScope.Topic(var topicId) -> proto.setTopicId(bytes(topicId)).build();
        };
    }

    /// Decodes the scope of a configuration value.
    public static ConfigScope scope(dev.weir.metadata.v1.ConfigScope proto) {
        return switch (proto.getScopeCase()) {
            case CLUSTER -> new ConfigScope.Cluster();
            case BROKER -> new ConfigScope.Broker(proto.getBroker());
            case TOPIC_ID -> new ConfigScope.Topic(id(proto.getTopicId()));
            case GROUP -> new ConfigScope.Group(proto.getGroup());
            case SCOPE_NOT_SET ->
                    throw new MalformedMetadataException("a configuration value has no scope");
        };
    }

    static dev.weir.metadata.v1.BrokerRegistered proto(BrokerRegistration registration) {
        var proto =
                dev.weir.metadata.v1.BrokerRegistered.newBuilder()
                        .setNodeId(registration.nodeId())
                        .setIncarnation(bytes(registration.incarnation()))
                        .setRegistrationNumber(registration.registrationNumber())
                        .setClientEndpoint(proto(registration.clientEndpoint()))
                        .setInternalEndpoint(proto(registration.internalEndpoint()))
                        .setRack(registration.rack().orElse(""))
                        .setWeirVersionMin(registration.weirVersionMin())
                        .setWeirVersionMax(registration.weirVersionMax());
        registration.maxReplicas().ifPresent(proto::setMaxReplicas);
        registration.directories().forEach(directory -> proto.addDirectories(bytes(directory)));
        return proto.build();
    }

    static BrokerRegistered record(dev.weir.metadata.v1.BrokerRegistered proto) {
        return new BrokerRegistered(
                new BrokerRegistration(
                        proto.getNodeId(),
                        id(proto.getIncarnation()),
                        proto.getRegistrationNumber(),
                        endpoint(proto.getClientEndpoint()),
                        endpoint(proto.getInternalEndpoint()),
                        Optional.of(proto.getRack()).filter(rack -> !rack.isEmpty()),
                        proto.getDirectoriesList().stream()
                                .map(MetadataProtoConverter::id)
                                .toList(),
                        proto.getWeirVersionMin(),
                        proto.getWeirVersionMax(),
                        proto.hasMaxReplicas()
                                ? OptionalInt.of(proto.getMaxReplicas())
                                : OptionalInt.empty()));
    }

    /// Encodes a host and port.
    public static dev.weir.metadata.v1.Endpoint proto(Endpoint endpoint) {
        return dev.weir.metadata.v1.Endpoint.newBuilder()
                .setHost(endpoint.host())
                .setPort(endpoint.port())
                .build();
    }

    /// Decodes a host and port.
    public static Endpoint endpoint(dev.weir.metadata.v1.Endpoint proto) {
        return new Endpoint(proto.getHost(), proto.getPort());
    }

    /// Encodes a quorum voter.
    public static dev.weir.metadata.v1.QuorumVoter proto(QuorumVoter voter) {
        return dev.weir.metadata.v1.QuorumVoter.newBuilder()
                .setNodeId(voter.nodeId())
                .setDirectoryId(bytes(voter.directoryId()))
                .setEndpoint(proto(voter.endpoint()))
                .build();
    }

    /// Decodes a quorum voter.
    public static QuorumVoter voter(dev.weir.metadata.v1.QuorumVoter proto) {
        return new QuorumVoter(
                proto.getNodeId(), id(proto.getDirectoryId()), endpoint(proto.getEndpoint()));
    }
}
