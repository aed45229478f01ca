// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.metadata.v1.VoterStatusResponse;

import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalNettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Optional;

/// Configures TLS or plaintext for the incoming and outgoing connections of the metadata quorum.
/// With TLS, it also prevents a node from impersonating a voter: the sender's voter id in a message
/// must match the certificate of the connection on which the message arrived. Thread-safe.
public final class VoterConnections {
    /// The connections of a node without TLS.
    public static final VoterConnections PLAINTEXT = new VoterConnections(null);

    /// Null without TLS.
    private final @Nullable QuorumTls inbound;

    /// Null if this node connects in plaintext.
    private final @Nullable QuorumTls outbound;

    private VoterConnections(@Nullable QuorumTls tls) {
        inbound = tls;
        outbound = tls == null || tls.connectsInPlaintext() ? null : tls;
    }

    public static VoterConnections of(QuorumTls tls) {
        return new VoterConnections(tls);
    }

    /// Secures the quorum port.
    public void configure(NettyServerBuilder server) {
        if (inbound != null) {
            QuorumTlsAcceptor.install(server, inbound);
        }
    }

    /// Secures the connections that Ratis opens.
    void configure(GrpcServicesImpl.Builder transport, VoterAddressBook voters) {
        if (outbound != null) {
            VoterSslContext.install(transport, outbound, voters);
        }
    }

    /// Opens a channel to whichever node runs at a quorum address, because callers need to find out
    /// which one that is. The caller must shut it down.
    ManagedChannel open(String address) {
        var builder =
                NettyChannelBuilder.forTarget(address).proxyDetector(_ -> null).disableRetry();
        // Tracing searches the class path for each channel, which pins a virtual thread.
        InternalNettyChannelBuilder.setTracingEnabled(builder, false);
        if (outbound == null) {
            builder.usePlaintext();
        } else {
            VoterSslContext.install(builder, outbound);
        }
        return builder.build();
    }

    /// Returns whether the connections that this node opens use TLS.
    boolean usesTls() {
        return outbound != null;
    }

    /// Makes a status call. Only the target of the request may respond successfully.
    VoterStatusResponse getStatus(
            ManagedChannel channel, CallOptions options, VoterStatusRequest request) {
        if (outbound == null) {
            return ClientCalls.blockingUnaryCall(
                    channel, VoterStatusCodec.GET_STATUS, options, request);
        }
        var call = channel.newCall(VoterStatusCodec.GET_STATUS, options);
        var response = ClientCalls.blockingUnaryCall(call, request);
        var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null || !isPeerIdOf(outbound.nodeId(session), request.getTarget())) {
            throw Status.PERMISSION_DENIED
                    .withDescription("another node responded as voter " + request.getTarget())
                    .asRuntimeException();
        }
        return response;
    }

    /// Checks that a call may speak for the voter `peerId`, and reports it otherwise. A plaintext
    /// call may speak for any voter.
    ///
    /// @return the status with which the call must be closed, or empty if it may proceed
    public Optional<Status> checkSender(ServerCall<?, ?> call, String peerId) {
        var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (inbound == null || session == null) {
            return Optional.empty();
        }
        int certified = inbound.nodeId(session);
        if (isPeerIdOf(certified, peerId)) {
            return Optional.empty();
        }
        inbound.onRefused(
                (InetSocketAddress)
                        Objects.requireNonNull(
                                call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)),
                new QuorumTls.Refusal.WrongNode(certified, peerId));
        return Optional.of(
                Status.PERMISSION_DENIED.withDescription(
                        "the certificate of node " + certified + " does not identify this voter"));
    }

    static boolean isPeerIdOf(int nodeId, String peerId) {
        return peerId.startsWith(nodeId + "-");
    }
}
