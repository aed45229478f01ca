// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.broker.metrics.ReplicationLinkMeters;
import dev.weir.replica.core.ReplicaMessage;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.CallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// What one stream has to send: in order, several messages a frame, and only while the transport
/// takes it. What waits here is not in the network's memory: pushes stand in mapped segments, or in
/// the messages that brought them.
///
/// **Threading:** any thread offers; whoever finds nobody sending sends.
///
/// **Bound:** [#MAX_MESSAGES] and [#MAX_BYTES]; an offer beyond them is refused, and its stream
/// ends.
final class FrameOutbox {

    /// Messages that may wait.
    static final int MAX_MESSAGES = 65_536;

    /// Bytes that may wait: the largest batch, behind what waits when it is admitted.
    static final long MAX_BYTES = 64L << 20;

    /// Waiting bytes from which on no push is admitted.
    static final long HIGH_WATER_BYTES = 1 << 20;

    /// Waiting bytes at which pushes are admitted again.
    static final long LOW_WATER_BYTES = HIGH_WATER_BYTES / 2;

    /// No further message is put into a frame of this size, in bytes.
    private static final int FRAME_BYTES = 512 * 1024;

    private static final Logger LOG = LoggerFactory.getLogger(FrameOutbox.class);
    private static final ReplicationFrame KEEPALIVE = ReplicationFrame.of(List.of());

    private final CallStreamObserver<ReplicationFrame> call;
    private final Owner owner;
    private final ReplicationLinkMeters meters;
    private final ArrayDeque<PartitionMessage> queue = new ArrayDeque<>();
    private long queuedBytes;
    private boolean open;
    private boolean sending;
    private boolean ended;
    private boolean isBackpressured;
    private boolean keepaliveDue;
    private boolean receivingDue;
    private boolean sentSinceTick;

    /// The stream that sends through this outbox.
    interface Owner {

        /// The call failed under a message.
        void onSendFailed(Throwable failure);

        /// Fewer bytes wait: pushes are admitted again.
        void onWritable();

        /// Ends the call. Nobody is sending, and nobody will.
        void finish();
    }

    FrameOutbox(
            CallStreamObserver<ReplicationFrame> call, Owner owner, ReplicationLinkMeters meters) {
        this.call = call;
        this.owner = owner;
        this.meters = meters;
    }

    /// From now on messages go out.
    void open() {
        synchronized (queue) {
            open = true;
        }
        drain();
    }

    /// Queues a message behind the others.
    ///
    /// @return false if it was dropped: too much waits, or the stream has ended
    boolean offer(PartitionMessage message) {
        int size = message.sizeBytes();
        boolean accepted;
        synchronized (queue) {
            accepted = !ended && queue.size() < MAX_MESSAGES && queuedBytes + size <= MAX_BYTES;
            if (accepted) {
                queue.add(message);
                queuedBytes += size;
                isBackpressured |= queuedBytes >= HIGH_WATER_BYTES;
            }
        }
        if (!accepted) {
            message.release();
        } else if (!FrameCork.current().tryHold(this)) {
            drain();
        }
        return accepted;
    }

    /// Whether a push may be offered now.
    boolean isWritable() {
        synchronized (queue) {
            return open && !ended && !isBackpressured;
        }
    }

    /// Sees to it that something is sent in each interval between two calls.
    void tick() {
        synchronized (queue) {
            keepaliveDue = !sentSinceTick;
            sentSinceTick = false;
        }
        drain();
    }

    /// Sends [ReplicationFrame#RECEIVING] ahead of the queued messages.
    void reportReceiving() {
        synchronized (queue) {
            receivingDue = true;
        }
        drain();
    }

    /// Drops what waits and lets the owner end the call as soon as nobody is sending.
    void end() {
        List<PartitionMessage> dropped;
        boolean shouldFinish;
        synchronized (queue) {
            if (ended) {
                return;
            }
            ended = true;
            dropped = List.copyOf(queue);
            queue.clear();
            queuedBytes = 0;
            shouldFinish = !sending;
            sending = true;
        }
        dropped.forEach(PartitionMessage::release);
        if (shouldFinish) {
            owner.finish();
        }
    }

    /// Messages not sent yet.
    int size() {
        synchronized (queue) {
            return queue.size();
        }
    }

    /// Sends what the transport takes.
    void drain() {
        synchronized (queue) {
            if (sending) {
                return;
            }
            sending = true;
        }
        while (true) {
            ReplicationFrame next;
            boolean isEnded;
            boolean becameWritable;
            synchronized (queue) {
                isEnded = ended;
                next = isEnded ? null : next();
                sending = isEnded || next != null;
                becameWritable = isBackpressured && queuedBytes <= LOW_WATER_BYTES;
                isBackpressured &= !becameWritable;
            }
            if (next != null) {
                send(next);
            }
            if (becameWritable) {
                owner.onWritable();
            }
            if (isEnded) {
                owner.finish();
            }
            if (next == null) {
                return;
            }
        }
    }

    private @Nullable ReplicationFrame next() {
        if (!open || !call.isReady()) {
            return null;
        }
        if (receivingDue) {
            receivingDue = false;
            return ReplicationFrame.RECEIVING;
        }
        if (queue.isEmpty()) {
            boolean sendKeepalive = keepaliveDue;
            keepaliveDue = false;
            return sendKeepalive ? KEEPALIVE : null;
        }
        keepaliveDue = false;
        sentSinceTick = true;
        var messages = new ArrayList<PartitionMessage>();
        int bytes = 0;
        do {
            var message = queue.remove();
            bytes += message.sizeBytes();
            messages.add(message);
        } while (!queue.isEmpty() && bytes + queue.element().sizeBytes() <= FRAME_BYTES);
        queuedBytes -= bytes;
        return ReplicationFrame.of(messages);
    }

    private void send(ReplicationFrame frame) {
        try {
            call.onNext(frame);
            count(frame);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            owner.onSendFailed(closed);
        } catch (RuntimeException | Error broken) {
            // A mapped page that cannot be read, for one. gRPC has closed the call.
            LOG.error("A replication frame could not be sent", broken);
            owner.onSendFailed(broken);
        } finally {
            frame.release();
        }
    }

    private void count(ReplicationFrame frame) {
        for (var entry : frame.messages()) {
            if (entry.message() instanceof ReplicaMessage.Push push) {
                meters.pushed(push.batches().sizeBytes());
            }
        }
    }
}
