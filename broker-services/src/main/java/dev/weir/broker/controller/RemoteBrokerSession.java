// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.BrokerHeartbeat;
import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.GcPressure;
import dev.weir.api.internal.v1.NotController;
import dev.weir.api.internal.v1.OpenBrokerSession;
import dev.weir.api.internal.v1.SessionRequest;
import dev.weir.api.internal.v1.SessionResponse;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.core.Heartbeat;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// A broker's heartbeat stream, kept up to whichever node leads: within milliseconds of a break, of
/// a new leader, or of a new controller's activation.
///
/// To this node's own controller it stays open whoever leads, as that one listens only while it
/// does.
///
/// **Threading:** state belongs to the timer's thread; everything else only enqueues.
///
/// **Bound:** one stream at a time, one beat on its way at a time.
final class RemoteBrokerSession implements BrokerSession {

    private static final Logger LOG = LoggerFactory.getLogger(RemoteBrokerSession.class);

    /// Between two looks while there is no stream: an election is over within some hundred
    /// milliseconds, and every one of them counts.
    private static final long RECONNECT_BACKOFF_MS = 20;

    private static final long MAX_RECONNECT_BACKOFF_MS = 100;

    /// A node that was asked without knowing that it leads has this long to answer: it may be the
    /// one that is away.
    private static final long OPEN_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ControllerLocator locator;
    private final ScheduledExecutorService executor;
    private final int nodeId;
    private final UUID incarnation;
    private final Consumer<RemoteBrokerSession> onClose;
    private final @Nullable BrokerSession local;

    private @Nullable SessionStream stream;
    private OptionalInt hint = OptionalInt.empty();
    private long failures;
    private long voterAttempts;
    private boolean isCheckScheduled;
    private volatile boolean isClosed;
    private volatile BrokerHeartbeat lastHeartbeat = BrokerHeartbeat.getDefaultInstance();

    RemoteBrokerSession(
            ControllerLocator locator,
            ScheduledExecutorService executor,
            int nodeId,
            UUID incarnation,
            Consumer<RemoteBrokerSession> onClose) {
        this.locator = locator;
        this.executor = executor;
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.onClose = onClose;
        var controller = locator.local();
        this.local = controller == null ? null : controller.openSession(nodeId, incarnation);
    }

    void start() {
        checkConnection();
    }

    /// Any thread: see whether the stream goes where it should.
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
                        .setOldestWorkMs(heartbeat.oldestWorkMs())
                        .setClockUnreliable(heartbeat.isClockUnreliable())
                        .setGcPressure(
                                switch (heartbeat.gcPressure()) {
                                    case NORMAL -> GcPressure.GC_PRESSURE_NORMAL;
                                    case ELEVATED -> GcPressure.GC_PRESSURE_ELEVATED;
                                    case OVERLOADED -> GcPressure.GC_PRESSURE_OVERLOADED;
                                })
                        .setStalledConnectionMs(heartbeat.networkStallMs())
                        .build();
        if (local != null) {
            local.heartbeat(heartbeat);
        }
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
        if (local != null) {
            local.close();
        }
        enqueue(this::closeStream);
        onClose.accept(this);
    }

    private void enqueue(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("a session hears nothing more: the node stops", e);
        }
    }

    private void checkConnectionNow() {
        if (isClosed) {
            closeStream();
            return;
        }
        var knownLeader = locator.leader().get();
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
            // The local session says it all.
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
        }
    }

    private void onStreamEnded(SessionStream endedStream, OptionalInt newHint, String reason) {
        if (stream != endedStream) {
            return;
        }
        stream = null;
        failures++;
        hint = newHint;
        if (failures == 1) {
            LOG.info("the stream to controller {} ended: {}", endedStream.target, reason);
        }
        // The first time at once: the leader may just have said who follows it.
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
            LOG.debug("a session hears nothing more: the node stops", e);
        }
    }

    /// One stream to one node.
    private final class SessionStream
            implements ClientResponseObserver<SessionRequest, SessionResponse> {

        private final int target;
        private final long startedAtNs = System.nanoTime();
        private boolean isOpen;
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

        /// A beat that the transport does not take now would be late anyway: the next one is newer.
        private void sendHeartbeat() {
            if (requests != null && requests.isReady()) {
                send(SessionRequest.newBuilder().setHeartbeat(lastHeartbeat).build());
            }
        }

        private void send(SessionRequest message) {
            try {
                if (requests != null) {
                    requests.onNext(message);
                }
            } catch (IllegalStateException e) {
                LOG.debug("a session's stream is over", e);
            }
        }

        private void end() {
            if (requests != null) {
                requests.cancel("the session goes elsewhere, or ends", null);
            }
        }

        @Override
        public void onNext(SessionResponse response) {
            switch (response.getMessageCase()) {
                case OPENED -> enqueue(this::onOpened);
                case NOT_CONTROLLER -> {
                    var newHint = hint(response.getNotController());
                    enqueue(() -> onStreamEnded(this, newHint, "it does not lead"));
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
                LOG.info("the stream to controller {} is up", target);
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
            enqueue(() -> onStreamEnded(this, OptionalInt.empty(), "it ended the stream"));
        }
    }
}
