// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Exception;

import java.util.concurrent.TimeUnit;

/// Tracks the bytes that one HTTP/2 connection receives, so that liveness checks can tell a slow
/// peer from a dead one. gRPC reports only complete messages, and a ping or a small request waits
/// behind a large message for as long as the link needs to carry it.
///
/// Every connection of [LargeHttp2Frames] has one, in its transport attributes. It also keeps the
/// keepalive of both ends from closing a connection during a long transfer:
/// - Every read counts for gRPC's keepalive. By itself gRPC ignores incomplete frames and window
///   updates, which are all that the sender of a large message receives.
/// - A server that keeps receiving data without writing anything sends a ping every 100 ms, so that
///   the client sees progress during its upload.
///
/// The work is done once per socket read, not per message. It depends on gRPC's Netty internals;
/// `SlowClientLinkTest` checks them.
///
/// Thread-safe.
public final class ConnectionActivity {

    /// The smallest number of bytes that indicates message data. HTTP/2's pings and window updates
    /// have at most 17 bytes, and a full TCP segment has at least 536.
    public static final int MIN_DATA_BYTES = 512;

    private static final Attributes.Key<ConnectionActivity> KEY =
            Attributes.Key.create("weir-connection-activity");

    private static final long PROGRESS_PING_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// The payload of gRPC's keepalive pings. A server accepts its acknowledgement at any time.
    private static final long KEEPALIVE_PAYLOAD = 0xDEAD;

    private volatile long receivedBytes;
    private volatile long receivedAtNs;

    private ConnectionActivity() {}

    /// Returns the activity of the connection that has these transport attributes. For other
    /// transports, such as in-process ones, the result never shows any bytes.
    public static ConnectionActivity of(Attributes transport) {
        var activity = transport.get(KEY);
        return activity == null ? new ConnectionActivity() : activity;
    }

    /// Returns the number of bytes received so far, including HTTP/2 framing.
    public long receivedBytes() {
        return receivedBytes;
    }

    /// Returns the [System#nanoTime] of the last read. It is undefined before the first byte.
    public long receivedAtNs() {
        return receivedAtNs;
    }

    /// Returns whether any byte has arrived after `sinceNs`, a value of [System#nanoTime].
    public boolean hasReceivedSince(long sinceNs) {
        return receivedBytes > 0 && receivedAtNs - sinceNs > 0;
    }

    /// Creates the handler that tracks a new connection. It must precede protocol negotiation in
    /// the pipeline.
    static ChannelHandler handler(GrpcHttp2ConnectionHandler http2, boolean isServer) {
        return new ConnectionActivity().new Handler(http2, isServer);
    }

    /// Runs on the connection's event loop, the only writer of the counters.
    private final class Handler extends ChannelDuplexHandler {

        private final GrpcHttp2ConnectionHandler http2;
        private final boolean isServer;
        private boolean hasWritten = true;

        /// The time of the first read after the last write.
        private long readOnlySinceNs;

        Handler(GrpcHttp2ConnectionHandler http2, boolean isServer) {
            this.http2 = http2;
            this.isServer = isServer;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ProtocolNegotiationEvent negotiation) {
                var attributes =
                        InternalProtocolNegotiationEvent.getAttributes(negotiation).toBuilder()
                                .set(KEY, ConnectionActivity.this)
                                .build();
                ctx.fireUserEventTriggered(
                        InternalProtocolNegotiationEvent.withAttributes(negotiation, attributes));
            } else {
                ctx.fireUserEventTriggered(event);
            }
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            hasWritten = true;
            var unused = ctx.write(message, promise);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Http2Exception {
            int size = message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
            long nowNs = System.nanoTime();
            long total = receivedBytes + size;
            receivedAtNs = nowNs;
            receivedBytes = total;
            if (hasWritten) {
                hasWritten = false;
                readOnlySinceNs = nowNs;
            }
            ctx.fireChannelRead(message);
            var http2Context = ctx.pipeline().context(http2);
            if (http2Context == null) {
                return;
            }
            resetKeepAlive(http2Context);
            boolean isPingDue = !hasWritten && nowNs - readOnlySinceNs >= PROGRESS_PING_NS;
            if (isServer && isPingDue && size >= MIN_DATA_BYTES) {
                // HTTP/2 flushes when the read is complete. A failed write closes the connection.
                var unused =
                        http2.encoder()
                                .writePing(
                                        http2Context,
                                        false,
                                        KEEPALIVE_PAYLOAD,
                                        http2Context.newPromise());
                // The ping is no response, so the next one is due an interval from now.
                hasWritten = false;
                readOnlySinceNs = nowNs;
            }
        }

        /// Reports a frame to gRPC whose only effect on this side is to restart the keepalive.
        private void resetKeepAlive(ChannelHandlerContext http2Context) throws Http2Exception {
            var frames = http2.decoder().frameListener();
            if (isServer) {
                frames.onPingAckRead(http2Context, KEEPALIVE_PAYLOAD);
            } else {
                frames.onPingRead(http2Context, KEEPALIVE_PAYLOAD);
            }
        }
    }
}
