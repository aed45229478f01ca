// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/// Builds images, contexts and commands for tests of controller decisions. Brokers are numbered
/// from 1 and are live unless a test changes that.
final class ControllerFixtures {

    static final UUID TOPIC = new UUID(1, 1);
    static final TopicIdPartition P0 = new TopicIdPartition(TOPIC, 0);

    private ControllerFixtures() {}

    static UUID incarnation(int nodeId) {
        return new UUID(100, nodeId);
    }

    static UUID directory(int nodeId) {
        return new UUID(200, nodeId);
    }

    /// Returns an image with unfenced brokers 1 to `count`, whose registration numbers equal their
    /// IDs.
    static ClusterImage live(int count) {
        return live(count, _ -> Optional.empty());
    }

    interface RackAssignment {
        Optional<String> of(int nodeId);
    }

    static ClusterImage live(int count, RackAssignment racks) {
        var records = new ArrayList<MetadataRecord>();
        records.add(
                new FeatureLevelSet(
                        FeatureLevelSet.WEIR_VERSION, FeatureLevels.MAX_WEIR_VERSION_LEVEL));
        for (var nodeId = 1; nodeId <= count; nodeId++) {
            records.add(new BrokerRegistered(registration(nodeId, nodeId, racks.of(nodeId))));
            records.add(new BrokerUnfenced(nodeId, nodeId));
        }
        return ClusterImage.EMPTY.with(records);
    }

    static BrokerRegistration registration(int nodeId, long number, Optional<String> rack) {
        return new BrokerRegistration(
                nodeId,
                incarnation(nodeId),
                number,
                new Endpoint("node" + nodeId, 9400),
                new Endpoint("node" + nodeId, 9402),
                rack,
                List.of(directory(nodeId)),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL);
    }

    /// Returns `image` with an added topic whose only partition has `state`.
    static ClusterImage withPartition(ClusterImage image, PartitionState state) {
        return image.with(
                List.of(new TopicCreated(TOPIC, "orders"), new PartitionCreated(TOPIC, 0, state)));
    }

    /// Returns a partition with replicas 1 to `replicas`, led by the first ISR member, at leader
    /// epoch 5 and partition epoch 8.
    static PartitionState partition(int replicas, List<Integer> isr, List<Integer> elr) {
        return partition(
                replicas,
                isr,
                elr,
                List.of(),
                isr.isEmpty() ? OptionalInt.empty() : OptionalInt.of(isr.getFirst()));
    }

    static PartitionState partition(
            int replicas,
            List<Integer> isr,
            List<Integer> elr,
            List<Integer> recovering,
            OptionalInt leader) {
        var nodes = IntStream.rangeClosed(1, replicas).boxed().toList();
        return PartitionState.builder(
                        nodes, nodes.stream().map(ControllerFixtures::directory).toList())
                .isr(isr)
                .elr(elr)
                .recovering(recovering)
                .leader(leader)
                .leaderEpoch(5)
                .partitionEpoch(8)
                .build();
    }

    /// Returns a context in which exactly the brokers in `connected` have a heartbeat stream.
    static DecisionContext context(ClusterImage image, Integer... connected) {
        return new DecisionContext(
                image,
                new TreeSet<>(List.of(connected)),
                new TreeSet<>(),
                new ReportedLogEnds(),
                new FaultyReplicaTracker(),
                0,
                ControllerSettings.DEFAULT,
                ConfigKeys::validate);
    }

    /// Returns a context in which every unfenced broker has a heartbeat stream.
    static DecisionContext allLive(ClusterImage image) {
        var connected =
                image.brokers().all().stream().filter(b -> !b.isFenced()).map(b -> b.nodeId());
        return context(image, connected.toArray(Integer[]::new));
    }

    /// Makes the nodes report the same log end for [#P0], and returns the context.
    static DecisionContext withEqualLogs(DecisionContext context, int... nodes) {
        for (int node : nodes) {
            context.logEnds().put(P0, node, incarnation(node), new ControllerCommand.LogEnd(1, 10));
        }
        return context;
    }

    static ControllerCommand.CreateTopic createTopic(String name, int partitions, int rf) {
        return new ControllerCommand.CreateTopic(
                new UUID(name.hashCode(), partitions),
                name,
                OptionalInt.of(partitions),
                OptionalInt.of(rf),
                new TreeMap<>(),
                false,
                false);
    }

    static ControllerCommand.RegisterBroker register(
            int nodeId, UUID incarnation, long replaces, boolean isSameBoot, UUID... directories) {
        return new ControllerCommand.RegisterBroker(
                nodeId,
                incarnation,
                replaces,
                new Endpoint("node" + nodeId, 9400),
                new Endpoint("node" + nodeId, 9402),
                Optional.empty(),
                List.of(directories),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                isSameBoot,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
    }

    static ControllerDecision.Accept accepted(ControllerDecision decision) {
        return switch (decision) {
            case ControllerDecision.Accept accept -> accept;
            case ControllerDecision.Reject(var rejection) ->
                    throw new AssertionError("rejected: " + rejection);
        };
    }

    static CommandRejection.Code rejectionCode(ControllerDecision decision) {
        return switch (decision) {
            case ControllerDecision.Accept accept ->
                    throw new AssertionError("accepted: " + accept);
            case ControllerDecision.Reject(var rejection) -> rejection.code();
        };
    }

    static PartitionState p0(ClusterImage image) {
        return image.topics().partition(P0).orElseThrow();
    }
}
