// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/// Injects random faults, topic changes and admin operations into a [GroupSimulation].
final class GroupFaultInjector {

    /// The time after which an unresponsive node is considered dead.
    private static final int NODE_TIMEOUT_MS = 1_000;

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final GroupSimulationPlan plan;
    private final GroupSimulationCounters counters;

    GroupFaultInjector(GroupSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.plan = simulation.plan();
        this.counters = simulation.counters();
    }

    void start() {
        engine.schedule(1_000, "fault", this::injectRandomFault);
        engine.schedule(GroupSimulationPlan.HEAL_AT_MS, "heal", this::heal);
    }

    private void heal() {
        engine.trace("HEAL");
        simulation.heal();
        if (!leader().isUp()) {
            elect(anyNode());
        }
        simulation.nodes().forEach(SimCoordinatorNode::heal);
        simulation.clients().forEach(SimGroupClient::heal);
    }

    private SimCoordinatorNode leader() {
        var state = SimGroupMetadata.groupsPartition(simulation.metadata().latest());
        return simulation.nodes().get(state.leader().orElseThrow() - 1);
    }

    private SimCoordinatorNode anyNode() {
        return simulation.nodes().get(engine.nextInt(plan.nodes()));
    }

    private SimGroupClient anyClient() {
        return simulation.clients().get(engine.nextInt(simulation.clients().size()));
    }

    private void injectRandomFault() {
        if (!simulation.isFaulty()) {
            return;
        }
        engine.schedule(1 + engine.nextInt(2 * plan.faultMs()), "fault", this::injectRandomFault);
        int[] weights = {
            plan.coordinatorChange(),
            plan.staleCoordinator(),
            plan.crashNode(),
            plan.pauseNode(),
            plan.crash(),
            plan.pause(),
            plan.streamBreak(),
            plan.slow(),
            plan.close(),
            plan.topic(),
            plan.adminOperation(),
            plan.compact()
        };
        int sum = 0;
        for (int weight : weights) {
            sum += weight;
        }
        int drawn = engine.nextInt(sum);
        int kind = 0;
        while (drawn >= weights[kind]) {
            drawn -= weights[kind++];
        }
        inject(kind);
    }

    private void inject(int kind) {
        switch (kind) {
            case 0 -> elect(anyNode());
            case 1 -> depose(leader());
            case 2 -> crash(anyNode());
            case 3 -> pause(anyNode());
            case 4 -> anyClient().crash(detectionDelayMs());
            case 5 -> pause(anyClient());
            case 6 -> breakRandomStream();
            case 7 -> anyClient().blockFor(engine.nextInt(2 * plan.rebalanceMs()));
            case 8 -> close();
            case 9 -> changeTopic(GroupSimulation.TOPICS.get(engine.nextInt(3)));
            case 10 -> runAdminOperation("g" + engine.nextInt(plan.groups()));
            default -> simulation.log().compact();
        }
    }

    /// Elects a new coordinator while the old one receives no metadata. Its streams may also break,
    /// in which case some members reconnect to it.
    private void depose(SimCoordinatorNode node) {
        node.blockMetadata(engine.nextInt(6_000));
        elect(anyNode());
        if (engine.nextInt(2) == 0) {
            breakAllStreams(node, 300);
        }
    }

    private void breakAllStreams(SimCoordinatorNode node, int clientDetectionMs) {
        for (var stream : List.copyOf(simulation.streams())) {
            if (stream.node() == node) {
                stream.breakConnection(engine.nextInt(clientDetectionMs), 0);
            }
        }
    }

    private void elect(SimCoordinatorNode node) {
        if (node.isUp()) {
            simulation.metadata().lead(node.id());
        } else {
            simulation.nodes().stream()
                    .filter(SimCoordinatorNode::isUp)
                    .findFirst()
                    .ifPresentOrElse(
                            other -> simulation.metadata().lead(other.id()),
                            () -> {
                                node.start();
                                simulation.metadata().lead(node.id());
                            });
        }
    }

    private void crash(SimCoordinatorNode node) {
        if (!node.isUp()) {
            return;
        }
        engine.trace("node " + node.id() + " crashes");
        node.crash();
        breakAllStreams(node, engine.pick(2, 2, NODE_TIMEOUT_MS));
        if (leader() == node) {
            engine.schedule(engine.nextInt(400), "elect", () -> replace(node));
        }
        engine.schedule(
                500 + engine.nextInt(2_000),
                "start node",
                () -> {
                    replace(node);
                    node.start();
                });
    }

    /// Elects a new leader if `dead` is still the leader, because a node never resumes an epoch in
    /// which it crashed.
    private void replace(SimCoordinatorNode dead) {
        if (leader() == dead && !dead.isUp()) {
            elect(dead);
        }
    }

    private void pause(SimCoordinatorNode node) {
        if (!node.isUp()) {
            return;
        }
        int ms = engine.nextInt(4_000);
        engine.trace("node " + node.id() + " pauses for " + ms + " ms");
        node.pause(ms);
        if (ms > NODE_TIMEOUT_MS) {
            engine.schedule(
                    NODE_TIMEOUT_MS,
                    "timeout",
                    () -> {
                        if (node.isUp() && node.pausedUntilMs() > engine.nowMs()) {
                            breakAllStreams(node, 100);
                            if (leader() == node) {
                                elect(simulation.nodes().get(node.id() % plan.nodes()));
                            }
                        }
                    });
        }
    }

    /// Returns a random delay until one end of a connection notices that the other is gone.
    private int detectionDelayMs() {
        return engine.nextInt(3) == 0
                ? engine.nextInt((int) plan.settings().sessionTimeoutMs())
                : 2;
    }

    private void pause(SimGroupClient client) {
        if (!client.isUp()) {
            return;
        }
        int sessionMs = (int) plan.settings().sessionTimeoutMs();
        client.pause(engine.nextInt(2 * sessionMs));
        engine.schedule(
                sessionMs,
                "timeout",
                () -> {
                    var stream = client.stream();
                    if (client.pausedUntilMs() > engine.nowMs() && stream != null) {
                        stream.breakConnection(0, 0);
                    }
                });
    }

    private void breakRandomStream() {
        var streams = simulation.streams();
        if (!streams.isEmpty()) {
            counters.brokenStreams++;
            streams.get(engine.nextInt(streams.size()))
                    .breakConnection(detectionDelayMs(), detectionDelayMs());
        }
    }

    /// Gracefully closes one random member, or all members of its group.
    private void close() {
        var one = anyClient();
        boolean isAll = engine.nextInt(2) == 0;
        for (var client : simulation.clients()) {
            boolean isSelected = isAll && client.profile.group().equals(one.profile.group());
            if (client.isUp() && (client == one || isSelected)) {
                client.close();
            }
        }
    }

    private void changeTopic(String name) {
        counters.topicChanges++;
        switch (engine.nextInt(5)) {
            case 0 -> simulation.metadata().delete(name);
            case 1, 2 -> simulation.metadata().create(name, 1 + engine.nextInt(5));
            default -> simulation.metadata().grow(name);
        }
    }

    /// Alters a group's offsets or deletes the group, as an admin client would.
    private void runAdminOperation(String group) {
        var node = simulation.coordinator();
        if (node == null) {
            return;
        }
        counters.adminOperations++;
        long call = simulation.nextNumber();
        boolean isDeletion = engine.nextInt(3) == 0;
        engine.scheduleOn(
                node,
                engine.nextInt(50),
                "call",
                () ->
                        node.submit(
                                group,
                                call,
                                isDeletion ? deletion(group, call) : change(group, call, node),
                                new IgnoringListener()));
    }

    private GroupEvent deletion(String group, long call) {
        simulation.checker().onDeleteRequested(group);
        return new GroupEvent.DeleteGroup(call);
    }

    private GroupEvent change(String group, long call, SimCoordinatorNode node) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        var removed = new TreeSet<TopicIdPartition>();
        for (var topic : node.image().topics().all()) {
            var partition =
                    new TopicIdPartition(
                            topic.topicId(), engine.nextInt(topic.partitions().size()));
            switch (engine.nextInt(4)) {
                case 0 -> {
                    simulation.checker().onDeleteRequested(group, partition);
                    removed.add(partition);
                }
                case 1 ->
                        offsets.put(
                                partition,
                                simulation
                                        .checker()
                                        .markAdminCommit(group, partition, engine.nextInt(50)));
                default -> {}
            }
        }
        return new GroupEvent.AlterOffsets(call, offsets, removed);
    }

    /// Discards the response to an admin operation.
    private static final class IgnoringListener implements CoordinatorListener<GroupEffect> {

        @Override
        public void onEffect(GroupEffect effect) {}

        @Override
        public void onNotCoordinator() {}
    }
}
