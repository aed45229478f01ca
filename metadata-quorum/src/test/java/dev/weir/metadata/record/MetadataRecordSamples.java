// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.Endpoint;
import dev.weir.common.RemoteLogState;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Sample metadata records of every type. The fields have distinct values, so that tests detect
/// swapped fields.
public final class MetadataRecordSamples {

    public static final UUID TOPIC = new UUID(0x1111, 0x2222);
    public static final UUID DIRECTORY = new UUID(0x3333, 0x4444);
    public static final UUID OTHER_DIRECTORY = new UUID(0x5555, 0x6666);
    public static final UUID INCARNATION = new UUID(0x7777, 0x8888);

    private static final Acl ACL =
            new Acl(
                    AclResourceType.GROUP,
                    AclPatternType.PREFIXED,
                    "app",
                    "User:alice",
                    "10.0.0.1",
                    AclOperation.READ,
                    AclPermission.DENY);

    private MetadataRecordSamples() {}

    public static PartitionState partition() {
        return PartitionState.builder(
                        List.of(3, 1, 2, 4),
                        List.of(DIRECTORY, OTHER_DIRECTORY, DIRECTORY, DIRECTORY))
                .isr(List.of(3, 1))
                .elr(List.of(2))
                .recovering(List.of(4))
                .leaderEpoch(7)
                .partitionEpoch(9)
                .fsyncUnproven(true)
                .build();
    }

    public static BrokerRegistration registration() {
        return new BrokerRegistration(
                5,
                INCARNATION,
                17,
                new Endpoint("client.example", 9400),
                new Endpoint("internal.example", 9402),
                Optional.of("rack-a"),
                List.of(DIRECTORY, OTHER_DIRECTORY),
                1,
                2);
    }

    /// Returns samples of every record type except [ControllerActivated], which is always alone in
    /// its batch.
    public static List<MetadataRecord> records() {
        return List.of(
                new FeatureLevelSet("weir.version", 1),
                new TopicCreated(TOPIC, "orders"),
                new TopicDeleted(TOPIC),
                new PartitionCreated(TOPIC, 0, partition()),
                new PartitionCreated(
                        TOPIC, 0, partition().withDeleted(new DeletionBoundary(1_000, 6))),
                PartitionChanged.to(TOPIC, 1, partition()),
                new ReplicaDirectoryChanged(TOPIC, 2, 3, DIRECTORY),
                new ConfigSet(new ConfigScope.Cluster(), "segment.ms", "5"),
                new ConfigSet(new ConfigScope.Topic(TOPIC), "segment.ms", ""),
                new ConfigRemoved(new ConfigScope.Broker(4), "segment.ms"),
                new BrokerRegistered(registration()),
                new BrokerFenced(1, 2),
                new BrokerUnfenced(3, 4),
                new BrokerShutdownStarted(5, 6),
                new BrokerRemoved(7, 8),
                new DirectoryFailed(9, DIRECTORY),
                new DirectoryRestored(10, DIRECTORY),
                new ProducerIdsAllocated(11_000, 1_000),
                new RecordsDeleted(TOPIC, 3, new DeletionBoundary(2_000, 7)),
                new ReplicasChanged(
                        TOPIC,
                        4,
                        partition().toBuilder()
                                .replicationFactor(3)
                                .targetReplicas(List.of(4, 1, 5))
                                .build()),
                new BrokerMembershipChanged(11, DIRECTORY, BrokerMembership.DECOMMISSIONING),
                new SecurityRecord.CredentialSet(
                        "alice",
                        ScramAlgorithm.SHA_512,
                        new ScramVerifier(new byte[] {1}, 4_096, new byte[] {2}, new byte[] {3})),
                new SecurityRecord.CredentialRemoved("bob", ScramAlgorithm.SHA_256),
                new SecurityRecord.AclCreated(ACL),
                new SecurityRecord.AclDeleted(ACL),
                new SecurityRecord.QuotaSet(
                        new QuotaEntity(new QuotaEntity.Named("alice"), QuotaEntity.DEFAULT),
                        QuotaKey.REQUEST_PERCENTAGE,
                        12.5),
                new SecurityRecord.QuotaRemoved(
                        new QuotaEntity(QuotaEntity.ABSENT, new QuotaEntity.Named("app")),
                        QuotaKey.CONSUMER_BYTE_RATE),
                new SecurityRecord.QuotaRemoved(
                        QuotaEntity.ofIp(new QuotaEntity.Named("10.0.0.1")),
                        QuotaKey.CONNECTION_CREATION_RATE),
                new LossAcknowledged(TOPIC, 3, 7),
                new SecurityRecord.UserBlocked("alice"),
                new SecurityRecord.UserUnblocked("bob"),
                new ReplicaLimitReported(1, 2, 3),
                new RemoteLogChanged(TOPIC, 3, new RemoteLogState(1, 2, 3, 4, 5, 6, 7, -1)),
                new RemoteLogTombstone(TOPIC, "a", ResourceOwner.UNKNOWN, 9, 5),
                new RemoteLogTombstoneRemoved(TOPIC));
    }
}
