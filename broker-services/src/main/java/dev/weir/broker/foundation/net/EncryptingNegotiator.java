// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import io.grpc.ChannelCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AsciiString;

import java.util.OptionalInt;

/// Adds TLS to a gRPC channel to another node, using the Netty handler from [PeerEncryption].
///
/// gRPC's own TLS support is not used, for two reasons. It would verify the peer's host name
/// instead of its node id. And its handler could not be reused for the non-gRPC connections on
/// which a node forwards the requests of Kafka clients.
///
/// This class uses gRPC's Netty internals, so retest it with each gRPC upgrade.
final class EncryptingNegotiator
        implements InternalProtocolNegotiator.ClientFactory,
                InternalProtocolNegotiator.ProtocolNegotiator {
    private static final int HTTPS_PORT = 443;

    private final PeerEncryption encryption;
    private final OptionalInt nodeId;

    private EncryptingNegotiator(PeerEncryption encryption, OptionalInt nodeId) {
        this.encryption = encryption;
        this.nodeId = nodeId;
    }

    /// @param nodeId the node that the peer must be, or empty for any node
    static ChannelCredentials credentials(PeerEncryption encryption, OptionalInt nodeId) {
        return InternalNettyChannelCredentials.create(new EncryptingNegotiator(encryption, nodeId));
    }

    @Override
    public InternalProtocolNegotiator.ProtocolNegotiator newNegotiator() {
        return this;
    }

    @Override
    public int getDefaultPort() {
        return HTTPS_PORT;
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("https");
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
        var http2 = InternalProtocolNegotiators.plaintext().newHandler(connection);
        return new ChannelHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext ctx) {
                ctx.pipeline()
                        .addBefore(ctx.name(), null, encryption.newHandler(nodeId))
                        .replace(this, null, http2);
            }
        };
    }

    @Override
    public void close() {
        // Holds no resources.
    }
}
