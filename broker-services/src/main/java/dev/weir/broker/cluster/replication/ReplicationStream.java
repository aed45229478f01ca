// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.client.net.ConnectionActivity;
import dev.weir.client.net.TransferProgress;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.OutputCork;
import dev.weir.mailbox.TurnBatch;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import io.grpc.stub.CallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// One end of a bidirectional replication stream between two nodes, used on both the leader and the
/// follower. It sends and receives frames, applies backpressure, and detects an unresponsive peer.
///
/// The stream ends at most once and then notifies every partition that used it. Every partition
/// must then open a new session, which adds to the load of a peer that is only slow. A silent
/// stream is therefore ended when the controller has fenced the peer, or after [#MAX_IDLE_TICKS] if
/// only the connection has failed (ADR 0042). A node that is repeatedly paused waits longer; see
/// [#extendTicks].
///
/// Ticks missed during a pause of this process count as one, and ticks during which reading was
/// suspended do not count. Bytes of an incomplete frame count as activity. When a follower spends a
/// whole tick receiving one frame, the partitions on both sides are notified, because their own
/// timeouts would otherwise expire behind that frame.
///
/// A proxy that silently stops forwarding between two nodes interrupts their replication for all of
/// [#MAX_IDLE_TICKS]. Without a proxy, TCP reveals a failed network much sooner.
///
/// Thread-safe, but inbound frames must be delivered one at a time.
final class ReplicationStream implements FrameOutbox.Owner {

    /// The interval between liveness checks, in milliseconds.
    static final int TICK_MS = 400;

    /// A stream is silent after this many ticks without data. A healthy leader sends at least every
    /// second tick; see [KeepalivePolicy].
    static final int SILENT_TICKS = 3;

    /// The number of ticks without data after which a handshake is abandoned.
    static final int HANDSHAKE_TICKS = 10;

    /// The number of ticks without data after which a stream ends although its peer is not fenced.
    static final int MAX_IDLE_TICKS = 30;

    /// The most ticks that [#extendTicks] adds.
    private static final int MAX_EXTENSION_TICKS = 60;

    /// The multiple of the node's timeout extension that [#extendTicks] adds. An event loop that
    /// works through a burst is interrupted by many pauses before it sends again.
    private static final int EXTENSION_FACTOR = 16;

    /// The maximum number of partitions tracked for one stream. Deleted partitions are never
    /// removed, so beyond this limit the stream is ended and reopened.
    private static final int MAX_PARTITIONS = 1_000_000;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationStream.class);

    private final Peer peer;
    private final LinkContext context;
    private final CallStreamObserver<ReplicationFrame> call;
    private final Role linkRole;
    private final FrameOutbox outbox;
    private final KeepalivePolicy keepalives;
    private final TransferProgress progress;
    private final Set<TopicIdPartition> partitions = ConcurrentHashMap.newKeySet();
    private final SessionRetryLimiter retries = new SessionRetryLimiter();
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile @Nullable UUID peerIncarnation;
    private volatile boolean paused;
    private volatile boolean hasReceived;

    /// Written only by the timer.
    private volatile int idleTicks;

    /// Identifies a stream by the remote node's id and the lane.
    record Peer(int node, ReplicationLane lane) {}

    /// The behavior that differs between the leader's and the follower's end of a stream.
    interface Role {

        /// Returns the name of this node's role, for logging.
        String name();

        /// Returns whether this node is the follower on the stream.
        boolean isFollower();

        /// Returns the activity tracker of the connection that carries the stream.
        ConnectionActivity connection();

        /// Called when the stream starts to end, so that its owner can unregister it.
        void onEnd(ReplicationStream stream);

        /// Closes the gRPC call. Called after the last send.
        void close();
    }

    ReplicationStream(
            Peer peer,
            LinkContext context,
            CallStreamObserver<ReplicationFrame> call,
            Role linkRole) {
        this.peer = peer;
        this.context = context;
        this.call = call;
        this.linkRole = linkRole;
        this.keepalives = new KeepalivePolicy(linkRole.isFollower());
        this.outbox = new FrameOutbox(call, this, context.meters());
        this.progress = new TransferProgress(linkRole::connection);
    }

    /// Marks the handshake as complete and starts sending messages.
    void onEstablished(UUID incarnation) {
        synchronized (this) {
            if (ended.get()) {
                return;
            }
            peerIncarnation = incarnation;
        }
        hasReceived = true;
        context.meters().links(1);
        outbox.open();
        context.waiters(peer).resumeAll();
    }

    /// Returns whether the handshake has completed.
    synchronized boolean isEstablished() {
        return peerIncarnation != null;
    }

    Peer peer() {
        return peer;
    }

    /// Returns the peer's incarnation id, or null before the handshake completes.
    @Nullable UUID peerIncarnation() {
        return peerIncarnation;
    }

    /// Queues the message for sending. If the stream has ended or its queue is full, drops the
    /// message and reports a broken link to the partition. [SessionRetryLimiter] may drop a retry.
    void send(PartitionMessage message) {
        track(message.partition());
        if (message.message() instanceof ReplicaMessage.OpenSession open
                && !retries.tryAdmit(message.partition(), open.session())) {
            return;
        }
        if (outbox.offer(message)) {
            return;
        }
        if (ended.get()) {
            // The partition may have been added after end() notified the others.
            notifyLinkBroken(message.partition());
        } else {
            end("the send queue is full", null);
        }
    }

    private void track(TopicIdPartition partition) {
        keepalives.onMessage();
        // Unlike an insertion, a lookup takes no lock.
        if (!partitions.contains(partition)) {
            partitions.add(partition);
        }
    }

    boolean isWritable() {
        return outbox.isWritable();
    }

    void onReady() {
        outbox.drain();
    }

    /// Delivers a received frame as soon as the memory budget admits it, then requests the next
    /// one.
    void onFrame(ReplicationFrame frame) {
        hasReceived = true;
        if (frame.isReceiving()) {
            notifySlowTransfer();
        }
        int heldBytes = countPushes(frame) > 0 ? frame.heldBytes() : 0;
        if (heldBytes == 0) {
            deliver(frame, 0);
            call.request(1);
            return;
        }
        paused = true;
        switch (context.budget(peer.lane()).acquire(heldBytes, () -> resume(frame, heldBytes))) {
            case ADMITTED -> resume(frame, heldBytes);
            case QUEUED ->
                    LOG.debug(
                            "A replication frame from node {} is waiting for memory", peer.node());
            case REJECTED -> {
                frame.release();
                end("the memory budget for received frames is exhausted", null);
            }
        }
    }

    private void resume(ReplicationFrame frame, int heldBytes) {
        paused = false;
        hasReceived = true;
        deliver(frame, heldBytes);
        call.request(1);
    }

    private void deliver(ReplicationFrame frame, int heldBytes) {
        if (heldBytes > 0) {
            var remaining = new AtomicInteger(countPushes(frame));
            frame.messages().forEach(entry -> countDown(entry, remaining, heldBytes));
        }
        if (ended.get()) {
            frame.release();
            return;
        }
        try {
            OutputCork.forEach(frame.messages(), this::deliver);
        } catch (RuntimeException | Error e) {
            // Receivers release the messages already delivered; a second release has no effect.
            LOG.error("Failed to process a replication message from node {}", peer.node(), e);
            frame.release();
            end("a message could not be processed", e);
        }
    }

    private void deliver(PartitionMessage entry) {
        if (entry.message() instanceof ReplicaMessage.OpenSession open
                && open.lane() != peer.lane()) {
            end("the peer opened a session on the wrong lane", null);
            return;
        }
        track(entry.partition());
        retries.onResponse(entry.partition(), entry.message().session());
        context.inbox().receive(peer.node(), peer.lane(), entry.partition(), entry.message());
    }

    private void countDown(PartitionMessage entry, AtomicInteger remaining, int heldBytes) {
        if (entry.message() instanceof ReplicaMessage.Push push
                && push.batches() instanceof ReceivedBatches batches) {
            context.meters().received(batches.sizeBytes());
            batches.onRelease(
                    () -> {
                        if (remaining.decrementAndGet() == 0) {
                            context.budget(peer.lane()).release(heldBytes);
                        }
                    });
        }
    }

    private static int countPushes(ReplicationFrame frame) {
        int pushes = 0;
        for (var entry : frame.messages()) {
            if (entry.message() instanceof ReplicaMessage.Push push
                    && push.batches() instanceof ReceivedBatches) {
                pushes++;
            }
        }
        return pushes;
    }

    /// Checks that the peer is alive. Called by the timer, never concurrently. If the check throws,
    /// the stream is ended, because an unresponsive peer would otherwise go undetected.
    void tick() {
        retries.tick();
        try {
            checkLiveness();
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "The liveness check of the replication stream with node {} failed",
                    peer.node(),
                    e);
            end("the liveness check failed", e);
        }
    }

    private void checkLiveness() {
        boolean hasAdvanced = progress.hasAdvanced();
        if (paused || hasReceived) {
            hasReceived = false;
            idleTicks = 0;
        } else if (hasAdvanced) {
            idleTicks = 0;
            if (linkRole.isFollower()) {
                outbox.reportReceiving();
                notifySlowTransfer();
            }
        } else {
            int ticks = idleTicks + 1;
            idleTicks = ticks;
            if (ticks >= idleLimitTicks()) {
                end("nothing was received for " + ticks * TICK_MS + " ms", null);
                return;
            }
        }
        if (partitions.size() > MAX_PARTITIONS) {
            end("the stream has been used by more than " + MAX_PARTITIONS + " partitions", null);
            return;
        }
        if (keepalives.tick()) {
            outbox.tick();
        }
        if (outbox.isWritable()) {
            context.waiters(peer).resumeAll();
        }
    }

    private int idleLimitTicks() {
        if (context.isFenced().test(peer.node())) {
            return keepalives.silentTicks();
        }
        return extendTicks(isEstablished() ? MAX_IDLE_TICKS : HANDSHAKE_TICKS, context);
    }

    /// Returns how many ticks to wait for a peer that is not fenced, given the number for a healthy
    /// machine. A node that lacks CPU assumes that its peer does too (ADR 0028).
    static int extendTicks(int ticks, LinkContext context) {
        long extensionMs = EXTENSION_FACTOR * context.timeoutExtensionMs().getAsLong();
        return ticks + (int) Math.min(MAX_EXTENSION_TICKS, extensionMs / TICK_MS);
    }

    /// Returns whether nothing has arrived for [#SILENT_TICKS].
    boolean isSilent() {
        return idleTicks >= SILENT_TICKS;
    }

    private void notifySlowTransfer() {
        TurnBatch.forEach(
                partitions,
                partition -> context.inbox().slowTransfer(peer.node(), peer.lane(), partition));
    }

    @Override
    public void onSendFailed(Throwable failure) {
        end("a frame could not be sent", failure);
    }

    @Override
    public void onWritable() {
        context.waiters(peer).resumeAll();
    }

    @Override
    public void finish() {
        linkRole.close();
    }

    /// Ends the stream. Calls after the first have no effect.
    void end(String reason, @Nullable Throwable cause) {
        if (!ended.compareAndSet(false, true)) {
            return;
        }
        if (isEstablished()) {
            context.meters().links(-1);
            context.meters().linkBroken();
            LOG.atInfo()
                    .addKeyValue("node", peer.node())
                    .addKeyValue("role", linkRole.name())
                    .addKeyValue("lane", peer.lane())
                    .addKeyValue("reason", reason)
                    .setCause(LOG.isDebugEnabled() ? cause : null)
                    .log("Replication stream ended");
        } else {
            LOG.debug("Failed to establish a replication stream with {}: {}", peer, reason, cause);
        }
        linkRole.onEnd(this);
        outbox.end();
        context.waiters(peer).resumeAll();
        TurnBatch.forEach(partitions, this::notifyLinkBroken);
    }

    private void notifyLinkBroken(TopicIdPartition partition) {
        if (!context.isClosed()) {
            context.inbox().linkBroken(peer.node(), peer.lane(), partition);
        }
    }
}
