// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import io.grpc.Attributes;
import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.AsciiString;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Lets gRPC and other protocols, such as Kafka's, share one port by inspecting the first four
/// bytes of each connection. With TLS, these are the first decrypted bytes.
///
/// The HTTP/2 handlers are added only after detection, because an HTTP/2 server sends data without
/// waiting for the client. This class uses gRPC's Netty internals, so retest it with each gRPC
/// upgrade.
public final class ProtocolDetector {

    /// The call attribute that holds the Netty channel of a gRPC call.
    public static final Attributes.Key<Channel> CHANNEL = Attributes.Key.create("weir-channel");

    private ProtocolDetector() {}

    /// Prepares a listener's connections. Its methods run on the connection's event loop.
    public interface ConnectionSetup {
        /// Called for a new connection, before it is read. May add handlers at the start of its
        /// pipeline.
        void onAccepted(Channel connection);

        /// Called when the first bytes of a connection have arrived, before its protocol starts.
        void onFirstBytes(Channel connection);

        /// Called when a connection turns out to be HTTP/2. May add handlers after `detector`,
        /// which then receive all of its bytes.
        ///
        /// @return additional transport attributes for its calls
        Attributes onHttp2(ChannelHandlerContext detector, GrpcHttp2ConnectionHandler http2);
    }

    /// A protocol that shares the port with gRPC.
    public interface AlternateProtocol {

        /// Returns whether a connection that starts with these four bytes uses this protocol.
        boolean matches(int firstBytes);

        /// Returns the handler for such a connection. It receives all bytes, including the first
        /// four.
        ChannelHandler handler(Channel connection);
    }

    /// Wraps `credentials` so that the server's port also accepts `alternates`.
    public static ServerCredentials shared(
            ServerCredentials credentials,
            List<AlternateProtocol> alternates,
            ConnectionSetup setup) {
        var http2 = InternalNettyServerCredentials.toNegotiator(credentials);
        InternalProtocolNegotiator.ServerFactory all =
                pool -> new Negotiator(http2.newNegotiator(pool), alternates, setup);
        return InternalNettyServerCredentials.create(all);
    }

    private record Negotiator(
            InternalProtocolNegotiator.ProtocolNegotiator http2,
            List<AlternateProtocol> alternates,
            ConnectionSetup setup)
            implements InternalProtocolNegotiator.ProtocolNegotiator {
        @Override
        public AsciiString scheme() {
            return http2.scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
            return new DetectingHandler(this, connection);
        }

        @Override
        public void close() {
            http2.close();
        }
    }

    private static final class DetectingHandler extends ByteToMessageDecoder {
        private final Negotiator negotiator;
        private final GrpcHttp2ConnectionHandler http2;

        /// The event that starts gRPC's negotiation, held until the connection is known to be
        /// HTTP/2.
        private @Nullable ProtocolNegotiationEvent negotiationEvent;

        DetectingHandler(Negotiator negotiator, GrpcHttp2ConnectionHandler http2) {
            this.negotiator = negotiator;
            this.http2 = http2;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            negotiator.setup().onAccepted(ctx.channel());
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ProtocolNegotiationEvent negotiation) {
                negotiationEvent = negotiation;
            } else {
                ctx.fireUserEventTriggered(event);
            }
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf bytes, List<Object> out) {
            if (bytes.readableBytes() < 4) {
                return;
            }
            negotiator.setup().onFirstBytes(ctx.channel());
            int firstBytes = bytes.getInt(bytes.readerIndex());
            negotiator.alternates().stream()
                    .filter(alternate -> alternate.matches(firstBytes))
                    .findFirst()
                    .ifPresentOrElse(alternate -> start(ctx, alternate), () -> startHttp2(ctx));
            // Removing the decoder passes the buffered bytes to the next handler.
            ctx.pipeline().remove(this);
        }

        private static void start(ChannelHandlerContext ctx, AlternateProtocol alternate) {
            var pipeline = ctx.pipeline();
            var handler = alternate.handler(ctx.channel());
            pipeline.addAfter(ctx.name(), null, handler);
            while (!handler.equals(pipeline.last())) {
                pipeline.removeLast();
            }
        }

        private void startHttp2(ChannelHandlerContext ctx) {
            ctx.pipeline().addAfter(ctx.name(), null, negotiator.http2().newHandler(http2));
            if (negotiationEvent != null) {
                var attributes =
                        InternalProtocolNegotiationEvent.getAttributes(negotiationEvent).toBuilder()
                                .set(CHANNEL, ctx.channel())
                                .setAll(negotiator.setup().onHttp2(ctx, http2))
                                .build();
                ctx.fireUserEventTriggered(
                        InternalProtocolNegotiationEvent.withAttributes(
                                negotiationEvent, attributes));
            }
        }
    }
}
