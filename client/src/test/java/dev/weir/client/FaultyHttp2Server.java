// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.net.ClusterIdHeader;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2GoAwayFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2FrameStream;
import io.netty.handler.codec.http2.Http2HeadersFrame;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// An HTTP/2 server that fails gRPC calls with the frames that proxies send. Each call other than
/// `GetServerInfo` takes the next of [#faults]. Without a fault, the response is an empty message.
@SuppressWarnings("FutureReturnValueIgnored") // The client observes the result of each write.
final class FaultyHttp2Server implements AutoCloseable {
    final Queue<String> faults = new ConcurrentLinkedQueue<>();

    /// The number of calls other than `GetServerInfo`.
    final AtomicInteger calls = new AtomicInteger();

    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Channel listener;

    FaultyHttp2Server() {
        var initializer =
                new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(
                                        Http2FrameCodecBuilder.forServer()
                                                .gracefulShutdownTimeoutMillis(0)
                                                .build(),
                                        new Responder());
                    }
                };
        listener =
                new ServerBootstrap()
                        .group(loop)
                        .channel(NioServerSocketChannel.class)
                        .childHandler(initializer)
                        .bind("127.0.0.1", 0)
                        .syncUninterruptibly()
                        .channel();
    }

    String address() {
        return "127.0.0.1:" + ((InetSocketAddress) listener.localAddress()).getPort();
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private final class Responder extends SimpleChannelInboundHandler<Http2HeadersFrame> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Http2HeadersFrame request) {
            String fault = null;
            if (!request.headers().path().toString().endsWith("/GetServerInfo")) {
                calls.incrementAndGet();
                fault = faults.poll();
            }
            new Response(context, request.stream()).send(fault == null ? "ok" : fault);
            context.flush();
        }
    }

    private record Response(ChannelHandlerContext context, Http2FrameStream stream) {
        void send(String fault) {
            var words = fault.split(" ", -1);
            switch (words[0]) {
                case "ok" -> grpc(new byte[5], true);
                case "no-trailers" -> grpc(new byte[5], false);
                case "no-message" -> grpc(new byte[0], true);
                case "truncated" -> grpc(new byte[] {0, 0, 0, 0, 9, 8}, true);
                case "http" -> html(words[1]);
                case "reset" ->
                        context.write(
                                new DefaultHttp2ResetFrame(Http2Error.valueOf(words[1]))
                                        .stream(stream));
                case "goaway" -> {
                    context.writeAndFlush(
                            new DefaultHttp2GoAwayFrame(Http2Error.valueOf(words[1])));
                    context.close();
                }
                default -> throw new IllegalArgumentException(fault);
            }
        }

        private void html(String status) {
            var headers = new DefaultHttp2Headers().status(status).set("content-type", "text/html");
            var page = Unpooled.copiedBuffer("<html>Error</html>", StandardCharsets.UTF_8);
            context.write(new DefaultHttp2HeadersFrame(headers).stream(stream));
            context.write(new DefaultHttp2DataFrame(page, true).stream(stream));
        }

        private void grpc(byte[] body, boolean hasTrailers) {
            var headers =
                    new DefaultHttp2Headers()
                            .status("200")
                            .set("content-type", "application/grpc")
                            .set(ClusterIdHeader.KEY.name(), "cluster");
            context.write(new DefaultHttp2HeadersFrame(headers).stream(stream));
            context.write(
                    new DefaultHttp2DataFrame(Unpooled.wrappedBuffer(body), !hasTrailers)
                            .stream(stream));
            if (hasTrailers) {
                var trailers = new DefaultHttp2Headers().set("grpc-status", "0");
                context.write(new DefaultHttp2HeadersFrame(trailers, true).stream(stream));
            }
        }
    }
}
