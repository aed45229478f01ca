// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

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
import java.util.function.Supplier;

/// Lets gRPC and another protocol, in practice Kafka's, share one port by inspecting the first four
/// bytes of each connection.
///
/// The HTTP/2 handlers are added only after detection, because an HTTP/2 server sends data without
/// waiting for the client. This class uses gRPC's Netty internals, so retest it with each gRPC
/// upgrade.
public final class ProtocolDetector {

    /// The call attribute that holds the Netty channel of a gRPC call.
    public static final Attributes.Key<Channel> CHANNEL = Attributes.Key.create("weir-channel");

    private ProtocolDetector() {}

    /// The protocol that shares the port with gRPC.
    public interface AlternateProtocol {

        /// Returns whether a connection that starts with these four bytes uses this protocol.
        boolean matches(int firstBytes);

        /// Returns the handler for such a connection. It receives all bytes, including the first
        /// four.
        ChannelHandler handler(Channel connection);
    }

    /// Wraps `credentials` so that the server's port also accepts `alternate`.
    public static ServerCredentials shared(
            ServerCredentials credentials, AlternateProtocol alternate) {
        var http2 = InternalNettyServerCredentials.toNegotiator(credentials);
        InternalProtocolNegotiator.ServerFactory both =
                pool -> new Negotiator(http2.newNegotiator(pool), alternate);
        return InternalNettyServerCredentials.create(both);
    }

    private record Negotiator(
            InternalProtocolNegotiator.ProtocolNegotiator http2, AlternateProtocol alternate)
            implements InternalProtocolNegotiator.ProtocolNegotiator {

        @Override
        public AsciiString scheme() {
            return http2.scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
            return new DetectingHandler(() -> http2.newHandler(connection), alternate);
        }

        @Override
        public void close() {
            http2.close();
        }
    }

    private static final class DetectingHandler extends ByteToMessageDecoder {

        private final Supplier<ChannelHandler> http2;
        private final AlternateProtocol alternate;

        /// The event that starts gRPC's negotiation, held until the connection is known to be
        /// HTTP/2.
        private @Nullable ProtocolNegotiationEvent negotiationEvent;

        DetectingHandler(Supplier<ChannelHandler> http2, AlternateProtocol alternate) {
            this.http2 = http2;
            this.alternate = alternate;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ProtocolNegotiationEvent negotiation) {
                var attributes =
                        InternalProtocolNegotiationEvent.getAttributes(negotiation).toBuilder()
                                .set(CHANNEL, ctx.channel())
                                .build();
                negotiationEvent =
                        InternalProtocolNegotiationEvent.withAttributes(negotiation, attributes);
            } else {
                ctx.fireUserEventTriggered(event);
            }
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf bytes, List<Object> out) {
            if (bytes.readableBytes() < 4) {
                return;
            }
            var pipeline = ctx.pipeline();
            if (alternate.matches(bytes.getInt(bytes.readerIndex()))) {
                var handler = alternate.handler(ctx.channel());
                pipeline.addAfter(ctx.name(), null, handler);
                while (!handler.equals(pipeline.last())) {
                    pipeline.removeLast();
                }
            } else {
                pipeline.addAfter(ctx.name(), null, http2.get());
                if (negotiationEvent != null) {
                    ctx.fireUserEventTriggered(negotiationEvent);
                }
            }
            // Removing the decoder passes the buffered bytes to the next handler.
            pipeline.remove(this);
        }
    }
}
