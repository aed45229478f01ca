// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import static dev.weir.metadata.codec.MetadataProtoConverter.id;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.UnsupportedFeatureLevelException;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.DirectoryRestored;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;
import dev.weir.metadata.record.ReplicaDirectoryChanged;
import dev.weir.metadata.record.ReplicaLimitReported;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;
import dev.weir.metadata.v1.AclEntry;
import dev.weir.metadata.v1.BlockedUser;
import dev.weir.metadata.v1.BrokerRef;
import dev.weir.metadata.v1.DirectoryRef;
import dev.weir.metadata.v1.QuotaEntry;

import java.util.Optional;

/// Decodes and validates the protobuf body of a metadata record whose type is known.
final class MetadataRecordDecoder {

    private MetadataRecordDecoder() {}

    static MetadataRecord decode(MetadataRecordType type, ByteString body) {
        try {
            return switch (type) {
                case CONTROLLER_ACTIVATED -> {
                    var proto = parse(dev.weir.metadata.v1.ControllerActivated.parser(), body);
                    yield new ControllerActivated(
                            proto.getTerm(),
                            proto.getActivationId(),
                            proto.getTimelineId().isEmpty()
                                    ? Optional.empty()
                                    : Optional.of(id(proto.getTimelineId())));
                }
                case FEATURE_LEVEL_SET -> featureLevelSet(body);
                case TOPIC_CREATED -> {
                    var proto = parse(dev.weir.metadata.v1.TopicCreated.parser(), body);
                    yield new TopicCreated(
                            id(proto.getTopicId()),
                            proto.getName(),
                            ResourceOwner.decode(proto.getOwner()));
                }
                case TOPIC_DELETED ->
                        new TopicDeleted(
                                id(
                                        parse(dev.weir.metadata.v1.TopicDeleted.parser(), body)
                                                .getTopicId()));
                case PARTITION_CREATED ->
                        MetadataProtoConverter.record(
                                parse(dev.weir.metadata.v1.PartitionCreated.parser(), body));
                case PARTITION_CHANGED ->
                        MetadataProtoConverter.record(
                                parse(dev.weir.metadata.v1.PartitionChanged.parser(), body));
                case REPLICA_DIRECTORY_CHANGED -> replicaDirectoryChanged(body);
                case CONFIG_SET -> {
                    var proto = parse(dev.weir.metadata.v1.ConfigSet.parser(), body);
                    yield new ConfigSet(
                            MetadataProtoConverter.scope(proto.getScope()),
                            proto.getKey(),
                            proto.getValue());
                }
                case CONFIG_REMOVED -> {
                    var proto = parse(dev.weir.metadata.v1.ConfigRemoved.parser(), body);
                    yield new ConfigRemoved(
                            MetadataProtoConverter.scope(proto.getScope()), proto.getKey());
                }
                case BROKER_REGISTERED ->
                        MetadataProtoConverter.record(
                                parse(dev.weir.metadata.v1.BrokerRegistered.parser(), body));
                case BROKER_FENCED, BROKER_UNFENCED, BROKER_SHUTDOWN_STARTED, BROKER_REMOVED ->
                        brokerRecord(type, parse(BrokerRef.parser(), body));
                case REPLICA_LIMIT_REPORTED -> {
                    var proto = parse(dev.weir.metadata.v1.ReplicaLimitReported.parser(), body);
                    yield new ReplicaLimitReported(
                            proto.getNodeId(),
                            proto.getRegistrationNumber(),
                            proto.getMaxReplicas());
                }
                case DIRECTORY_FAILED -> {
                    var proto = parse(DirectoryRef.parser(), body);
                    yield new DirectoryFailed(proto.getNodeId(), id(proto.getDirectoryId()));
                }
                case DIRECTORY_RESTORED -> {
                    var proto = parse(DirectoryRef.parser(), body);
                    yield new DirectoryRestored(proto.getNodeId(), id(proto.getDirectoryId()));
                }
                case PRODUCER_IDS_ALLOCATED -> {
                    var proto = parse(dev.weir.metadata.v1.ProducerIdsAllocated.parser(), body);
                    yield new ProducerIdsAllocated(proto.getFirstProducerId(), proto.getCount());
                }
                case RECORDS_DELETED ->
                        MetadataProtoConverter.record(
                                parse(dev.weir.metadata.v1.RecordsDeleted.parser(), body));
                case LOSS_ACKNOWLEDGED ->
                        MetadataProtoConverter.record(
                                parse(dev.weir.metadata.v1.LossAcknowledged.parser(), body));
                case REPLICAS_CHANGED -> {
                    var decoded =
                            MetadataProtoConverter.record(
                                    parse(dev.weir.metadata.v1.PartitionCreated.parser(), body));
                    yield new ReplicasChanged(
                            decoded.topicId(), decoded.partition(), decoded.state());
                }
                case BROKER_MEMBERSHIP_CHANGED -> {
                    var proto = parse(dev.weir.metadata.v1.BrokerMembershipChanged.parser(), body);
                    yield new BrokerMembershipChanged(
                            proto.getNodeId(),
                            id(proto.getDirectoryId()),
                            BrokerMembership.valueOf(proto.getMembership()));
                }
                case REMOTE_LOG_CHANGED ->
                        RemoteLogProtoConverter.change(
                                parse(dev.weir.metadata.v1.RemoteLogChanged.parser(), body));
                case REMOTE_LOG_TOMBSTONE ->
                        RemoteLogProtoConverter.tombstone(
                                parse(dev.weir.metadata.v1.RemoteLogTombstone.parser(), body));
                case REMOTE_LOG_TOMBSTONE_REMOVED -> tombstoneRemoved(body);
                case CREDENTIAL_SET -> credentialSet(body);
                case CREDENTIAL_REMOVED -> credentialRemoved(body);
                case ACL_CREATED -> new SecurityRecord.AclCreated(acl(body));
                case ACL_DELETED -> new SecurityRecord.AclDeleted(acl(body));
                case QUOTA_SET, QUOTA_REMOVED ->
                        quotaRecord(type, parse(QuotaEntry.parser(), body));
                case USER_BLOCKED -> new SecurityRecord.UserBlocked(blockedUser(body));
                case USER_UNBLOCKED -> new SecurityRecord.UserUnblocked(blockedUser(body));
            };
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new MalformedMetadataException(type + ": " + e.getMessage(), e);
        }
    }

    private static FeatureLevelSet featureLevelSet(ByteString body) {
        var proto = parse(dev.weir.metadata.v1.FeatureLevelSet.parser(), body);
        if (proto.getFeature().equals(FeatureLevelSet.WEIR_VERSION)
                && proto.getLevel() > FeatureLevels.MAX_WEIR_VERSION_LEVEL) {
            throw new UnsupportedFeatureLevelException(
                    proto.getLevel(), FeatureLevels.MAX_WEIR_VERSION_LEVEL);
        }
        return new FeatureLevelSet(proto.getFeature(), proto.getLevel());
    }

    private static ReplicaDirectoryChanged replicaDirectoryChanged(ByteString body) {
        var proto = parse(dev.weir.metadata.v1.ReplicaDirectoryChanged.parser(), body);
        return new ReplicaDirectoryChanged(
                id(proto.getTopicId()),
                proto.getPartition(),
                proto.getNodeId(),
                id(proto.getDirectoryId()));
    }

    private static MetadataRecord tombstoneRemoved(ByteString body) {
        var proto = parse(dev.weir.metadata.v1.RemoteLogTombstoneRemoved.parser(), body);
        return new RemoteLogTombstoneRemoved(id(proto.getTopicId()));
    }

    private static MetadataRecord credentialSet(ByteString body) {
        var proto = parse(dev.weir.metadata.v1.CredentialSet.parser(), body);
        return new SecurityRecord.CredentialSet(
                proto.getUser(),
                ScramAlgorithm.valueOf(proto.getVerifier().getAlgorithm()),
                SecurityProtoConverter.verifier(proto.getVerifier()));
    }

    private static MetadataRecord credentialRemoved(ByteString body) {
        var proto = parse(dev.weir.metadata.v1.CredentialRemoved.parser(), body);
        return new SecurityRecord.CredentialRemoved(
                proto.getUser(), ScramAlgorithm.valueOf(proto.getAlgorithm()));
    }

    private static String blockedUser(ByteString body) {
        return parse(BlockedUser.parser(), body).getUser();
    }

    private static Acl acl(ByteString body) {
        return SecurityProtoConverter.acl(parse(AclEntry.parser(), body));
    }

    private static MetadataRecord quotaRecord(MetadataRecordType type, QuotaEntry proto) {
        var entity = SecurityProtoConverter.entity(proto.getEntity());
        var key = QuotaKey.valueOf(proto.getKey());
        return type == MetadataRecordType.QUOTA_SET
                ? new SecurityRecord.QuotaSet(entity, key, proto.getValue())
                : new SecurityRecord.QuotaRemoved(entity, key);
    }

    private static MetadataRecord brokerRecord(MetadataRecordType type, BrokerRef proto) {
        var nodeId = proto.getNodeId();
        var number = proto.getRegistrationNumber();
        return switch (type) {
            case BROKER_FENCED -> new BrokerFenced(nodeId, number);
            case BROKER_UNFENCED -> new BrokerUnfenced(nodeId, number);
            case BROKER_SHUTDOWN_STARTED -> new BrokerShutdownStarted(nodeId, number);
            case BROKER_REMOVED -> new BrokerRemoved(nodeId, number);
            case CONTROLLER_ACTIVATED,
                    FEATURE_LEVEL_SET,
                    TOPIC_CREATED,
                    TOPIC_DELETED,
                    PARTITION_CREATED,
                    PARTITION_CHANGED,
                    REPLICA_DIRECTORY_CHANGED,
                    CONFIG_SET,
                    CONFIG_REMOVED,
                    BROKER_REGISTERED,
                    REPLICA_LIMIT_REPORTED,
                    DIRECTORY_FAILED,
                    DIRECTORY_RESTORED,
                    PRODUCER_IDS_ALLOCATED,
                    RECORDS_DELETED,
                    LOSS_ACKNOWLEDGED,
                    REMOTE_LOG_CHANGED,
                    REMOTE_LOG_TOMBSTONE,
                    REMOTE_LOG_TOMBSTONE_REMOVED,
                    REPLICAS_CHANGED,
                    BROKER_MEMBERSHIP_CHANGED,
                    CREDENTIAL_SET,
                    CREDENTIAL_REMOVED,
                    ACL_CREATED,
                    ACL_DELETED,
                    USER_BLOCKED,
                    USER_UNBLOCKED,
                    QUOTA_SET,
                    QUOTA_REMOVED ->
                    throw new IllegalStateException(
                            "the body of record type " + type + " is not a broker reference");
        };
    }

    /// Parses a body and rejects unknown fields. They mean that the writer changed the format
    /// without raising the version, and ignoring them would let replicas diverge.
    private static <T extends Message> T parse(Parser<T> parser, ByteString body) {
        try {
            var message = parser.parseFrom(body);
            if (!message.getUnknownFields().asMap().isEmpty()) {
                throw new MalformedMetadataException(
                        message.getDescriptorForType().getName() + " has unknown fields");
            }
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw new MalformedMetadataException(
                    "the body of a metadata record is truncated or corrupt", e);
        }
    }
}
