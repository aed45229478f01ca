// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.foundation.limits.connection.ConnectionAdmission;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;
import dev.weir.broker.http.HttpConnection;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import javax.net.ssl.SSLSession;

/// The HTTP server for the console port or the metrics port, with the same TLS handlers and limits
/// on connections as the client listener. It runs each request on a virtual thread. The JDK's
/// server is not used, because it lets one address take all of its connections.
///
/// Each listener has its own event loop, so that it also answers while the node's loops are
/// stalled. Thread-safe.
public final class HttpListener implements AutoCloseable {

    /// The maximum number of admitted connections.
    public static final int MAX_CONNECTIONS = 1_024;

    /// The error for a request whose connection is not admitted.
    public static final String TOO_MANY_CONNECTIONS =
            "the node has too many connections; retry later";

    private static final long FIRST_REQUEST_TIMEOUT_S = 30;
    private static final long CLOSE_TIMEOUT_MS = 2_000;

    private final @Nullable TlsAcceptor tls;
    private final ConnectionRefusals refusals;
    private final HttpHandler handler;
    private final EventLoopGroup loop;
    private final ChannelGroup sockets;
    private final ConnectionAdmission admission;
    private final Set<Thread> servingThreads = ConcurrentHashMap.newKeySet();

    /// Opens a listener.
    @FunctionalInterface
    public interface Factory {

        /// Binds the address and starts serving.
        ///
        /// @throws UncheckedIOException if the address cannot be bound
        HttpListener open(InetSocketAddress address, HttpHandler handler);
    }

    /// See [Factory#open].
    ///
    /// @param tls null for plain HTTP; the listener closes it
    public HttpListener(
            InetSocketAddress address,
            HttpHandler handler,
            AuthenticationService authentication,
            ConnectionRefusals refusals,
            @Nullable TlsAcceptor tls) {
        this.admission = ConnectionAdmission.ofHttp(MAX_CONNECTIONS, authentication, refusals);
        this.tls = tls;
        this.refusals = refusals;
        this.handler = handler;
        var threads = new DefaultThreadFactory("weir-http", true);
        loop = new MultiThreadIoEventLoopGroup(1, threads, NioIoHandler.newFactory());
        EventLoops.preventIdleWakeUps(loop);
        sockets = new DefaultChannelGroup(loop.next());
        var bound =
                new ServerBootstrap()
                        .group(loop)
                        .channel(NioServerSocketChannel.class)
                        .childHandler(
                                new ChannelInitializer<SocketChannel>() {
                                    @Override
                                    protected void initChannel(SocketChannel connection) {
                                        accept(connection);
                                    }
                                })
                        .bind(address)
                        .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            close();
            throw new UncheckedIOException(
                    bound.cause() instanceof IOException cause
                            ? cause
                            : new IOException("Unresolved address", bound.cause()));
        }
        sockets.add(bound.channel());
    }

    /// Counts the connection of a request for the client that has authenticated with it. Until
    /// then, a connection is closed after each response.
    ///
    /// @return false if the request must be refused, because the listener has too many connections
    public static boolean admit(HttpExchange exchange, Principal client) {
        return ((BrowserExchange) exchange).admit(client);
    }

    /// Returns the TLS session of a request, or null if it is plain HTTP.
    public static @Nullable SSLSession sessionOf(HttpExchange exchange) {
        return ((BrowserExchange) exchange).session();
    }

    /// Returns whether the connection of a request is open. The result is the same object for all
    /// requests of a connection.
    public static BooleanSupplier isOpen(HttpExchange exchange) {
        return ((BrowserExchange) exchange).isOpen();
    }

    private void accept(SocketChannel connection) {
        sockets.add(connection);
        connection.pipeline().addLast(new FirstRequest(connection));
        if (tls == null) {
            admission.register(connection);
        } else {
            tls.accept(connection, () -> admission.register(connection));
        }
    }

    /// Bypasses the pipeline, whose handlers may wait for the peer.
    private static void closeSocket(Channel connection) {
        connection.unsafe().close(connection.voidPromise());
    }

    private void startServing(HttpConnection connection) {
        var _ = BrowserConnection.start(connection, this::serve);
    }

    private boolean serve(BrowserConnection connection) throws IOException {
        servingThreads.add(Thread.currentThread());
        try {
            boolean isReusable;
            do {
                isReusable = BrowserExchange.serve(connection, connection.nextRequest(), handler);
            } while (isReusable);
            return false;
        } finally {
            servingThreads.remove(Thread.currentThread());
        }
    }

    /// Closes the port and its connections, and interrupts the requests in progress.
    @Override
    public synchronized void close() {
        if (loop.isShuttingDown()) {
            return;
        }
        // Netty leaves a loop's sockets open if the shutdown begins while the loop runs a task.
        loop.execute(() -> List.copyOf(sockets).forEach(HttpListener::closeSocket));
        loop.shutdownGracefully(0, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(CLOSE_TIMEOUT_MS);
        servingThreads.forEach(Thread::interrupt);
        if (tls != null) {
            tls.close();
        }
    }

    /// Starts HTTP, and with it a thread, when the first (decrypted) bytes arrive.
    private final class FirstRequest extends ChannelInboundHandlerAdapter {
        private final Future<?> timeout;

        FirstRequest(Channel connection) {
            timeout =
                    connection
                            .eventLoop()
                            .schedule(
                                    () -> closeSocket(connection),
                                    (tls == null ? 0 : tls.handshakeTimeoutMs())
                                            + TimeUnit.SECONDS.toMillis(FIRST_REQUEST_TIMEOUT_S),
                                    TimeUnit.MILLISECONDS);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object bytes) {
            admission.onFirstBytes(ctx.channel());
            var http =
                    new HttpConnection(
                            ctx.channel(), refusals, null, HttpListener.this::startServing);
            ctx.pipeline().addAfter(ctx.name(), null, http);
            ctx.fireChannelRead(bytes);
            ctx.pipeline().remove(this);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            closeSocket(ctx.channel());
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            timeout.cancel(false);
        }
    }
}
