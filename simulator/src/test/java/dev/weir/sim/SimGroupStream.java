// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;

import org.jspecify.annotations.Nullable;

import java.util.function.LongFunction;

/// A simulated stream between a group member and its presumed coordinator. It delivers messages in
/// order after a random delay, and loses those in flight when it breaks.
final class SimGroupStream implements CoordinatorListener<GroupEffect> {

    /// The member's end of the stream.
    interface Client extends SimulationEngine.Process {

        void onEffect(SimGroupStream stream, GroupEffect effect);

        /// Called when the stream ends.
        ///
        /// @param reason the error, or `null` if the connection broke, the member left, or the node
        ///   is not the coordinator
        void onEnded(SimGroupStream stream, @Nullable GroupError reason);
    }

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final String group;
    private final Client client;
    private final @Nullable SimCoordinatorNode node;
    private final long number;
    private long upAtMs;
    private long downAtMs;
    private boolean isBroken;

    /// Opens a stream.
    ///
    /// @param node the presumed coordinator, or `null` if none was found
    SimGroupStream(
            GroupSimulation simulation,
            String group,
            Client client,
            @Nullable SimCoordinatorNode node) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.group = group;
        this.client = client;
        this.node = node;
        this.number = simulation.nextNumber();
        if (node == null || !node.isUp()) {
            onNotCoordinator();
        } else if (engine.chance(simulation.latePerMille())) {
            simulation.counters().lateJoins++;
            upAtMs = engine.nowMs() + 3_000 + engine.nextInt(5_000);
        }
    }

    @Nullable SimCoordinatorNode node() {
        return node;
    }

    Client client() {
        return client;
    }

    /// Sends an event to the coordinator.
    ///
    /// @param event creates the event from the stream's number
    void send(LongFunction<GroupEvent> event) {
        if (isBroken || node == null) {
            return;
        }
        var message = event.apply(number);
        upAtMs = Math.max(upAtMs, engine.nowMs() + delayMs());
        engine.scheduleOn(
                node,
                upAtMs - engine.nowMs(),
                "to coordinator",
                () -> {
                    if (!isBroken) {
                        node.submit(group, number, message, this);
                    }
                });
    }

    /// Closes the stream from the client's side.
    void close() {
        send(GroupEvent.Disconnected::new);
        simulation.streams().remove(this);
    }

    @Override
    public void onEffect(GroupEffect effect) {
        if (engine.isTracing() && !(effect instanceof GroupEffect.StreamCommitResponse)) {
            engine.trace(effect.toString());
        }
        if (effect instanceof GroupEffect.StreamEnded(_, var reason)) {
            end(reason);
        } else if (effect instanceof GroupEffect.MemberLeft) {
            end(null);
        } else {
            toClient(() -> client.onEffect(this, effect));
        }
    }

    @Override
    public void onNotCoordinator() {
        end(null);
    }

    private void end(@Nullable GroupError reason) {
        simulation.streams().remove(this);
        toClient(() -> client.onEnded(this, reason));
    }

    private void toClient(Runnable arrival) {
        downAtMs = Math.max(downAtMs, engine.nowMs() + delayMs());
        engine.scheduleOn(
                client,
                downAtMs - engine.nowMs(),
                "to member",
                () -> {
                    if (!isBroken) {
                        arrival.run();
                    }
                });
    }

    private int delayMs() {
        return 1 + engine.nextInt(simulation.plan().delayMs());
    }

    /// Breaks the connection. Messages in flight are lost, and each side notices after its own
    /// delay.
    void breakConnection(int clientDetectionMs, int nodeDetectionMs) {
        simulation.streams().remove(this);
        if (isBroken || node == null) {
            return;
        }
        isBroken = true;
        engine.scheduleOn(
                client, clientDetectionMs, "stream broken", () -> client.onEnded(this, null));
        engine.scheduleOn(
                node,
                nodeDetectionMs,
                "stream broken",
                () -> node.submit(group, number, new GroupEvent.Disconnected(number), this));
    }
}
