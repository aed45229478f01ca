// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/// Closes an outgoing connection if the kernel of the remote host no longer responds. The
/// connection stays open if the peer is only slow to read.
///
/// Linux has `TCP_USER_TIMEOUT` for this purpose, but it also expires while the peer's receive
/// buffer is full (tcp(7)). A short value therefore disconnects a node during a long garbage
/// collection, and the reconnection adds to that node's load. Instead, this handler reads
/// `TCP_INFO` while data is outstanding, and counts only the retransmissions and window probes that
/// get no response. On a local network, it detects a failure after about 1.2 s. On an idle
/// connection, TCP keepalive detects a failure within 2 s.
///
/// The kernel doubles the interval between window probes, so a host that fails after its buffer has
/// been full for a while is detected later. Callers still need their own deadlines.
///
/// Each connection has one instance, which only its event loop uses.
public final class UnreachableHostDetector extends ChannelOutboundHandlerAdapter {

    /// One attempt is not enough: a packet can be lost, and Linux responds to at most one window
    /// probe in 500 ms.
    private static final int MIN_FAILED_ATTEMPTS = 2;

    private static final long CHECK_INTERVAL_MS = 500;

    /// The check interval while the kernel retries, and so the time for a response to the last
    /// attempt.
    private static final long RETRY_CHECK_INTERVAL_MS = 200;

    private static final int KEEPALIVE_SECONDS = 1;

    private final EpollSocketChannel channel;
    private boolean isCheckScheduled;
    private boolean hasFlushedSinceCheck;
    private boolean wasUnresponsive;

    private UnreachableHostDetector(EpollSocketChannel channel) {
        this.channel = channel;
    }

    /// Adds a detector to each connection of a gRPC channel, whose event loops must use epoll. It
    /// replaces the builder's channel type, which must not be set afterwards. Calls on a connection
    /// that it closes fail with `UNAVAILABLE`.
    public static void install(NettyChannelBuilder builder) {
        builder.channelFactory(UnreachableHostDetector::newChannel, InetSocketAddress.class)
                // gRPC would set it to the timeout of its own keepalive.
                .withOption(EpollChannelOption.TCP_USER_TIMEOUT, 0)
                // The interval of gRPC's own keepalive cannot be below 10 s.
                .withOption(ChannelOption.SO_KEEPALIVE, true)
                .withOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS)
                .withOption(EpollChannelOption.TCP_KEEPINTVL, KEEPALIVE_SECONDS)
                .withOption(EpollChannelOption.TCP_KEEPCNT, 1);
    }

    private static Channel newChannel() {
        var channel = new EpollSocketChannel();
        channel.pipeline().addFirst(new UnreachableHostDetector(channel));
        return channel;
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        if (isCheckScheduled) {
            hasFlushedSinceCheck = true;
        } else {
            scheduleCheck(ctx, CHECK_INTERVAL_MS);
        }
        ctx.flush();
    }

    private void scheduleCheck(ChannelHandlerContext ctx, long delayMs) {
        isCheckScheduled = true;
        hasFlushedSinceCheck = false;
        var unused = ctx.executor().schedule(() -> check(ctx), delayMs, TimeUnit.MILLISECONDS);
    }

    private void check(ChannelHandlerContext ctx) {
        isCheckScheduled = false;
        if (!channel.isActive()) {
            return;
        }
        var tcp = channel.tcpInfo();
        int failedAttempts = Math.max(tcp.retransmits(), tcp.probes());
        boolean isUnresponsive =
                failedAttempts >= MIN_FAILED_ATTEMPTS && tcp.lastAckRecv() >= CHECK_INTERVAL_MS;
        // TCP_INFO does not show unsent data. Until the first window probe, which raises the
        // backoff, the only sign of it is a recent transmission.
        boolean mayHaveUnsentData =
                hasFlushedSinceCheck || tcp.backoff() > 0 || tcp.lastDataSent() < CHECK_INTERVAL_MS;
        if (isUnresponsive && wasUnresponsive) {
            abort(ctx, tcp.lastAckRecv());
        } else if (failedAttempts > 0) {
            scheduleCheck(ctx, RETRY_CHECK_INTERVAL_MS);
        } else if (tcp.unacked() > 0 || mayHaveUnsentData) {
            scheduleCheck(ctx, CHECK_INTERVAL_MS);
        }
        wasUnresponsive = isUnresponsive;
    }

    private void abort(ChannelHandlerContext ctx, long silentMs) {
        // Discard the outstanding data, which the kernel would deliver if the host came back.
        channel.config().setSoLinger(0);
        ctx.fireExceptionCaught(
                new IOException(
                        "Connection timed out: %s has acknowledged nothing for %d ms"
                                .formatted(channel.remoteAddress(), silentMs)));
        var unused = ctx.close();
    }
}
