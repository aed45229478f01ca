// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.Objects;

/// Wraps the gRPC transport of Ratis (the Raft library) to block this voter's outgoing vote
/// requests until the [VoterAdmissionGate] allows them. The gate keeps a voter with a stale disk, a
/// duplicate identity or a diverged log out of elections.
///
/// Ratis has no client interceptor and no setting that prevents a newly started follower from
/// starting elections, but it can load a transport by class name.
public final class GatedRaftTransport implements RpcType {

    private static final String GATE_KEY = VoterAdmissionGate.class.getName();

    /// Called by Ratis through reflection.
    public GatedRaftTransport() {}

    /// Makes a server that is built with these properties and parameters use `gate`.
    public static void install(
            RaftProperties properties, Parameters parameters, VoterAdmissionGate gate) {
        RaftConfigKeys.Rpc.setType(properties, new GatedRaftTransport());
        parameters.put(GATE_KEY, gate, VoterAdmissionGate.class);
    }

    @Override
    public String name() {
        return GatedRaftTransport.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters);
    }

    private static final class Factory extends GrpcFactory {

        private final VoterAdmissionGate gate;
        private final GrpcServices.Customizer customizer;
        private volatile @Nullable GrpcServicesImpl transport;

        Factory(Parameters parameters) {
            super(parameters);
            this.customizer = GrpcConfigKeys.Server.servicesCustomizer(parameters);
            this.gate = parameters.getNonNull(GATE_KEY, VoterAdmissionGate.class);
        }

        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            var builder = GrpcServicesImpl.newBuilder().setServer(server).setCustomizer(customizer);
            gate.connections().configure(builder, gate.addresses());
            transport = builder.build();
            gate.addresses()
                    .setChangeListener(
                            (peer, address) ->
                                    RatisPeerProxies.replace(
                                            transport().getProxies(),
                                            RaftPeer.newBuilder()
                                                    .setId(peer)
                                                    .setAddress(address)
                                                    .build()));
            return (GrpcServices)
                    Proxy.newProxyInstance(
                            GrpcServices.class.getClassLoader(),
                            new Class<?>[] {GrpcServices.class},
                            (_, method, arguments) -> invoke(method, arguments));
        }

        private GrpcServicesImpl transport() {
            return Objects.requireNonNull(transport);
        }

        private @Nullable Object invoke(Method method, Object @Nullable [] arguments)
                throws Throwable {
            var first = arguments == null ? null : arguments[0];
            if (first instanceof RequestVoteRequestProto request) {
                return requestVote(request);
            }
            if (method.getName().equals("addRaftPeers") && first instanceof Collection<?> peers) {
                gate.onPeers(peers.stream().map(RaftPeer.class::cast).toList());
            }
            try {
                return method.invoke(transport(), arguments);
            } catch (InvocationTargetException e) {
                throw Objects.requireNonNullElse(e.getCause(), e);
            }
        }

        private RequestVoteReplyProto requestVote(RequestVoteRequestProto request)
                throws IOException {
            var peer = request.getServerRequest().getReplyId().toStringUtf8();
            if (!gate.canVote(peer, request)) {
                throw new IOException("this voter may not request a vote from " + peer + " yet");
            }
            RequestVoteReplyProto reply;
            try {
                reply = transport().requestVote(request);
            } catch (IOException e) {
                gate.onSilent(peer);
                throw e;
            }
            // Ratis ignores the vote of a voter with an empty log. A recovering voter has applied
            // a stronger rule, and its vote is needed after most voters have discarded their logs.
            return gate.isRecovering(peer) ? reply.toBuilder().clearLastEntry().build() : reply;
        }

        @Override
        public LogAppender newLogAppender(
                RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            gate.onFollower(follower);
            return new WaitingLogAppender(server, state, follower, transport());
        }
    }
}
