// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.dns.NonBlockingResolverGroup;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.kafka.KafkaFrameCodec;
import dev.weir.metadata.common.Endpoint;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/// A Kafka-protocol connection from the gateway to another node, carrying the requests of one
/// client. Responses arrive in request order.
///
/// Not thread-safe: runs on the same event loop as the client's connection.
final class UpstreamConnection implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamConnection.class);

    private static final int CONNECT_TIMEOUT_MS = 2_000;

    private static final String CLIENT_ID = "weir-gateway";

    private final Channel channel;
    private final ArrayDeque<PendingRequest> inFlight = new ArrayDeque<>();
    private final ArrayDeque<PendingRequest> unsent = new ArrayDeque<>();
    private int lastCorrelationId;
    private boolean isConnected;
    private boolean isClosed;

    private record PendingRequest(
            NodeRequest request, IntPredicate reserve, Consumer<Reply> onReply) {}

    /// Starts connecting to `node`. Requests are queued until the connection is established.
    ///
    /// @param leases supplies memory leases for fetch responses; `null` if the connection is not
    ///   used for fetches
    UpstreamConnection(
            EventLoop loop,
            Class<? extends Channel> type,
            Endpoint node,
            @Nullable Supplier<FetchMemoryLimiter.Lease> leases) {
        var connecting =
                new Bootstrap()
                        .group(loop)
                        .channel(type)
                        .resolver(NonBlockingResolverGroup.INSTANCE)
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                        .handler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel newChannel) {
                                        newChannel
                                                .pipeline()
                                                .addLast(
                                                        new UpstreamResponseDecoder(
                                                                leases,
                                                                UpstreamConnection.this::reserve))
                                                .addLast(new ResponseHandler());
                                    }
                                })
                        .connect(node.host(), node.port());
        channel = connecting.channel();
        connecting.addListener((ChannelFuture done) -> onConnected(done.isSuccess()));
    }

    boolean isClosed() {
        return isClosed;
    }

    private boolean reserve(int responseBytes) {
        var pending = inFlight.peek();
        return pending != null && pending.reserve.test(responseBytes);
    }

    /// Sends a fetch request. The memory for its response is accounted for by the connection's
    /// leases.
    void submit(NodeRequest request, Consumer<Reply> onReply) {
        submit(request, _ -> true, onReply);
    }

    /// Sends a request.
    ///
    /// @param reserve reserves memory for the response, given its length in bytes; if it returns
    ///   false, the connection is closed and the request is reported as lost
    void submit(NodeRequest request, IntPredicate reserve, Consumer<Reply> onReply) {
        var pending = new PendingRequest(request, reserve, onReply);
        if (isClosed) {
            onReply.accept(new Reply.Lost(false));
        } else if (isConnected) {
            send(pending);
        } else {
            unsent.add(pending);
        }
    }

    private void onConnected(boolean isSuccess) {
        if (!isSuccess) {
            failAll();
            return;
        }
        isConnected = true;
        for (var next = unsent.poll(); next != null; next = unsent.poll()) {
            send(next);
        }
    }

    private void send(PendingRequest pending) {
        inFlight.add(pending);
        var request = pending.request;
        var parts =
                KafkaFrameCodec.encodeRequest(
                        channel.alloc(),
                        request.api(),
                        request.version(),
                        ++lastCorrelationId,
                        CLIENT_ID,
                        request.request());
        for (var part : parts) {
            var _ = channel.write(part, channel.voidPromise());
        }
        channel.flush();
    }

    @Override
    public void close() {
        var _ = channel.close();
        failAll();
    }

    private void failAll() {
        isClosed = true;
        for (var next = inFlight.poll(); next != null; next = inFlight.poll()) {
            next.onReply.accept(new Reply.Lost(true));
        }
        for (var next = unsent.poll(); next != null; next = unsent.poll()) {
            next.onReply.accept(new Reply.Lost(false));
        }
    }

    private final class ResponseHandler extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var frame = (UpstreamResponseDecoder.Response) message;
            var pending = inFlight.poll();
            if (pending == null) {
                frame.release().run();
                return;
            }
            var request = pending.request;
            var response = request.newResponse().get();
            try {
                KafkaFrameCodec.decodeResponse(
                        frame.bytes(), request.api(), request.version(), response);
            } catch (RuntimeException e) {
                frame.release().run();
                LOG.error(
                        "Failed to decode another node's response to a forwarded {} request",
                        pending.request.api(),
                        e);
                pending.onReply.accept(new Reply.Lost(true));
                close();
                return;
            }
            pending.onReply.accept(new Reply.Received(response, frame.release()));
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            failAll();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            LOG.debug("Gateway connection to another node failed", cause);
            close();
        }
    }
}
