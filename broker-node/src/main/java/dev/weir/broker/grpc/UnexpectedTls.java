// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;

import java.nio.charset.StandardCharsets;

/// Refuses a TLS client at a listener without TLS. It replies with plain text, which makes every
/// TLS library report at once that the server does not speak TLS.
record UnexpectedTls(ConnectionRefusals refusals) implements ProtocolDetector.AlternateProtocol {
    /// A handshake record of any TLS version.
    private static final int RECORD_PREFIX = 0x1603;

    private static final String REPLY = "This port does not use TLS: tls.dir is not set\n";

    @Override
    public boolean matches(int firstBytes) {
        return firstBytes >>> 16 == RECORD_PREFIX;
    }

    @Override
    public ChannelHandler handler(Channel connection) {
        refusals.record(RefusalCause.TLS_NOT_ENABLED, ClientAddress.of(connection));
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                ReferenceCountUtil.release(message);
                ctx.writeAndFlush(Unpooled.copiedBuffer(REPLY, StandardCharsets.US_ASCII))
                        .addListener(ChannelFutureListener.CLOSE);
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                var _ = ctx.close();
            }
        };
    }
}
