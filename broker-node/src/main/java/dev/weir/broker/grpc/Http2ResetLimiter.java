// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.ClientAddress;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;

import java.util.concurrent.TimeUnit;

/// Limits the stream resets, by either side, on a client's HTTP/2 connection (CVE-2023-44487,
/// CVE-2025-8671).
///
/// A proxy forwards the resets of one client over a connection that also carries the calls of
/// others. The node therefore stops new work on the connection, and lets open calls finish:
///
/// 1. At half of [#MAX_RESETS] in one window, a graceful GOAWAY asks for a new connection.
/// 2. At [#MAX_RESETS], new streams are refused before they reach a handler.
/// 3. At [#closeLimit], which counts those refusals too, gRPC closes the connection.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class Http2ResetLimiter extends Http2FrameListenerDecorator {

    static final int WINDOW_S = 30;

    /// A client resets every call that is rejected while it is still sending, so this is several
    /// times the default number of concurrent calls.
    private static final int MAX_RESETS = 1_000;

    private final Channel channel;
    private final Http2ConnectionHandler http2;
    private final ConnectionRefusals refusals;
    private long windowStartNs = System.nanoTime();
    private int resets;

    /// The highest stream id so far. Further headers of a stream up to this id are trailers.
    private int lastStreamId;

    private Http2ResetLimiter(
            Channel channel, Http2ConnectionHandler http2, ConnectionRefusals refusals) {
        super(http2.decoder().frameListener());
        this.channel = channel;
        this.http2 = http2;
        this.refusals = refusals;
    }

    /// Returns the resets in one window that close a connection. It allows for the frames that
    /// cross the GOAWAY, and for a reset of every open call.
    static int closeLimit(int maxCalls) {
        return 10 * MAX_RESETS + maxCalls;
    }

    /// Starts limiting a connection. Call it after adding the frame listeners that serve requests.
    static void install(
            Channel channel, Http2ConnectionHandler http2, ConnectionRefusals refusals) {
        var limiter = new Http2ResetLimiter(channel, http2, refusals);
        http2.decoder().frameListener(limiter);
        http2.connection()
                .addListener(
                        new Http2ConnectionAdapter() {
                            @Override
                            public void onStreamClosed(Http2Stream stream) {
                                if (stream.isResetSent()) {
                                    limiter.onReset();
                                }
                            }
                        });
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long errorCode)
            throws Http2Exception {
        onReset();
        super.onRstStreamRead(ctx, streamId, errorCode);
    }

    /// Netty's decoder calls only this overload.
    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean isExclusive,
            int padding,
            boolean isLast)
            throws Http2Exception {
        boolean isNew = streamId > lastStreamId;
        lastStreamId = Math.max(lastStreamId, streamId);
        if (isNew && resets == MAX_RESETS) {
            var _ =
                    http2.encoder()
                            .writeRstStream(
                                    ctx,
                                    streamId,
                                    Http2Error.REFUSED_STREAM.code(),
                                    ctx.newPromise());
        } else {
            super.onHeadersRead(
                    ctx, streamId, headers, dependency, weight, isExclusive, padding, isLast);
        }
    }

    private void onReset() {
        if (resets == MAX_RESETS) {
            return;
        }
        long nowNs = System.nanoTime();
        if (resets < MAX_RESETS / 2 && nowNs - windowStartNs > TimeUnit.SECONDS.toNanos(WINDOW_S)) {
            windowStartNs = nowNs;
            resets = 0;
        }
        resets++;
        if (resets == MAX_RESETS / 2) {
            // gRPC turns the close into a GOAWAY. Netty may be in the middle of a write now.
            channel.eventLoop()
                    .execute(
                            () -> {
                                var _ = channel.close();
                            });
        } else if (resets == MAX_RESETS) {
            refusals.record(RefusalCause.RESET_FLOOD, ClientAddress.of(channel));
        }
    }
}
