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

/// Two protocols at one port, told apart by what a client says first.
///
/// Until then nothing of HTTP/2 is in the pipeline, because it speaks unasked. Reaches into gRPC's
/// netty internals: try it again at each new version.
public final class ProtocolDetector {

    /// The connection of a gRPC call, in the call's attributes.
    public static final Attributes.Key<Channel> CHANNEL = Attributes.Key.create("weir-channel");

    private ProtocolDetector() {}

    /// The other protocol.
    public interface AlternateProtocol {

        /// Whether a connection whose first four bytes are these is the other protocol's.
        boolean matches(int firstBytes);

        /// The handler of such a connection; it gets all its bytes, the first ones too.
        ChannelHandler handler(Channel connection);
    }

    /// The same credentials, for a server whose port also speaks another protocol.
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

        /// With it gRPC begins to negotiate: kept until it is known that this is HTTP/2.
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
            // Hands on what has come.
            pipeline.remove(this);
        }
    }
}
