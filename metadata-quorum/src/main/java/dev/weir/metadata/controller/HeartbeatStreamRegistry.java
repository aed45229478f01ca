// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerEvent;
import dev.weir.metadata.controller.core.Heartbeat;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Tracks the broker heartbeat streams that are connected to this node, and forwards their events
/// to the controller while this node is the quorum leader.
///
/// The list of streams is confined to the controller's thread. The returned sessions are
/// thread-safe, because they only enqueue events.
final class HeartbeatStreamRegistry {

    private final Consumer<Runnable> mailbox;
    private final Consumer<ControllerEvent> controller;
    private final List<Session> open = new ArrayList<>();

    /// The streams' events, in order. Each also schedules a [#drain] in the controller's mailbox.
    private final ConcurrentLinkedQueue<Runnable> pendingEvents = new ConcurrentLinkedQueue<>();

    /// Written only by the controller's thread.
    private volatile boolean isLeading;

    /// @param mailbox runs tasks on the controller's thread, in order
    /// @param controller handles events on that thread
    HeartbeatStreamRegistry(Consumer<Runnable> mailbox, Consumer<ControllerEvent> controller) {
        this.mailbox = mailbox;
        this.controller = controller;
    }

    /// Opens a session for a new stream. Thread-safe.
    BrokerSession open(int nodeId, UUID incarnation) {
        var session = new Session(nodeId, incarnation);
        enqueue(
                () -> {
                    open.add(session);
                    dispatch(session.openedEvent());
                });
        return session;
    }

    private void enqueue(Runnable task) {
        pendingEvents.add(task);
        mailbox.accept(this::drain);
    }

    /// Processes all pending stream events ahead of the rest of the mailbox. This must happen
    /// before session timeouts are checked. Otherwise a controller that is seconds behind would
    /// time out every broker, and each fencing would add to its backlog.
    void drain() {
        for (var task = pendingEvents.poll(); task != null; task = pendingEvents.poll()) {
            task.run();
        }
    }

    /// Reports all open streams to the controller, which starts without any after this node becomes
    /// the leader.
    void onBecameLeader() {
        isLeading = true;
        for (var session : open) {
            dispatch(session.openedEvent());
            dispatch(new ControllerEvent.WritesReported(session.nodeId, session.writtenPartitions));
        }
    }

    /// Stops forwarding events. The controller discards its streams when it loses leadership.
    void onLostLeadership() {
        isLeading = false;
    }

    private void onClosed(Session session) {
        open.remove(session);
        dispatch(new ControllerEvent.StreamClosed(session.nodeId, session.incarnation));
    }

    private void dispatch(ControllerEvent event) {
        if (isLeading) {
            controller.accept(event);
        }
    }

    /// One heartbeat stream. At most one of its heartbeats is queued; a newer one replaces it.
    private final class Session implements BrokerSession {

        private final int nodeId;
        private final UUID incarnation;
        private final AtomicBoolean isClosed = new AtomicBoolean();
        private final AtomicReference<@Nullable ControllerEvent> pendingHeartbeat =
                new AtomicReference<>();

        /// Kept in standby too, because a new controller fences its predecessor at once.
        private volatile List<TopicIdPartition> writtenPartitions = List.of();

        private Session(int nodeId, UUID incarnation) {
            this.nodeId = nodeId;
            this.incarnation = incarnation;
        }

        private ControllerEvent openedEvent() {
            return new ControllerEvent.StreamOpened(nodeId, incarnation);
        }

        /// Drops the heartbeat unless this node is the leader. A new controller starts all session
        /// timeouts afresh.
        @Override
        public void heartbeat(Heartbeat heartbeat) {
            writtenPartitions = heartbeat.writtenPartitions();
            if (!isLeading) {
                return;
            }
            var event = new ControllerEvent.HeartbeatReceived(nodeId, incarnation, heartbeat);
            if (!isClosed.get() && pendingHeartbeat.getAndSet(event) == null) {
                enqueue(this::deliver);
            }
        }

        private void deliver() {
            var event = pendingHeartbeat.getAndSet(null);
            // A heartbeat that is delivered after its stream closed would reopen the session.
            if (event != null && open.contains(this)) {
                dispatch(event);
            }
        }

        @Override
        public void close() {
            if (isClosed.compareAndSet(false, true)) {
                enqueue(() -> onClosed(this));
            }
        }
    }
}
