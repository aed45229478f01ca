// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.BrokerHeartbeat;
import dev.weir.api.internal.v1.BrokerSessionOpened;
import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.NotController;
import dev.weir.api.internal.v1.SessionRequest;
import dev.weir.api.internal.v1.SessionResponse;
import dev.weir.api.internal.v1.SubmitRequest;
import dev.weir.api.internal.v1.SubmitResponse;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.ProtoValues;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.wire.CommandCodec;
import dev.weir.metadata.controller.wire.OutcomeCodec;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Supplier;

/// `weir.internal.v1.ControllerService`: this node's controller for the other nodes. It answers for
/// itself only, and never asks on.
///
/// **Threading:** event loops; nothing blocks.
public final class ControllerService extends ControllerServiceGrpc.ControllerServiceImplBase {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerService.class);
    private static final int TIMEOUT_MAX_MS = 60_000;

    private final int nodeId;
    private final ControllerGateway controller;
    private final Supplier<OptionalInt> leader;

    /// @param nodeId this node
    /// @param controller this node's own controller
    /// @param leader the quorum's leader as this node believes
    public ControllerService(
            int nodeId, ControllerGateway controller, Supplier<OptionalInt> leader) {
        this.nodeId = nodeId;
        this.controller = controller;
        this.leader = leader;
    }

    @Override
    public void submit(SubmitRequest request, StreamObserver<SubmitResponse> answer) {
        ControllerCommand command;
        try {
            requireTimeout(request);
            command = CommandCodec.decode(request.getCommand());
        } catch (IllegalArgumentException e) {
            answer.onError(unknown(e).asRuntimeException());
            return;
        }
        ((ServerCallStreamObserver<SubmitResponse>) answer).setOnCancelHandler(() -> {});
        if (!leads()) {
            reply(answer, new CommandOutcome.NotController(leader.get()));
            return;
        }
        controller
                .submit(command, Duration.ofMillis(request.getTimeoutMs()))
                .thenAccept(outcome -> reply(answer, outcome));
    }

    private static void requireTimeout(SubmitRequest request) {
        if (request.getTimeoutMs() < 1 || request.getTimeoutMs() > TIMEOUT_MAX_MS) {
            throw new IllegalArgumentException("timeout_ms " + request.getTimeoutMs());
        }
    }

    private static void reply(StreamObserver<SubmitResponse> answer, CommandOutcome outcome) {
        answer.onNext(SubmitResponse.newBuilder().setOutcome(OutcomeCodec.encode(outcome)).build());
        answer.onCompleted();
    }

    /// Commands come from nodes only, so one that is not understood is of another version.
    private Status unknown(IllegalArgumentException e) {
        return Status.UNIMPLEMENTED.withDescription(
                "node "
                        + nodeId
                        + " runs another version of Weir and does not know the command: "
                        + e.getMessage());
    }

    private static Status refusal(RuntimeException e) {
        return Status.INVALID_ARGUMENT.withDescription(String.valueOf(e.getMessage()));
    }

    private boolean leads() {
        var believed = leader.get();
        return believed.isPresent() && believed.getAsInt() == nodeId;
    }

    @Override
    public StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> answer) {
        return new Session((ServerCallStreamObserver<SessionResponse>) answer);
    }

    /// One broker's stream. gRPC calls it one message at a time.
    private final class Session implements StreamObserver<SessionRequest> {

        private final ServerCallStreamObserver<SessionResponse> answer;
        private @Nullable BrokerSession session;
        private boolean isOver;

        private Session(ServerCallStreamObserver<SessionResponse> answer) {
            this.answer = answer;
            answer.setOnCancelHandler(this::end);
        }

        @Override
        public void onNext(SessionRequest request) {
            if (isOver) {
                return;
            }
            try {
                switch (request.getMessageCase()) {
                    case OPEN ->
                            open(
                                    ProtoValues.node(request.getOpen().getNodeId()),
                                    ProtoValues.id(request.getOpen().getIncarnation()));
                    case HEARTBEAT -> beat(request.getHeartbeat());
                    case MESSAGE_NOT_SET ->
                            throw new IllegalArgumentException("an empty session message");
                }
            } catch (IllegalArgumentException | MalformedMetadataException e) {
                end();
                answer.onError(refusal(e).asRuntimeException());
            }
        }

        private void open(int broker, UUID incarnation) {
            if (session != null) {
                throw new IllegalArgumentException("a session opened twice");
            }
            if (goesElsewhere()) {
                return;
            }
            session = controller.openSession(broker, incarnation);
            answer.onNext(
                    SessionResponse.newBuilder()
                            .setOpened(BrokerSessionOpened.getDefaultInstance())
                            .build());
        }

        private void beat(BrokerHeartbeat beat) {
            if (session == null) {
                throw new IllegalArgumentException("a heartbeat before its session");
            }
            if (!goesElsewhere()) {
                session.heartbeat(
                        new Heartbeat(
                                ProtoValues.natural(beat.getMetadataOffset(), "metadata offset"),
                                ProtoValues.natural(beat.getOldestWorkMs(), "work age"),
                                beat.getClockUnreliable(),
                                ProtoValues.natural(beat.getStalledConnectionMs(), "deaf time"),
                                switch (beat.getGcPressure()) {
                                    case GC_PRESSURE_NORMAL -> GcPressure.NORMAL;
                                    case GC_PRESSURE_ELEVATED, UNRECOGNIZED -> GcPressure.ELEVATED;
                                    case GC_PRESSURE_OVERLOADED -> GcPressure.OVERLOADED;
                                }));
            }
        }

        private boolean goesElsewhere() {
            if (leads()) {
                return false;
            }
            end();
            var elsewhere = NotController.newBuilder();
            leader.get().ifPresent(elsewhere::setLeaderHint);
            answer.onNext(SessionResponse.newBuilder().setNotController(elsewhere).build());
            answer.onCompleted();
            return true;
        }

        @Override
        public void onError(Throwable failure) {
            LOG.debug("a broker's stream broke", failure);
            end();
        }

        @Override
        public void onCompleted() {
            var wasOpen = !isOver;
            end();
            if (wasOpen) {
                answer.onCompleted();
            }
        }

        private void end() {
            isOver = true;
            if (session != null) {
                session.close();
                session = null;
            }
        }
    }
}
