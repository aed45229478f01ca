// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.admission.ConnectionAdmission;
import dev.weir.broker.security.authn.AuthenticationService;
import dev.weir.broker.tls.TlsAcceptor;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLSession;

/// Serves HTTP over the same TLS handlers as the client listener. The JDK's HTTPS server is not
/// used, because it lets one address take all of its connections, which would make health probes
/// fail.
///
/// It has its own event loop, so that it also answers while the node's loops are stalled.
/// Thread-safe.
public final class HttpsListener implements HttpListener {
    private static final long FIRST_REQUEST_TIMEOUT_S = 30;
    private static final long CLOSE_TIMEOUT_MS = 2_000;

    private final TlsAcceptor tls;
    private final HttpHandler handler;
    private final EventLoopGroup loop;
    private final ConnectionAdmission admission;
    private final Set<Thread> servingThreads = ConcurrentHashMap.newKeySet();

    /// See [HttpListener.Factory#open]. The listener closes `tls`.
    public HttpsListener(
            InetSocketAddress address,
            HttpHandler handler,
            AuthenticationService authentication,
            TlsAcceptor tls) {
        this.admission =
                ConnectionAdmission.ofHttp(MAX_CONNECTIONS, authentication, tls.refusals());
        this.tls = tls;
        this.handler = handler;
        var threads = new DefaultThreadFactory("weir-https", true);
        loop = new MultiThreadIoEventLoopGroup(1, threads, NioIoHandler.newFactory());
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
    }

    private void accept(SocketChannel connection) {
        connection.pipeline().addLast(new FirstRequest(connection));
        tls.accept(connection, () -> admission.register(connection));
    }

    /// Bypasses the pipeline, whose handlers may wait for the peer.
    private static void closeSocket(Channel connection) {
        connection.unsafe().close(connection.voidPromise());
    }

    private void serve(BrowserConnection connection, SSLSession session) throws IOException {
        servingThreads.add(Thread.currentThread());
        try {
            BrowserExchange.serveAll(connection, session, handler);
        } finally {
            servingThreads.remove(Thread.currentThread());
        }
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(CLOSE_TIMEOUT_MS);
        servingThreads.forEach(Thread::interrupt);
        tls.close();
    }

    /// Starts HTTP, and with it a thread, when the first decrypted bytes arrive.
    private final class FirstRequest extends ChannelInboundHandlerAdapter {
        private final Future<?> timeout;

        FirstRequest(Channel connection) {
            timeout =
                    connection
                            .eventLoop()
                            .schedule(
                                    () -> closeSocket(connection),
                                    tls.handshakeTimeoutMs()
                                            + TimeUnit.SECONDS.toMillis(FIRST_REQUEST_TIMEOUT_S),
                                    TimeUnit.MILLISECONDS);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object bytes) {
            admission.onFirstBytes(ctx.channel());
            var session = Objects.requireNonNull(TlsAcceptor.sessionOf(ctx.channel()));
            var http =
                    new BrowserConnection(
                            ctx.channel(), tls.refusals(), started -> serve(started, session));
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
