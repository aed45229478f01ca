// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Sends requests over one plaintext HTTP/2 connection, so that tests control each stream.
public final class Http2RestClient implements AutoCloseable {

    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Map<Integer, Call> calls = new ConcurrentHashMap<>();
    private final Http2ConnectionHandler http2;
    private final ChannelHandlerContext context;

    /// One stream. Its transcript has the statuses, body and reset that the node has sent.
    public final class Call {
        private final int id = 2 * calls.size() + 1;
        private final CompletableFuture<String> ended = new CompletableFuture<>();
        private volatile String transcript = "";
        private volatile boolean isReading = true;

        /// Sends a piece of the body. Single quotes stand for double quotes.
        public Call send(String text, boolean isLast) {
            var bytes = Unpooled.copiedBuffer(text.replace('\'', '"'), StandardCharsets.UTF_8);
            write(
                    () ->
                            http2.encoder()
                                    .writeData(
                                            context, id, bytes, 0, isLast, context.newPromise()));
            return this;
        }

        Call sendHeaders(Http2Headers headers, boolean isLast) {
            write(
                    () ->
                            http2.encoder()
                                    .writeHeaders(
                                            context, id, headers, 0, isLast, context.newPromise()));
            return this;
        }

        /// Stops refilling the stream's flow-control window.
        Call stopReading() {
            isReading = false;
            return this;
        }

        public void reset() {
            write(
                    () ->
                            http2.resetStream(
                                    context, id, Http2Error.CANCEL.code(), context.newPromise()));
        }

        public String transcript() {
            return transcript;
        }

        /// Waits for the end of the response, and returns the transcript.
        String result() {
            return ended.orTimeout(60, TimeUnit.SECONDS).join();
        }

        private synchronized void append(String text, boolean isLast) {
            transcript += text;
            if (isLast) {
                ended.complete(transcript);
            }
        }
    }

    public Http2RestClient(int port) {
        http2 =
                new Http2ConnectionHandlerBuilder()
                        .server(false)
                        .frameListener(new Responses())
                        .build();
        var channel =
                new Bootstrap()
                        .group(loop)
                        .channel(NioSocketChannel.class)
                        .handler(http2)
                        .connect("127.0.0.1", port)
                        .syncUninterruptibly()
                        .channel();
        context = channel.pipeline().context(http2);
        // An unread response must not use up the window of the connection.
        loop.submit(
                        () -> {
                            http2.decoder()
                                    .flowController()
                                    .incrementWindowSize(
                                            http2.connection().connectionStream(), 1 << 24);
                            return null;
                        })
                .syncUninterruptibly();
    }

    /// Sends the headers of a request. `fields` are pairs of a name and a value.
    public Call start(String method, String path, String... fields) {
        return open(method, path, false, fields);
    }

    private Call open(String method, String path, boolean isLast, String... fields) {
        var headers =
                new DefaultHttp2Headers()
                        .method(method)
                        .scheme("http")
                        .authority("localhost")
                        .path(path);
        for (int i = 0; i < fields.length; i += 2) {
            headers.set(fields[i], fields[i + 1]);
        }
        var call = new Call();
        calls.put(call.id, call);
        return call.sendHeaders(headers, isLast);
    }

    public String call(String method, String path, String body, String... fields) {
        var call = open(method, path, body.isEmpty(), fields);
        return (body.isEmpty() ? call : call.send(body, true)).result();
    }

    /// Calls gRPC's health service, and returns the transcript.
    public String checkHealth() {
        return call(
                "POST",
                "/grpc.health.v1.Health/Check",
                "\0".repeat(5),
                "content-type",
                "application/grpc");
    }

    private void write(Supplier<ChannelFuture> frame) {
        loop.execute(
                () -> {
                    var _ = frame.get();
                    http2.flush(context);
                });
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Responses extends Http2FrameAdapter {
        @Override
        public void onHeadersRead(
                ChannelHandlerContext ctx,
                int id,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean isExclusive,
                int padding,
                boolean isLast) {
            var grpc = headers.get("grpc-status");
            calls.get(id).append(grpc == null ? headers.status() + " " : "grpc " + grpc, isLast);
        }

        @Override
        public int onDataRead(
                ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean isLast) {
            var call = calls.get(id);
            call.append(data.toString(StandardCharsets.UTF_8), isLast);
            return call.isReading ? data.readableBytes() + padding : 0;
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext ctx, int id, long code) {
            calls.get(id).append(Http2Error.valueOf(code).name(), true);
        }
    }
}
