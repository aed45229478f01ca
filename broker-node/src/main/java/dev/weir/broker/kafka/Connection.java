// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.NodeState;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.Principal;
import dev.weir.turns.SerialTurns;
import dev.weir.turns.StreamTimers;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.flush.FlushConsolidationHandler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// One client's connection: bytes become requests, which begin in the order in which they came.
///
/// Requests that append begin at once, many at a time, so that their acknowledgements share
/// flushes. Any other waits until all before it are answered, and holds up what comes behind it.
///
/// **Bound:** a connection is not read further while it waits for memory, for an answer that must
/// come first, for [#OPEN_MAX] answers or those to [#OPEN_BYTES_MAX] of requests, or for its client
/// to read.
///
/// **Threading:** its event loop.
final class Connection extends ChannelDuplexHandler implements OpenStreams.Stream, OpenCall.Host {

    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    private static final int OPEN_MAX = 1_024;

    /// No further request is read while this many bytes of requests await their responses.
    /// Otherwise one producer could run so far ahead of the followers that they leave the ISR.
    private static final long OPEN_BYTES_MAX = 8 << 20;

    private static final int FLUSHES_MAX = 256;

    /// How often a connection is looked at that may have been given up.
    private static final long WATCH_MS = 10_000;

    private final KafkaContext context;
    private final Handlers handlers;
    private final Caller caller;
    private final OpenStreams streams;
    private final SerialTurns heavy;
    private final Answers answers = new Answers();
    private final Set<OpenCall> open = new HashSet<>();

    private final KeptByHandlers kept = new KeptByHandlers();

    /// What was read and not looked at yet.
    private final ArrayDeque<ByteBuf> arrived = new ArrayDeque<>();

    private final FrameReader frames;
    private @Nullable OpenCall next;
    private long openBytes;
    private boolean isHeldUp;
    private boolean isPumping;
    private boolean isStopping;
    private boolean isCounted;
    private final Patience patience = new Patience(StreamTimers.nowMs());
    private @Nullable ChannelHandlerContext at;

    Connection(
            KafkaContext context, Handlers handlers, OpenStreams streams, SocketAddress address) {
        this.context = context;
        this.handlers = handlers;
        this.streams = streams;
        this.caller =
                new Caller(
                        Principal.ANONYMOUS,
                        "kafka",
                        address,
                        Caller.NO_DEADLINE,
                        context.isForNodes());
        this.heavy = new SerialTurns(context.workers());
        this.frames = new FrameReader(context, this, this::pump);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        at = ctx;
        ctx.pipeline()
                .addBefore(ctx.name(), null, new FlushConsolidationHandler(FLUSHES_MAX, true));
        isCounted = true;
        streams.add(this);
        context.metrics().kafkaConnections(1);
        boolean isOneTooMany = context.connected(1) > context.connectionsMax();
        if (isOneTooMany) {
            context.metrics().connectionRefused();
        }
        isStopping = isOneTooMany || context.state().refusal().isPresent();
        if (isStopping) {
            var _ = ctx.close();
        } else {
            watchLater(ctx);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ended();
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        ended();
    }

    private void ended() {
        if (!isCounted) {
            return;
        }
        isCounted = false;
        isStopping = true;
        streams.remove(this);
        context.connected(-1);
        context.metrics().kafkaConnections(-1);
        arrived.forEach(ByteBuf::release);
        arrived.clear();
        frames.end();
        if (next != null) {
            next.discard();
            next = null;
        }
        answers.drop();
        kept.closeAll();
        Set.copyOf(open).forEach(OpenCall::disconnected);
        open.clear();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        patience.active(StreamTimers.nowMs());
        var bytes = (ByteBuf) message;
        if (isStopping) {
            bytes.release();
            return;
        }
        arrived.add(bytes);
        pump();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        pump();
    }

    /// Looks at what has come, as far as that may be begun. What is answered at once comes back
    /// here from inside.
    private void pump() {
        if (isPumping) {
            return;
        }
        isPumping = true;
        while (!isStopping) {
            startNext();
            hold(frames.isWaiting() || next != null || isFull());
            if (isHeldUp) {
                break;
            }
            var bytes = arrived.peek();
            if (bytes == null) {
                break;
            }
            if (bytes.isReadable()) {
                var whole = frames.take(bytes);
                if (whole != null) {
                    whole(whole);
                }
            } else {
                arrived.remove().release();
            }
        }
        isPumping = false;
        at().channel().config().setAutoRead(!isHeldUp || isStopping);
    }

    private void hold(boolean isHeld) {
        var begun = frames.begun();
        if (isHeldUp && !isHeld && begun != null) {
            begun.await(StreamTimers.nowMs());
        }
        isHeldUp = isHeld;
    }

    private boolean isFull() {
        return answers.count() >= OPEN_MAX
                || openBytes >= OPEN_BYTES_MAX
                || !at().channel().isWritable();
    }

    private void whole(Frame whole) {
        try {
            next = OpenCall.read(whole, handlers, this);
        } catch (RuntimeException e) {
            whole.memory().releaseAll();
            disconnect("request", "a request that cannot be read: " + e);
        }
    }

    private void startNext() {
        var call = next;
        // One answer at most waits for a client that does not read.
        if (call == null || !at().channel().isWritable()) {
            return;
        }
        boolean isAlone = answers.count() == 0;
        boolean isAmongPipelined =
                call.isPipelined() && open.stream().allMatch(OpenCall::isPipelined);
        if (isAlone || isAmongPipelined) {
            next = null;
            open.add(call);
            openBytes += call.sizeBytes();
            call.start(answers.add());
        }
    }

    /// Ends the connection after the answers that are owed.
    @Override
    public void disconnect(String cause, String why) {
        if (!isStopping) {
            context.metrics().kafkaClosed(cause);
        }
        LOG.atDebug()
                .addKeyValue("client", caller.address())
                .addKeyValue("cause", why)
                .log("Closing a connection of a Kafka client");
        stopNow();
    }

    @Override
    public void closeSlowConsumer() {
        LOG.atWarn()
                .addKeyValue("client", caller.address())
                .log(
                        "Closing the connection of a consumer that does not read its fetch"
                                + " response: other consumers are waiting for the memory");
        var _ = at().close();
    }

    @Override
    public void stop() {
        later(this::stopNow);
    }

    private void stopNow() {
        isStopping = true;
        Set.copyOf(open).forEach(OpenCall::stopping);
        closeWhenAnswered();
    }

    private void closeWhenAnswered() {
        if (isStopping && answers.count() == 0) {
            // Behind what was written.
            at().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    /// gRPC thinks that the connection is its own, and that it never began: what it has to say to
    /// it is dropped, until the node stops.
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf) {
            var _ = ctx.write(message, promise);
            return;
        }
        promise.trySuccess();
        if (context.state().stage() == NodeState.Stage.STOPPING) {
            var _ = ctx.close();
        }
    }

    /// gRPC's server stops: what is owed is answered first.
    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        if (answers.count() == 0 || isStopping) {
            var _ = ctx.close(promise);
        } else {
            promise.trySuccess();
            stopNow();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error("a connection of a Kafka client failed", cause);
        }
        var _ = ctx.close();
    }

    private void watchLater(ChannelHandlerContext ctx) {
        var _ = ctx.executor().schedule(() -> watch(ctx), WATCH_MS, TimeUnit.MILLISECONDS);
    }

    private void watch(ChannelHandlerContext ctx) {
        if (!isCounted) {
            return;
        }
        var awaited = isHeldUp ? null : frames.begun();
        if (patience.isOver(ctx.channel(), awaited, answers.count(), StreamTimers.nowMs())) {
            LOG.debug("closing the connection of {}: it is silent", caller.address());
            context.metrics().kafkaClosed("idle");
            var _ = ctx.close();
        } else {
            watchLater(ctx);
        }
    }

    @Override
    public Caller caller() {
        return caller;
    }

    @Override
    public KafkaContext context() {
        return context;
    }

    @Override
    public SerialTurns heavy() {
        return heavy;
    }

    @Override
    public ChannelHandlerContext at() {
        return Objects.requireNonNull(at);
    }

    @Override
    public void later(Runnable task) {
        if (at().executor().inEventLoop()) {
            task.run();
        } else {
            at().executor().execute(task);
        }
    }

    @Override
    public boolean isEnded() {
        return !isCounted;
    }

    @Override
    public <T extends AutoCloseable> T ofConnection(Class<T> type, Supplier<T> maker) {
        return kept.of(type, maker);
    }

    @Override
    public void answered(OpenCall call, OpenCall.Answer answer) {
        if (open.remove(call)) {
            openBytes -= call.sizeBytes();
        }
        patience.active(StreamTimers.nowMs());
        answers.ready(at(), call.slot(), answer.parts(), answer.afterwards());
        if (isStopping) {
            closeWhenAnswered();
        } else {
            pump();
        }
    }
}
