// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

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
import dev.weir.metadata.image.ApplyResult.Applied;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.UUID;

/// Generates a seeded random metadata log of activations, valid batches and stale batches, and
/// tracks the resulting image.
final class RandomMetadataLog {

    record Entry(long term, long index, MetadataBatch batch) {}

    private final SplittableRandom random;
    private ClusterImage image = ClusterImage.EMPTY;
    private long index;
    private long term = 1;
    private int names;

    RandomMetadataLog(long seed) {
        random = new SplittableRandom(seed);
    }

    ClusterImage current() {
        return image;
    }

    ClusterImage image(int entries) {
        for (var i = 0; i < entries; i++) {
            next();
        }
        return image;
    }

    Entry next() {
        index += 1 + random.nextInt(3);
        var entry = new Entry(term, index, batch());
        if (image.apply(entry.batch(), entry.term(), entry.index()) instanceof Applied(var i, _)) {
            image = i;
        }
        return entry;
    }

    private MetadataBatch batch() {
        var activation = image.activation();
        if (activation.activationId() == 0 || random.nextInt(12) == 0) {
            term += random.nextInt(2);
            return MetadataBatch.activation(
                    term, activation.activationId() + 1, Optional.of(new UUID(term, index)));
        }
        var stale = random.nextInt(10) == 0 ? 1 : 0;
        term = Math.max(term, activation.term());
        var records = new ArrayList<MetadataRecord>();
        var built = image;
        for (var i = 0; i <= random.nextInt(4); i++) {
            var more = records(built);
            built = built.with(more);
            records.addAll(more);
        }
        return new MetadataBatch(
                activation.activationId(), activation.lastSeq() + 1 + stale, records);
    }

    private List<MetadataRecord> records(ClusterImage base) {
        return switch (random.nextInt(16)) {
            case 0, 1 -> createTopic();
            case 2 -> changePartition(base).orElseGet(this::createTopic);
            case 3 -> changeTopic(base).orElseGet(this::createTopic);
            case 4 -> List.of(registration(base));
            case 5 -> changeBroker(base).orElseGet(() -> List.of(registration(base)));
            case 6 -> deleteRecords(base).orElseGet(this::createTopic);
            case 7 -> List.of(new ConfigSet(scope(), "k" + random.nextInt(3), "v" + names++));
            case 8 -> changeReplicas(base).orElseGet(this::createTopic);
            case 9 -> List.of(membership());
            case 10, 11 -> List.of(security(base.security()));
            case 13 -> changeRemoteLog(base).orElseGet(this::createTopic);
            case 14 -> List.of(tombstone(base));
            case 12 -> acknowledgeLoss(base).orElseGet(this::createTopic);
            default ->
                    List.of(new ProducerIdsAllocated(base.nextProducerId(), 1 + random.nextInt(9)));
        };
    }

    private MetadataRecord security(SecurityImage base) {
        var user = "user" + random.nextInt(3);
        var algorithm = any(ScramAlgorithm.values());
        var key = any(QuotaKey.values());
        var parts =
                new QuotaEntity.Part[] {
                    QuotaEntity.ABSENT, QuotaEntity.DEFAULT, new QuotaEntity.Named(user)
                };
        var entity = new QuotaEntity(any(parts), any(parts), any(parts));
        var acl =
                new Acl(
                        any(AclResourceType.values()),
                        any(AclPatternType.values()),
                        "name",
                        "User:" + user,
                        "*",
                        any(AclOperation.values()),
                        any(AclPermission.values()));
        var bytes = new byte[] {(byte) random.nextInt()};
        return switch (random.nextInt(5)) {
            case 4 ->
                    base.blockedUsers().contains(user)
                            ? new SecurityRecord.UserUnblocked(user)
                            : new SecurityRecord.UserBlocked(user);
            case 0 ->
                    base.credential(user, algorithm).isPresent() && random.nextBoolean()
                            ? new SecurityRecord.CredentialRemoved(user, algorithm)
                            : new SecurityRecord.CredentialSet(
                                    user, algorithm, new ScramVerifier(bytes, 4_096, bytes, bytes));
            case 1 ->
                    base.quotasOf(entity).containsKey(key)
                            ? new SecurityRecord.QuotaRemoved(entity, key)
                            : new SecurityRecord.QuotaSet(entity, key, random.nextDouble());
            case 2 ->
                    base.acls().isEmpty()
                            ? new SecurityRecord.AclCreated(acl)
                            : new SecurityRecord.AclDeleted(base.acls().first());
            default ->
                    base.acls().contains(acl)
                            ? new SecurityRecord.AclDeleted(acl)
                            : new SecurityRecord.AclCreated(acl);
        };
    }

    private <T> T any(T[] values) {
        return values[random.nextInt(values.length)];
    }

    private ConfigScope scope() {
        return switch (random.nextInt(3)) {
            case 0 -> new ConfigScope.Cluster();
            case 1 -> new ConfigScope.Broker(2);
            default -> new ConfigScope.Group("g" + random.nextInt(2));
        };
    }

    private List<MetadataRecord> createTopic() {
        var topicId = new UUID(random.nextLong(), random.nextLong());
        var records = new ArrayList<MetadataRecord>();
        var owner = names % 2 == 0 ? ResourceOwner.user("anna") : ResourceOwner.UNKNOWN;
        records.add(new TopicCreated(topicId, "topic" + names++, owner));
        for (var partition = 0; partition <= random.nextInt(3); partition++) {
            records.add(new PartitionCreated(topicId, partition, state()));
        }
        records.add(new ConfigSet(new ConfigScope.Topic(topicId), "k", "v"));
        return records;
    }

    private PartitionState state() {
        return PartitionState.builder(
                        List.of(1, 2, 3), List.of(new UUID(1, 1), new UUID(1, 2), new UUID(1, 3)))
                .fsyncUnproven(random.nextBoolean())
                .build();
    }

    private Optional<TopicImage> someTopic(ClusterImage base) {
        var topics = List.copyOf(base.topics().all());
        return topics.isEmpty()
                ? Optional.empty()
                : Optional.of(topics.get(random.nextInt(topics.size())));
    }

    private Optional<List<MetadataRecord>> changePartition(ClusterImage base) {
        return someTopic(base)
                .map(
                        topic -> {
                            var state = topic.partitions().getFirst();
                            return List.of(
                                    new PartitionChanged(
                                            topic.topicId(),
                                            0,
                                            OptionalInt.of(2),
                                            state.leaderEpoch() + 1,
                                            state.partitionEpoch() + 1,
                                            List.of(2),
                                            List.of(1),
                                            List.of(3),
                                            false,
                                            state.leaderEpoch(),
                                            List.of(1),
                                            state.leaderEpoch() + 1));
                        });
    }

    /// Starts or cancels a reassignment.
    private Optional<List<MetadataRecord>> changeReplicas(ClusterImage base) {
        return someTopic(base)
                .map(
                        topic -> {
                            var state = topic.partitions().getFirst();
                            var next = state.toBuilder().partitionEpoch(state.partitionEpoch() + 1);
                            if (state.isReassigning()) {
                                next.replicas(
                                                state.originalReplicas(),
                                                state.directories().subList(0, 3))
                                        .targetReplicas(List.of());
                            } else {
                                next.replicas(
                                                List.of(1, 2, 3, 4),
                                                List.of(
                                                        new UUID(1, 1),
                                                        new UUID(1, 2),
                                                        new UUID(1, 3),
                                                        new UUID(1, 4)))
                                        .targetReplicas(List.of(4, 2));
                            }
                            return List.of(new ReplicasChanged(topic.topicId(), 0, next.build()));
                        });
    }

    private MetadataRecord membership() {
        var memberships = BrokerMembership.values();
        return new BrokerMembershipChanged(
                1 + random.nextInt(4),
                new UUID(1, 1),
                memberships[random.nextInt(memberships.length)]);
    }

    private Optional<List<MetadataRecord>> deleteRecords(ClusterImage base) {
        return someTopic(base)
                .map(
                        topic -> {
                            var state = topic.partitions().getFirst();
                            var end = state.deleted().endOffset() + 1 + random.nextInt(9);
                            return List.of(
                                    new RecordsDeleted(
                                            topic.topicId(),
                                            0,
                                            new DeletionBoundary(end, state.leaderEpoch())));
                        });
    }

    private Optional<List<MetadataRecord>> changeRemoteLog(ClusterImage base) {
        return someTopic(base)
                .map(
                        topic -> {
                            long version = topic.partitions().getFirst().remoteLog().version() + 1;
                            var state =
                                    random.nextBoolean()
                                            ? RemoteLogState.empty(version)
                                            : new RemoteLogState(
                                                    version, 1, random.nextLong(), 2, 9, 0, 70, -1);
                            return List.of(new RemoteLogChanged(topic.topicId(), 0, state));
                        });
    }

    private MetadataRecord tombstone(ClusterImage base) {
        var id = new UUID(9, random.nextInt(3));
        return base.topics().tombstones().containsKey(id) && random.nextBoolean()
                ? new RemoteLogTombstoneRemoved(id)
                : new RemoteLogTombstone(
                        id, "gone", ResourceOwner.user("alice"), 7, random.nextInt(3) - 1);
    }

    private Optional<List<MetadataRecord>> acknowledgeLoss(ClusterImage base) {
        return base.topics().all().stream()
                .filter(topic -> topic.partitions().getFirst().hasUnacknowledgedLoss())
                .findFirst()
                .map(
                        topic -> {
                            int epoch = topic.partitions().getFirst().uncleanEpoch();
                            return List.of(new LossAcknowledged(topic.topicId(), 0, epoch));
                        });
    }

    private Optional<List<MetadataRecord>> changeTopic(ClusterImage base) {
        return someTopic(base)
                .map(
                        topic ->
                                random.nextBoolean()
                                        ? List.of(new TopicDeleted(topic.topicId()))
                                        : List.of(
                                                new ConfigRemoved(
                                                        new ConfigScope.Topic(topic.topicId()),
                                                        "k")));
    }

    private MetadataRecord registration(ClusterImage base) {
        return new BrokerRegistered(
                new BrokerRegistration(
                        1 + random.nextInt(3),
                        new UUID(random.nextLong(), random.nextLong()),
                        base.brokers().lastRegistrationNumber() + 1,
                        new Endpoint("h", 1),
                        new Endpoint("h", 2),
                        random.nextBoolean() ? Optional.of("r") : Optional.empty(),
                        List.of(new UUID(1, 1), new UUID(1, 2)),
                        1,
                        1,
                        base.offset() % 2 == 0 ? OptionalInt.of(500) : OptionalInt.empty()));
    }

    private Optional<List<MetadataRecord>> changeBroker(ClusterImage base) {
        var brokers = List.copyOf(base.brokers().all());
        if (brokers.isEmpty()) {
            return Optional.empty();
        }
        var broker = brokers.get(random.nextInt(brokers.size()));
        var number = broker.registration().registrationNumber();
        MetadataRecord record =
                switch (random.nextInt(5)) {
                    case 0 -> new BrokerFenced(broker.nodeId(), number);
                    case 1 -> new BrokerUnfenced(broker.nodeId(), number);
                    case 2 -> new BrokerShutdownStarted(broker.nodeId(), number);
                    case 3 -> new DirectoryFailed(broker.nodeId(), new UUID(1, 2));
                    default -> new BrokerRemoved(broker.nodeId(), number);
                };
        return Optional.of(List.of(record));
    }
}
