// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;
import dev.weir.common.limits.ResourceOwner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import javax.net.ssl.SSLSession;

/// Carries one HTTP request and its response on a stream of an HTTP/2 connection.
///
/// Other requests and gRPC calls share the connection, so this class never pauses or closes the
/// socket. It queues the body until the application reads it, and refills the stream's flow-control
/// window only then. gRPC refills the connection's window as soon as data arrives. A stream that is
/// too slow, or does not fit into its user's memory, is reset.
///
/// Its state is confined to the connection's event loop, to which the thread-safe methods of
/// [HttpTransport] pass their work.
final class Http2StreamTransport implements HttpTransport {

    /// The heap of a queued piece of the body, apart from its bytes.
    private static final int PART_OVERHEAD_BYTES = 128;

    /// A connection with more open streams does not wait for the body of an unknown user.
    private static final int MAX_STREAMS_FOR_DISCARD = 8;

    private final ChannelHandlerContext context;
    private final Http2ConnectionHandler http2;
    private final Http2Stream stream;
    private final HttpRequest request;
    private final StreamMemory memory;
    private final Supplier<Runnable> onLoginStarted;
    private final Queue<Body> unread = new ArrayDeque<>();
    private long unreadBytes;
    private boolean isUserKnown;
    private @Nullable Reader reader;
    private @Nullable CompletableFuture<?> pendingLogin;
    private @Nullable Future<?> readTimer;
    private volatile boolean isClosed;

    private record Reader(Consumer<Body> sink, CompletableFuture<Void> result) {}

    /// @param context the context of `http2`
    Http2StreamTransport(
            ChannelHandlerContext context,
            Http2ConnectionHandler http2,
            Http2Stream stream,
            HttpRequest request,
            StreamMemory memory,
            Supplier<Runnable> onLoginStarted) {
        this.context = context;
        this.http2 = http2;
        this.stream = stream;
        this.request = request;
        this.memory = memory;
        this.onLoginStarted = onLoginStarted;
    }

    /// Passes the request to the application. Its memory stays charged until the application has
    /// finished, so that a client cannot accumulate work by resetting streams.
    ///
    /// @param isComplete whether the request has ended with its headers
    /// @return completes normally, on the event loop
    CompletableFuture<Void> serve(HttpApplication<HttpTransport> application, boolean isComplete) {
        if (isComplete) {
            unread.add(new Body(ByteBuffer.allocate(0), true));
        } else {
            readTimer =
                    context.executor()
                            .schedule(this::end, HttpLimits.READ_TIMEOUT_NS, TimeUnit.NANOSECONDS);
        }
        var served =
                CompletableFuture.completedFuture(request)
                        .thenCompose(head -> application.serve(this, head))
                        .exceptionally(failure -> HttpProtocol.onFailure(this, failure));
        updateCharge();
        return served.thenRunAsync(
                () -> {
                    end();
                    memory.release();
                },
                context.executor());
    }

    /// Copies a piece of the body, so that it does not retain the buffer of a whole socket read.
    void onData(ByteBuf data, boolean isLast) {
        if (isLast) {
            cancelReadTimer();
        }
        if (isLast || data.isReadable()) {
            unread.add(new Body(ByteBuffer.wrap(ByteBufUtil.getBytes(data)), isLast));
            unreadBytes += data.readableBytes();
            deliver();
        }
    }

    /// Ends the application's waits when the stream has closed for any reason.
    void onClosed() {
        isClosed = true;
        cancelReadTimer();
        unread.clear();
        unreadBytes = 0;
        if (pendingLogin != null) {
            pendingLogin.completeExceptionally(new ClosedChannelException());
        }
        deliver();
    }

    private void cancelReadTimer() {
        if (readTimer != null) {
            readTimer.cancel(false);
        }
    }

    @Override
    public Channel channel() {
        return context.channel();
    }

    @Override
    public @Nullable SSLSession session() {
        return TlsAcceptor.sessionOf(channel());
    }

    @Override
    public BooleanSupplier isOpen() {
        return channel()::isOpen;
    }

    @Override
    public boolean isClosed() {
        return isClosed;
    }

    /// Fails as soon as the stream closes, so that a slow check does not retain a reset request.
    @Override
    public <T> CompletableFuture<T> awaitLogin(CompletableFuture<T> login) {
        if (login.isDone()) {
            return login;
        }
        var result = new CompletableFuture<T>();
        pendingLogin = result;
        var onFinished = onLoginStarted.get();
        var _ =
                login.whenCompleteAsync(
                        (outcome, failure) -> {
                            if (failure == null) {
                                result.complete(outcome);
                            } else {
                                result.completeExceptionally(failure);
                            }
                            onFinished.run();
                        },
                        context.executor());
        return result;
    }

    @Override
    public boolean tryChargeTo(ResourceOwner owner) {
        isUserKnown = true;
        memory.setOwner(owner);
        updateCharge();
        return !isClosed;
    }

    /// The charge grows only before the body has been read, so a refused request has had no effect.
    private void updateCharge() {
        if (!isClosed
                && !memory.tryUpdate(unreadBytes + (long) PART_OVERHEAD_BYTES * unread.size())) {
            reset(Http2Error.REFUSED_STREAM);
        }
    }

    /// gRPC's handler turns the close into a GOAWAY, and lets open streams finish.
    @Override
    public void requestReconnect() {
        var _ = channel().close();
    }

    @Override
    public CompletableFuture<Void> readBody(Consumer<Body> sink) {
        if (!context.executor().inEventLoop()) {
            return later(() -> readBody(sink));
        }
        var result = new CompletableFuture<Void>();
        reader = new Reader(sink, result);
        deliver();
        return result;
    }

    private void deliver() {
        while (reader != null && (isClosed || !unread.isEmpty())) {
            deliverNext(reader);
        }
        updateCharge();
    }

    private void deliverNext(Reader waiting) {
        try {
            if (isClosed) {
                throw new ClosedChannelException();
            }
            var part = unread.remove();
            unreadBytes -= part.sizeBytes();
            if (http2.decoder().flowController().consumeBytes(stream, part.sizeBytes())) {
                context.flush();
            }
            waiting.sink().accept(part);
            if (part.isLast()) {
                reader = null;
                waiting.result().complete(null);
            }
        } catch (ClosedChannelException | Http2Exception | RuntimeException e) {
            reader = null;
            waiting.result().completeExceptionally(e);
        }
    }

    /// Completes at once if the body is not worth waiting for. The stream is then reset.
    @Override
    public CompletableFuture<Void> discardBody() {
        return later(
                () ->
                        isUserKnown || mayWaitForUnknownUser()
                                ? HttpTransport.super.discardBody()
                                : CompletableFuture.completedFuture(null));
    }

    private boolean mayWaitForUnknownUser() {
        // Behind a proxy, these streams take the memory that other clients need for a login.
        if (http2.connection().numActiveStreams() > MAX_STREAMS_FOR_DISCARD) {
            return false;
        }
        // The listener reads little before a login, so a larger body could never arrive.
        return ConnectionSlot.of(channel()).isAdmitted()
                || HttpUtil.getContentLength(request, Long.MAX_VALUE)
                        <= Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    }

    @Override
    public CompletableFuture<Void> respond(FullHttpResponse response) {
        return later(() -> send(response));
    }

    private CompletableFuture<Void> send(FullHttpResponse response) {
        if (isClosed || stream.isResetSent()) {
            response.release();
            return CompletableFuture.failedFuture(new ClosedChannelException());
        }
        var result = new CompletableFuture<Void>();
        var timer =
                context.executor()
                        .schedule(this::end, HttpLimits.WRITE_TIMEOUT_S, TimeUnit.SECONDS);
        write(response)
                .addListener(
                        written -> {
                            timer.cancel(false);
                            if (written.isSuccess()) {
                                result.complete(null);
                            } else {
                                result.completeExceptionally(new ClosedChannelException());
                            }
                        });
        http2.flush(context);
        // The application must not continue inside Netty's write.
        return result.whenCompleteAsync((_, _) -> {}, context.executor());
    }

    private ChannelFuture write(FullHttpResponse response) {
        boolean isInterim = response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
        boolean isLast = !isInterim && request.method().equals(HttpMethod.HEAD);
        var headers = HttpConversionUtil.toHttp2Headers(response, true);
        var encoder = http2.encoder();
        var written =
                encoder.writeHeaders(
                        context, stream.id(), headers, 0, isLast, context.newPromise());
        if (isInterim || isLast) {
            response.release();
            return written;
        }
        return encoder.writeData(
                context, stream.id(), response.content(), 0, true, context.newPromise());
    }

    @Override
    public void close() {
        var _ =
                later(
                        () -> {
                            end();
                            return CompletableFuture.completedFuture(null);
                        });
    }

    /// After a complete response, `NO_ERROR` only asks the client to stop sending (RFC 9113,
    /// section 8.1).
    private void end() {
        reset(stream.state().localSideOpen() ? Http2Error.CANCEL : Http2Error.NO_ERROR);
    }

    private void reset(Http2Error error) {
        if (!isClosed) {
            var _ =
                    http2.encoder()
                            .writeRstStream(
                                    context, stream.id(), error.code(), context.newPromise());
            // Netty would keep an unsent response until the socket has taken the reset.
            stream.close();
            context.flush();
        }
    }

    /// Runs an action in a new task of the event loop, because the caller may be in the middle of a
    /// read or write of another stream.
    @SuppressWarnings("FutureReturnValueIgnored") // thenCompose unwraps the nested future.
    private CompletableFuture<Void> later(Supplier<CompletableFuture<Void>> action) {
        try {
            return CompletableFuture.supplyAsync(action, context.executor())
                    .thenCompose(result -> result);
        } catch (RejectedExecutionException _) {
            // The listener has stopped.
            return CompletableFuture.failedFuture(new ClosedChannelException());
        }
    }
}
