// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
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
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.DirectoryRestored;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;
import dev.weir.metadata.record.ReplicaDirectoryChanged;
import dev.weir.metadata.record.ReplicaLimitReported;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;
import org.pcollections.TreePVector;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.UnaryOperator;

/// Replays metadata records on a [ClusterImage] to build the next image, and tracks what they
/// changed.
///
/// A record that contradicts the image throws [IllegalStateException]: either the controller
/// decided on a different image, or two nodes have diverged. Not thread-safe. An instance serves
/// one batch or snapshot.
final class ImageBuilder {

    private final ClusterImage before;
    private PSortedMap<String, Integer> features;
    private final TopicsBuilder topics;
    private PSortedMap<Integer, BrokerState> brokers;
    private long lastRegistrationNumber;
    private PSortedMap<Integer, BrokerMembershipChanged> memberships;
    private PSortedMap<ConfigScope, PSortedMap<String, String>> configs;
    private SecurityImage security;
    private long nextProducerId;

    private final TreeSet<UUID> createdTopics = new TreeSet<>();
    private final TreeMap<UUID, String> deletedTopics = new TreeMap<>();
    private final List<TopicIdPartition> changedPartitions = new ArrayList<>();
    private final TreeSet<Integer> changedBrokers = new TreeSet<>();
    private final TreeSet<ConfigScope> changedConfigs = new TreeSet<>();

    ImageBuilder(ClusterImage before) {
        this.before = before;
        features = before.features();
        topics = new TopicsBuilder(before.topics());
        brokers = before.brokers().byId();
        memberships = before.brokers().memberships();
        lastRegistrationNumber = before.brokers().lastRegistrationNumber();
        configs = before.configs().byScope();
        security = before.security();
        nextProducerId = before.nextProducerId();
    }

    void replay(MetadataRecord record) {
        switch (record) {
            // ClusterImage.apply has already checked the activation and sets it separately.
            case ControllerActivated _ -> {}
            case FeatureLevelSet set -> setFeature(set);
            case TopicCreated created -> createTopic(created);
            case TopicDeleted(var topicId) -> deleteTopic(topicId);
            case PartitionCreated created -> createPartition(created);
            case PartitionChanged changed -> changePartition(changed);
            case ReplicaDirectoryChanged changed -> moveReplica(changed);
            case ConfigSet(var scope, var key, var value) ->
                    putConfigs(scope, configsOf(scope).plus(key, value));
            case ConfigRemoved(var scope, var key) ->
                    putConfigs(scope, configsOf(scope).minus(key));
            case BrokerRegistered(var registration) -> register(registration);
            case ReplicaLimitReported(var nodeId, var number, var limit) ->
                    changeBroker(nodeId, number, broker -> withMaxReplicas(broker, limit));
            case BrokerFenced(var nodeId, var number) ->
                    changeBroker(nodeId, number, broker -> fenced(broker, true));
            case BrokerUnfenced(var nodeId, var number) ->
                    changeBroker(nodeId, number, broker -> fenced(broker, false));
            case BrokerShutdownStarted(var nodeId, var number) ->
                    changeBroker(nodeId, number, ImageBuilder::shuttingDown);
            case BrokerRemoved(var nodeId, var number) -> removeBroker(nodeId, number);
            case DirectoryFailed(var nodeId, var directoryId) ->
                    changeDirectories(nodeId, directoryId, true);
            case DirectoryRestored(var nodeId, var directoryId) ->
                    changeDirectories(nodeId, directoryId, false);
            case ProducerIdsAllocated allocated -> allocateProducerIds(allocated);
            case RecordsDeleted deleted -> deleteRecords(deleted);
            case RemoteLogChanged changed -> changeRemoteLog(changed);
            case RemoteLogTombstone tombstone -> topics.putTombstone(tombstone);
            case RemoteLogTombstoneRemoved(var topicId) ->
                    check(topics.removeTombstone(topicId), "unknown tombstone", record);
            case LossAcknowledged loss -> acknowledgeLoss(loss);
            case ReplicasChanged changed -> changeReplicas(changed);
            case BrokerMembershipChanged changed -> changeMembership(changed);
            case SecurityRecord change -> security = security.with(change);
        }
    }

    /// Returns the image with all records replayed so far.
    ClusterImage image(long offset, ControllerActivationState activation) {
        return new ClusterImage(
                offset,
                activation,
                features,
                topics.build(),
                new BrokersImage(brokers, lastRegistrationNumber, memberships),
                new ConfigsImage(configs),
                security,
                nextProducerId);
    }

    ImageDelta delta(long offset, List<MetadataRecord> records) {
        var partitions = new TreeSet<TopicIdPartition>();
        for (var partition : changedPartitions) {
            if (topics.find(partition.topicId()) != null) {
                partitions.add(partition);
            }
        }
        return new ImageDelta(
                offset,
                records,
                Collections.unmodifiableSortedSet(createdTopics),
                Collections.unmodifiableSortedMap(deletedTopics),
                Collections.unmodifiableSortedSet(partitions),
                Collections.unmodifiableSortedSet(changedBrokers),
                Collections.unmodifiableSortedSet(changedConfigs),
                !features.equals(before.features()));
    }

    private void setFeature(FeatureLevelSet set) {
        var current = features.get(set.feature());
        check(current == null || current < set.level(), "the feature level does not increase", set);
        features = features.plus(set.feature(), set.level());
    }

    private void createTopic(TopicCreated created) {
        check(topics.find(created.topicId()) == null, "the topic id is already in use", created);
        check(!topics.hasName(created.name()), "the topic name is already in use", created);
        topics.add(
                new TopicImage(
                        created.topicId(), created.name(), TreePVector.empty(), created.owner()));
        createdTopics.add(created.topicId());
    }

    private void deleteTopic(UUID topicId) {
        var topic = topic(topicId, new TopicDeleted(topicId));
        var scope = new ConfigScope.Topic(topicId);
        topics.replaceConfigs(topic, configsOf(scope), Map.of());
        topics.remove(topic);
        configs = configs.minus(scope);
        changedConfigs.remove(scope);
        if (!createdTopics.remove(topicId)) {
            deletedTopics.put(topicId, topic.name());
        }
    }

    private void createPartition(PartitionCreated created) {
        var topic = topic(created.topicId(), created);
        check(
                topic.partitions().size() == created.partition(),
                "the partition index is out of sequence",
                created);
        topics.appendPartition(topic, created.state());
        changedPartitions.add(new TopicIdPartition(created.topicId(), created.partition()));
    }

    private void changePartition(PartitionChanged changed) {
        var partition = new TopicIdPartition(changed.topicId(), changed.partition());
        var state = partition(partition, changed);
        checkEpochs(state, changed);
        putPartition(partition, state.with(changed));
    }

    private void changeReplicas(ReplicasChanged changed) {
        var partition = new TopicIdPartition(changed.topicId(), changed.partition());
        var state = partition(partition, changed);
        checkEpochs(
                state,
                PartitionChanged.to(changed.topicId(), changed.partition(), changed.state()));
        check(
                changed.state().deleted().equals(state.deleted()),
                "the deletion boundary changes",
                changed);
        check(
                changed.state().remoteLog().equals(state.remoteLog()),
                "the remote log changes",
                changed);
        putPartition(partition, changed.state());
    }

    private static void checkEpochs(PartitionState state, PartitionChanged changed) {
        check(
                changed.partitionEpoch() == state.partitionEpoch() + 1,
                "the partition epoch does not follow " + state.partitionEpoch(),
                changed);
        check(changed.leaderEpoch() >= state.leaderEpoch(), "the leader epoch decreases", changed);
        check(
                changed.leaderEpoch() > state.leaderEpoch()
                        || changed.leader().equals(state.leader()),
                "the leader changes without a new leader epoch",
                changed);
    }

    private void moveReplica(ReplicaDirectoryChanged changed) {
        var partition = new TopicIdPartition(changed.topicId(), changed.partition());
        var state = partition(partition, changed);
        putPartition(partition, state.withDirectory(changed.nodeId(), changed.directoryId()));
    }

    private void deleteRecords(RecordsDeleted change) {
        var partition = new TopicIdPartition(change.topicId(), change.partition());
        var state = partition(partition, change);
        check(
                change.deleted().isBeyond(state.deleted()),
                "the records are already deleted",
                change);
        putPartition(partition, state.withDeleted(change.deleted()));
    }

    private void changeRemoteLog(RemoteLogChanged change) {
        var partition = new TopicIdPartition(change.topicId(), change.partition());
        var state = partition(partition, change);
        check(
                change.state().version() > state.remoteLog().version(),
                "the version of the remote log does not increase",
                change);
        putPartition(partition, state.toBuilder().remoteLog(change.state()).build());
    }

    private void acknowledgeLoss(LossAcknowledged loss) {
        var partition = new TopicIdPartition(loss.topicId(), loss.partition());
        var state = partition(partition, loss);
        check(
                loss.uncleanEpoch() == state.uncleanEpoch(),
                "the unclean epoch is " + state.uncleanEpoch(),
                loss);
        putPartition(
                partition, state.toBuilder().acknowledgedUncleanEpoch(loss.uncleanEpoch()).build());
    }

    private void putPartition(TopicIdPartition partition, PartitionState state) {
        topics.replacePartition(topic(partition.topicId(), partition), partition, state);
        changedPartitions.add(partition);
    }

    private PSortedMap<String, String> configsOf(ConfigScope scope) {
        var values = configs.get(scope);
        return values == null ? TreePMap.empty() : values;
    }

    private void putConfigs(ConfigScope scope, PSortedMap<String, String> values) {
        if (scope instanceof ConfigScope.Topic(var topicId)) {
            check(topics.find(topicId) != null, "configuration of an unknown topic", scope);
            topics.replaceConfigs(topic(topicId, scope), configsOf(scope), values);
        }
        configs = values.isEmpty() ? configs.minus(scope) : configs.plus(scope, values);
        changedConfigs.add(scope);
    }

    private void register(BrokerRegistration registration) {
        check(
                registration.registrationNumber() > lastRegistrationNumber,
                "the registration number is not greater than " + lastRegistrationNumber,
                registration);
        lastRegistrationNumber = registration.registrationNumber();
        var known = brokers.get(registration.nodeId());
        var failed = known == null ? TreePSet.<UUID>empty() : known.failedDirectories();
        for (var directory : failed) {
            if (!registration.directories().contains(directory)) {
                failed = failed.minus(directory);
            }
        }
        brokers =
                brokers.plus(
                        registration.nodeId(), new BrokerState(registration, true, false, failed));
        changedBrokers.add(registration.nodeId());
    }

    private void removeBroker(int nodeId, long number) {
        broker(nodeId, number);
        brokers = brokers.minus(nodeId);
        changedBrokers.add(nodeId);
    }

    private void changeMembership(BrokerMembershipChanged changed) {
        memberships =
                changed.membership() == BrokerMembership.ACTIVE
                        ? memberships.minus(changed.nodeId())
                        : memberships.plus(changed.nodeId(), changed);
        changedBrokers.add(changed.nodeId());
    }

    private void changeDirectories(int nodeId, UUID directoryId, boolean failed) {
        var broker = brokers.get(nodeId);
        if (broker == null) {
            throw contradiction("unknown broker", nodeId);
        }
        check(
                broker.registration().directories().contains(directoryId),
                "directory " + directoryId + " does not belong to the broker",
                broker.registration());
        var directories =
                failed
                        ? broker.failedDirectories().plus(directoryId)
                        : broker.failedDirectories().minus(directoryId);
        brokers =
                brokers.plus(
                        nodeId,
                        new BrokerState(
                                broker.registration(),
                                broker.isFenced(),
                                broker.isShuttingDown(),
                                directories));
        changedBrokers.add(nodeId);
    }

    private void changeBroker(int nodeId, long number, UnaryOperator<BrokerState> change) {
        brokers = brokers.plus(nodeId, change.apply(broker(nodeId, number)));
        changedBrokers.add(nodeId);
    }

    private static BrokerState fenced(BrokerState broker, boolean isFenced) {
        return new BrokerState(
                broker.registration(),
                isFenced,
                broker.isShuttingDown(),
                broker.failedDirectories());
    }

    private static BrokerState withMaxReplicas(BrokerState broker, int limit) {
        return new BrokerState(
                broker.registration().withMaxReplicas(limit),
                broker.isFenced(),
                broker.isShuttingDown(),
                broker.failedDirectories());
    }

    private static BrokerState shuttingDown(BrokerState broker) {
        return new BrokerState(
                broker.registration(), broker.isFenced(), true, broker.failedDirectories());
    }

    private void allocateProducerIds(ProducerIdsAllocated allocated) {
        check(
                allocated.firstProducerId() >= nextProducerId,
                "producer ids below " + nextProducerId + " are already allocated",
                allocated);
        nextProducerId = allocated.nextProducerId();
    }

    private TopicImage topic(UUID topicId, Object record) {
        var topic = topics.find(topicId);
        if (topic == null) {
            throw contradiction("unknown topic", record);
        }
        return topic;
    }

    private PartitionState partition(TopicIdPartition partition, Object record) {
        var topic = topic(partition.topicId(), record);
        check(partition.partition() < topic.partitions().size(), "unknown partition", record);
        return topic.partitions().get(partition.partition());
    }

    private BrokerState broker(int nodeId, long number) {
        var broker = brokers.get(nodeId);
        if (broker == null) {
            throw contradiction("unknown broker", nodeId);
        }
        check(
                broker.registration().registrationNumber() == number,
                "registration " + number + " is not current",
                broker.registration());
        return broker;
    }

    private static void check(boolean condition, String violation, Object record) {
        if (!condition) {
            throw contradiction(violation, record);
        }
    }

    private static IllegalStateException contradiction(String violation, Object record) {
        return new IllegalStateException(
                "metadata record contradicts the image: " + violation + ": " + record);
    }
}
