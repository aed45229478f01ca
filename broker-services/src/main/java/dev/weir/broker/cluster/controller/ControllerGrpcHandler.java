// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.BrokerHeartbeat;
import dev.weir.api.internal.v1.BrokerSessionOpened;
import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.NotController;
import dev.weir.api.internal.v1.SessionRequest;
import dev.weir.api.internal.v1.SessionResponse;
import dev.weir.api.internal.v1.SubmitRequest;
import dev.weir.api.internal.v1.SubmitResponse;
import dev.weir.broker.foundation.net.SenderVerifier;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.wire.CommandCodec;
import dev.weir.metadata.controller.wire.CommandOutcomeCodec;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Supplier;

/// Implements `weir.internal.v1.ControllerService`, which receives commands and heartbeats from
/// other nodes for this node's controller. If this node is not the quorum leader, it responds with
/// a leader hint and never forwards the request.
///
/// Runs on event loops and does not block.
public final class ControllerGrpcHandler extends ControllerServiceGrpc.ControllerServiceImplBase {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerGrpcHandler.class);
    private static final int MAX_TIMEOUT_MS = 60_000;

    private final int nodeId;
    private final ControllerGateway controller;
    private final Supplier<OptionalInt> leader;

    /// @param nodeId the ID of this node
    /// @param controller this node's own controller
    /// @param leader the quorum leader according to this node
    public ControllerGrpcHandler(
            int nodeId, ControllerGateway controller, Supplier<OptionalInt> leader) {
        this.nodeId = nodeId;
        this.controller = controller;
        this.leader = leader;
    }

    @Override
    public void submit(SubmitRequest request, StreamObserver<SubmitResponse> responseObserver) {
        ControllerCommand command;
        try {
            requireTimeout(request);
            command = CommandCodec.decode(request.getCommand());
        } catch (IllegalArgumentException e) {
            responseObserver.onError(unknownCommandStatus(e).asRuntimeException());
            return;
        }
        var refusal = command.sender().flatMap(SenderVerifier::check);
        if (refusal.isPresent()) {
            responseObserver.onError(refusal.get().asRuntimeException());
            return;
        }
        ((ServerCallStreamObserver<SubmitResponse>) responseObserver).setOnCancelHandler(() -> {});
        if (!isLeader()) {
            reply(responseObserver, new CommandOutcome.NotController(leader.get()));
            return;
        }
        controller
                .submit(command, Duration.ofMillis(request.getTimeoutMs()))
                .thenAccept(outcome -> reply(responseObserver, outcome));
    }

    private static void requireTimeout(SubmitRequest request) {
        if (request.getTimeoutMs() < 1 || request.getTimeoutMs() > MAX_TIMEOUT_MS) {
            throw new IllegalArgumentException(
                    "timeout_ms must be between 1 and "
                            + MAX_TIMEOUT_MS
                            + ", but is "
                            + request.getTimeoutMs());
        }
    }

    private static void reply(
            StreamObserver<SubmitResponse> responseObserver, CommandOutcome outcome) {
        responseObserver.onNext(
                SubmitResponse.newBuilder()
                        .setOutcome(CommandOutcomeCodec.encode(outcome))
                        .build());
        responseObserver.onCompleted();
    }

    /// Only nodes send commands, so a command that cannot be decoded indicates a different Weir
    /// version.
    private Status unknownCommandStatus(IllegalArgumentException e) {
        return Status.UNIMPLEMENTED.withDescription(
                "node "
                        + nodeId
                        + " runs a different version of Weir and does not support the command: "
                        + e.getMessage());
    }

    private static Status invalidArgument(RuntimeException e) {
        return Status.INVALID_ARGUMENT.withDescription(String.valueOf(e.getMessage()));
    }

    private boolean isLeader() {
        var knownLeader = leader.get();
        return knownLeader.isPresent() && knownLeader.getAsInt() == nodeId;
    }

    @Override
    public StreamObserver<SessionRequest> session(
            StreamObserver<SessionResponse> responseObserver) {
        return new SessionStream((ServerCallStreamObserver<SessionResponse>) responseObserver);
    }

    /// The heartbeat stream of one broker. gRPC delivers its messages one at a time.
    private final class SessionStream implements StreamObserver<SessionRequest> {

        private final ServerCallStreamObserver<SessionResponse> responseObserver;
        private @Nullable BrokerSession session;
        private List<TopicIdPartition> writtenPartitions = List.of();
        private boolean isClosed;

        private SessionStream(ServerCallStreamObserver<SessionResponse> responseObserver) {
            this.responseObserver = responseObserver;
            responseObserver.setOnCancelHandler(this::end);
        }

        @Override
        public void onNext(SessionRequest request) {
            if (isClosed) {
                return;
            }
            try {
                switch (request.getMessageCase()) {
                    case OPEN ->
                            open(
                                    MetadataProtoConverter.node(request.getOpen().getNodeId()),
                                    MetadataProtoConverter.id(request.getOpen().getIncarnation()));
                    case HEARTBEAT -> onHeartbeat(request.getHeartbeat());
                    case MESSAGE_NOT_SET ->
                            throw new IllegalArgumentException("received an empty session message");
                }
            } catch (IllegalArgumentException | MalformedMetadataException e) {
                end();
                responseObserver.onError(invalidArgument(e).asRuntimeException());
            }
        }

        private void open(int broker, UUID incarnation) {
            if (session != null) {
                throw new IllegalArgumentException("the broker session is already open");
            }
            var refusal = SenderVerifier.check(broker);
            if (refusal.isPresent()) {
                end();
                responseObserver.onError(refusal.get().asRuntimeException());
                return;
            }
            if (redirectIfNotLeader()) {
                return;
            }
            session = controller.openSession(broker, incarnation);
            responseObserver.onNext(
                    SessionResponse.newBuilder()
                            .setOpened(BrokerSessionOpened.getDefaultInstance())
                            .build());
        }

        private void onHeartbeat(BrokerHeartbeat heartbeat) {
            if (session == null) {
                throw new IllegalArgumentException(
                        "received a heartbeat before the broker session was opened");
            }
            if (heartbeat.hasWritten()) {
                writtenPartitions = WrittenPartitionsCodec.decode(heartbeat.getWritten());
            }
            if (!redirectIfNotLeader()) {
                session.heartbeat(
                        new Heartbeat(
                                MetadataProtoConverter.nonNegative(
                                        heartbeat.getMetadataOffset(), "metadata offset"),
                                MetadataProtoConverter.nonNegative(
                                        heartbeat.getOldestWorkMs(), "oldest work age"),
                                heartbeat.getClockUnreliable(),
                                MetadataProtoConverter.nonNegative(
                                        heartbeat.getStalledConnectionMs(),
                                        "stalled connection time"),
                                switch (heartbeat.getGcPressure()) {
                                    case GC_PRESSURE_NORMAL -> GcPressure.NORMAL;
                                    case GC_PRESSURE_ELEVATED, UNRECOGNIZED -> GcPressure.ELEVATED;
                                    case GC_PRESSURE_OVERLOADED -> GcPressure.OVERLOADED;
                                },
                                writtenPartitions));
            }
        }

        private boolean redirectIfNotLeader() {
            if (isLeader()) {
                return false;
            }
            end();
            var notController = NotController.newBuilder();
            leader.get().ifPresent(notController::setLeaderHint);
            responseObserver.onNext(
                    SessionResponse.newBuilder().setNotController(notController).build());
            responseObserver.onCompleted();
            return true;
        }

        @Override
        public void onError(Throwable failure) {
            LOG.debug("A broker's heartbeat stream failed", failure);
            end();
        }

        @Override
        public void onCompleted() {
            var wasOpen = !isClosed;
            end();
            if (wasOpen) {
                responseObserver.onCompleted();
            }
        }

        private void end() {
            isClosed = true;
            if (session != null) {
                session.close();
                session = null;
            }
        }
    }
}
