// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.Endpoint;
import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.partition.AlterIsrOutcome;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/// A simplified controller for a [TransactionSimulation]. It fences brokers, elects leaders,
/// changes ISRs and reassigns partitions, all without delay. Nodes receive the resulting metadata
/// images late, but in order. The real controller is tested by [ClusterSimulation].
///
/// All topics have `durability=fsync`, so a replica loses no acknowledged records in a crash. This
/// controller therefore never removes a replica from the ISR or the eligible leader replicas (ELR)
/// because it restarted.
final class SimPartitionController {

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;

    /// The partitions that may not have a leader at present.
    private final Set<TopicIdPartition> suspended = new TreeSet<>();

    private ClusterImage latest =
            ClusterImage.EMPTY.with(
                    List.of(
                            new FeatureLevelSet(
                                    FeatureLevelSet.WEIR_VERSION,
                                    FeatureLevels.MAX_WEIR_VERSION_LEVEL)));

    SimPartitionController(TransactionSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    ClusterImage latest() {
        return latest;
    }

    PartitionState state(TopicIdPartition id) {
        return latest.topics().partition(id).orElseThrow();
    }

    /// Creates a topic whose partitions have random replicas and no leader yet.
    void create(UUID topicId, String name, int partitions) {
        var records = new ArrayList<MetadataRecord>(List.of(new TopicCreated(topicId, name)));
        int nodes = simulation.plan().nodes();
        for (int partition = 0; partition < partitions; partition++) {
            int first = engine.nextInt(nodes);
            var replicas =
                    IntStream.range(0, simulation.plan().replicationFactor())
                            .mapToObj(i -> 1 + (first + i) % nodes)
                            .toList();
            var state = PartitionState.builder(replicas, directories(replicas));
            records.add(
                    new PartitionCreated(
                            topicId, partition, state.leader(OptionalInt.empty()).build()));
        }
        commit(records);
    }

    /// Registers a new process of a node, which ends the leaderships of the previous one.
    ///
    /// @return the metadata offset of the registration
    long register(int nodeId, UUID incarnation) {
        fence(nodeId);
        var endpoint = new Endpoint("node" + nodeId, 9092);
        var registration =
                new BrokerRegistration(
                        nodeId,
                        incarnation,
                        latest.brokers().lastRegistrationNumber() + 1,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        directories(List.of(nodeId)),
                        1,
                        FeatureLevels.MAX_WEIR_VERSION_LEVEL);
        commit(List.of(new BrokerRegistered(registration)));
        return latest.offset();
    }

    /// Fences a node, which may be running and unaware of it.
    void fence(int nodeId) {
        if (isLive(nodeId)) {
            engine.trace("controller: node " + nodeId + " is fenced");
            commit(List.of(new BrokerFenced(nodeId, registrationNumber(nodeId))));
            reconcile();
        }
    }

    void unfence(int nodeId) {
        if (latest.brokers().broker(nodeId).isPresent() && !isLive(nodeId)) {
            engine.trace("controller: node " + nodeId + " is live");
            commit(List.of(new BrokerUnfenced(nodeId, registrationNumber(nodeId))));
            reconcile();
        }
    }

    /// Starts a new leader epoch with a random member of the ISR, which may be the current leader.
    void elect(TopicIdPartition id) {
        var state = state(id);
        var candidates = live(state.isr());
        if (state.leader().isPresent() && !candidates.isEmpty()) {
            commit(List.of(changed(id, withLeader(state, OptionalInt.of(anyOf(candidates))))));
        }
    }

    /// Takes the leader from a partition until [#resume].
    void suspend(TopicIdPartition id) {
        suspended.add(id);
        reconcile();
    }

    void resume(TopicIdPartition id) {
        suspended.remove(id);
        reconcile();
    }

    /// Starts to replace a random replica, unless a reassignment is running.
    void reassign(TopicIdPartition id) {
        var state = state(id);
        var spare =
                IntStream.rangeClosed(1, simulation.plan().nodes())
                        .filter(node -> !state.replicas().contains(node))
                        .boxed()
                        .toList();
        if (state.isReassigning() || spare.isEmpty()) {
            return;
        }
        int added = anyOf(spare);
        var target = new ArrayList<>(state.replicas());
        target.set(engine.nextInt(target.size()), added);
        var replicas = new ArrayList<>(state.replicas());
        replicas.add(added);
        var next = state.toBuilder().replicas(replicas, directories(replicas));
        commit(List.of(changed(id, next.targetReplicas(target).build())));
    }

    /// Decides on a leader's proposal to change the ISR.
    AlterIsrOutcome alterIsr(
            TopicIdPartition id, int from, UUID incarnation, ReplicaEffect.ProposeIsr proposal) {
        var state = state(id);
        if (!state.isLedBy(from)
                || !isRegistered(new IsrMember(from, incarnation))
                || proposal.leaderEpoch() != state.leaderEpoch()
                || proposal.partitionEpoch() != state.partitionEpoch()) {
            return new AlterIsrOutcome.Rejected(false, proposal.partitionEpoch());
        }
        if (!proposal.isr().stream().allMatch(it -> isRegistered(it) && isLive(it.nodeId()))) {
            return new AlterIsrOutcome.Rejected(true, proposal.partitionEpoch());
        }
        var isr = proposal.isr().stream().map(IsrMember::nodeId).toList();
        commit(List.of(changed(id, withIsr(state, isr, state.leader()))));
        var next = state(id);
        reconcile();
        return new AlterIsrOutcome.Accepted(
                next.leaderEpoch(), next.partitionEpoch(), next.isr(), next.elr());
    }

    /// Elects a member of the ELR that has reported a longer log than the leader of `leaderEpoch`.
    void replaceLeader(TopicIdPartition id, int node, int leaderEpoch) {
        var state = state(id);
        if (state.leaderEpoch() == leaderEpoch && live(state.elr()).contains(node)) {
            var alone = withIsr(state, List.of(node), OptionalInt.empty());
            commit(List.of(changed(id, withLeader(alone, OptionalInt.of(node)))));
        }
    }

    /// Brings all leaders, ISRs and reassignments in line with the live nodes.
    private void reconcile() {
        var records = new ArrayList<MetadataRecord>();
        for (var id : simulation.partitions()) {
            var state = state(id);
            var next = completeReassignment(id, followLiveNodes(id, state));
            if (!next.equals(state)) {
                records.add(changed(id, next));
            }
        }
        if (!records.isEmpty()) {
            commit(records);
        }
    }

    private PartitionState followLiveNodes(TopicIdPartition id, PartitionState state) {
        var inSync = live(state.isr());
        var eligible = live(state.elr());
        var leader = state.leader();
        if (suspended.contains(id) || (inSync.isEmpty() && eligible.isEmpty())) {
            return leader.isEmpty() ? state : withLeader(state, OptionalInt.empty());
        }
        var isr = inSync.isEmpty() ? List.of(anyOf(eligible)) : inSync;
        if (leader.isPresent() && isr.contains(leader.getAsInt())) {
            return withIsr(state, isr, leader);
        }
        return withLeader(withIsr(state, isr, OptionalInt.empty()), OptionalInt.of(anyOf(isr)));
    }

    private PartitionState completeReassignment(TopicIdPartition id, PartitionState state) {
        var target = state.targetReplicas();
        if (target.isEmpty() || state.leader().isEmpty() || !state.isr().containsAll(target)) {
            return state;
        }
        simulation.counters().reassignments++;
        engine.trace("controller: " + simulation.nameOf(id) + " is reassigned");
        int leader = state.leader().getAsInt();
        return state.toBuilder()
                .replicas(target, directories(target))
                .targetReplicas(List.of())
                .isr(target)
                .leader(OptionalInt.of(target.contains(leader) ? leader : anyOf(target)))
                .leaderEpoch(state.leaderEpoch() + 1)
                .build();
    }

    private PartitionState withLeader(PartitionState state, OptionalInt leader) {
        if (leader.isPresent()) {
            simulation.counters().elections++;
        }
        return state.toBuilder().leader(leader).leaderEpoch(state.leaderEpoch() + 1).build();
    }

    /// Replaces the ISR. Its former members stay eligible while it is below the minimum size.
    private PartitionState withIsr(PartitionState state, List<Integer> isr, OptionalInt leader) {
        boolean isBelowMinimum = isr.size() < simulation.plan().minInsync();
        var elr =
                state.replicas().stream()
                        .filter(node -> state.isr().contains(node) || state.elr().contains(node))
                        .filter(node -> isBelowMinimum && !isr.contains(node))
                        .toList();
        var ordered = state.replicas().stream().filter(isr::contains).toList();
        return state.toBuilder().isr(ordered).elr(elr).leader(leader).build();
    }

    private MetadataRecord changed(TopicIdPartition id, PartitionState state) {
        var next = state.toBuilder().partitionEpoch(state.partitionEpoch() + 1).build();
        if (engine.isTracing()) {
            engine.trace(
                    "controller: %s has leader %d in epoch %d, replicas %s, ISR %s"
                            .formatted(
                                    simulation.nameOf(id),
                                    next.leader().orElse(-1),
                                    next.leaderEpoch(),
                                    next.replicas(),
                                    next.isr()));
        }
        return next.replicas().equals(state(id).replicas())
                ? PartitionChanged.to(id.topicId(), id.partition(), next)
                : new ReplicasChanged(id.topicId(), id.partition(), next);
    }

    private void commit(List<MetadataRecord> records) {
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

    private boolean isLive(int nodeId) {
        return latest.brokers().broker(nodeId).filter(broker -> !broker.isFenced()).isPresent();
    }

    private boolean isRegistered(IsrMember member) {
        return latest.brokers()
                .broker(member.nodeId())
                .filter(broker -> broker.incarnation().equals(member.incarnation()))
                .isPresent();
    }

    private long registrationNumber(int nodeId) {
        return latest.brokers().broker(nodeId).orElseThrow().registration().registrationNumber();
    }

    private List<Integer> live(List<Integer> nodes) {
        return nodes.stream().filter(this::isLive).toList();
    }

    private int anyOf(List<Integer> nodes) {
        return nodes.get(engine.nextInt(nodes.size()));
    }

    /// Returns the id of a node's only data directory.
    static UUID directoryId(int nodeId) {
        return new UUID(2, nodeId);
    }

    private static List<UUID> directories(List<Integer> nodes) {
        return nodes.stream().map(SimPartitionController::directoryId).toList();
    }
}
