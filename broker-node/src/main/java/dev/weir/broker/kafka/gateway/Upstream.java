// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.dns.NonBlockingResolverGroup;
import dev.weir.broker.kafka.gateway.Question.Reply;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.kafka.Frames;
import dev.weir.metadata.name.Endpoint;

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

/// A connection to another node for one client's requests. They are answered in their order.
///
/// **Threading:** the event loop of the client's connection, which is its own too.
final class Upstream implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

    private static final int CONNECT_MS = 2_000;

    private static final String CLIENT_ID = "weir-gateway";

    private final Channel channel;
    private final ArrayDeque<Open> open = new ArrayDeque<>();
    private final ArrayDeque<Open> unsent = new ArrayDeque<>();
    private int lastId;
    private boolean isConnected;
    private boolean isClosed;

    private record Open(Question question, IntPredicate reserve, Consumer<Reply> then) {}

    /// @param leases for responses with records; `null` if no fetch is sent
    Upstream(
            EventLoop loop,
            Class<? extends Channel> type,
            Endpoint node,
            @Nullable Supplier<FetchMemory.Lease> leases) {
        var connecting =
                new Bootstrap()
                        .group(loop)
                        .channel(type)
                        .resolver(NonBlockingResolverGroup.INSTANCE)
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MS)
                        .handler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel made) {
                                        made.pipeline()
                                                .addLast(
                                                        new ResponseReader(
                                                                leases, Upstream.this::reserve))
                                                .addLast(new Answers());
                                    }
                                })
                        .connect(node.host(), node.port());
        channel = connecting.channel();
        connecting.addListener((ChannelFuture done) -> connected(done.isSuccess()));
    }

    boolean isClosed() {
        return isClosed;
    }

    private boolean reserve(int responseBytes) {
        var asked = open.peek();
        return asked != null && asked.reserve.test(responseBytes);
    }

    /// Sends a fetch request, whose response is counted by the connection's leases.
    void ask(Question question, Consumer<Reply> then) {
        ask(question, _ -> true, then);
    }

    /// @param reserve counts the response by its length; the request is lost if that returns false
    void ask(Question question, IntPredicate reserve, Consumer<Reply> then) {
        var asked = new Open(question, reserve, then);
        if (isClosed) {
            then.accept(new Reply.Lost(false));
        } else if (isConnected) {
            send(asked);
        } else {
            unsent.add(asked);
        }
    }

    private void connected(boolean isUp) {
        if (!isUp) {
            lost();
            return;
        }
        isConnected = true;
        for (var next = unsent.poll(); next != null; next = unsent.poll()) {
            send(next);
        }
    }

    private void send(Open asked) {
        open.add(asked);
        var question = asked.question;
        var parts =
                Frames.request(
                        channel.alloc(),
                        question.api(),
                        question.version(),
                        ++lastId,
                        CLIENT_ID,
                        question.request());
        for (var part : parts) {
            var _ = channel.write(part, channel.voidPromise());
        }
        channel.flush();
    }

    @Override
    public void close() {
        var _ = channel.close();
        lost();
    }

    private void lost() {
        isClosed = true;
        for (var next = open.poll(); next != null; next = open.poll()) {
            next.then.accept(new Reply.Lost(true));
        }
        for (var next = unsent.poll(); next != null; next = unsent.poll()) {
            next.then.accept(new Reply.Lost(false));
        }
    }

    private final class Answers extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var frame = (ResponseReader.Response) message;
            var asked = open.poll();
            if (asked == null) {
                frame.release().run();
                return;
            }
            var question = asked.question;
            var response = question.newResponse().get();
            try {
                Frames.readResponse(frame.bytes(), question.api(), question.version(), response);
            } catch (RuntimeException e) {
                frame.release().run();
                LOG.error(
                        "an answer of another node to {} cannot be read", asked.question.api(), e);
                asked.then.accept(new Reply.Lost(true));
                close();
                return;
            }
            asked.then.accept(new Reply.Answered(response, frame.release()));
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            lost();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            LOG.debug("the connection to another node failed", cause);
            close();
        }
    }
}
