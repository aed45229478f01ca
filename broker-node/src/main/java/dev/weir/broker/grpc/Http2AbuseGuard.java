// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.tls.TrickleDetector;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Closes and reports an HTTP/2 connection whose client floods the node with frames, or sends
/// frames a few bytes at a time.
///
/// gRPC and Netty already enforce limits on stream resets, pings and headers, and send a GOAWAY
/// frame to a client that exceeds them. This class watches for those GOAWAY frames, so that it can
/// report such clients too.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class Http2AbuseGuard extends ChannelInboundHandlerAdapter {
    private static final int MAX_OVERHEAD_FRAMES = 1_000;
    private static final long OVERHEAD_WINDOW_NS = TimeUnit.SECONDS.toNanos(10);

    /// The time for the GOAWAY to leave. A client that does not read would otherwise keep its
    /// connection.
    private static final long CLOSE_DELAY_MS = 1_000;

    private final Channel channel;
    private final GrpcHttp2ConnectionHandler http2;
    private final ConnectionRefusals refusals;
    private final Http2FrameScanner frames = new Http2FrameScanner();
    private final TrickleDetector trickle = new TrickleDetector();
    private long windowStartNs = System.nanoTime();
    private long overheadBeforeWindow;
    private boolean isRefused;

    Http2AbuseGuard(
            Channel channel, GrpcHttp2ConnectionHandler http2, ConnectionRefusals refusals) {
        this.channel = channel;
        this.http2 = http2;
        this.refusals = refusals;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        http2.connection()
                .addListener(
                        new Http2ConnectionAdapter() {
                            @Override
                            public void onGoAwaySent(
                                    int lastStreamId, long code, ByteBuf debugData) {
                                causeOf(code, debugData.toString(StandardCharsets.UTF_8))
                                        .ifPresent(Http2AbuseGuard.this::onRefused);
                            }
                        });
    }

    /// The text is not logged, because it may quote a header.
    private static Optional<RefusalCause> causeOf(long errorCode, String text) {
        if (errorCode == Http2Error.NO_ERROR.code()
                || errorCode == Http2Error.INTERNAL_ERROR.code()) {
            return Optional.empty();
        }
        var words = text.toLowerCase(Locale.ROOT);
        if (words.contains("too_many_pings")) {
            return Optional.of(RefusalCause.PING_FLOOD);
        }
        if (words.contains("too_many_rststreams") || words.contains("rst frames")) {
            return Optional.of(RefusalCause.RESET_FLOOD);
        }
        if (words.contains("header size exceeded")
                || words.contains("small consecutive continuations")) {
            return Optional.of(RefusalCause.HEADER_FLOOD);
        }
        return Optional.of(
                errorCode == Http2Error.ENHANCE_YOUR_CALM.code()
                        ? RefusalCause.FRAME_FLOOD
                        : RefusalCause.PROTOCOL_ERROR);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        var bytes = (ByteBuf) message;
        if (!isRefused) {
            inspect(bytes);
        }
        if (isRefused) {
            bytes.release();
        } else {
            ctx.fireChannelRead(bytes);
        }
    }

    private void inspect(ByteBuf bytes) {
        long completedBefore = frames.completedUnits();
        long overheadBefore = frames.overheadFrames();
        frames.scan(bytes);
        if (frames.completedUnits() > completedBefore) {
            trickle.onComplete();
        } else if (trickle.onPiece(bytes.readableBytes())) {
            refuse(RefusalCause.SLOW_REQUEST);
        }
        if (frames.overheadFrames() > overheadBefore) {
            long nowNs = System.nanoTime();
            if (nowNs - windowStartNs > OVERHEAD_WINDOW_NS) {
                windowStartNs = nowNs;
                overheadBeforeWindow = overheadBefore;
            }
            if (frames.overheadFrames() - overheadBeforeWindow > MAX_OVERHEAD_FRAMES) {
                refuse(RefusalCause.FRAME_FLOOD);
            }
        }
    }

    /// Returns the id of the client's newest stream.
    int lastStreamId() {
        return http2.connection().remote().lastStreamCreated();
    }

    /// Ends a stream whose message arrives too slowly. The connection's other streams may finish,
    /// because behind a proxy they can belong to other clients.
    void refuseSlowStream(int streamId) {
        var ctx = channel.pipeline().context(http2);
        if (ctx == null || http2.connection().numActiveStreams() <= 1) {
            refuse(RefusalCause.SLOW_REQUEST);
            return;
        }
        refusals.record(RefusalCause.SLOW_REQUEST, ClientAddress.of(channel));
        var error =
                Http2Exception.streamError(
                        streamId, Http2Error.CANCEL, "the message arrives too slowly");
        // gRPC is in the middle of reading this stream. It turns the close into a graceful GOAWAY.
        channel.eventLoop()
                .execute(
                        () -> {
                            http2.onError(ctx, false, error);
                            var _ = channel.close();
                        });
    }

    /// Sends a GOAWAY that names the cause, and closes the connection.
    private void refuse(RefusalCause cause) {
        var ctx = channel.pipeline().context(http2);
        if (onRefused(cause) && ctx != null) {
            var _ =
                    http2.goAway(
                            ctx,
                            http2.connection().remote().lastStreamCreated(),
                            Http2Error.ENHANCE_YOUR_CALM.code(),
                            ByteBufUtil.writeAscii(ctx.alloc(), cause.label()),
                            ctx.newPromise());
            ctx.flush();
        }
    }

    /// Returns false if the connection has been refused before.
    private boolean onRefused(RefusalCause cause) {
        if (isRefused) {
            return false;
        }
        isRefused = true;
        refusals.record(cause, ClientAddress.of(channel));
        // Bypasses the pipeline, because the HTTP/2 handler's close waits for open streams.
        Runnable close = () -> channel.unsafe().close(channel.voidPromise());
        var _ = channel.eventLoop().schedule(close, CLOSE_DELAY_MS, TimeUnit.MILLISECONDS);
        return true;
    }
}
