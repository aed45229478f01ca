// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.service.admin.loss.core.UnacknowledgedLosses;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Models the cluster metadata that groups need: topics, brokers, group settings, and the leader of
/// the offsets partition. Nodes receive changes with a delay, but in order.
final class SimGroupMetadata {

    static final UUID GROUPS = new UUID(0, 1);

    private final CoordinatorSimulation simulation;
    private ClusterImage latest = ClusterImage.EMPTY;
    private int topicsCreated;
    private long registrations;

    SimGroupMetadata(CoordinatorSimulation simulation) {
        this.simulation = simulation;
    }

    ClusterImage latest() {
        return latest;
    }

    /// Returns the state of the single offsets partition, which holds all groups.
    static PartitionState groupsPartition(ClusterImage image) {
        return image.topics().topic(GROUPS).orElseThrow().partitions().getFirst();
    }

    /// Creates the offsets topic with the given leader.
    void start(int leader) {
        change(
                List.of(
                        new TopicCreated(GROUPS, OFFSETS_TOPIC.name()),
                        new PartitionCreated(GROUPS, 0, state(leader, 0, 0))));
        simulation.log().changeLeader(leader, 0);
    }

    /// Makes a node the leader of the offsets partition in a new epoch. It may be the current
    /// leader.
    void lead(int leader) {
        lead(leader, false);
    }

    /// Like [#lead(int)], but can report the election as unclean.
    void lead(int leader, boolean isUnclean) {
        var before = groupsPartition(latest);
        int epoch = before.leaderEpoch() + 1;
        simulation.counters().elections++;
        simulation.engine().trace("node " + leader + " leads in epoch " + epoch);
        simulation.log().changeLeader(leader, epoch);
        var next =
                state(leader, epoch, before.partitionEpoch() + 1).toBuilder()
                        .uncleanEpoch(isUnclean ? epoch : before.uncleanEpoch())
                        .build();
        change(List.of(PartitionChanged.to(GROUPS, 0, next)));
    }

    /// Acknowledges all unclean elections, as an operator does.
    void acknowledgeLosses() {
        for (var loss : UnacknowledgedLosses.of(latest, _ -> true, _ -> true).partitions()) {
            change(
                    List.of(
                            new LossAcknowledged(
                                    loss.id().topicId(),
                                    loss.id().partition(),
                                    loss.uncleanEpoch())));
        }
    }

    /// Returns the id of the `number`th topic that is created, counting from 1.
    static UUID topicId(int number) {
        return new UUID(1, number);
    }

    /// Creates a topic, first deleting any existing topic with that name.
    void create(String name, int partitions) {
        var records = new ArrayList<MetadataRecord>();
        latest.topics()
                .topic(name)
                .ifPresent(before -> records.add(new TopicDeleted(before.topicId())));
        var topicId = topicId(++topicsCreated);
        records.add(new TopicCreated(topicId, name));
        for (int partition = 0; partition < partitions; partition++) {
            records.add(new PartitionCreated(topicId, partition, state(1, 0, 0)));
        }
        change(records);
    }

    void grow(String name) {
        latest.topics()
                .topic(name)
                .ifPresent(
                        topic ->
                                change(
                                        List.of(
                                                new PartitionCreated(
                                                        topic.topicId(),
                                                        topic.partitions().size(),
                                                        state(1, 0, 0)))));
    }

    void delete(String name) {
        latest.topics()
                .topic(name)
                .ifPresent(topic -> change(List.of(new TopicDeleted(topic.topicId()))));
    }

    /// Starts a leader epoch of a partition other than the offsets partition.
    void elect(TopicIdPartition id, boolean hasLeader, int epoch, int uncleanEpoch) {
        var next =
                state(1, epoch, epoch).toBuilder()
                        .uncleanEpoch(uncleanEpoch)
                        .leader(hasLeader ? OptionalInt.of(1) : OptionalInt.empty())
                        .build();
        change(List.of(PartitionChanged.to(id.topicId(), id.partition(), next)));
    }

    void configure(String group, String key, String value) {
        change(List.of(new ConfigSet(new ConfigScope.Group(group), key, value)));
    }

    /// Registers and unfences a new incarnation of a node.
    void register(int node) {
        long number = ++registrations;
        var endpoint = new Endpoint("localhost", 9_000 + node);
        var registration =
                new BrokerRegistration(
                        node,
                        new UUID(3, number),
                        number,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        List.of(new UUID(2, node)),
                        FeatureLevels.MIN_WEIR_VERSION_LEVEL,
                        FeatureLevels.MAX_WEIR_VERSION_LEVEL);
        change(List.of(new BrokerRegistered(registration), new BrokerUnfenced(node, number)));
    }

    void fence(int node) {
        var registration = latest.brokers().broker(node).orElseThrow().registration();
        change(List.of(new BrokerFenced(node, registration.registrationNumber())));
    }

    UUID incarnation(int node) {
        return latest.brokers().broker(node).orElseThrow().incarnation();
    }

    private PartitionState state(int leader, int leaderEpoch, int partitionEpoch) {
        var nodes = new ArrayList<Integer>();
        var directories = new ArrayList<UUID>();
        for (int node = 1; node <= simulation.nodes().size(); node++) {
            nodes.add(node);
            directories.add(new UUID(2, node));
        }
        return PartitionState.builder(nodes, directories)
                .leader(OptionalInt.of(leader))
                .leaderEpoch(leaderEpoch)
                .partitionEpoch(partitionEpoch)
                .build();
    }

    private void change(List<MetadataRecord> records) {
        var next = latest.with(records);
        latest =
                new ClusterImage(
                        latest.offset() + 1,
                        next.activation(),
                        next.features(),
                        next.topics(),
                        next.brokers(),
                        next.configs(),
                        next.security(),
                        next.nextProducerId());
        simulation.nodes().forEach(node -> node.deliverImage(latest));
    }
}
