// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.connection.ReceiveBufferLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.ArrivalMonitor;
import dev.weir.broker.foundation.limits.request.RequestScheduler;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.time.Clock;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The Netty handler for one Kafka client connection. It reads requests, starts them in arrival
/// order, and sends the responses in the same order.
///
/// Produce requests are pipelined, so that their acknowledgements can share flushes. Any other
/// request waits until all earlier ones have completed, and blocks later ones.
///
/// Reading pauses while the next request waits for memory, its quota, its turn on the event loop or
/// an earlier response, at [#MAX_IN_FLIGHT_REQUESTS] or [#MAX_IN_FLIGHT_BYTES], and while the
/// client does not read its responses.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class KafkaConnection extends ChannelDuplexHandler implements OpenStreamRegistry.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);
    private static final AtomicLong LAST_NUMBER = new AtomicLong();

    private static final int MAX_IN_FLIGHT_REQUESTS = 1_024;

    /// No further request is read while this many bytes of requests await their responses.
    /// Otherwise one producer could run so far ahead of the followers that they leave the ISR.
    private static final long MAX_IN_FLIGHT_BYTES = 8 << 20;

    private static final int MAX_FLUSHES = 256;

    private static final long TIMEOUT_CHECK_INTERVAL_MS = 10_000;

    /// How long after [KafkaCall#expectRetry] a shutdown waits for the retry. @platformatic/kafka
    /// pauses for a second, and for another if its Metadata request fails.
    private static final long RETRY_WAIT_MS = 3_000;

    private static final long NO_RETRY = Long.MIN_VALUE;

    private final KafkaListenerContext context;
    private final KafkaHandlerRegistry handlers;
    private volatile RequestContext caller;

    /// The owner of `caller`, or null if it has not been computed yet.
    private @Nullable ResourceOwner owner;

    private final OpenStreamRegistry streams;
    private final SerialExecutor orderedExecutor;
    private final ResponseQueue responses = new ResponseQueue();
    private final Set<InFlightRequest> inFlight = new HashSet<>();

    private final ConnectionAttributes attributes = new ConnectionAttributes();
    private final long number = LAST_NUMBER.incrementAndGet();

    /// Received bytes that have not been processed yet.
    private final ArrayDeque<ByteBuf> inbound = new ArrayDeque<>();

    /// The capacity of the buffers in `inbound`.
    private long inboundBytes;

    private @Nullable ReceiveBufferLimiter buffers;

    private final ConnectionLogin.@Nullable Shared logins;

    /// Null if the listener does not authenticate clients.
    private @Nullable ConnectionLogin login;

    private final RequestFrameReader frames;
    private final ConnectionThrottle throttle;
    private @Nullable InFlightRequest next;
    private long inFlightBytes;
    private boolean isReadPaused;
    private boolean isWaitingForTurn;
    private boolean hasInputEnded;
    private boolean isProcessing;
    private boolean isStopping;

    /// The monotonic time until which a shutdown waits for the next request, or [#NO_RETRY].
    private volatile long retryDeadlineMs = NO_RETRY;

    /// Whether [#stop] was called. The event loop can read a request before it runs that task.
    private volatile boolean isStopRequested;

    /// See [KafkaCall#isJavaClient].
    volatile boolean isJavaClient;

    /// Whether the connection stays open until its next request.
    private boolean isAwaitingRetry;

    private boolean isOpen;
    private boolean isIdentified;
    private boolean isArrivalCheckScheduled;
    private final ConnectionTimeouts timeouts = new ConnectionTimeouts(Clock.SYSTEM.monotonicMs());
    private @Nullable ChannelHandlerContext handlerContext;

    KafkaConnection(
            KafkaListenerContext context,
            KafkaHandlerRegistry handlers,
            OpenStreamRegistry streams,
            ConnectionLogin.@Nullable Shared logins,
            SocketAddress address) {
        this.logins = logins;
        this.context = context;
        this.handlers = handlers;
        this.streams = streams;
        this.caller =
                RequestContext.ofConnection(
                        context.authentication().anonymousPrincipal(address),
                        "kafka",
                        address,
                        context.isInternal()
                                ? RequestContext.Source.OTHER_NODE
                                : RequestContext.Source.CLIENT);
        this.orderedExecutor = new SerialExecutor(context.workers());
        this.throttle = new ConnectionThrottle(this, context.quotas(), caller);
        this.frames = new RequestFrameReader(context, this, this::processInbound);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        handlerContext = ctx;
        ctx.pipeline()
                .addBefore(ctx.name(), null, new FlushConsolidationHandler(MAX_FLUSHES, true));
        buffers =
                ReceiveBufferLimiter.install(
                        ctx.channel(), this::bufferBudget, frames::expectedBytes);
        isOpen = true;
        ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        streams.add(this);

        context.addConnections(1);
        boolean isOverLimit = ConnectionSlot.of(ctx.channel()).isRejected();
        isStopping = isOverLimit || context.state().rejection().isPresent();
        if (isStopping) {
            var _ = ctx.close();
        } else {
            scheduleTimeoutCheck(ctx);
            var shared = logins;
            if (shared != null) {
                login =
                        attributes.getOrCreate(
                                ConnectionLogin.class,
                                () -> new ConnectionLogin(shared, this, ctx.channel()));
            }
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        onClosed();
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        onClosed();
    }

    private void onClosed() {
        if (!isOpen) {
            return;
        }
        drainRequests();
        throttle.close();
        isOpen = false;
        isStopping = true;
        streams.remove(this);
        context.addConnections(-1);

        discardInbound();
        frames.close();
        discardNext();
        responses.discardAll();
        attributes.closeAll();
        Set.copyOf(inFlight).forEach(InFlightRequest::notifyDisconnected);
        inFlight.clear();
    }

    /// Starts the Produce requests that were received and not read, as far as they need not wait.
    private void drainRequests() {
        if (isProcessing) {
            return;
        }
        isProcessing = true;
        throttle.startDraining();
        drainNext();
        for (var bytes : inbound) {
            while (bytes.isReadable() && !frames.isWaiting() && !isStopping) {
                var frame = frames.read(bytes);
                if (frame != null) {
                    onFrame(frame);
                    drainNext();
                }
            }
        }
    }

    private void drainNext() {
        if (next != null && next.isPipelined() && !isStopping) {
            start(next);
        } else {
            discardNext();
        }
    }

    private void discardNext() {
        if (next != null) {
            next.discard();
            next = null;
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        timeouts.recordActivity(Clock.SYSTEM.monotonicMs());
        var bytes = (ByteBuf) message;
        if (isStopping) {
            bytes.release();
            return;
        }
        inbound.add(bytes);
        inboundBytes += bytes.capacity();
        processInbound();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        chargeInbound();
        ctx.fireChannelReadComplete();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            hasInputEnded = true;
            throttle.startDraining();
            processInbound();
        } else {
            ctx.fireUserEventTriggered(event);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        processInbound();
    }

    /// Processes received bytes until reading must pause. A request that completes immediately
    /// calls this reentrantly, which has no effect.
    void processInbound() {
        if (isProcessing) {
            return;
        }
        isProcessing = true;
        if (next == null && inbound.isEmpty()) {
            // No request can start, as after most responses, so there is nothing to time.
            readRequests();
        } else {
            RequestScheduler.runTimed(this::owner, this::readRequests);
        }
        isProcessing = false;
        chargeInbound();
        scheduleArrivalCheck();
        if (!hasInputEnded) {
            handlerContext().channel().config().setAutoRead(!isReadPaused || isStopping);
        } else if (!canFinishReading()) {
            var _ = handlerContext().close();
        }
    }

    /// Returns whether the connection stays open for unread requests although the client has closed
    /// it. A producer with `acks=0` regards them as delivered. All other requests are skipped,
    /// because their client sends them again. The connection does not wait for a request that may
    /// take long.
    private boolean canFinishReading() {
        return (next != null || !inbound.isEmpty())
                && !isStopping
                && handlerContext().channel().isWritable()
                && areAllPipelined();
    }

    private boolean areAllPipelined() {
        for (var request : inFlight) {
            if (!request.isPipelined()) {
                return false;
            }
        }
        return true;
    }

    private void readRequests() {
        while (!isStopping) {
            startNext();
            isReadPaused =
                    frames.isWaiting()
                            || next != null
                            || isFull()
                            || (login != null && login.isBusy())
                            || (isAtNewRequest() && mustWaitForTurn());
            if (isReadPaused) {
                break;
            }
            var bytes = inbound.peek();
            if (bytes == null) {
                break;
            }
            if (bytes.isReadable()) {
                var frame = login != null && login.readRawToken(bytes) ? null : frames.read(bytes);
                if (frame != null) {
                    onFrame(frame);
                }
            } else {
                removeInbound();
            }
        }
    }

    /// The rest of a request that has started to arrive needs no turn, because it has its memory.
    private boolean isAtNewRequest() {
        var bytes = inbound.peek();
        return bytes != null && bytes.isReadable() && !frames.isReceiving();
    }

    /// Returns whether the connection must wait for the [RequestScheduler], and queues it if so.
    private boolean mustWaitForTurn() {
        if (!isWaitingForTurn) {
            isWaitingForTurn = !RequestScheduler.tryAdmit(this::owner, this::onTurn);
        }
        return isWaitingForTurn;
    }

    private void onTurn() {
        isWaitingForTurn = false;
        if (isOpen) {
            processInbound();
        }
    }

    /// Charges the buffers that remain while reading is paused, and disconnects if they do not fit.
    private void chargeInbound() {
        while (!inbound.isEmpty() && !inbound.element().isReadable()) {
            removeInbound();
        }
        if (!Objects.requireNonNull(buffers).update(inboundBytes) && !isStopping) {
            discardInbound();
            disconnect("request", "no memory for the unread requests");
        }
    }

    private @Nullable MemoryBudget bufferBudget() {
        return login != null && login.isRestricted() ? null : context.buffers().forOwner(owner());
    }

    private void removeInbound() {
        var bytes = inbound.remove();
        inboundBytes -= bytes.capacity();
        bytes.release();
    }

    private void discardInbound() {
        while (!inbound.isEmpty()) {
            removeInbound();
        }
    }

    private void scheduleArrivalCheck() {
        if (isOpen && !isArrivalCheckScheduled && frames.isReceiving()) {
            isArrivalCheckScheduled = true;
            var _ =
                    handlerContext()
                            .executor()
                            .schedule(
                                    this::checkArrival,
                                    ArrivalMonitor.CHECK_INTERVAL_MS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    /// A pause counts against the client only if the client causes it by not reading its responses,
    /// and others wait for the memory of its request.
    private void checkArrival() {
        isArrivalCheckScheduled = false;
        boolean isCounted =
                !isReadPaused
                        || (!handlerContext().channel().isWritable() && frames.isDelayingOthers());
        if (frames.isReceiving() && isCounted && frames.checkArrival()) {
            LOG.atWarn()
                    .addKeyValue("client", caller.address())
                    .log(
                            "Closing the connection of a Kafka client that sends its request too"
                                    + " slowly");
            context.metrics().kafkaClosed("slow_request");
            var _ = handlerContext().close();
        } else {
            scheduleArrivalCheck();
        }
    }

    private boolean isFull() {
        return responses.size() >= MAX_IN_FLIGHT_REQUESTS
                || inFlightBytes >= MAX_IN_FLIGHT_BYTES
                || !handlerContext().channel().isWritable();
    }

    private void onFrame(RequestFrame frame) {
        try {
            next = InFlightRequest.read(frame, handlers, this);
        } catch (RuntimeException e) {
            frame.memory().releaseAll();
            disconnect("request", "cannot parse the request: " + e);
        }
    }

    private void startNext() {
        if (hasInputEnded && next != null && !next.isPipelined()) {
            discardNext();
        }
        var call = next;
        // Start nothing while the client is not reading, so that at most one response is buffered
        // for it.
        if (call == null || !handlerContext().channel().isWritable()) {
            return;
        }
        boolean isAlone = responses.size() == 0;
        boolean canPipeline = call.isPipelined() && areAllPipelined();
        if ((isAlone || canPipeline) && !mustWaitForTurn()) {
            start(call);
        }
    }

    private void start(InFlightRequest call) {
        next = null;
        inFlight.add(call);
        inFlightBytes += call.sizeBytes();
        var slot = responses.add();
        if (retryDeadlineMs != NO_RETRY) {
            retryDeadlineMs = NO_RETRY;
            if (isStopRequested) {
                stopNow();
            }
        }
        throttle.runTimed(call.clientId(), () -> call.start(slot));
    }

    /// Closes the connection after its pending responses. Event loop only.
    ///
    /// @param cause the metric label
    /// @param reason the text for the log
    void disconnect(String cause, String reason) {
        if (!isStopping) {
            context.metrics().kafkaClosed(cause);
        }
        LOG.atDebug()
                .addKeyValue("client", caller.address())
                .addKeyValue("cause", reason)
                .log("Closing a connection of a Kafka client");
        stopNow();
    }

    /// Closes the connection at once and drops unsent responses. Thread-safe.
    void closeSlowConsumer() {
        LOG.atWarn()
                .addKeyValue("client", caller.address())
                .log(
                        "Closing the connection of a consumer that does not read its fetch"
                                + " response: other consumers are waiting for the memory");
        var _ = handlerContext().close();
    }

    @Override
    public void stop() {
        isStopRequested = true;
        execute(this::stopAfterRetry);
    }

    /// See [KafkaCall#expectRetry]. Thread-safe.
    void expectRetry() {
        retryDeadlineMs = Clock.SYSTEM.monotonicMs() + RETRY_WAIT_MS;
    }

    private void stopAfterRetry() {
        long deadlineMs = retryDeadlineMs;
        long nowMs = Clock.SYSTEM.monotonicMs();
        if (isStopping || deadlineMs <= nowMs) {
            stopNow();
        } else {
            isAwaitingRetry = true;
            var _ =
                    handlerContext()
                            .executor()
                            .schedule(this::stopNow, deadlineMs - nowMs, TimeUnit.MILLISECONDS);
        }
    }

    private void stopNow() {
        isStopping = true;
        isAwaitingRetry = false;
        Set.copyOf(inFlight).forEach(InFlightRequest::notifyStopping);
        closeIfDrained();
    }

    private void closeIfDrained() {
        if (isStopping && responses.size() == 0) {
            // The empty write makes the close wait for earlier writes.
            handlerContext()
                    .writeAndFlush(Unpooled.EMPTY_BUFFER)
                    .addListener(ChannelFutureListener.CLOSE);
        }
    }

    /// Passes on only this handler's own bytes. gRPC's server still regards the connection as its
    /// own, with an unfinished handshake, so its commands are dropped. One that arrives during
    /// shutdown closes the connection.
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf) {
            var _ = ctx.write(message, promise);
            return;
        }
        promise.trySuccess();
        if (context.state().stage() == NodeReadiness.Stage.STOPPING) {
            var _ = ctx.close();
        }
    }

    /// Defers a close by gRPC's server until the pending responses have been sent, including that
    /// to an expected retry.
    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        if (isAwaitingRetry) {
            promise.trySuccess();
        } else if (responses.size() == 0 || isStopping) {
            var _ = ctx.close(promise);
        } else {
            promise.trySuccess();
            stopNow();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error("Closing the connection of a Kafka client after an unexpected error", cause);
        }
        var _ = ctx.close();
    }

    private void scheduleTimeoutCheck(ChannelHandlerContext ctx) {
        var _ =
                ctx.executor()
                        .schedule(
                                () -> checkTimeouts(ctx),
                                TIMEOUT_CHECK_INTERVAL_MS,
                                TimeUnit.MILLISECONDS);
    }

    private void checkTimeouts(ChannelHandlerContext ctx) {
        if (!isOpen) {
            return;
        }
        if (throttle.isReadPaused()) {
            timeouts.recordActivity(Clock.SYSTEM.monotonicMs());
        }
        if (timeouts.isExpired(ctx.channel(), responses.size(), Clock.SYSTEM.monotonicMs())) {
            LOG.debug(
                    "Closing the connection of Kafka client {} because it is idle or stalled",
                    caller.address());
            context.metrics().kafkaClosed("idle");
            var _ = ctx.close();
        } else {
            scheduleTimeoutCheck(ctx);
        }
    }

    RequestContext caller() {
        return caller;
    }

    /// Returns null if the listener does not authenticate clients. Event loop only.
    @Nullable ConnectionLogin login() {
        return login;
    }

    /// Returns whether a request has been received and has no response yet. Event loop only.
    boolean hasOpenRequests() {
        return next != null || responses.size() > 0;
    }

    /// Makes later requests run as the client that has logged in, or that a gateway has named.
    void setCaller(RequestContext client) {
        caller = client;
        owner = null;
        isIdentified = true;
        ClientConnectionRegistry.identify(handlerContext().channel(), client);
    }

    /// Returns the caller with the client id of a request that starts now. Later requests are
    /// assumed to have the same one until their headers are read. Event loop only.
    RequestContext identifyClient(String clientId) {
        var current = caller;
        if (!isIdentified || !current.clientId().equals(clientId)) {
            current = current.withClientId(clientId);
            setCaller(current);
        }
        return current;
    }

    /// Returns the owner of the memory of the next request. Event loop only.
    ResourceOwner owner() {
        var current = owner;
        if (current == null) {
            current = (login == null ? caller : login.expectedCaller()).owner();
            owner = current;
        }
        return current;
    }

    ConnectionThrottle throttle() {
        return throttle;
    }

    KafkaListenerContext context() {
        return context;
    }

    /// Returns the executor that runs expensive work in request order.
    SerialExecutor orderedExecutor() {
        return orderedExecutor;
    }

    ChannelHandlerContext handlerContext() {
        return Objects.requireNonNull(handlerContext);
    }

    /// Runs `task` on the event loop.
    void execute(Runnable task) {
        if (handlerContext().executor().inEventLoop()) {
            task.run();
        } else {
            handlerContext().executor().execute(task);
        }
    }

    /// Returns whether the connection is closed. Event loop only.
    boolean isEnded() {
        return !isOpen;
    }

    /// Returns the connection's attribute of the given type, creating it on first use. Event loop
    /// only.
    <T extends AutoCloseable> T connectionAttribute(Class<T> type, Supplier<T> factory) {
        return attributes.getOrCreate(type, factory);
    }

    /// See [KafkaCall#connectionNumber].
    long number() {
        return number;
    }

    /// Queues the response to `call` for sending. Event loop only.
    void onResponse(InFlightRequest call, InFlightRequest.EncodedResponse response) {
        if (inFlight.remove(call)) {
            inFlightBytes -= call.sizeBytes();
        }
        timeouts.recordActivity(Clock.SYSTEM.monotonicMs());
        responses.complete(handlerContext(), call.slot(), response.parts(), response.onSent());
        if (isStopping) {
            closeIfDrained();
        } else {
            processInbound();
        }
    }
}
