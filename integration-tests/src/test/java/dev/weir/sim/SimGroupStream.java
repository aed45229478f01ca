// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.GroupListener;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupError;
import dev.weir.broker.group.core.GroupEvent;

import org.jspecify.annotations.Nullable;

import java.util.function.LongFunction;

/// A member's stream to the node that is said to coordinate its group: keeps the order, takes time,
/// and loses what is on its way when it breaks.
final class SimGroupStream implements GroupListener {

    /// A member's process.
    interface Client extends SimulationEngine.Process {

        void onEffect(SimGroupStream stream, GroupEffect effect);

        /// @param reason `null`: the way broke, or the coordinator is another one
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

    /// @param node `null`: whoever was asked does not know a coordinator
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

    /// Says something to the coordinator.
    ///
    /// @param event made with the stream's number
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

    /// The client gives it up.
    void close() {
        send(GroupEvent.Disconnected::new);
        simulation.streams().remove(this);
    }

    @Override
    public void onEffect(GroupEffect effect) {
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

    /// The way breaks: what is on it is lost, and each side hears of it in its own time.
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
