// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.AdaptiveCumulator;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.AsciiString;

/// Configures gRPC connections to accept HTTP/2 frames of up to 512 KiB instead of the default 16
/// KiB. A batch then arrives in one frame instead of dozens, each of which costs a header, a
/// promise and a wakeup.
///
/// A frame is processed once it has arrived completely. Until then, its parts stay in the buffers
/// that they were read into, instead of being copied into one buffer as Netty does by default.
///
/// gRPC has no option for the frame size, so it is announced in a second SETTINGS frame when the
/// first bytes arrive. A peer that ignores it keeps sending small frames. This depends on gRPC's
/// Netty internals and must be retested with each gRPC upgrade.
///
/// Servers also consolidate flushes, so that the writes of one event loop iteration need one system
/// call per connection. Otherwise HTTP/2 would flush window updates after each read and gRPC would
/// flush responses one task later, and each flush would wake the peer. Clients have few writes to
/// combine, so for them consolidation costs more than it saves. Writes with only a window update
/// would be a quarter of a node's writes. With one replica and batches of 256 KiB, avoiding them
/// saves about 4% of its CPU time.
///
/// Frames of 1 MiB would gain nothing more, and would make the peer wait for its flow-control
/// window.
public final class LargeHttp2Frames {

    /// The largest frame that a peer may send, in bytes: enough for a typical batch and its
    /// request. It must be at most a quarter of the server's flow-control window, or the peer would
    /// stall.
    public static final int MAX_FRAME_BYTES = 512 << 10;

    /// Smaller reads are merged into the previous buffer, so that a peer that sends one byte at a
    /// time cannot retain a buffer for each.
    private static final int MIN_RETAINED_READ_BYTES = 4 << 10;

    private static final int INITIAL_READ_BYTES = 4 << 10;
    private static final int MAX_READ_BYTES = 256 << 10;

    /// The maximum number of consecutive reads on one connection before the event loop responds and
    /// serves other connections. It is a producer's in-flight limit per partition, plus one.
    private static final int MAX_READS = 6;

    /// The high water mark of the write buffer. With Netty's default, the socket would get only one
    /// large frame at a time.
    private static final int MAX_WRITE_BYTES = 1 << 20;

    /// The maximum number of flushes that are deferred to the end of an event loop iteration.
    private static final int MAX_CONSOLIDATED_FLUSHES = 256;

    private LargeHttp2Frames() {}

    /// Wraps server credentials so that the server's connections accept large frames.
    public static ServerCredentials wrap(ServerCredentials credentials) {
        var delegate = InternalNettyServerCredentials.toNegotiator(credentials);
        InternalProtocolNegotiator.ServerFactory factory =
                pool -> new LargeFrameNegotiator(delegate.newNegotiator(pool), true);
        return InternalNettyServerCredentials.create(factory);
    }

    /// Wraps channel credentials so that the channel's connections accept large frames.
    public static ChannelCredentials wrap(ChannelCredentials credentials) {
        var delegate = InternalNettyChannelCredentials.toNegotiator(credentials);
        return InternalNettyChannelCredentials.create(new ClientNegotiatorFactory(delegate));
    }

    /// Returns a receive buffer allocator for large frames. It also reads data that arrived while a
    /// large read was being processed, so that all responses go out in one write and wake the peer
    /// once. By default, Netty would move on to other connections after each read.
    public static RecvByteBufAllocator receiveAllocator() {
        return new BulkReceiveAllocator(64, INITIAL_READ_BYTES, MAX_READ_BYTES)
                .maxMessagesPerRead(MAX_READS);
    }

    /// Returns write buffer limits that let several large frames queue up and be written in one
    /// system call.
    public static WriteBufferWaterMark writeWaterMark() {
        return new WriteBufferWaterMark(MAX_WRITE_BYTES / 2, MAX_WRITE_BYTES);
    }

    private record ClientNegotiatorFactory(InternalProtocolNegotiator.ClientFactory delegate)
            implements InternalProtocolNegotiator.ClientFactory {

        @Override
        public InternalProtocolNegotiator.ProtocolNegotiator newNegotiator() {
            return new LargeFrameNegotiator(delegate.newNegotiator(), false);
        }

        @Override
        public int getDefaultPort() {
            return delegate.getDefaultPort();
        }
    }

    /// Wraps a protocol negotiator to install this class's handlers on each new connection.
    private record LargeFrameNegotiator(
            InternalProtocolNegotiator.ProtocolNegotiator delegate, boolean isServer)
            implements InternalProtocolNegotiator.ProtocolNegotiator {

        @Override
        public AsciiString scheme() {
            return delegate.scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
            return new PipelineInstaller(delegate.newHandler(connection), connection, isServer);
        }

        @Override
        public void close() {
            delegate.close();
        }
    }

    /// Installs the handlers and then replaces itself with the wrapped negotiator's handler.
    private static final class PipelineInstaller extends ChannelInboundHandlerAdapter {

        private final ChannelHandler negotiation;
        private final GrpcHttp2ConnectionHandler connection;
        private final boolean isServer;

        PipelineInstaller(
                ChannelHandler negotiation,
                GrpcHttp2ConnectionHandler connection,
                boolean isServer) {
            this.negotiation = negotiation;
            this.connection = connection;
            this.isServer = isServer;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            try {
                connection.setCumulator(new AdaptiveCumulator(MIN_RETAINED_READ_BYTES));
            } catch (NoClassDefFoundError ignored) {
                // An application's BOM has set an earlier Netty 4.2. The default only copies more.
            }
            if (isServer) {
                InterleavedFrameCopier.install(connection.decoder());
                ctx.pipeline().addBefore(ctx.name(), null, new FlushConsolidator());
            }
            ctx.pipeline()
                    .addBefore(ctx.name(), null, ConnectionActivity.handler(connection, isServer));
            ctx.pipeline().addBefore(ctx.name(), null, new SettingsAnnouncer(connection));
            ctx.pipeline().replace(this, null, negotiation);
        }
    }

    /// Combines the flushes of one event loop iteration into one.
    private static final class FlushConsolidator extends FlushConsolidationHandler {

        FlushConsolidator() {
            super(MAX_CONSOLIDATED_FLUSHES, true);
        }

        /// Does not flush, although Netty would when the connection becomes unwritable. That
        /// happens in the middle of a write: HTTP/2 writes a frame in parts, would find the channel
        /// writable again between two parts, and would insert other frames there. An unwritable
        /// connection writes no more data, so deferring the flush costs little memory.
        @Override
        public void channelWritabilityChanged(ChannelHandlerContext ctx) {
            ctx.fireChannelWritabilityChanged();
        }
    }

    /// Sends the larger maximum frame size on the first read, by which time gRPC has sent its own
    /// settings.
    private static final class SettingsAnnouncer extends ChannelInboundHandlerAdapter {

        private final GrpcHttp2ConnectionHandler connection;

        SettingsAnnouncer(GrpcHttp2ConnectionHandler connection) {
            this.connection = connection;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var http2Context = ctx.pipeline().context(connection);
            if (http2Context != null) {
                ctx.pipeline().remove(this);
                var settings = new Http2Settings().maxFrameSize(MAX_FRAME_BYTES);
                // The write fails if this read is a TLS alert. Closing the connection for that
                // would keep gRPC from reporting the alert as the cause.
                var unused =
                        connection
                                .encoder()
                                .writeSettings(http2Context, settings, http2Context.newPromise());
            }
            ctx.fireChannelRead(message);
        }
    }
}
