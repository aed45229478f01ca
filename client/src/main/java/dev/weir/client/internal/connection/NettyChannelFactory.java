// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.net.LargeHttp2Frames;
import dev.weir.client.net.NodeAddress;
import dev.weir.client.net.ReloadingChannelCredentials;
import dev.weir.client.net.UnreachableHostDetector;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Creates gRPC channels that share one Netty event loop thread. Uses native epoll if it is
/// available.
///
/// gRPC callbacks run directly on the event loop. Those of the shared client connections only
/// enqueue events; each producer has its own event loop.
///
/// The client depends only on the epoll library for x86-64. To use epoll on arm64, an application
/// adds `io.netty:netty-transport-native-epoll` with the classifier `linux-aarch_64`.
public final class NettyChannelFactory implements AutoCloseable {

    /// The inbound message limit: the largest batch that any topic allows, plus the enclosing
    /// message.
    public static final int MAX_MESSAGE_BYTES = 33 * 1024 * 1024;

    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 * 1024 * 1024;
    private static final long KEEP_ALIVE_TIMEOUT_MS = 2_000;

    private final ConnectionConfig config;
    private final ChannelCredentials security;
    private final EventLoopGroup eventLoop;
    private final Class<? extends Channel> channelType;

    /// @param security the result of [#securityOf]
    /// @param threadName the name of the event loop thread
    public NettyChannelFactory(
            ConnectionConfig config, ChannelCredentials security, String threadName) {
        this.security = security;
        this.config = config;
        boolean isEpoll = Epoll.isAvailable();
        IoHandlerFactory handlers =
                isEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        eventLoop =
                new MultiThreadIoEventLoopGroup(
                        1, new DefaultThreadFactory(threadName, true), handlers);
        channelType = isEpoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /// Returns the transport security that all factories of a client share.
    ///
    /// @throws dev.weir.client.tls.TlsException if the certificates cannot be read
    public static ChannelCredentials securityOf(ConnectionConfig config) {
        return config.tls().isEmpty()
                ? InsecureChannelCredentials.create()
                : ReloadingChannelCredentials.create(config.tls().get().directory());
    }

    /// Returns the event loop as an executor.
    public ScheduledExecutorService executor() {
        return eventLoop.next();
    }

    public ManagedChannel open(String address) {
        var builder =
                NodeAddress.parse(address)
                        .channelBuilder(LargeHttp2Frames.wrap(security))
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
            UnreachableHostDetector.install(builder);
        }
        return builder.build();
    }

    @Override
    public void close() {
        // The event loop is a daemon thread, so there is no need to wait for it.
        var unused = eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
