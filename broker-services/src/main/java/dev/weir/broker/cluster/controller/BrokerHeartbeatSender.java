// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.api.internal.v1.BrokerHeartbeat;
import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.GcPressure;
import dev.weir.api.internal.v1.NotController;
import dev.weir.api.internal.v1.OpenBrokerSession;
import dev.weir.api.internal.v1.SessionRequest;
import dev.weir.api.internal.v1.SessionResponse;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.Heartbeat;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Sends a broker's heartbeats to the active controller over a gRPC stream. It reconnects within
/// milliseconds when the stream breaks, the quorum leader changes, or a new controller becomes
/// active.
///
/// The session with this node's own controller is always open, because that controller ignores
/// heartbeats unless it is active.
///
/// Thread-safe: state is confined to the executor's thread, and other threads only enqueue tasks.
/// At most one stream is open, and at most one heartbeat is in flight.
final class BrokerHeartbeatSender implements BrokerSession {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerHeartbeatSender.class);

    /// The initial delay between connection attempts. It is short because an election takes only a
    /// few hundred milliseconds, and any delay adds to the failover time.
    private static final long RECONNECT_BACKOFF_MS = 20;

    private static final long MAX_RECONNECT_BACKOFF_MS = 100;

    /// How long to wait for the session to open on a node that is not known to be the leader, since
    /// it may be the node that failed.
    private static final long OPEN_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ControllerLocator locator;
    private final ScheduledExecutorService executor;
    private final int nodeId;
    private final UUID incarnation;
    private final Consumer<BrokerHeartbeatSender> onClose;

    @GuardedBy("this")
    private @Nullable ControllerGateway localController;

    @GuardedBy("this")
    private @Nullable BrokerSession local;

    private @Nullable SessionStream stream;
    private OptionalInt hint = OptionalInt.empty();
    private long failures;
    private long voterAttempts;
    private boolean isCheckScheduled;
    private volatile boolean isClosed;
    private volatile OptionalInt discoveredLeader = OptionalInt.empty();
    private volatile BrokerHeartbeat lastHeartbeat = BrokerHeartbeat.getDefaultInstance();
    private volatile List<TopicIdPartition> writtenPartitions = List.of();

    BrokerHeartbeatSender(
            ControllerLocator locator,
            ScheduledExecutorService executor,
            int nodeId,
            UUID incarnation,
            Consumer<BrokerHeartbeatSender> onClose) {
        this.locator = locator;
        this.executor = executor;
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.onClose = onClose;
    }

    /// Returns the session with this node's own controller, after opening or closing it if the node
    /// has joined or left the quorum.
    private synchronized Optional<BrokerSession> localSession() {
        var controller = isClosed ? null : locator.local().get();
        if (!Objects.equals(controller, localController)) {
            if (local != null) {
                local.close();
            }
            localController = controller;
            local = controller == null ? null : controller.openSession(nodeId, incarnation);
        }
        return Optional.ofNullable(local);
    }

    void start() {
        var _ = localSession();
        checkConnection();
    }

    /// Returns the node that accepted the current stream while this node knew no quorum leader.
    /// Empty once the stream has ended or this node knows a leader. Thread-safe.
    OptionalInt discoveredLeader() {
        return discoveredLeader;
    }

    /// Schedules a check that the stream goes to the current leader. Thread-safe.
    void checkConnection() {
        enqueue(this::checkConnectionNow);
    }

    @Override
    public void heartbeat(Heartbeat heartbeat) {
        if (isClosed) {
            return;
        }
        lastHeartbeat =
                BrokerHeartbeat.newBuilder()
                        .setMetadataOffset(heartbeat.metadataOffset())
                        .setOldestWorkMs(heartbeat.stallMs())
                        .setClockUnreliable(heartbeat.isClockUnreliable())
                        .setGcPressure(
                                switch (heartbeat.gcPressure()) {
                                    case NORMAL -> GcPressure.GC_PRESSURE_NORMAL;
                                    case ELEVATED -> GcPressure.GC_PRESSURE_ELEVATED;
                                    case OVERLOADED -> GcPressure.GC_PRESSURE_OVERLOADED;
                                })
                        .setStalledConnectionMs(heartbeat.networkStallMs())
                        .build();
        writtenPartitions = heartbeat.writtenPartitions();
        localSession().ifPresent(session -> session.heartbeat(heartbeat));
        enqueue(
                () -> {
                    checkConnectionNow();
                    if (stream != null) {
                        stream.sendHeartbeat();
                    }
                });
    }

    @Override
    public void close() {
        isClosed = true;
        var _ = localSession();
        enqueue(this::closeStream);
        onClose.accept(this);
    }

    private void enqueue(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a broker session task because the node is shutting down", e);
        }
    }

    private void checkConnectionNow() {
        if (isClosed) {
            closeStream();
            return;
        }
        var knownLeader = locator.leader().get();
        if (knownLeader.isPresent()) {
            discoveredLeader = OptionalInt.empty();
        }
        if (stream != null
                && (knownLeader.isPresent()
                        ? stream.target == knownLeader.getAsInt()
                        : !stream.hasOpenTimedOut())) {
            return;
        }
        closeStream();
        var target =
                knownLeader.isEmpty() && hint.isPresent()
                        ? hint
                        : locator.leaderOrVoter(voterAttempts++);
        hint = OptionalInt.empty();
        if (target.isPresent() && locator.isLocal(target.getAsInt())) {
            // The local session already delivers the heartbeats.
            return;
        }
        if (target.isEmpty() || !connect(target.getAsInt())) {
            scheduleCheck();
        }
    }

    private boolean connect(int target) {
        var channel = locator.heartbeatChannels().apply(target);
        if (channel == null) {
            return false;
        }
        var newStream = new SessionStream(target);
        stream = newStream;
        ControllerServiceGrpc.newStub(channel).session(newStream);
        newStream.open();
        return true;
    }

    private void closeStream() {
        if (stream != null) {
            stream.end();
            stream = null;
            discoveredLeader = OptionalInt.empty();
        }
    }

    private void onStreamEnded(SessionStream endedStream, OptionalInt newHint, String reason) {
        if (stream != endedStream) {
            return;
        }
        stream = null;
        discoveredLeader = OptionalInt.empty();
        failures++;
        hint = newHint;
        if (failures == 1) {
            LOG.info("The heartbeat stream to controller {} ended: {}", endedStream.target, reason);
        }
        // Follow the first hint immediately, because the former leader may have just named its
        // successor.
        if (failures == 1 && newHint.isPresent() && newHint.getAsInt() != endedStream.target) {
            checkConnectionNow();
        } else {
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (isCheckScheduled || isClosed) {
            return;
        }
        isCheckScheduled = true;
        long backoffMs =
                Math.min(MAX_RECONNECT_BACKOFF_MS, RECONNECT_BACKOFF_MS * (1 + failures / 20));
        try {
            var _ =
                    executor.schedule(
                            () -> {
                                isCheckScheduled = false;
                                checkConnectionNow();
                            },
                            backoffMs,
                            TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Not reconnecting to the controller because the node is shutting down", e);
        }
    }

    /// A heartbeat stream to one node.
    private final class SessionStream
            implements ClientResponseObserver<SessionRequest, SessionResponse> {

        private final int target;
        private final long startedAtNs = System.nanoTime();
        private boolean isOpen;
        private List<TopicIdPartition> sentPartitions = List.of();
        private @Nullable ClientCallStreamObserver<SessionRequest> requests;

        private SessionStream(int target) {
            this.target = target;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<SessionRequest> observer) {
            requests = observer;
        }

        private boolean hasOpenTimedOut() {
            return !isOpen && System.nanoTime() - startedAtNs > OPEN_TIMEOUT_NS;
        }

        private void open() {
            send(
                    SessionRequest.newBuilder()
                            .setOpen(
                                    OpenBrokerSession.newBuilder()
                                            .setNodeId(nodeId)
                                            .setIncarnation(
                                                    MetadataProtoConverter.bytes(incarnation)))
                            .build());
        }

        /// Skips the heartbeat if the transport is not ready. It would arrive late, and the next
        /// one supersedes it.
        private void sendHeartbeat() {
            if (requests != null && requests.isReady()) {
                var heartbeat = lastHeartbeat;
                var written = writtenPartitions;
                if (!written.equals(sentPartitions)) {
                    heartbeat =
                            heartbeat.toBuilder()
                                    .setWritten(WrittenPartitionsCodec.encode(written))
                                    .build();
                    sentPartitions = written;
                }
                send(SessionRequest.newBuilder().setHeartbeat(heartbeat).build());
            }
        }

        private void send(SessionRequest message) {
            try {
                if (requests != null) {
                    requests.onNext(message);
                }
            } catch (IllegalStateException e) {
                LOG.debug("Failed to send on a closed heartbeat stream", e);
            }
        }

        private void end() {
            if (requests != null) {
                requests.cancel(
                        "the broker session was closed or moved to another controller", null);
            }
        }

        @Override
        public void onNext(SessionResponse response) {
            switch (response.getMessageCase()) {
                case OPENED -> enqueue(this::onOpened);
                case NOT_CONTROLLER -> {
                    var newHint = hint(response.getNotController());
                    enqueue(
                            () ->
                                    onStreamEnded(
                                            this, newHint, "the node is not the quorum leader"));
                }
                case MESSAGE_NOT_SET -> {}
            }
        }

        private static OptionalInt hint(NotController notController) {
            return notController.hasLeaderHint()
                    ? OptionalInt.of(notController.getLeaderHint())
                    : OptionalInt.empty();
        }

        private void onOpened() {
            if (stream == this) {
                failures = 0;
                isOpen = true;
                if (locator.leader().get().isEmpty()) {
                    discoveredLeader = OptionalInt.of(target);
                }
                LOG.info("Connected the heartbeat stream to controller {}", target);
                sendHeartbeat();
            }
        }

        @Override
        public void onError(Throwable failure) {
            var status = Status.fromThrowable(failure);
            enqueue(
                    () ->
                            onStreamEnded(
                                    this,
                                    OptionalInt.empty(),
                                    status.getCode() + " " + status.getDescription()));
        }

        @Override
        public void onCompleted() {
            enqueue(
                    () ->
                            onStreamEnded(
                                    this, OptionalInt.empty(), "the controller closed the stream"));
        }
    }
}
