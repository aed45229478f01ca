// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.client.net.ConnectionActivity;
import dev.weir.client.net.TransferProgress;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;

import io.grpc.stub.CallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// One stream with another node, seen from either side, from its first byte to its end.
///
/// It ends once, for whatever reason, and then tells every partition that used it. A peer that says
/// nothing for [#MAX_IDLE_TICKS] ticks, or more by [LinkIdleTimeouts], is taken for dead; ticks
/// that this process slept through count once, and those in which it did not listen do not count.
/// Bytes of an incomplete frame are a sign of life. When a follower spends a whole tick receiving
/// one frame, the partitions on both sides are notified, because their own timeouts would otherwise
/// expire behind that frame.
///
/// **Threading:** inbound frames come one at a time; everything else on any thread.
final class ReplicationStream implements FrameOutbox.Owner {

    /// Time between two ticks, in ms.
    static final int TICK_MS = 400;

    static final int MAX_IDLE_TICKS = 3;

    /// Partitions that may have used one stream. Above it, after many topics came and went, it
    /// begins anew.
    private static final int MAX_PARTITIONS = 1_000_000;

    /// Answers are sent after so many messages of a frame.
    private static final int MAX_CORKED_MESSAGES = 16;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationStream.class);

    private final Peer peer;
    private final LinkContext context;
    private final CallStreamObserver<ReplicationFrame> call;
    private final Role linkRole;
    private final FrameOutbox outbox;
    private final TransferProgress progress;
    private final Set<TopicIdPartition> partitions = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile @Nullable UUID peerIncarnation;
    private volatile boolean paused;
    private volatile boolean hasReceived;
    private int idleTicks;

    /// The other end of a stream.
    ///
    /// @param node its node id
    /// @param lane of the stream
    record Peer(int node, ReplicationLane lane) {}

    /// What the two sides do differently.
    interface Role {

        /// What this node does on the stream, for people.
        String name();

        /// Whether this node is the follower on the stream.
        boolean isFollower();

        /// The connection that carries the stream.
        ConnectionActivity connection();

        /// The stream will end: it is no longer to be found.
        void onEnd(ReplicationStream stream);

        /// Ends the call. Nobody sends on it any more.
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
        this.outbox = new FrameOutbox(call, this, context.meters());
        this.progress = new TransferProgress(linkRole::connection);
    }

    /// Both sides have said who they are: messages go out.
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

    /// Whether both sides have said who they are.
    synchronized boolean isEstablished() {
        return peerIncarnation != null;
    }

    Peer peer() {
        return peer;
    }

    /// The peer's process; null before it said so.
    @Nullable UUID peerIncarnation() {
        return peerIncarnation;
    }

    /// Sends, or drops and tells the partition.
    void send(PartitionMessage message) {
        partitions.add(message.partition());
        if (outbox.offer(message)) {
            return;
        }
        if (ended.get()) {
            // Perhaps it came too late to be among those who were told.
            notifyLinkBroken(message.partition());
        } else {
            end("more waits for it than may", null);
        }
    }

    boolean isWritable() {
        return outbox.isWritable();
    }

    void onReady() {
        outbox.drain();
    }

    /// Takes a frame, and asks for the next one when there is room.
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
            case QUEUED -> LOG.debug("node {}: a frame waits for memory", peer.node());
            case REJECTED -> {
                frame.release();
                end("no memory for its frames", null);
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
        var cork = FrameCork.current();
        cork.begin();
        try {
            int delivered = 0;
            for (var entry : frame.messages()) {
                deliver(entry);
                if (++delivered % MAX_CORKED_MESSAGES == 0) {
                    cork.flush();
                }
            }
        } catch (RuntimeException | Error e) {
            // Whatever was delivered is released by its receiver; a second release does nothing.
            LOG.error("A message of node {} could not be taken", peer.node(), e);
            frame.release();
            end("a message could not be taken", e);
        } finally {
            cork.end();
        }
    }

    private void deliver(PartitionMessage entry) {
        if (entry.message() instanceof ReplicaMessage.OpenSession open
                && open.lane() != peer.lane()) {
            end("a session came on the wrong lane", null);
            return;
        }
        partitions.add(entry.partition());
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

    /// By the timer, one call at a time. A stream that cannot be watched over is given up: its
    /// peer's silence would not be noticed.
    void tick() {
        try {
            checkLiveness();
        } catch (RuntimeException | Error e) {
            LOG.error("The stream with node {} could not be watched over", peer.node(), e);
            end("it could not be watched over", e);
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
        } else if (context.idleTimeouts()
                .checkExpired(peer, isEstablished(), (long) ++idleTicks * TICK_MS)) {
            end("silence for " + idleTicks * TICK_MS + " ms", null);
            return;
        }
        if (partitions.size() > MAX_PARTITIONS) {
            end("too many partitions have used it", null);
            return;
        }
        outbox.tick();
        if (outbox.isWritable()) {
            context.waiters(peer).resumeAll();
        }
    }

    private void notifySlowTransfer() {
        partitions.forEach(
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

    /// Ends the stream; only the first reason counts.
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
                    .log("replication stream ended");
        } else {
            LOG.debug("no replication stream with {}: {}", peer, reason, cause);
        }
        linkRole.onEnd(this);
        outbox.end();
        context.waiters(peer).resumeAll();
        partitions.forEach(this::notifyLinkBroken);
    }

    private void notifyLinkBroken(TopicIdPartition partition) {
        if (!context.isClosed()) {
            context.inbox().linkBroken(peer.node(), peer.lane(), partition);
        }
    }
}
