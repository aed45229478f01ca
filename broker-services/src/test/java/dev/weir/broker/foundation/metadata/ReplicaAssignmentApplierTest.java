// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ControllerActivationState;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;
import dev.weir.replica.Partition;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests which replica changes [ReplicaAssignmentApplier] derives from successive metadata images.
class ReplicaAssignmentApplierTest {

    private static final UUID TOPIC = new UUID(1, 1);
    private static final UUID OTHER = new UUID(2, 2);
    private static final int NODE = 1;
    private static final long REGISTRATION = 10;

    private final List<List<ReplicaAssignmentChange>> applied = new ArrayList<>();
    private final List<Long> appliedOffsets = new ArrayList<>();
    private final ReplicaAssignmentApplier applier =
            new ReplicaAssignmentApplier(
                    NODE,
                    Map.of(),
                    new RecordingRegistry(),
                    REGISTRATION,
                    image -> appliedOffsets.add(image.offset()));

    @Test
    void assignsOnlyLocalReplicas() {
        applier.apply(image(10, topic(TOPIC, NODE), topic(OTHER, 2)));

        assertThat(applied).hasSize(1);
        var change = (ReplicaAssignmentChange.Assigned) applied.getFirst().getFirst();
        assertThat(applied.getFirst()).hasSize(1);
        assertThat(change.id()).isEqualTo(new TopicIdPartition(TOPIC, 0));
        assertThat(change.assignment().leaderId()).isEqualTo(NODE);
        assertThat(change.config().durability()).isEqualTo(Durability.FSYNC);
        assertThat(change.logConfig().syncPreallocation()).isTrue();
        assertThat(appliedOffsets).containsExactly(10L);
    }

    @Test
    void ignoresImagesOlderThanRegistration() {
        applier.apply(image(9, topic(TOPIC, NODE)));

        assertThat(applied).isEmpty();
        assertThat(appliedOffsets).isEmpty();
    }

    @Test
    void removesReplicasOfDeletedTopic() {
        var before = image(10, topic(TOPIC, NODE), topic(OTHER, NODE));
        applier.apply(before);

        applier.apply(at(11, before.with(List.of(new TopicDeleted(TOPIC)))));

        assertThat(applied.getLast())
                .containsExactly(
                        new ReplicaAssignmentChange.Removed(new TopicIdPartition(TOPIC, 0)));
    }

    @Test
    void appliesTopicConfigChangeToThatTopicOnly() {
        var before = image(10, topic(TOPIC, NODE), topic(OTHER, NODE));
        applier.apply(before);
        var scope = new ConfigScope.Topic(OTHER);

        applier.apply(
                at(11, before.with(List.of(new ConfigSet(scope, "durability", "replicated")))));

        assertThat(applied.getLast()).hasSize(1);
        var change = (ReplicaAssignmentChange.Assigned) applied.getLast().getFirst();
        assertThat(change.id().topicId()).isEqualTo(OTHER);
        assertThat(change.config().durability()).isEqualTo(Durability.REPLICATED);
        assertThat(change.logConfig().syncPreallocation()).isFalse();
    }

    @Test
    void appliesClusterConfigChangeToAllTopics() {
        var before = image(10, topic(TOPIC, NODE), topic(OTHER, NODE));
        applier.apply(before);
        var set = new ConfigSet(new ConfigScope.Cluster(), "segment.bytes", "1048576");

        applier.apply(at(11, before.with(List.of(set))));

        assertThat(applied.getLast())
                .hasSize(2)
                .allSatisfy(
                        change ->
                                assertThat(
                                                ((ReplicaAssignmentChange.Assigned) change)
                                                        .logConfig()
                                                        .segmentBytes())
                                        .isEqualTo(1 << 20));
    }

    @Test
    void unchangedImageCausesNoReplicaChanges() {
        var before = image(10, topic(TOPIC, NODE));
        applier.apply(before);

        applier.apply(at(11, before));

        assertThat(applied).hasSize(1);
        assertThat(appliedOffsets).containsExactly(10L, 11L);
    }

    @Test
    void propagatesNewIncarnationOfPeerReplica() {
        var before = image(10, List.of(registered(1, 1), registered(2, 2)), topic(TOPIC, NODE, 2));
        applier.apply(before);

        applier.apply(at(11, before.with(List.of(registered(2, 3)))));

        assertThat(applied.getLast()).hasSize(1);
        var change = (ReplicaAssignmentChange.Assigned) applied.getLast().getFirst();
        assertThat(change.assignment().replica(2).orElseThrow().incarnation())
                .isEqualTo(new UUID(5, 3));
    }

    @Test
    void marksPeerReplicaEligibleWhenUnfenced() {
        var before = image(10, List.of(registered(1, 1), registered(2, 2)), topic(TOPIC, NODE, 2));
        applier.apply(before);
        var first = (ReplicaAssignmentChange.Assigned) applied.getLast().getFirst();

        applier.apply(at(11, before.with(List.of(new BrokerUnfenced(2, 2)))));

        var second = (ReplicaAssignmentChange.Assigned) applied.getLast().getFirst();
        assertThat(first.assignment().replica(2).orElseThrow().eligible()).isFalse();
        assertThat(second.assignment().replica(2).orElseThrow().eligible()).isTrue();
    }

    @Test
    void replicaOnFailedDirectoryIsIneligible() {
        var before = image(10, List.of(registered(1, 1), registered(2, 2)), topic(TOPIC, NODE, 2));
        var live = before.with(List.of(new BrokerUnfenced(2, 2)));
        applier.apply(at(10, live));
        var first = (ReplicaAssignmentChange.Assigned) applied.getLast().getFirst();

        applier.apply(at(11, live.with(List.of(new DirectoryFailed(2, new UUID(9, 2))))));

        var second = (ReplicaAssignmentChange.Assigned) applied.getLast().getFirst();
        assertThat(first.assignment().replica(2).orElseThrow().eligible()).isTrue();
        assertThat(second.assignment().replica(2).orElseThrow().eligible()).isFalse();
    }

    @Test
    void ignoresChangesOfBrokerWithoutReplica() {
        var before = image(10, List.of(registered(1, 1), registered(3, 2)), topic(TOPIC, NODE, 2));
        applier.apply(before);

        applier.apply(at(11, before.with(List.of(registered(3, 3)))));

        assertThat(applied).hasSize(1);
    }

    @Test
    void fencingUpdatesOnlyLeadersWhoseIsrLacksTheNode() {
        var inSync = new UUID(3, 3);
        var state =
                PartitionState.builder(List.of(NODE, 2), List.of(new UUID(9, NODE), new UUID(9, 2)))
                        .isr(List.of(NODE, 2))
                        .leader(OptionalInt.of(NODE))
                        .build();
        var before =
                image(
                        10,
                        List.of(registered(1, 1), registered(2, 2), new BrokerUnfenced(2, 2)),
                        topic(TOPIC, NODE, 2),
                        topic(OTHER, 2, NODE),
                        List.of(
                                new TopicCreated(inSync, "in-sync"),
                                new PartitionCreated(inSync, 0, state)));
        applier.apply(before);

        applier.apply(at(11, before.with(List.of(new BrokerFenced(2, 2)))), new ChangeScope());
        assertThat(applied.getLast())
                .extracting(change -> change.id().topicId())
                .containsExactly(TOPIC);

        applier.apply(at(12, before.with(List.of(registered(2, 3)))), new ChangeScope());
        assertThat(applied.getLast())
                .extracting(change -> change.id().topicId())
                .containsExactly(TOPIC, inSync);
    }

    @Test
    void scopeOfSeveralBatchesCoversAllTheirChanges() {
        var created = new UUID(3, 3);
        var image = image(10, topic(TOPIC, NODE), topic(OTHER, NODE), topic(new UUID(4, 4), NODE));
        applier.apply(image, new ChangeScope());
        assertThat(applied.getLast()).hasSize(3);
        var scope = new ChangeScope();
        for (var records :
                List.<List<MetadataRecord>>of(
                        List.of(new TopicDeleted(TOPIC)),
                        topic(created, NODE),
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Topic(OTHER),
                                        "durability",
                                        "replicated")))) {
            var result =
                    (ApplyResult.Applied)
                            image.apply(
                                    new MetadataBatch(
                                            image.activation().activationId(),
                                            image.activation().lastSeq() + 1,
                                            records),
                                    0,
                                    image.offset() + 1);
            image = result.image();
            scope.add(image, result.delta());
        }

        applier.apply(image, scope);

        assertThat(applied.getLast())
                .extracting(change -> change.id().topicId())
                .containsExactly(OTHER, created, TOPIC);
    }

    @SafeVarargs
    private static ClusterImage image(long offset, List<MetadataRecord>... topics) {
        var records = new ArrayList<MetadataRecord>();
        for (var topic : topics) {
            records.addAll(topic);
        }
        return at(offset, ClusterImage.EMPTY.with(records));
    }

    private static List<MetadataRecord> topic(UUID id, Integer... nodes) {
        var state =
                PartitionState.builder(
                                List.of(nodes),
                                Stream.of(nodes).map(node -> new UUID(9, node)).toList())
                        .isr(List.of(nodes[0]))
                        .leader(OptionalInt.of(nodes[0]))
                        .build();
        return List.of(new TopicCreated(id, "topic-" + id), new PartitionCreated(id, 0, state));
    }

    private static MetadataRecord registered(int node, long number) {
        var endpoint = new Endpoint("localhost", 9000 + node);
        return new BrokerRegistered(
                new BrokerRegistration(
                        node,
                        new UUID(5, number),
                        number,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        List.of(new UUID(9, node)),
                        1,
                        1));
    }

    private static ClusterImage at(long offset, ClusterImage image) {
        return new ClusterImage(
                offset,
                new ControllerActivationState(0, 1, 0, image.activation().timelines()),
                image.features(),
                image.topics(),
                image.brokers(),
                image.configs(),
                image.security(),
                image.nextProducerId());
    }

    private final class RecordingRegistry implements PartitionRegistry {

        @Override
        public Optional<Partition> find(TopicIdPartition id) {
            return Optional.empty();
        }

        @Override
        public Collection<Partition> all() {
            return List.of();
        }

        @Override
        public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
            applied.add(changes);
        }
    }
}
