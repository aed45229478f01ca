// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import javax.net.ssl.SSLEngine;

/// Adds TLS to a connection that this node opens. It buffers data in the same way as [TlsAcceptor]
/// does for incoming connections. Writes are held back until the handshake is complete. An instance
/// serves one connection.
public final class OutboundTlsHandler extends ChannelHandlerAdapter {
    private final SslHandler ssl;

    /// @param engine an unused engine in client mode
    /// @param handshakeTimeoutMs the time after which an incomplete handshake fails
    public OutboundTlsHandler(SSLEngine engine, int handshakeTimeoutMs) {
        // The cryptography of the handshake must not delay the event loop's other connections.
        ssl = new SslHandler(engine, Thread::startVirtualThread);
        ssl.setHandshakeTimeoutMillis(handshakeTimeoutMs);
        RecordBuffers.configure(ssl);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.pipeline()
                .addAfter(ctx.name(), null, new FailureReporter())
                .addAfter(ctx.name(), null, new PacedWriter(ctx))
                .addAfter(ctx.name(), null, ssl);
    }

    /// Passes a failed handshake on as an exception, so that gRPC gives it as the cause of the
    /// calls that fail.
    private static final class FailureReporter extends ChannelInboundHandlerAdapter {
        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            ctx.fireUserEventTriggered(event);
            if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
                ctx.fireExceptionCaught(handshake.cause());
            }
        }
    }
}
