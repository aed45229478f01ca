// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import com.google.protobuf.Any;
import com.google.rpc.Code;
import com.google.rpc.ErrorInfo;

import dev.weir.api.internal.v1.ReplicationServiceGrpc;
import dev.weir.broker.foundation.net.SenderVerifier;
import dev.weir.client.net.ConnectionActivity;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Accepts and tracks the replication streams that followers on other nodes open to this node.
///
/// There is at most one stream per node and lane (in-sync or catching up). A new stream replaces
/// the previous one, since its peer has either restarted or abandoned the old stream.
///
/// Thread-safe.
final class IncomingLinkManager {

    private static final Logger LOG = LoggerFactory.getLogger(IncomingLinkManager.class);

    private final LinkContext context;
    private final Runnable onCall;
    private final Map<ReplicationStream.Peer, ReplicationStream> streams =
            new ConcurrentHashMap<>();

    /// All open calls, including those that have not completed the handshake.
    private final Set<IncomingCall> calls = ConcurrentHashMap.newKeySet();

    /// @param onCall run whenever a call is opened
    IncomingLinkManager(LinkContext context, Runnable onCall) {
        this.context = context;
        this.onCall = onCall;
    }

    /// Returns the gRPC service to add to the internal listener.
    ServerServiceDefinition service() {
        var descriptor =
                ServiceDescriptor.newBuilder(ReplicationServiceGrpc.SERVICE_NAME)
                        .setSchemaDescriptor(
                                ReplicationServiceGrpc.getServiceDescriptor().getSchemaDescriptor())
                        .addMethod(ReplicationMethod.METHOD)
                        .build();
        return ServerServiceDefinition.builder(descriptor)
                .addMethod(ReplicationMethod.METHOD, this::startCall)
                .build();
    }

    /// Returns the stream of a node and lane, or null if there is none.
    @Nullable ReplicationStream find(ReplicationStream.Peer peer) {
        return streams.get(peer);
    }

    /// Returns whether any call is open and needs [#tick].
    boolean hasStreams() {
        return !calls.isEmpty();
    }

    void tick() {
        calls.forEach(IncomingCall::tick);
    }

    /// Ends the streams that match `condition`.
    void closeIf(Predicate<ReplicationStream> condition, String reason) {
        for (var stream : all()) {
            if (condition.test(stream)) {
                stream.end(reason, null);
            }
        }
    }

    void close() {
        calls.forEach(IncomingCall::rejectOnShutdown);
        closeIf(_ -> true, "this node is shutting down");
    }

    private Collection<ReplicationStream> all() {
        return new ArrayList<>(streams.values());
    }

    private ServerCall.Listener<ReplicationFrame> startCall(
            ServerCall<ReplicationFrame, ReplicationFrame> call, Metadata headers) {
        var connection = ConnectionActivity.of(call.getAttributes());
        return ServerCalls.<ReplicationFrame, ReplicationFrame>asyncBidiStreamingCall(
                        out -> open(out, connection))
                .startCall(call, headers);
    }

    private StreamObserver<ReplicationFrame> open(
            StreamObserver<ReplicationFrame> response, ConnectionActivity connection) {
        var call =
                new IncomingCall((ServerCallStreamObserver<ReplicationFrame>) response, connection);
        call.start();
        return call;
    }

    /// One incoming call, before and after its handshake.
    private final class IncomingCall
            implements StreamObserver<ReplicationFrame>, ReplicationStream.Role {

        private final ServerCallStreamObserver<ReplicationFrame> out;
        private final ConnectionActivity connection;
        private volatile @Nullable ReplicationStream stream;
        private int idleTicks;

        IncomingCall(
                ServerCallStreamObserver<ReplicationFrame> out, ConnectionActivity connection) {
            this.connection = connection;
            this.out = out;
        }

        void start() {
            out.disableAutoRequest();
            out.setOnReadyThreshold(ReplicationMethod.READY_BYTES);
            out.setOnReadyHandler(this::onReady);
            out.setOnCancelHandler(() -> onPeerGone("the peer disconnected", null));
            calls.add(this);
            onCall.run();
            out.request(1);
        }

        @Override
        public void onNext(ReplicationFrame frame) {
            var established = stream;
            if (established != null) {
                established.onFrame(frame);
            } else {
                handleHello(frame);
            }
        }

        @Override
        public void onError(Throwable failure) {
            onPeerGone("the peer disconnected", failure);
        }

        @Override
        public void onCompleted() {
            onPeerGone("the peer closed the stream", null);
        }

        @Override
        public String name() {
            return "leading";
        }

        @Override
        public boolean isFollower() {
            return false;
        }

        @Override
        public ConnectionActivity connection() {
            return connection;
        }

        @Override
        public void onEnd(ReplicationStream ended) {
            streams.remove(ended.peer(), ended);
            calls.remove(this);
        }

        @Override
        public void close() {
            fail(
                    Status.UNAVAILABLE
                            .withDescription("the leader closed the replication stream")
                            .asException());
        }

        void tick() {
            var established = stream;
            if (established != null) {
                established.tick();
            } else if (++idleTicks
                    > ReplicationStream.extendTicks(ReplicationStream.HANDSHAKE_TICKS, context)) {
                calls.remove(this);
                fail(
                        Status.DEADLINE_EXCEEDED
                                .withDescription("timed out waiting for the replication handshake")
                                .asException());
            }
        }

        void rejectOnShutdown() {
            if (stream == null) {
                calls.remove(this);
                fail(Status.UNAVAILABLE.withDescription("the node is shutting down").asException());
            }
        }

        private void onReady() {
            var established = stream;
            if (established != null) {
                established.onReady();
            }
        }

        private void onPeerGone(String reason, @Nullable Throwable cause) {
            calls.remove(this);
            var established = stream;
            if (established != null) {
                established.end(reason, cause);
            } else {
                close();
            }
        }

        private void handleHello(ReplicationFrame frame) {
            if (context.isClosed()) {
                frame.release();
                rejectOnShutdown();
                return;
            }
            if (!(frame.hello() instanceof ReplicationHandshake.OfFollower hello)) {
                frame.release();
                reject(
                        "NO_HELLO",
                        "the first message of a replication stream must be a follower's handshake");
                return;
            }
            if (hello.protocolVersion() != ReplicationHandshake.PROTOCOL_VERSION) {
                reject(
                        "UNKNOWN_PROTOCOL_VERSION",
                        "this node supports replication protocol version "
                                + ReplicationHandshake.PROTOCOL_VERSION);
            } else if (!hello.clusterId().equals(context.clusterId())) {
                reject("FOREIGN_CLUSTER", "this node belongs to cluster " + context.clusterId());
            } else if (hello.toNodeId() != context.nodeId() || hello.nodeId() == hello.toNodeId()) {
                reject("WRONG_NODE", "this is node " + context.nodeId());
            } else {
                SenderVerifier.check(hello.nodeId())
                        .ifPresentOrElse(this::reject, () -> completeHandshake(hello));
            }
        }

        private void completeHandshake(ReplicationHandshake.OfFollower hello) {
            var peer = new ReplicationStream.Peer(hello.nodeId(), hello.lane());
            var established = new ReplicationStream(peer, context, out, this);
            out.onNext(
                    ReplicationFrame.of(
                            new ReplicationHandshake.OfLeader(
                                    context.nodeId(), context.incarnation())));
            stream = established;
            var before = streams.put(peer, established);
            if (before != null) {
                before.end("replaced by a newer stream from the same node", null);
            }
            established.onEstablished(hello.incarnation());
            if (out.isCancelled() || context.isClosed()) {
                established.end("the peer disconnected", null);
            } else {
                out.request(1);
            }
        }

        private void reject(Status status) {
            calls.remove(this);
            fail(status.asException());
        }

        private void reject(String reason, String text) {
            LOG.warn("Rejected a replication stream: {}: {}", reason, text);
            calls.remove(this);
            fail(
                    StatusProto.toStatusException(
                            com.google.rpc.Status.newBuilder()
                                    .setCode(Code.FAILED_PRECONDITION_VALUE)
                                    .setMessage(text)
                                    .addDetails(
                                            Any.pack(
                                                    ErrorInfo.newBuilder()
                                                            .setDomain("weir")
                                                            .setReason(reason)
                                                            .build()))
                                    .build()));
        }

        private void fail(Exception status) {
            try {
                out.onError(status);
            } catch (IllegalStateException e) {
                LOG.debug("The replication call had already ended", e);
            }
        }
    }
}
