// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Provides blocking reads and writes on the server side of an HTTP/1 connection, such as a
/// browser's connection to the web console. The connection comes from an [HttpListener] or from the
/// port that also serves Kafka and gRPC clients.
///
/// Netty decodes and encodes the messages on its event loop. One virtual thread per connection
/// serves the requests in order by calling this class. For backpressure, the socket is read only
/// while that thread waits for input.
final class BrowserConnection extends ChannelDuplexHandler {
    private static final Logger LOG = LoggerFactory.getLogger(BrowserConnection.class);

    /// The time for waiting for a request and receiving it.
    private static final long REQUEST_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long WRITE_TIMEOUT_S = 60;
    private static final int MAX_LINE_BYTES = 16 << 10;
    private static final int MAX_HEADER_BYTES = 32 << 10;
    private static final int MAX_PART_BYTES = 16 << 10;

    /// One socket read yields more only if it holds a flood of pipelined requests or tiny chunks.
    private static final int MAX_UNREAD_PARTS = 256;

    private final Channel channel;
    private final BooleanSupplier isOpen;
    private final ConnectionRefusals refusals;
    private final Session session;
    private final BlockingQueue<Part> input = new LinkedBlockingQueue<>();
    private volatile @Nullable ChannelHandlerContext context;
    private volatile boolean hasPartialRequest;

    /// Used only by the serving thread.
    private long deadlineNs;

    /// The work of the serving thread. The connection is closed when it returns.
    interface Session {
        void serve(BrowserConnection connection) throws IOException;
    }

    /// A piece of the input.
    sealed interface Part {}

    private record Head(HttpRequest request) implements Part {}

    /// A piece of a request's body. Every request ends with one, which may be empty.
    record Body(ByteBuffer bytes, boolean isLast) implements Part {}

    private record End() implements Part {}

    BrowserConnection(Channel channel, ConnectionRefusals refusals, Session session) {
        this.channel = channel;
        this.isOpen = channel::isOpen;
        this.refusals = refusals;
        this.session = session;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        channel.config().setAutoRead(false);
        var arrivals =
                new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext arrival, Object bytes) {
                        hasPartialRequest = true;
                        arrival.fireChannelRead(bytes);
                    }
                };
        ctx.pipeline()
                .addBefore(ctx.name(), null, arrivals)
                .addBefore(
                        ctx.name(),
                        null,
                        new HttpServerCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, MAX_PART_BYTES));
        channel.closeFuture().addListener(_ -> input.add(new End()));
        // Starts after the bytes that have already arrived have passed through the codec.
        ctx.executor().execute(() -> Thread.ofVirtual().name("weir-browser").start(this::run));
    }

    private void run() {
        try {
            session.serve(this);
        } catch (IOException _) {
            // The browser has disconnected or timed out.
        } catch (RuntimeException e) {
            LOG.warn("Failed to handle an HTTP request", e);
        } finally {
            close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        try {
            if (input.size() > MAX_UNREAD_PARTS) {
                close();
            } else if (message instanceof HttpRequest request) {
                input.add(new Head(request));
            } else if (message instanceof HttpContent content
                    && content.decoderResult().isSuccess()) {
                boolean isLast = content instanceof LastHttpContent;
                hasPartialRequest = !isLast;
                input.add(
                        new Body(ByteBuffer.wrap(ByteBufUtil.getBytes(content.content())), isLast));
            } else {
                close();
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    /// Drops the commands of gRPC's server, which still regards the connection as its own.
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        promise.trySuccess();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        close();
    }

    BooleanSupplier isOpen() {
        return isOpen;
    }

    ConnectionSlot slot() {
        return ConnectionSlot.of(channel);
    }

    InetSocketAddress remoteAddress() {
        return (InetSocketAddress) channel.remoteAddress();
    }

    InetSocketAddress localAddress() {
        return (InetSocketAddress) channel.localAddress();
    }

    /// Waits for the next request. The body of the previous one must have been read.
    ///
    /// @throws IOException if the connection has ended, or has carried a gRPC call, which is
    ///   [rejected][GrpcOverHttp1]
    HttpRequest nextRequest() throws IOException {
        deadlineNs = System.nanoTime() + REQUEST_TIMEOUT_NS;
        if (take() instanceof Head(var request)) {
            if (!GrpcOverHttp1.matches(request)) {
                return request;
            }
            rejectGrpc();
        }
        throw new ClosedChannelException();
    }

    /// Responds to a gRPC call that has arrived over HTTP/1.1, and discards its body.
    private void rejectGrpc() throws IOException {
        send(GrpcOverHttp1.rejection());
        while (!nextBody().isLast()) {
            // Closing with unread data may lose the response. The request's deadline applies.
        }
    }

    /// Waits for the next piece of the current request's body.
    Body nextBody() throws IOException {
        if (take() instanceof Body body) {
            return body;
        }
        throw new ClosedChannelException();
    }

    private Part take() throws IOException {
        if (input.isEmpty()) {
            channel.read();
        }
        try {
            var part = input.poll(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (part == null && hasPartialRequest && channel.isOpen()) {
                refusals.record(RefusalCause.SLOW_REQUEST, channel.remoteAddress());
            }
            if (part != null && !(part instanceof End)) {
                return part;
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        close();
        throw new ClosedChannelException();
    }

    /// Sends a message, and waits until the socket has taken it. An interrupt closes the
    /// connection.
    void send(HttpObject message) throws IOException {
        try {
            var written = Objects.requireNonNull(context).writeAndFlush(message);
            if (written.await(WRITE_TIMEOUT_S, TimeUnit.SECONDS) && written.isSuccess()) {
                return;
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        close();
        throw new ClosedChannelException();
    }

    /// Sends an error as the last response of the connection.
    void reject(int status, String message) throws IOException {
        var body = Unpooled.copiedBuffer(message + "\n", StandardCharsets.UTF_8);
        var response =
                new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), body);
        response.headers().set(HttpHeaderNames.CONTENT_TYPE, "text/plain");
        HttpUtil.setContentLength(response, body.readableBytes());
        HttpUtil.setKeepAlive(response, false);
        send(response);
    }

    private void close() {
        if (channel.isOpen()) {
            var _ = channel.close();
        }
    }
}
