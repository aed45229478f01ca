// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// The group membership of a [SimTransactionalApplication] that runs a consume-transform-produce
/// loop. It holds a stream to the group coordinator, and applies assignments between transactions.
final class SimTransformingMember {

    private static final int CHECK_MS = 250;

    private record GroupStream(SimTransactionNode node, long runId, long number) {}

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final SimulationEngine.Process client;

    /// The next offset to read from each partition that the member owns.
    private final SortedMap<TopicIdPartition, Long> positions = new TreeMap<>();

    private @Nullable GroupStream stream;
    private GroupEffect.@Nullable Assigned newAssignment;
    private String memberId = "";
    private long memberEpoch;

    SimTransformingMember(TransactionSimulation simulation, SimulationEngine.Process client) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.client = client;
        checkConnection();
    }

    /// Applies the latest assignment, and reads some records if the member owns a partition.
    Optional<SimTransaction.Input> poll() {
        var assignment = newAssignment;
        if (assignment != null) {
            newAssignment = null;
            var kept = new TreeMap<>(positions);
            positions.clear();
            for (var each : assignment.partitions()) {
                positions.put(
                        each.partition(),
                        kept.getOrDefault(each.partition(), each.committedOffset().orElse(0)));
            }
            memberEpoch = assignment.epoch();
            if (stream != null) {
                send(stream, new GroupEvent.Acknowledged(stream.number(), memberEpoch));
            }
        }
        if (positions.isEmpty()) {
            return Optional.empty();
        }
        var partition = simulation.anyOf(List.copyOf(positions.keySet()));
        long from = positions.get(partition);
        var member = new ClassicRequest.MemberIdentity(memberId, "", Math.toIntExact(memberEpoch));
        return Optional.of(
                new SimTransaction.Input(
                        CommittedGroupOffsets.MEMBERS_GROUP,
                        member,
                        partition,
                        from,
                        from + 1 + engine.nextInt(5)));
    }

    void onCommitted(SimTransaction.Input input) {
        positions.replace(input.partition(), input.to());
    }

    /// Breaks the stream. The member reconnects later if its process is still running.
    void disconnect() {
        if (stream != null) {
            send(stream, new GroupEvent.Disconnected(stream.number()));
            stream = null;
        }
    }

    private void checkConnection() {
        engine.scheduleOn(client, engine.nextInt(CHECK_MS), "reconnect", this::checkConnection);
        if (stream != null && stream.runId() > 0 && stream.node().runId() == stream.runId()) {
            return;
        }
        var node = simulation.presumedLeader(TransactionSimulation.GROUPS_PARTITION);
        stream = new GroupStream(node, node.runId(), simulation.nextNumber());
        var topics = new TreeSet<>(Set.of(TransactionSimulation.INPUT_NAME));
        send(
                stream,
                new GroupEvent.Joined(
                        stream.number(),
                        memberId,
                        "member-" + stream.number(),
                        "",
                        MemberClientInfo.withStream("", Optional.empty()),
                        new GroupSubscription(topics, "", AssignmentStrategy.STICKY, ""),
                        600,
                        SimGroupClient.ALL_TOPICS));
    }

    private void send(GroupStream to, GroupEvent event) {
        var node = to.node();
        if (node.runId() != to.runId()) {
            return;
        }
        long clientRunId = client.runId();
        CoordinatorListener<GroupEffect> listener =
                SimClientConnection.listener(
                        effect -> {
                            if (node.isUp() && client.runId() == clientRunId) {
                                engine.scheduleOn(
                                        client, 2, "group effect", () -> onEffect(to, effect));
                            }
                        });
        engine.scheduleOn(
                node,
                2,
                "group event",
                () ->
                        node.submit(
                                CommittedGroupOffsets.MEMBERS_GROUP, to.number(), event, listener));
    }

    private void onEffect(GroupStream from, Optional<GroupEffect> effect) {
        if (!from.equals(stream)) {
            return;
        }
        if (engine.isTracing()) {
            engine.trace(client + " receives " + simulation.describe(effect));
        }
        switch (effect.orElse(null)) {
            case GroupEffect.Assigned assigned -> {
                memberId = assigned.memberId();
                newAssignment = assigned;
            }
            case GroupEffect.StreamEnded _ -> {
                stream = null;
                memberId = "";
                newAssignment = null;
                positions.clear();
            }
            case null, default -> stream = null;
        }
    }
}
