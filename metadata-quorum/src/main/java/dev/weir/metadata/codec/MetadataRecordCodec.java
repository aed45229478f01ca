// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import static dev.weir.metadata.codec.MetadataProtoConverter.bytes;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;

import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.DirectoryRestored;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogRecord;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;
import dev.weir.metadata.record.ReplicaDirectoryChanged;
import dev.weir.metadata.record.ReplicaLimitReported;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;
import dev.weir.metadata.v1.BlockedUser;
import dev.weir.metadata.v1.BrokerRef;
import dev.weir.metadata.v1.DirectoryRef;
import dev.weir.metadata.v1.Envelope;
import dev.weir.metadata.v1.QuotaEntry;

/// Converts a metadata record to and from its protobuf envelope, which holds the record's type,
/// version and body.
///
/// Decoding runs all checks of the record's constructor, so a decoded record is as valid as one
/// created on this node.
public final class MetadataRecordCodec {

    private MetadataRecordCodec() {}

    /// Encodes a record in an envelope.
    public static Envelope encode(MetadataRecord record) {
        return switch (record) {
            case ControllerActivated(var term, var activationId, var timelineId) ->
                    envelope(
                            MetadataRecordType.CONTROLLER_ACTIVATED,
                            dev.weir.metadata.v1.ControllerActivated.newBuilder()
                                    .setTerm(term)
                                    .setActivationId(activationId)
                                    .setTimelineId(
                                            timelineId
                                                    .map(MetadataProtoConverter::bytes)
                                                    .orElse(ByteString.EMPTY))
                                    .build());
            case FeatureLevelSet(var feature, var level) ->
                    envelope(
                            MetadataRecordType.FEATURE_LEVEL_SET,
                            dev.weir.metadata.v1.FeatureLevelSet.newBuilder()
                                    .setFeature(feature)
                                    .setLevel(level)
                                    .build());
            case TopicCreated(var topicId, var name, var owner) ->
                    envelope(
                            MetadataRecordType.TOPIC_CREATED,
                            dev.weir.metadata.v1.TopicCreated.newBuilder()
                                    .setTopicId(bytes(topicId))
                                    .setName(name)
                                    .setOwner(owner.encode())
                                    .build());
            case TopicDeleted(var topicId) ->
                    envelope(
                            MetadataRecordType.TOPIC_DELETED,
                            dev.weir.metadata.v1.TopicDeleted.newBuilder()
                                    .setTopicId(bytes(topicId))
                                    .build());
            case PartitionCreated created ->
                    envelope(
                            MetadataRecordType.PARTITION_CREATED,
                            MetadataProtoConverter.proto(created));
            case PartitionChanged changed ->
                    envelope(
                            MetadataRecordType.PARTITION_CHANGED,
                            MetadataProtoConverter.proto(changed));
            case ReplicaDirectoryChanged(var topicId, var partition, var nodeId, var directoryId) ->
                    envelope(
                            MetadataRecordType.REPLICA_DIRECTORY_CHANGED,
                            dev.weir.metadata.v1.ReplicaDirectoryChanged.newBuilder()
                                    .setTopicId(bytes(topicId))
                                    .setPartition(partition)
                                    .setNodeId(nodeId)
                                    .setDirectoryId(bytes(directoryId))
                                    .build());
            case ConfigSet(var scope, var key, var value) ->
                    envelope(
                            MetadataRecordType.CONFIG_SET,
                            dev.weir.metadata.v1.ConfigSet.newBuilder()
                                    .setScope(MetadataProtoConverter.proto(scope))
                                    .setKey(key)
                                    .setValue(value)
                                    .build());
            case ConfigRemoved(var scope, var key) ->
                    envelope(
                            MetadataRecordType.CONFIG_REMOVED,
                            dev.weir.metadata.v1.ConfigRemoved.newBuilder()
                                    .setScope(MetadataProtoConverter.proto(scope))
                                    .setKey(key)
                                    .build());
            case BrokerRegistered(var registration) ->
                    envelope(
                            MetadataRecordType.BROKER_REGISTERED,
                            MetadataProtoConverter.proto(registration));
            case ReplicaLimitReported(var nodeId, var number, var limit) ->
                    envelope(
                            MetadataRecordType.REPLICA_LIMIT_REPORTED,
                            dev.weir.metadata.v1.ReplicaLimitReported.newBuilder()
                                    .setNodeId(nodeId)
                                    .setRegistrationNumber(number)
                                    .setMaxReplicas(limit)
                                    .build());
            case BrokerFenced(var nodeId, var number) ->
                    envelope(MetadataRecordType.BROKER_FENCED, brokerRef(nodeId, number));
            case BrokerUnfenced(var nodeId, var number) ->
                    envelope(MetadataRecordType.BROKER_UNFENCED, brokerRef(nodeId, number));
            case BrokerShutdownStarted(var nodeId, var number) ->
                    envelope(MetadataRecordType.BROKER_SHUTDOWN_STARTED, brokerRef(nodeId, number));
            case BrokerRemoved(var nodeId, var number) ->
                    envelope(MetadataRecordType.BROKER_REMOVED, brokerRef(nodeId, number));
            case DirectoryFailed(var nodeId, var directoryId) ->
                    envelope(
                            MetadataRecordType.DIRECTORY_FAILED,
                            DirectoryRef.newBuilder()
                                    .setNodeId(nodeId)
                                    .setDirectoryId(bytes(directoryId))
                                    .build());
            case DirectoryRestored(var nodeId, var directoryId) ->
                    envelope(
                            MetadataRecordType.DIRECTORY_RESTORED,
                            DirectoryRef.newBuilder()
                                    .setNodeId(nodeId)
                                    .setDirectoryId(bytes(directoryId))
                                    .build());
            case ProducerIdsAllocated(var firstProducerId, var count) ->
                    envelope(
                            MetadataRecordType.PRODUCER_IDS_ALLOCATED,
                            dev.weir.metadata.v1.ProducerIdsAllocated.newBuilder()
                                    .setFirstProducerId(firstProducerId)
                                    .setCount(count)
                                    .build());
            case RecordsDeleted deletion ->
                    envelope(
                            MetadataRecordType.RECORDS_DELETED,
                            MetadataProtoConverter.proto(deletion));
            case LossAcknowledged loss ->
                    envelope(
                            MetadataRecordType.LOSS_ACKNOWLEDGED,
                            MetadataProtoConverter.proto(loss));
            case ReplicasChanged(var topicId, var partition, var state) ->
                    envelope(
                            MetadataRecordType.REPLICAS_CHANGED,
                            MetadataProtoConverter.proto(
                                    new PartitionCreated(topicId, partition, state)));
            case BrokerMembershipChanged(var nodeId, var directoryId, var membership) ->
                    envelope(
                            MetadataRecordType.BROKER_MEMBERSHIP_CHANGED,
                            dev.weir.metadata.v1.BrokerMembershipChanged.newBuilder()
                                    .setNodeId(nodeId)
                                    .setDirectoryId(bytes(directoryId))
                                    .setMembership(membership.name())
                                    .build());
            case RemoteLogRecord change -> encodeRemoteLog(change);
            case SecurityRecord change -> encodeSecurity(change);
        };
    }

    private static Envelope encodeRemoteLog(RemoteLogRecord record) {
        return switch (record) {
            case RemoteLogChanged change ->
                    envelope(
                            MetadataRecordType.REMOTE_LOG_CHANGED,
                            RemoteLogProtoConverter.proto(change));
            case RemoteLogTombstone tombstone ->
                    envelope(
                            MetadataRecordType.REMOTE_LOG_TOMBSTONE,
                            RemoteLogProtoConverter.proto(tombstone));
            case RemoteLogTombstoneRemoved(var topicId) ->
                    envelope(
                            MetadataRecordType.REMOTE_LOG_TOMBSTONE_REMOVED,
                            dev.weir.metadata.v1.RemoteLogTombstoneRemoved.newBuilder()
                                    .setTopicId(bytes(topicId))
                                    .build());
        };
    }

    private static Envelope encodeSecurity(SecurityRecord record) {
        return switch (record) {
            case SecurityRecord.CredentialSet(var user, var algorithm, var verifier) ->
                    envelope(
                            MetadataRecordType.CREDENTIAL_SET,
                            dev.weir.metadata.v1.CredentialSet.newBuilder()
                                    .setUser(user)
                                    .setVerifier(SecurityProtoConverter.proto(algorithm, verifier))
                                    .build());
            case SecurityRecord.CredentialRemoved(var user, var algorithm) ->
                    envelope(
                            MetadataRecordType.CREDENTIAL_REMOVED,
                            dev.weir.metadata.v1.CredentialRemoved.newBuilder()
                                    .setUser(user)
                                    .setAlgorithm(algorithm.name())
                                    .build());
            case SecurityRecord.AclCreated(var acl) ->
                    envelope(MetadataRecordType.ACL_CREATED, SecurityProtoConverter.proto(acl));
            case SecurityRecord.AclDeleted(var acl) ->
                    envelope(MetadataRecordType.ACL_DELETED, SecurityProtoConverter.proto(acl));
            case SecurityRecord.QuotaSet(var entity, var key, var value) ->
                    envelope(
                            MetadataRecordType.QUOTA_SET,
                            quota(entity, key).setValue(value).build());
            case SecurityRecord.QuotaRemoved(var entity, var key) ->
                    envelope(MetadataRecordType.QUOTA_REMOVED, quota(entity, key).build());
            case SecurityRecord.UserBlocked(var user) ->
                    envelope(MetadataRecordType.USER_BLOCKED, blockedUser(user));
            case SecurityRecord.UserUnblocked(var user) ->
                    envelope(MetadataRecordType.USER_UNBLOCKED, blockedUser(user));
        };
    }

    private static BlockedUser blockedUser(String user) {
        return BlockedUser.newBuilder().setUser(user).build();
    }

    private static QuotaEntry.Builder quota(QuotaEntity entity, QuotaKey key) {
        return QuotaEntry.newBuilder()
                .setEntity(SecurityProtoConverter.proto(entity))
                .setKey(key.name());
    }

    /// Decodes the record in an envelope.
    ///
    /// @throws dev.weir.metadata.UnknownRecordException if its type or version is unknown
    /// @throws dev.weir.metadata.MalformedMetadataException if the body is not valid for that type
    public static MetadataRecord decode(Envelope envelope) {
        return MetadataRecordDecoder.decode(
                MetadataRecordType.of(envelope.getType(), envelope.getVersion()),
                envelope.getBody());
    }

    private static Envelope envelope(MetadataRecordType type, MessageLite body) {
        return Envelope.newBuilder()
                .setType(type.id())
                .setVersion(MetadataRecordType.VERSION)
                .setBody(body.toByteString())
                .build();
    }

    private static BrokerRef brokerRef(int nodeId, long registrationNumber) {
        return BrokerRef.newBuilder()
                .setNodeId(nodeId)
                .setRegistrationNumber(registrationNumber)
                .build();
    }
}
