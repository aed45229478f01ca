// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.security.ClientAddress;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Frees the memory of the gRPC calls whose client has stopped in the middle of a request, or has
/// stopped reading responses. Behind a proxy, the connection of such a client stays open, because
/// the proxy answers the node's pings.
///
/// A call is reset after `stream.idle.ms` without progress, and at most a quarter later. An error
/// status would not do, because it would wait behind the unread responses. A call with nothing to
/// transfer is never reset.
///
/// One monitor checks all calls of a client connection. It measures time by counting its checks, so
/// a pause of the node is not held against the client. Not thread-safe: its state is confined to
/// the connection's event loop.
final class StalledCallMonitor extends Http2FrameListenerDecorator {

    private static final Logger LOG = LoggerFactory.getLogger(StalledCallMonitor.class);

    private static final int CHECKS_PER_TIMEOUT = 4;

    private final Channel channel;
    private final GrpcHttp2ConnectionHandler http2;
    private final Http2Connection.PropertyKey progressKey;

    /// One direction of a call.
    private static final class Transfer {
        private long checkedPosition;
        private int waitingChecks;

        /// Records a check, and returns whether the transfer has waited at one position for too
        /// long.
        boolean checkStalled(boolean isWaiting, long position) {
            int earlierChecks = position == checkedPosition ? waitingChecks : 0;
            waitingChecks = isWaiting ? earlierChecks + 1 : 0;
            checkedPosition = position;
            return waitingChecks > CHECKS_PER_TIMEOUT;
        }
    }

    /// Created at a call's first check, so most short calls have none.
    private static final class Progress {
        final Transfer requests = new Transfer();
        final Transfer responses = new Transfer();

        /// The sum of the client's window updates. Less the remaining window, it grows with each
        /// byte that is sent.
        long grantedBytes;
    }

    private StalledCallMonitor(Channel channel, GrpcHttp2ConnectionHandler http2) {
        super(http2.decoder().frameListener());
        this.channel = channel;
        this.http2 = http2;
        this.progressKey = http2.connection().newKey();
    }

    /// Monitors a connection until it closes.
    static void install(Channel channel, GrpcHttp2ConnectionHandler http2, long timeoutMs) {
        var monitor = new StalledCallMonitor(channel, http2);
        http2.decoder().frameListener(monitor);
        long intervalMs = Math.ceilDiv(timeoutMs, CHECKS_PER_TIMEOUT);
        var checks =
                channel.eventLoop()
                        .scheduleWithFixedDelay(
                                monitor::check, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(_ -> checks.cancel(false));
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int incrementBytes)
            throws Http2Exception {
        var stream = http2.connection().stream(streamId);
        var progress = stream == null ? null : stream.<Progress>getProperty(progressKey);
        if (progress != null) {
            progress.grantedBytes += incrementBytes;
        }
        super.onWindowUpdateRead(ctx, streamId, incrementBytes);
    }

    private void check() {
        var ctx = channel.pipeline().context(http2);
        var stalled = activeStreams().stream().filter(this::checkStalled).toList();
        if (ctx == null || stalled.isEmpty()) {
            return;
        }
        LOG.atWarn()
                .addKeyValue("client", ClientAddress.of(channel))
                .addKeyValue("calls", stalled.size())
                .log(
                        "Resetting gRPC calls whose client has not completed a request or read its"
                                + " responses for stream.idle.ms");
        for (var stream : stalled) {
            http2.onError(
                    ctx,
                    false,
                    Http2Exception.streamError(
                            stream.id(), Http2Error.CANCEL, "the call makes no progress"));
        }
    }

    private List<Http2Stream> activeStreams() {
        var streams = new ArrayList<Http2Stream>();
        try {
            http2.connection().forEachActiveStream(streams::add);
        } catch (Http2Exception e) {
            throw new IllegalStateException("cannot list the streams of a connection", e);
        }
        return streams;
    }

    /// Records a check of a call, and returns whether either direction is stalled.
    private boolean checkStalled(Http2Stream stream) {
        var buffer = PartialRequestLimiter.bufferOf(channel, stream.id());
        if (buffer == null || stream.isResetSent()) {
            return false;
        }
        Progress progress = stream.getProperty(progressKey);
        if (progress == null) {
            progress = new Progress();
            stream.setProperty(progressKey, progress);
        }
        var flow = http2.encoder().flowController();
        return progress.requests.checkStalled(buffer.isWaitingForClient(), buffer.receivedBytes())
                || progress.responses.checkStalled(
                        flow.hasFlowControlled(stream) && !buffer.allowsUnreadResponses(),
                        progress.grantedBytes - flow.windowSize(stream));
    }
}
