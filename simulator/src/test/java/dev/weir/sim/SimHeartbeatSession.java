// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;

/// A simulated broker's heartbeat stream to the presumed controller. The stream is reopened,
/// possibly to another voter, when responses stop.
final class SimHeartbeatSession {

    private static final int TIMEOUT_MS = 600;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SimNetwork net;
    private final SimNode node;
    private final SimControllerGateway gateway;
    private SimControllerDriver.@Nullable Session stream;
    private @Nullable SimNode controllerNode;
    private long controllerRunId;
    private long lastResponseMs;
    private long offset;

    /// Whether the last voter contacted named the current leader.
    private boolean isHinted;

    SimHeartbeatSession(ClusterSimulation simulation, SimNode node, SimControllerGateway gateway) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.net = simulation.net();
        this.node = node;
        this.gateway = gateway;
    }

    void sendHeartbeat(long metadataOffset) {
        offset = metadataOffset;
        var target = controllerNode;
        if (target == null
                || target.runId() != controllerRunId
                || engine.nowMs() - lastResponseMs > TIMEOUT_MS) {
            if (!isHinted) {
                gateway.onLeaderHint(OptionalInt.empty());
            }
            isHinted = false;
            close();
            open();
            return;
        }
        if (net.isBlocked(node.id(), target.id())) {
            return;
        }
        var current = stream;
        engine.scheduleOn(
                target,
                net.orderedMs(node.id(), target.id(), SimNetwork.LANE_CONTROL),
                "heartbeat arrives",
                () -> {
                    if (current != null) {
                        current.heartbeat(metadataOffset, 0);
                        respond(target);
                    }
                });
    }

    private void respond(SimNode target) {
        var voter = target.voter();
        if (voter == null || net.isBlocked(target.id(), node.id())) {
            return;
        }
        var leads = voter.leadTerm() > 0;
        var hint = voter.leaderHint();
        engine.deliverTo(
                node,
                net.orderedMs(target.id(), node.id(), SimNetwork.LANE_CONTROL),
                "heartbeat response",
                () -> {
                    if (leads) {
                        lastResponseMs = engine.nowMs();
                    } else if (hint.isPresent()) {
                        gateway.onLeaderHint(hint);
                        isHinted = true;
                        lastResponseMs = engine.nowMs() - TIMEOUT_MS - 1;
                    }
                });
    }

    void open() {
        var target = simulation.node(gateway.presumedController());
        controllerNode = target;
        controllerRunId = target.runId();
        lastResponseMs = engine.nowMs();
        if (!target.isUp() || !net.isOpen(node.id(), target.id())) {
            controllerNode = null;
            return;
        }
        var runId = node.runId();
        engine.scheduleOn(
                target,
                net.orderedMs(node.id(), target.id(), SimNetwork.LANE_CONTROL),
                "session opens",
                () -> onOpened(target, runId));
    }

    private void onOpened(SimNode target, long runId) {
        var voter = target.voter();
        var controller = voter == null ? null : voter.controller();
        if (controller == null) {
            return;
        }
        var opened = controller.open(node.id(), node.incarnation());
        if (node.runId() == runId && controllerNode == target && stream == null) {
            stream = opened;
            opened.heartbeat(offset, 0);
            respond(target);
        } else {
            opened.close();
        }
    }

    void close() {
        var last = stream;
        var target = controllerNode;
        stream = null;
        controllerNode = null;
        if (last != null && target != null && target.runId() == controllerRunId) {
            engine.scheduleOn(target, 1 + engine.nextInt(20), "session closes", last::close);
        }
    }

    /// Closes the stream after the broker has died, if the network lets the controller notice.
    void onProcessDied() {
        var target = controllerNode;
        if (target != null && net.isOpen(node.id(), target.id())) {
            close();
        }
    }
}
