// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.quorum.peer.InboundRaftCallFilter;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;

import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;

import java.util.EnumSet;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// A gRPC interceptor for the quorum port that accepts only voter-to-voter calls, and only Raft
/// messages addressed to this voter.
///
/// Ratis also serves its client and admin protocols on this port without authorization, so any peer
/// could write to the log or change the membership. This node uses both only in process, so they
/// are blocked on the network.
///
/// Ratis does not check the recipient of a Raft message either. A voter listed under another
/// voter's address would respond for both and be counted twice.
///
/// With TLS, the sender of a message must be the node in the connection's certificate. Votes,
/// entries and snapshots must also pass the [VoterAdmissionGate].
final class RaftRpcInterceptor implements GrpcServices.Customizer, ServerInterceptor {

    private static final String VOTERS_SERVICE = "ratis.grpc.RaftServerProtocolService";

    private final String peerId;
    private final VoterAdmissionGate gate;

    /// Does nothing until the server is running.
    private volatile Consumer<RaftPeerId> linkBrokenListener = _ -> {};

    private volatile Consumer<TermIndex> voteRequestListener = _ -> {};
    private volatile LongConsumer snapshotStartListener = _ -> {};

    /// Creates the interceptor for the voter with this peer id.
    RaftRpcInterceptor(String peerId, VoterAdmissionGate gate) {
        this.gate = gate;
        this.peerId = peerId;
    }

    /// Sets the listener for broken connections on which another voter sent log entries.
    ///
    /// @param listener called on the transport's threads; must not block
    void setLinkBrokenListener(Consumer<RaftPeerId> listener) {
        linkBrokenListener = listener;
    }

    /// Sets the listener for processed vote requests other than pre-votes. It receives the
    /// candidate's last log entry.
    ///
    /// @param listener called on the transport's threads; must not block
    void setVoteRequestListener(Consumer<TermIndex> listener) {
        voteRequestListener = listener;
    }

    /// Sets the listener that runs before Ratis gets the first chunk of a snapshot. It receives the
    /// sender's term.
    ///
    /// @param listener called on the transport's threads; may block
    void setSnapshotStartListener(LongConsumer listener) {
        snapshotStartListener = listener;
    }

    @Override
    public NettyServerBuilder customize(
            NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        gate.connections().configure(builder);
        return builder.addService(gate.service()).intercept(this);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        var service = call.getMethodDescriptor().getServiceName();
        if (VoterAdmissionGate.SERVICE.equals(service)) {
            return next.startCall(call, headers);
        }
        if (VOTERS_SERVICE.equals(service)) {
            return new FilteringListener<>(call, next.startCall(call, headers));
        }
        call.close(
                Status.PERMISSION_DENIED.withDescription(
                        "the quorum port accepts only calls between voters"),
                new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /// Closes a call at the first message that is addressed to another voter or is rejected by the
    /// gate.
    private final class FilteringListener<Q, R> extends SimpleForwardingServerCallListener<Q> {

        private final ServerCall<Q, R> call;
        private final InboundRaftCallFilter inbound = new InboundRaftCallFilter(gate);
        private boolean isEnded;
        private @Nullable RaftPeerId appender;
        private @Nullable TermIndex candidateLastEntry;

        private FilteringListener(ServerCall<Q, R> call, ServerCall.Listener<Q> next) {
            super(next);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (isEnded) {
                return;
            }
            var header = header(message);
            var refusal =
                    header == null
                            ? Optional.<Status>empty()
                            : gate.connections()
                                    .checkSender(call, header.getRequestorId().toStringUtf8());
            if (refusal.isPresent()) {
                reject(refusal.get());
                return;
            }
            if (message instanceof AppendEntriesRequestProto && appender == null) {
                appender = header == null ? null : RaftPeerId.valueOf(header.getRequestorId());
            }
            if (message instanceof RequestVoteRequestProto vote
                    && !vote.getPreVote()
                    && vote.hasCandidateLastEntry()) {
                candidateLastEntry = TermIndex.valueOf(vote.getCandidateLastEntry());
            }
            if (header == null) {
                super.onMessage(message);
            } else if (!header.getReplyId().toStringUtf8().equals(peerId)) {
                reject("the request is addressed to another voter; this is voter " + peerId);
            } else {
                inbound.filter(header.getRequestorId().toStringUtf8(), message)
                        .ifPresentOrElse(
                                this::deliver,
                                () ->
                                        reject(
                                                "voter "
                                                        + peerId
                                                        + " rejected the request; see its log for"
                                                        + " the reason"));
            }
        }

        private void deliver(Q message) {
            if (message instanceof InstallSnapshotRequestProto install
                    && install.hasSnapshotChunk()
                    && install.getSnapshotChunk().getRequestIndex() == 0) {
                snapshotStartListener.accept(install.getLeaderTerm());
            }
            super.onMessage(message);
        }

        private void reject(String reason) {
            reject(Status.FAILED_PRECONDITION.withDescription(reason));
        }

        private void reject(Status status) {
            isEnded = true;
            call.close(status, new Metadata());
            super.onCancel();
        }

        @Override
        public void onCancel() {
            super.onCancel();
            var from = appender;
            if (from != null) {
                linkBrokenListener.accept(from);
            }
        }

        @Override
        public void onHalfClose() {
            if (!isEnded) {
                super.onHalfClose();
                if (candidateLastEntry != null) {
                    voteRequestListener.accept(candidateLastEntry);
                }
            }
        }
    }

    private static @Nullable RaftRpcRequestProto header(Object message) {
        return switch (message) {
            case AppendEntriesRequestProto append -> append.getServerRequest();
            case RequestVoteRequestProto vote -> vote.getServerRequest();
            case InstallSnapshotRequestProto install -> install.getServerRequest();
            case StartLeaderElectionRequestProto start -> start.getServerRequest();
            default -> null;
        };
    }
}
