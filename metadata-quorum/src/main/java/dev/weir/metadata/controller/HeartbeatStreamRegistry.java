// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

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

/// Heartbeat streams that end in this process.
///
/// **Threading:** the list belongs to the controller's thread; the sessions handed out may be used
/// by any thread, which only enqueues.
final class HeartbeatStreamRegistry {

    private final Consumer<Runnable> mailbox;
    private final Consumer<ControllerEvent> controller;
    private final List<Session> open = new ArrayList<>();

    /// What streams have told, in order. Each is announced in the mailbox too.
    private final ConcurrentLinkedQueue<Runnable> pendingEvents = new ConcurrentLinkedQueue<>();

    /// Written by the controller's thread.
    private volatile boolean isLeading;

    /// @param mailbox runs work on the controller's thread, in order
    /// @param controller takes events on that thread
    HeartbeatStreamRegistry(Consumer<Runnable> mailbox, Consumer<ControllerEvent> controller) {
        this.mailbox = mailbox;
        this.controller = controller;
    }

    /// Any thread.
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

    /// Takes in all that streams have told, ahead of what else waits in the mailbox. Who judges
    /// them has to have heard them: a controller that is seconds behind would take every broker for
    /// silent, and each one that it fences gives it more to do.
    void drain() {
        for (var task = pendingEvents.poll(); task != null; task = pendingEvents.poll()) {
            task.run();
        }
    }

    /// This node leads now: its controller, which knows no stream, is told of every one there is.
    void onBecameLeader() {
        isLeading = true;
        open.forEach(session -> dispatch(session.openedEvent()));
    }

    /// This node does not lead any longer: its controller has forgotten all streams.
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

    /// **Bound:** at most one heartbeat waits in the mailbox; a later one takes its place.
    private final class Session implements BrokerSession {

        private final int nodeId;
        private final UUID incarnation;
        private final AtomicBoolean isClosed = new AtomicBoolean();
        private final AtomicReference<@Nullable ControllerEvent> pendingHeartbeat =
                new AtomicReference<>();

        private Session(int nodeId, UUID incarnation) {
            this.nodeId = nodeId;
            this.incarnation = incarnation;
        }

        private ControllerEvent openedEvent() {
            return new ControllerEvent.StreamOpened(nodeId, incarnation);
        }

        /// One that comes while this node does not lead is for nobody: a controller that begins
        /// counts from then on.
        @Override
        public void heartbeat(Heartbeat heartbeat) {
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
            // One that overtook the end of its stream would open it again.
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
