// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The Netty event loops that serve all of the process's connections, to clients and to other
/// nodes. Because they are shared, data that arrives on one connection and leaves on another often
/// stays on one thread.
///
/// Thread-safe. Call [#close] only after closing every server and channel that uses them.
public final class EventLoops implements AutoCloseable {

    private static final boolean EPOLL = Epoll.isAvailable();

    private final EventLoopGroup acceptor;
    private final EventLoopGroup workers;
    private final ZeroCopyAllocator buffers = new ZeroCopyAllocator();

    private EventLoops(EventLoopGroup acceptor, EventLoopGroup workers) {
        this.acceptor = acceptor;
        this.workers = workers;
    }

    /// Starts the event loops.
    ///
    /// @param threads the number of worker threads, at least 1
    public static EventLoops start(int threads) {
        var handlers = EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        return new EventLoops(
                loops("weir-accept", 1, handlers), loops("weir-io", threads, handlers));
    }

    /// Returns the loop that accepts connections. It also serves the few connections whose work
    /// never waits for a disk.
    public EventLoopGroup acceptor() {
        return acceptor;
    }

    /// Returns the loops that serve connections.
    public EventLoopGroup workers() {
        return workers;
    }

    /// Returns the individual loops of [#workers].
    public List<EventExecutor> workerLoops() {
        var executors = new ArrayList<EventExecutor>();
        workers.forEach(executors::add);
        return List.copyOf(executors);
    }

    /// Returns the buffer allocator for connections.
    public ZeroCopyAllocator buffers() {
        return buffers;
    }

    /// Returns the channel class for listening sockets.
    public Class<? extends ServerChannel> serverChannelType() {
        return EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    /// Returns the channel class for outgoing connections.
    public Class<? extends Channel> channelType() {
        return EPOLL ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /// Returns whether the epoll transport, with its Linux-specific socket options, is in use.
    static boolean isEpoll() {
        return EPOLL;
    }

    @Override
    public void close() {
        shutDown(workers);
        shutDown(acceptor);
    }

    private static void shutDown(EventLoopGroup loops) {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2_000);
    }

    private static EventLoopGroup loops(String name, int threads, IoHandlerFactory handlers) {
        var loops =
                new MultiThreadIoEventLoopGroup(
                        threads, new DefaultThreadFactory(name, true), handlers);
        preventIdleWakeUps(loops);
        return loops;
    }

    /// Schedules a distant task on each loop, because a loop without one wakes up every second.
    public static void preventIdleWakeUps(EventLoopGroup loops) {
        for (var loop : loops) {
            var _ = loop.scheduleWithFixedDelay(() -> {}, 1, 1, TimeUnit.DAYS);
        }
    }
}
