// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.metrics.ReplicationLinkMeters;
import dev.weir.mailbox.OutputCork;
import dev.weir.replica.core.replication.ReplicaMessage;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.CallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// The send queue of one replication stream. It sends messages in order, batched into frames, and
/// only while the transport is ready.
///
/// Queued messages use no network buffers: pushed batches stay in mapped segments, or in the
/// messages that delivered them. The queue is limited to [#MAX_MESSAGES] and [#MAX_BYTES]. A
/// message beyond these limits is rejected, and the stream then ends.
///
/// Thread-safe. A thread that offers a message also sends it, unless another thread is already
/// sending.
final class FrameOutbox {

    /// The maximum number of queued messages.
    static final int MAX_MESSAGES = HeapScale.of(65_536);

    /// The maximum number of queued bytes. It allows for the largest batch behind whatever is
    /// queued when it is admitted.
    static final long MAX_BYTES = 64L << 20;

    /// The number of queued bytes at which backpressure starts and pushes are no longer admitted.
    static final long HIGH_WATER_BYTES = 1 << 20;

    /// The number of queued bytes at which backpressure ends.
    static final long LOW_WATER_BYTES = HIGH_WATER_BYTES / 2;

    /// The size up to which messages are batched into one frame, in bytes.
    private static final int FRAME_BYTES = 512 * 1024;

    private static final Logger LOG = LoggerFactory.getLogger(FrameOutbox.class);
    private static final ReplicationFrame KEEPALIVE = ReplicationFrame.of(List.of());

    private final CallStreamObserver<ReplicationFrame> call;
    private final Owner owner;
    private final ReplicationLinkMeters meters;
    private final ArrayDeque<PartitionMessage> queue = new ArrayDeque<>();
    private final Runnable drainTask = this::drain;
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

        /// Called when sending a frame has failed.
        void onSendFailed(Throwable failure);

        /// Called when backpressure ends and pushes are admitted again.
        void onWritable();

        /// Ends the call. No send is in progress, and none will follow.
        void finish();
    }

    FrameOutbox(
            CallStreamObserver<ReplicationFrame> call, Owner owner, ReplicationLinkMeters meters) {
        this.call = call;
        this.owner = owner;
        this.meters = meters;
    }

    /// Starts sending.
    void open() {
        synchronized (queue) {
            open = true;
        }
        drain();
    }

    /// Queues a message.
    ///
    /// @return false if it was dropped because the queue is full or the stream has ended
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
        } else {
            OutputCork.runOrDefer(drainTask);
        }
        return accepted;
    }

    /// Returns whether a push may be offered now.
    boolean isWritable() {
        synchronized (queue) {
            return open && !ended && !isBackpressured;
        }
    }

    /// Sends a keepalive if nothing was sent since the previous tick.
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

    /// Drops the queued messages, and has the owner end the call once no send is in progress.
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

    /// Sends frames while the transport is ready.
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
            // For example, a mapped page could not be read. gRPC has closed the call.
            LOG.error("Failed to send a replication frame", broken);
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
