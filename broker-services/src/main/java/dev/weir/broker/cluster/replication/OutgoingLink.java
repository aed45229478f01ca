// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.ConnectionActivity;
import dev.weir.common.Endpoint;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// A follower's replication connection to one leader node on one lane (in-sync or catch-up
/// traffic). The stream is opened when the first message is sent. If it breaks, the next message
/// reopens it after a backoff.
///
/// ```
///            send               handshake done
///   idle ─────────▶ connecting ─────────────────▶ established
///     ▲                  │ end                      │ end
///     └─── backoff ◀─────┴──────────────────────────┘   (20 ms, doubled up to 500 ms)
/// ```
///
/// Thread-safe. No callback runs while the lock is held.
final class OutgoingLink {

    private static final int MIN_BACKOFF_MS = 20;
    private static final int MAX_BACKOFF_MS = 500;

    /// How long after its last failure the link counts as disconnected. Without a newer attempt,
    /// the peer's state is unknown after that.
    private static final long DISCONNECTED_WINDOW_NS = TimeUnit.SECONDS.toNanos(3);

    /// The maximum number of messages queued during a backoff. Each partition sends one to open its
    /// session.
    private static final int MAX_PENDING_MESSAGES = FrameOutbox.MAX_MESSAGES;

    private static final Logger LOG = LoggerFactory.getLogger(OutgoingLink.class);

    private final ReplicationStream.Peer peer;
    private final LinkContext context;
    private final NodeChannels channels;
    private final ScheduledExecutorService timer;

    @GuardedBy("this")
    private List<PartitionMessage> pending = new ArrayList<>();

    @GuardedBy("this")
    private @Nullable ConnectionAttempt attempt;

    @GuardedBy("this")
    private boolean scheduled;

    @GuardedBy("this")
    private int failures;

    @GuardedBy("this")
    private long notBeforeNs;

    @GuardedBy("this")
    private long brokenNs;

    OutgoingLink(
            ReplicationStream.Peer peer,
            LinkContext context,
            NodeChannels channels,
            ScheduledExecutorService timer) {
        this.peer = peer;
        this.context = context;
        this.channels = channels;
        this.timer = timer;
        this.notBeforeNs = System.nanoTime();
    }

    /// Sends the message, or queues it until a stream is opened. Drops it if the queue is full or
    /// the transport is closed.
    void send(PartitionMessage message) {
        ConnectionAttempt current;
        synchronized (this) {
            current = attempt;
            if (current == null) {
                if (pending.size() >= MAX_PENDING_MESSAGES || context.isClosed()) {
                    message.release();
                    return;
                }
                pending.add(message);
                if (scheduled) {
                    return;
                }
                scheduled = true;
            }
        }
        if (current != null) {
            current.stream().send(message);
        } else {
            schedule();
        }
    }

    void tick() {
        var current = current();
        if (current != null) {
            current.stream().tick();
        }
    }

    /// Ends the stream if the peer's address or incarnation differs from the given one.
    void closeIfStale(Endpoint address, @Nullable UUID incarnation) {
        var current = current();
        if (current == null) {
            return;
        }
        var peerIncarnation = current.stream().peerIncarnation();
        if (!current.address.equals(address)) {
            current.stream().end("the peer's address changed", null);
        } else if (incarnation != null
                && peerIncarnation != null
                && !peerIncarnation.equals(incarnation)) {
            current.stream().end("the peer restarted", null);
        }
    }

    void end(String reason) {
        var current = current();
        if (current != null) {
            current.stream().end(reason, null);
        }
    }

    /// Returns whether the stream is silent, or recently broke or failed to open and has not been
    /// reestablished.
    synchronized boolean isDisconnected() {
        return (attempt != null && attempt.stream().isSilent())
                || (failures > 0 && System.nanoTime() - brokenNs < DISCONNECTED_WINDOW_NS);
    }

    private synchronized @Nullable ConnectionAttempt current() {
        return attempt;
    }

    private void schedule() {
        long waitNs;
        synchronized (this) {
            waitNs = Math.max(0, notBeforeNs - System.nanoTime());
        }
        try {
            var _ = timer.schedule(this::connect, waitNs, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Not opening a replication stream because this node is shutting down", e);
        }
    }

    /// Opens a stream. Catches every failure, because otherwise `scheduled` would stay set and the
    /// link would never reconnect.
    private void connect() {
        if (context.isClosed()) {
            return;
        }
        ConnectionAttempt opened = null;
        try {
            opened = newAttempt(channels.address(peer.node()));
            flushPending(opened);
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to open a replication stream to node {}", peer.node(), e);
            if (opened != null) {
                opened.stream().end("the stream could not be opened", e);
            }
            flushPending(null);
        }
    }

    /// Sends the queued messages on `opened` and makes it the current attempt. Drops them if
    /// `opened` is null.
    private void flushPending(@Nullable ConnectionAttempt opened) {
        for (var waiting = takePending(opened); !waiting.isEmpty(); waiting = takePending(opened)) {
            if (opened == null) {
                waiting.forEach(this::drop);
            } else {
                waiting.forEach(opened.stream()::send);
            }
        }
        if (opened != null) {
            opened.begin();
            if (context.isClosed()) {
                opened.stream().end("this node is shutting down", null);
            }
        }
    }

    private @Nullable ConnectionAttempt newAttempt(Optional<Endpoint> address) {
        if (address.isEmpty()) {
            LOG.debug(
                    "Cannot open a replication stream to node {} because its address is not known"
                            + " yet",
                    peer.node());
            return null;
        }
        try {
            return new ConnectionAttempt(address.get());
        } catch (RuntimeException e) {
            LOG.error(
                    "Failed to open a replication stream to node {} at {}",
                    peer.node(),
                    address.get(),
                    e);
            return null;
        }
    }

    /// Removes and returns the queued messages. Publishes `opened` only once the queue is empty, so
    /// that new messages cannot overtake queued ones.
    private synchronized List<PartitionMessage> takePending(@Nullable ConnectionAttempt opened) {
        var waiting = pending;
        pending = new ArrayList<>();
        if (waiting.isEmpty()) {
            scheduled = false;
            if (opened == null) {
                backOff();
            } else {
                opened.makeCurrentUnlessEnded();
            }
        }
        return waiting;
    }

    private void drop(PartitionMessage message) {
        message.release();
        context.inbox().linkBroken(peer.node(), peer.lane(), message.partition());
    }

    @GuardedBy("this")
    private void backOff() {
        long backoffMs = Math.min(MAX_BACKOFF_MS, (long) MIN_BACKOFF_MS << Math.min(failures, 10));
        failures++;
        brokenNs = System.nanoTime();
        notBeforeNs = brokenNs + TimeUnit.MILLISECONDS.toNanos(backoffMs);
    }

    /// One gRPC channel to the peer and the replication call on it.
    private final class ConnectionAttempt
            implements ClientResponseObserver<ReplicationFrame, ReplicationFrame>,
                    ReplicationStream.Role {

        private final Endpoint address;
        private final ManagedChannel channel;
        private final ActivityInterceptor connection = new ActivityInterceptor();
        private @Nullable ClientCallStreamObserver<ReplicationFrame> call;
        private @Nullable ReplicationStream stream;

        @GuardedBy("OutgoingLink.this")
        private boolean isEnded;

        ConnectionAttempt(Endpoint address) {
            this.address = address;
            this.channel = channels.open(peer.node(), address);
            ClientCalls.asyncBidiStreamingCall(
                    connection.interceptCall(
                            ReplicationMethod.METHOD,
                            CallOptions.DEFAULT.withOnReadyThreshold(ReplicationMethod.READY_BYTES),
                            channel),
                    this);
        }

        void makeCurrentUnlessEnded() {
            synchronized (OutgoingLink.this) {
                if (!isEnded) {
                    attempt = this;
                }
            }
        }

        ReplicationStream stream() {
            return requireStarted(stream);
        }

        private ClientCallStreamObserver<ReplicationFrame> call() {
            return requireStarted(call);
        }

        private static <T> T requireStarted(@Nullable T part) {
            if (part == null) {
                throw new IllegalStateException("the call has not started");
            }
            return part;
        }

        /// Creates the stream. gRPC calls this before any frame can arrive.
        @Override
        public void beforeStart(ClientCallStreamObserver<ReplicationFrame> requests) {
            call = requests;
            stream = new ReplicationStream(peer, context, requests, this);
            requests.disableAutoRequestWithInitial(0);
            requests.setOnReadyHandler(this::onReady);
        }

        /// Sends the handshake and requests the peer's response.
        void begin() {
            try {
                call().onNext(
                                ReplicationFrame.of(
                                        new ReplicationHandshake.OfFollower(
                                                ReplicationHandshake.PROTOCOL_VERSION,
                                                context.clusterId(),
                                                context.nodeId(),
                                                context.incarnation(),
                                                peer.lane(),
                                                peer.node())));
                call().request(1);
            } catch (IllegalStateException e) {
                stream().end("the call ended before the handshake was sent", e);
            }
        }

        private void onReady() {
            stream().onReady();
        }

        @Override
        public void onNext(ReplicationFrame frame) {
            if (stream().isEstablished()) {
                stream().onFrame(frame);
            } else if (frame.hello() instanceof ReplicationHandshake.OfLeader hello
                    && hello.nodeId() == peer.node()) {
                synchronized (OutgoingLink.this) {
                    failures = 0;
                }
                stream().onEstablished(hello.incarnation());
                call().request(1);
            } else {
                frame.release();
                stream()
                        .end(
                                "the peer's first frame is not a handshake from the expected node",
                                null);
            }
        }

        @Override
        public void onError(Throwable failure) {
            var status = Status.fromThrowable(failure);
            if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
                LOG.warn(
                        "Node {} rejected the replication stream: {}",
                        peer.node(),
                        status.getDescription());
            }
            stream().end("the connection failed", failure);
        }

        @Override
        public void onCompleted() {
            stream().end("the peer closed the stream", null);
        }

        @Override
        public String name() {
            return "following";
        }

        @Override
        public boolean isFollower() {
            return true;
        }

        @Override
        public ConnectionActivity connection() {
            return connection.activity();
        }

        @Override
        public void onEnd(ReplicationStream ended) {
            synchronized (OutgoingLink.this) {
                isEnded = true;
                if (attempt == this) {
                    attempt = null;
                }
                backOff();
            }
        }

        @Override
        public void close() {
            call().cancel("the replication stream was closed", null);
            channel.shutdownNow();
        }
    }
}
