// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.AdaptiveCumulator;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.AsciiString;

/// Connections that take larger HTTP/2 frames than the 16 KiB every peer may send unasked: a batch
/// comes in one frame instead of dozens, each of which costs a header, a promise and a wake.
///
/// A frame is handled when all of it is there. What came before waits in the buffers it was read
/// into; by default Netty would copy it together.
///
/// gRPC has no setting for it, so it is announced behind gRPC's own settings, with the first bytes
/// that arrive. A peer that knows nothing of it goes on with small frames. Reaches into gRPC's
/// netty internals: try it again at each new version.
///
/// What one turn of a server's thread writes to a connection leaves in one system call. HTTP/2
/// flushes what it grants behind each read, gRPC flushes its answers a task later; each would wake
/// the peer. A client has little to put together, and pays more for it than it saves.
public final class LargeHttp2Frames {

    /// Largest frame that a peer may send here, in bytes: a batch of the usual size and its
    /// request. A quarter of what a server lets a peer send ahead at most, or the peer would wait
    /// for it.
    public static final int MAX_FRAME_BYTES = 512 << 10;

    /// Less than this is copied to what came before after all: a peer that sends a byte at a time
    /// must not get a buffer for each.
    private static final int MIN_RETAINED_READ_BYTES = 4 << 10;

    private static final int INITIAL_READ_BYTES = 4 << 10;
    private static final int MAX_READ_BYTES = 256 << 10;

    /// Reads of one connection before its thread answers and turns to others: as many as a producer
    /// has batches on their way to a partition, and one.
    private static final int MAX_READS = 6;

    /// By default Netty hands the socket one frame of this size at a time.
    private static final int MAX_WRITE_BYTES = 1 << 20;

    /// Flushes that may wait for the end of a turn.
    private static final int MAX_CONSOLIDATED_FLUSHES = 256;

    private LargeHttp2Frames() {}

    /// The same credentials, for servers whose connections take wide frames.
    public static ServerCredentials wrap(ServerCredentials credentials) {
        var delegate = InternalNettyServerCredentials.toNegotiator(credentials);
        InternalProtocolNegotiator.ServerFactory factory =
                pool -> new LargeFrameNegotiator(delegate.newNegotiator(pool), true);
        return InternalNettyServerCredentials.create(factory);
    }

    /// The same credentials, for channels whose connections take wide frames.
    public static ChannelCredentials wrap(ChannelCredentials credentials) {
        var delegate = InternalNettyChannelCredentials.toNegotiator(credentials);
        return InternalNettyChannelCredentials.create(new ClientNegotiatorFactory(delegate));
    }

    /// Reads that hold several such frames where there is much to read. What came while the bytes
    /// before it were worked on is read too, and answered with them, in one write that wakes the
    /// peer once; Netty would turn to other connections after each read.
    public static RecvByteBufAllocator receiveAllocator() {
        return new AdaptiveRecvByteBufAllocator(64, INITIAL_READ_BYTES, MAX_READ_BYTES)
                .respectMaybeMoreData(false)
                .maxMessagesPerRead(MAX_READS);
    }

    /// Lets several such frames lie ready for the socket, which takes them in one system call.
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

    /// Lets another negotiator do its work, and announces afterwards.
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

    /// Gives its place to the negotiator's handler.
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
            connection.setCumulator(new AdaptiveCumulator(MIN_RETAINED_READ_BYTES));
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

    /// One flush at the end of a turn for all that the turn asks for.
    private static final class FlushConsolidator extends FlushConsolidationHandler {

        FlushConsolidator() {
            super(MAX_CONSOLIDATED_FLUSHES, true);
        }

        /// Netty would flush at once when the connection is full. That is in the middle of a write:
        /// HTTP/2 writes a frame in parts, finds room again between two of them, and puts other
        /// frames there. What is full writes no more data, so waiting for the turn's end costs
        /// little memory.
        @Override
        public void channelWritabilityChanged(ChannelHandlerContext ctx) {
            ctx.fireChannelWritabilityChanged();
        }
    }

    /// Announces once the connection has said its own settings: then its first bytes arrive.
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
                // A write that fails ends the connection, which its users see.
                var unused =
                        connection
                                .encoder()
                                .writeSettings(http2Context, settings, http2Context.newPromise());
            }
            ctx.fireChannelRead(message);
        }
    }
}
