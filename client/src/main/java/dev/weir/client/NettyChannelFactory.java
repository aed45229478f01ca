// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.net.LargeHttp2Frames;
import dev.weir.client.net.NodeAddress;

import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Plaintext HTTP/2 connections, all on one event loop of their own; native epoll where it loads.
///
/// Callbacks run on the event loop itself. Those of the client only enqueue; a producer has an
/// event loop to itself.
final class NettyChannelFactory implements AutoCloseable {

    /// The largest batch of any topic, and the message around it.
    static final int MAX_MESSAGE_BYTES = 33 * 1024 * 1024;

    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 * 1024 * 1024;
    private static final long KEEP_ALIVE_TIMEOUT_MS = 2_000;

    /// How long sent bytes may go unacknowledged by the other host's kernel, which takes them even
    /// while its process is busy.
    private static final int TCP_USER_TIMEOUT_MS = 750;

    /// The kernel's own probes of a silent connection, for a reader that is not polled: one that is
    /// asks by itself ([IdleNodeProber]).
    private static final int TCP_KEEPALIVE_SECONDS = 1;

    private final ConnectionConfig config;
    private final EventLoopGroup eventLoop;
    private final Class<? extends Channel> channelType;

    /// @param threadName of the event loop
    NettyChannelFactory(ConnectionConfig config, String threadName) {
        this.config = config;
        boolean isEpoll = Epoll.isAvailable();
        IoHandlerFactory handlers =
                isEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        eventLoop =
                new MultiThreadIoEventLoopGroup(
                        1, new DefaultThreadFactory(threadName, true), handlers);
        channelType = isEpoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /// The event loop, to work on.
    ScheduledExecutorService executor() {
        return eventLoop.next();
    }

    ManagedChannel open(String address) {
        var builder =
                NodeAddress.parse(address)
                        .channelBuilder(LargeHttp2Frames.wrap(InsecureChannelCredentials.create()))
                        .eventLoopGroup(eventLoop)
                        .channelType(channelType)
                        .directExecutor()
                        .disableRetry()
                        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                        .keepAliveTime(config.keepAlive().toMillis(), TimeUnit.MILLISECONDS)
                        .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .withOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                LargeHttp2Frames.receiveAllocator())
                        .withOption(
                                ChannelOption.WRITE_BUFFER_WATER_MARK,
                                LargeHttp2Frames.writeWaterMark())
                        .withOption(
                                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                                Math.toIntExact(config.connectTimeout().toMillis()));
        if (channelType == EpollSocketChannel.class) {
            builder.withOption(EpollChannelOption.TCP_USER_TIMEOUT, TCP_USER_TIMEOUT_MS)
                    .withOption(EpollChannelOption.TCP_KEEPIDLE, TCP_KEEPALIVE_SECONDS)
                    .withOption(EpollChannelOption.TCP_KEEPINTVL, TCP_KEEPALIVE_SECONDS)
                    .withOption(EpollChannelOption.TCP_KEEPCNT, 1);
        }
        return builder.build();
    }

    @Override
    public void close() {
        // Daemon thread: nothing waits for its end.
        var unused = eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
