// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.GroupListener;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/// What happens to groups: faults, and changes that somebody wants.
final class GroupChaos {

    /// After this a silent node is given up.
    private static final int NODE_SILENCE_MS = 1_000;

    private final GroupSimulation simulation;
    private final Engine engine;
    private final GroupPlan plan;
    private final GroupCounters tally;

    GroupChaos(GroupSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.plan = simulation.plan();
        this.tally = simulation.tally();
    }

    void start() {
        engine.at(1_000, "fault", this::fault);
        engine.at(GroupPlan.HEAL_AT_MS, "heal", this::heal);
    }

    private void heal() {
        engine.trace("HEAL");
        simulation.heal();
        if (!leader().isUp()) {
            elect(anyNode());
        }
        simulation.nodes().forEach(GroupNode::heal);
        simulation.clients().forEach(GroupClient::heal);
    }

    private GroupNode leader() {
        var state = GroupMetadata.groupsPartition(simulation.metadata().newest());
        return simulation.nodes().get(state.leader().orElseThrow() - 1);
    }

    private GroupNode anyNode() {
        return simulation.nodes().get(engine.below(plan.nodes()));
    }

    private GroupClient anyClient() {
        return simulation.clients().get(engine.below(simulation.clients().size()));
    }

    private void fault() {
        if (!simulation.isFaulty()) {
            return;
        }
        engine.at(1 + engine.below(2 * plan.faultMs()), "fault", this::fault);
        int[] weights = {
            plan.move(),
            plan.deaf(),
            plan.crashNode(),
            plan.pauseNode(),
            plan.crash(),
            plan.pause(),
            plan.cut(),
            plan.slow(),
            plan.close(),
            plan.topic(),
            plan.outside(),
            plan.compact()
        };
        int sum = 0;
        for (int weight : weights) {
            sum += weight;
        }
        int drawn = engine.below(sum);
        int kind = 0;
        while (drawn >= weights[kind]) {
            drawn -= weights[kind++];
        }
        happen(kind);
    }

    private void happen(int kind) {
        switch (kind) {
            case 0 -> elect(anyNode());
            case 1 -> depose(leader());
            case 2 -> crash(anyNode());
            case 3 -> pause(anyNode());
            case 4 -> anyClient().crash(silence());
            case 5 -> pause(anyClient());
            case 6 -> cut();
            case 7 -> anyClient().beBusy(engine.below(2 * plan.rebalanceMs()));
            case 8 -> close();
            case 9 -> changeTopic(GroupSimulation.TOPICS.get(engine.below(3)));
            case 10 -> interfere("g" + engine.below(plan.groups()));
            default -> simulation.log().compact();
        }
    }

    /// A coordinator does not hear that it is none any more. Its members leave it, and some of them
    /// come back to it.
    private void depose(GroupNode node) {
        node.deafen(engine.below(6_000));
        elect(anyNode());
        if (engine.below(2) == 0) {
            cutAll(node, 300);
        }
    }

    private void cutAll(GroupNode node, int clientsHearInMs) {
        for (var stream : List.copyOf(simulation.streams())) {
            if (stream.node() == node) {
                stream.cut(engine.below(clientsHearInMs), 0);
            }
        }
    }

    private void elect(GroupNode node) {
        if (node.isUp()) {
            simulation.metadata().lead(node.id());
        } else {
            simulation.nodes().stream()
                    .filter(GroupNode::isUp)
                    .findFirst()
                    .ifPresentOrElse(
                            other -> simulation.metadata().lead(other.id()),
                            () -> {
                                node.start();
                                simulation.metadata().lead(node.id());
                            });
        }
    }

    private void crash(GroupNode node) {
        if (!node.isUp()) {
            return;
        }
        engine.trace("node " + node.id() + " dies");
        node.crash();
        cutAll(node, engine.pick(2, 2, NODE_SILENCE_MS));
        if (leader() == node) {
            engine.at(engine.below(400), "elect", () -> replace(node));
        }
        engine.at(
                500 + engine.below(2_000),
                "start node",
                () -> {
                    replace(node);
                    node.start();
                });
    }

    /// A node does not lead on in an epoch in which it died.
    private void replace(GroupNode dead) {
        if (leader() == dead && !dead.isUp()) {
            elect(dead);
        }
    }

    private void pause(GroupNode node) {
        if (!node.isUp()) {
            return;
        }
        int ms = engine.below(4_000);
        engine.trace("node " + node.id() + " stops for " + ms + " ms");
        node.pause(ms);
        if (ms > NODE_SILENCE_MS) {
            engine.at(
                    NODE_SILENCE_MS,
                    "silence",
                    () -> {
                        if (node.isUp() && node.stoppedUntilMs() > engine.nowMs()) {
                            cutAll(node, 100);
                            if (leader() == node) {
                                elect(simulation.nodes().get(node.id() % plan.nodes()));
                            }
                        }
                    });
        }
    }

    /// How long it takes until a node knows that the other end is gone.
    private int silence() {
        return engine.below(3) == 0 ? engine.below((int) plan.settings().sessionMs()) : 2;
    }

    private void pause(GroupClient client) {
        if (!client.isUp()) {
            return;
        }
        int sessionMs = (int) plan.settings().sessionMs();
        client.pause(engine.below(2 * sessionMs));
        engine.at(
                sessionMs,
                "silence",
                () -> {
                    var stream = client.stream();
                    if (client.stoppedUntilMs() > engine.nowMs() && stream != null) {
                        stream.cut(0, 0);
                    }
                });
    }

    private void cut() {
        var streams = simulation.streams();
        if (!streams.isEmpty()) {
            tally.cuts++;
            streams.get(engine.below(streams.size())).cut(silence(), silence());
        }
    }

    /// One leaves, or all of a group.
    private void close() {
        var one = anyClient();
        boolean isAll = engine.below(2) == 0;
        for (var client : simulation.clients()) {
            boolean isMeant = isAll && client.profile.group().equals(one.profile.group());
            if (client.isUp() && (client == one || isMeant)) {
                client.close();
            }
        }
    }

    private void changeTopic(String name) {
        tally.topicChanges++;
        switch (engine.below(5)) {
            case 0 -> simulation.metadata().delete(name);
            case 1, 2 -> simulation.metadata().create(name, 1 + engine.below(5));
            default -> simulation.metadata().grow(name);
        }
    }

    /// Somebody outside of a group changes its offsets, or wants it gone.
    private void interfere(String group) {
        var node = simulation.coordinator();
        if (node == null) {
            return;
        }
        tally.outside++;
        long call = simulation.nextNumber();
        boolean isDeletion = engine.below(3) == 0;
        engine.on(
                node,
                engine.below(50),
                "call",
                () ->
                        node.submit(
                                group,
                                call,
                                isDeletion ? deletion(group, call) : change(group, call, node),
                                new Caller()));
    }

    private GroupEvent deletion(String group, long call) {
        simulation.checker().forget(group);
        return new GroupEvent.Deleted(call);
    }

    private GroupEvent change(String group, long call, GroupNode node) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        var removed = new TreeSet<TopicIdPartition>();
        for (var topic : node.image().topics().all()) {
            var partition =
                    new TopicIdPartition(topic.topicId(), engine.below(topic.partitions().size()));
            switch (engine.below(4)) {
                case 0 -> {
                    simulation.checker().forget(group, partition);
                    removed.add(partition);
                }
                case 1 ->
                        offsets.put(
                                partition,
                                simulation
                                        .checker()
                                        .markOutside(group, partition, engine.below(50)));
                default -> {}
            }
        }
        return new GroupEvent.OffsetsSet(call, offsets, removed);
    }

    /// Does not care for the answer.
    private static final class Caller implements GroupListener {

        @Override
        public void onEffect(GroupEffect effect) {}

        @Override
        public void onMoved() {}
    }
}
