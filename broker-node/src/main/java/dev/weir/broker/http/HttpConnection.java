// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;
import dev.weir.common.limits.ResourceOwner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMessageDecoderResult;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import javax.net.ssl.SSLSession;

/// The server side of an HTTP/1 connection. The caller asks for one request or piece of a body at a
/// time, and the socket is read only while such a call waits. Pipelined requests are thus served in
/// order, and a client cannot send faster than it is served.
///
/// Thread-safe; never blocks. Results complete on the connection's event loop. They fail with a
/// [ClosedChannelException] if the client has disconnected, or was disconnected for being too slow.
public final class HttpConnection extends ChannelDuplexHandler implements HttpTransport {

    private static final int MAX_LINE_BYTES = 16 << 10;
    private static final int MAX_PART_BYTES = 16 << 10;

    /// The most decoded parts that may wait. One socket read yields more only if it holds a flood
    /// of pipelined requests or tiny chunks.
    private static final int MAX_UNREAD_PARTS = 256;

    private final Channel channel;
    private final @Nullable SSLSession session;
    private final BooleanSupplier isOpen;
    private final ConnectionRefusals refusals;
    private final @Nullable Http1InputMemory buffers;
    private final Consumer<HttpConnection> onStarted;

    // The remaining fields are confined to the event loop.
    private final Queue<Part> input = new ArrayDeque<>();
    private @Nullable ChannelHandlerContext context;
    private @Nullable CompletableFuture<Part> reader;
    private @Nullable Future<?> readTimer;
    private long deadlineNs;
    private boolean hasPartialRequest;
    private int headerCount;
    private int lastReadBytes;
    private int currentHeadBytes;

    /// An upper bound of the input that the decoder holds.
    private long undecodedBytes;

    /// A piece of the input.
    sealed interface Part permits Head, Body {
        int sizeBytes();
    }

    private record Head(HttpRequest request, int sizeBytes) implements Part {}

    /// Creates the last handler of the channel's pipeline.
    ///
    /// @param buffers is charged for unprocessed input; null if the number of connections bounds it
    /// @param onStarted run on the event loop when requests can be read
    public HttpConnection(
            Channel channel,
            ConnectionRefusals refusals,
            @Nullable Http1InputMemory buffers,
            Consumer<HttpConnection> onStarted) {
        this.channel = channel;
        this.session = TlsAcceptor.sessionOf(channel);
        this.isOpen = channel::isOpen;
        this.refusals = refusals;
        this.buffers = buffers;
        this.onStarted = onStarted;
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
                        lastReadBytes = ((ByteBuf) bytes).readableBytes();
                        undecodedBytes += lastReadBytes;
                        arrival.fireChannelRead(bytes);
                    }
                };
        ctx.pipeline().addBefore(ctx.name(), null, arrivals).addBefore(ctx.name(), null, codec());
        channel.closeFuture().addListener(_ -> deliver());
        // Starts after the bytes that have already arrived have passed through the codec.
        ctx.executor().execute(() -> onStarted.accept(this));
    }

    /// Limits the number of headers too, because tiny ones take many times their size in memory.
    private HttpServerCodec codec() {
        return new HttpServerCodec(
                new HttpDecoderConfig()
                        .setMaxInitialLineLength(MAX_LINE_BYTES)
                        .setMaxHeaderSize(HttpLimits.MAX_HEADER_BYTES)
                        .setMaxChunkSize(MAX_PART_BYTES)
                        .setHeadersFactory(counting(DefaultHttpHeadersFactory.headersFactory()))
                        .setTrailersFactory(counting(DefaultHttpHeadersFactory.trailersFactory())));
    }

    private DefaultHttpHeadersFactory counting(DefaultHttpHeadersFactory headers) {
        return headers.withNameValidator(
                name -> {
                    if (++headerCount > HttpLimits.MAX_HEADERS) {
                        throw new IllegalArgumentException("too many headers");
                    }
                    headers.getNameValidator().validateName(name);
                });
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        try {
            undecodedBytes = lastReadBytes;
            headerCount = 0;
            // A part after a dropped one could complete a body that has a gap.
            if (input.size() > MAX_UNREAD_PARTS || !channel.isOpen()) {
                close();
            } else if (message instanceof HttpRequest request) {
                input.add(new Head(request, sizeBytes(request)));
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

    private static int sizeBytes(HttpRequest request) {
        int textBytes =
                request.decoderResult() instanceof HttpMessageDecoderResult decoded
                        ? decoded.totalSize()
                        : 0;
        return textBytes + HttpLimits.HEADER_OVERHEAD_BYTES * (request.headers().size() + 2);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        deliver();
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

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public @Nullable SSLSession session() {
        return session;
    }

    /// Returns the same object for every call.
    @Override
    public BooleanSupplier isOpen() {
        return isOpen;
    }

    @Override
    public boolean isClosed() {
        return !channel.isOpen();
    }

    @Override
    public <T> CompletableFuture<T> awaitLogin(CompletableFuture<T> login) {
        if (!login.isDone()) {
            var _ = updateCharge();
        }
        return login;
    }

    @Override
    public boolean tryChargeTo(ResourceOwner owner) {
        if (buffers != null) {
            buffers.onLogin(owner);
        }
        return updateCharge();
    }

    /// Has no effect, because a response to a request with an unread body ends the connection.
    @Override
    public void requestReconnect() {}

    /// Reads the headers of the next request. The body of the previous one must have been read. A
    /// malformed request and a [gRPC call][GrpcOverHttp1] are rejected, and end the connection.
    public CompletableFuture<HttpRequest> nextRequest() {
        return onEventLoop(
                () -> {
                    currentHeadBytes = 0;
                    deadlineNs = System.nanoTime() + HttpLimits.READ_TIMEOUT_NS;
                    // A new task keeps a series of pipelined requests from deepening the stack.
                    return input.isEmpty()
                            ? take().thenCompose(this::begin)
                            : take().thenComposeAsync(this::begin, channel.eventLoop());
                });
    }

    private CompletableFuture<HttpRequest> begin(Part part) {
        if (!(part instanceof Head(var request, int sizeBytes))) {
            return abort();
        }
        currentHeadBytes = sizeBytes;
        if (buffers != null) {
            buffers.onRequest(request);
        }
        deadlineNs = System.nanoTime() + HttpLimits.READ_TIMEOUT_NS;
        if (request.decoderResult().isFailure()) {
            return send(textError(400, "The request is malformed")).thenCompose(_ -> abort());
        }
        return GrpcOverHttp1.matches(request)
                ? send(GrpcOverHttp1.rejection())
                        .thenCompose(_ -> discardBody())
                        .thenCompose(_ -> abort())
                : CompletableFuture.completedFuture(request);
    }

    /// Reads the next piece of the current request's body.
    public CompletableFuture<Body> nextBody() {
        return onEventLoop(this::take)
                .thenCompose(
                        part ->
                                part instanceof Body body
                                        ? CompletableFuture.completedFuture(body)
                                        : abort());
    }

    @Override
    public CompletableFuture<Void> readBody(Consumer<Body> sink) {
        var result = new CompletableFuture<Void>();
        readBody(sink, result);
        return result;
    }

    private void readBody(Consumer<Body> sink, CompletableFuture<Void> result) {
        var _ =
                nextBody()
                        .thenAccept(
                                body -> {
                                    sink.accept(body);
                                    if (body.isLast()) {
                                        result.complete(null);
                                    } else {
                                        channel.eventLoop().execute(() -> readBody(sink, result));
                                    }
                                })
                        .whenComplete(
                                (_, failure) -> {
                                    if (failure != null) {
                                        result.completeExceptionally(failure);
                                    }
                                });
    }

    private CompletableFuture<Part> take() {
        var result = new CompletableFuture<Part>();
        reader = result;
        deliver();
        return result;
    }

    /// Gives the waiting reader its part, or reads more input for it.
    private void deliver() {
        var waiting = reader;
        if (waiting != null && input.isEmpty() && channel.isOpen()) {
            if (readTimer == null) {
                long delayNs = deadlineNs - System.nanoTime();
                readTimer =
                        channel.eventLoop()
                                .schedule(this::onTimeout, delayNs, TimeUnit.NANOSECONDS);
            }
            channel.read();
        } else if (waiting != null) {
            reader = null;
            if (readTimer != null) {
                readTimer.cancel(false);
                readTimer = null;
            }
            if (input.isEmpty()) {
                waiting.completeExceptionally(new ClosedChannelException());
            } else {
                waiting.complete(input.remove());
            }
        }
        var _ = updateCharge();
    }

    /// Closes the connection and returns false if its input does not fit.
    private boolean updateCharge() {
        boolean fits =
                buffers == null
                        || buffers.tryUpdate(Math.max(0, heldBytes() - HttpLimits.UNCOUNTED_BYTES));
        if (!fits) {
            close();
        }
        return fits;
    }

    private long heldBytes() {
        long bytes = Math.min(undecodedBytes, MAX_LINE_BYTES + HttpLimits.MAX_HEADER_BYTES);
        bytes += currentHeadBytes + (long) headerCount * HttpLimits.HEADER_OVERHEAD_BYTES;
        for (var part : input) {
            bytes += part.sizeBytes();
        }
        return bytes;
    }

    private void onTimeout() {
        if (hasPartialRequest) {
            refusals.record(RefusalCause.SLOW_REQUEST, ClientAddress.of(channel));
        }
        close();
    }

    @Override
    public CompletableFuture<Void> respond(FullHttpResponse response) {
        return send(response);
    }

    /// Sends a message. The result completes when the socket has taken it.
    public CompletableFuture<Void> send(HttpObject message) {
        return onEventLoop(
                () -> {
                    var result = new CompletableFuture<Void>();
                    var written = Objects.requireNonNull(context).writeAndFlush(message);
                    if (!written.isDone()) {
                        var timer =
                                channel.eventLoop()
                                        .schedule(
                                                () -> close(),
                                                HttpLimits.WRITE_TIMEOUT_S,
                                                TimeUnit.SECONDS);
                        written.addListener(_ -> timer.cancel(false));
                    }
                    written.addListener(
                            _ -> {
                                if (written.isSuccess()) {
                                    result.complete(null);
                                } else {
                                    close();
                                    result.completeExceptionally(new ClosedChannelException());
                                }
                            });
                    return result;
                });
    }

    /// Responds to a request whose body is unread with an error in plain text.
    ///
    /// @return false, because the connection cannot serve another request
    public CompletableFuture<Boolean> reject(int status, String message) {
        return send(textError(status, message))
                .thenCompose(_ -> discardBody())
                .thenApply(_ -> false);
    }

    private static FullHttpResponse textError(int status, String message) {
        var body = Unpooled.copiedBuffer(message + "\n", StandardCharsets.UTF_8);
        var response =
                new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), body);
        response.headers().set(HttpHeaderNames.CONTENT_TYPE, "text/plain");
        HttpUtil.setContentLength(response, body.readableBytes());
        HttpUtil.setKeepAlive(response, false);
        return response;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // thenCompose unwraps the nested future.
    private <T> CompletableFuture<T> onEventLoop(Supplier<CompletableFuture<T>> action) {
        if (channel.eventLoop().inEventLoop()) {
            return action.get();
        }
        try {
            return CompletableFuture.supplyAsync(action, channel.eventLoop())
                    .thenCompose(result -> result);
        } catch (RejectedExecutionException _) {
            // The listener has stopped.
            return CompletableFuture.failedFuture(new ClosedChannelException());
        }
    }

    private <T> CompletableFuture<T> abort() {
        close();
        return CompletableFuture.failedFuture(new ClosedChannelException());
    }

    @Override
    public void close() {
        if (channel.isOpen()) {
            var _ = channel.close();
        }
    }
}
