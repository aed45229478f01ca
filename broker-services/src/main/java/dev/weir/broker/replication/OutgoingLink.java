// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.broker.net.NodeChannels;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.ConnectionActivity;
import dev.weir.metadata.common.Endpoint;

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

/// This node's way to one that it follows, on one lane: a stream that is opened when a partition
/// has something to say, and again, after a pause, when one has after a break.
///
/// ```
///            send                 hello answered
///   idle ─────────▶ connecting ─────────────────▶ agreed
///     ▲                  │ end                      │ end
///     └──── pause ◀──────┴──────────────────────────┘   (20 ms, doubled up to 500 ms)
/// ```
///
/// **Threading:** any thread; the state is guarded by `this`, and nobody is called while it is
/// held.
final class OutgoingLink {

    private static final int MIN_BACKOFF_MS = 20;
    private static final int MAX_BACKOFF_MS = 500;

    /// After this long without another attempt nobody knows any more.
    private static final long DISCONNECTED_WINDOW_NS = TimeUnit.SECONDS.toNanos(3);

    /// Messages that wait for a pause to end; sessions are opened one a partition.
    private static final int MAX_PENDING_MESSAGES = FrameOutbox.MAX_MESSAGES;

    private static final Logger LOG = LoggerFactory.getLogger(OutgoingLink.class);

    private final ReplicationStream.Peer peer;
    private final LinkContext context;
    private final NodeChannels channels;
    private final ScheduledExecutorService timer;
    private List<PartitionMessage> pending = new ArrayList<>();
    private @Nullable ConnectionAttempt attempt;
    private boolean scheduled;
    private int failures;
    private long notBeforeNs;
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

    /// Sends, now or when the stream is there, or loses the message.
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

    /// Ends the stream if it goes to another address or process than it should.
    void closeIfStale(Endpoint address, @Nullable UUID incarnation) {
        var current = current();
        if (current == null) {
            return;
        }
        var peerIncarnation = current.stream().peerIncarnation();
        if (!current.address.equals(address)) {
            current.stream().end("the node has another address", null);
        } else if (incarnation != null
                && peerIncarnation != null
                && !peerIncarnation.equals(incarnation)) {
            current.stream().end("the node has another process", null);
        }
    }

    void end(String reason) {
        var current = current();
        if (current != null) {
            current.stream().end(reason, null);
        }
    }

    /// Whether the stream broke a moment ago, or could not be opened, and is not there again.
    synchronized boolean isDisconnected() {
        return failures > 0 && System.nanoTime() - brokenNs < DISCONNECTED_WINDOW_NS;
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
            LOG.debug("no more streams: the node stops", e);
        }
    }

    /// A link that failed here would wait for ever for what is scheduled already.
    private void connect() {
        if (context.isClosed()) {
            return;
        }
        ConnectionAttempt opened = null;
        try {
            opened = newAttempt(channels.address(peer.node()));
            flushPending(opened);
        } catch (RuntimeException | Error e) {
            LOG.error("No stream to node {}", peer.node(), e);
            if (opened != null) {
                opened.stream().end("it could not be opened", e);
            }
            flushPending(null);
        }
    }

    /// Sends what waits, and from then on everything, on the attempt; without one it is lost.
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
                opened.stream().end("this node stops", null);
            }
        }
    }

    private @Nullable ConnectionAttempt newAttempt(Optional<Endpoint> address) {
        if (address.isEmpty()) {
            LOG.debug("node {} has no address yet", peer.node());
            return null;
        }
        try {
            return new ConnectionAttempt(address.get());
        } catch (RuntimeException e) {
            LOG.error("No stream to node {} at {}", peer.node(), address.get(), e);
            return null;
        }
    }

    /// What waits; if nothing does, from now on messages go to the attempt itself, behind those
    /// that have waited.
    private synchronized List<PartitionMessage> takePending(@Nullable ConnectionAttempt opened) {
        var waiting = pending;
        pending = new ArrayList<>();
        if (waiting.isEmpty()) {
            scheduled = false;
            if (opened == null) {
                backOff();
            } else if (!opened.isEnded) {
                attempt = opened;
            }
        }
        return waiting;
    }

    private void drop(PartitionMessage message) {
        message.release();
        context.inbox().linkBroken(peer.node(), peer.lane(), message.partition());
    }

    private void backOff() {
        long backoffMs = Math.min(MAX_BACKOFF_MS, (long) MIN_BACKOFF_MS << Math.min(failures, 10));
        failures++;
        brokenNs = System.nanoTime();
        notBeforeNs = brokenNs + TimeUnit.MILLISECONDS.toNanos(backoffMs);
    }

    /// One connection, and the call on it.
    private final class ConnectionAttempt
            implements ClientResponseObserver<ReplicationFrame, ReplicationFrame>,
                    ReplicationStream.Role {

        private final Endpoint address;
        private final ManagedChannel channel;
        private final ActivityInterceptor connection = new ActivityInterceptor();
        private @Nullable ClientCallStreamObserver<ReplicationFrame> call;
        private @Nullable ReplicationStream stream;

        /// Guarded by the link.
        private boolean isEnded;

        ConnectionAttempt(Endpoint address) {
            this.address = address;
            this.channel = channels.open(address);
            ClientCalls.asyncBidiStreamingCall(
                    connection.interceptCall(
                            ReplicationMethod.METHOD,
                            CallOptions.DEFAULT.withOnReadyThreshold(ReplicationMethod.READY_BYTES),
                            channel),
                    this);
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

        /// Before the call starts: nothing has come yet.
        @Override
        public void beforeStart(ClientCallStreamObserver<ReplicationFrame> requests) {
            call = requests;
            stream = new ReplicationStream(peer, context, requests, this);
            requests.disableAutoRequestWithInitial(0);
            requests.setOnReadyHandler(this::onReady);
        }

        /// Says hello, and listens.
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
                stream().end("the call was over at once", e);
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
                stream().end("the peer did not say who it is", null);
            }
        }

        @Override
        public void onError(Throwable failure) {
            var status = Status.fromThrowable(failure);
            if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
                LOG.warn("node {} refuses replication: {}", peer.node(), status.getDescription());
            }
            stream().end("the connection failed", failure);
        }

        @Override
        public void onCompleted() {
            stream().end("the peer ended it", null);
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
            call().cancel("the stream was given up", null);
            channel.shutdownNow();
        }
    }
}
