// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.kafka.protocol.KafkaFrameCodec;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;

import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Tracks one Kafka request from when it is fully received until its response is sent. It parses
/// the request, runs its handler, encodes the response, and accounts for the memory of both.
final class InFlightRequest implements KafkaCall {

    private static final Logger LOG = LoggerFactory.getLogger(InFlightRequest.class);

    private static final String INTERNAL_ERROR_CAUSE = "internal_error";

    /// The size of the API key, the version and the correlation id.
    static final int MIN_HEADER_BYTES = 8;

    /// A serialized response.
    ///
    /// @param parts the bytes to send; empty if the request gets no response
    /// @param onSent run when they have been sent or dropped
    record EncodedResponse(List<ByteBuf> parts, Runnable onSent) {

        private static final EncodedResponse NONE = new EncodedResponse(List.of(), () -> {});
    }

    private final KafkaConnection host;
    private final KafkaHandlerRegistry.Registration<?> registration;
    private final RequestHeaderData header;
    private final int sizeBytes;
    private final RequestMemoryTracker memory;
    private final ResponseMemoryTracker responseMemory;
    private final @Nullable OversizedProduceTrimmer oversized;

    /// `null` once the request has been parsed, so that its bytes can be collected before the
    /// response.
    private @Nullable BoundedRequestReader body;

    private final @Nullable ApiMessage errorResponse;
    private final AtomicBoolean isCompleted = new AtomicBoolean();

    private final List<Runnable> onDisconnected = new ArrayList<>(1);
    private final List<Runnable> onStopping = new ArrayList<>(1);
    private boolean isStopping;

    /// Fixed when the request starts, so that a later login does not affect it.
    private RequestContext caller;

    private ResponseQueue.@Nullable Slot slot;

    private InFlightRequest(
            KafkaConnection host,
            KafkaHandlerRegistry.Registration<?> registration,
            RequestHeaderData header,
            BoundedRequestReader body,
            RequestFrame frame,
            @Nullable ApiMessage errorResponse) {
        this.host = host;
        this.caller = host.caller();
        this.registration = registration;
        this.header = header;
        this.body = body;
        this.sizeBytes = frame.sizeBytes();
        this.memory = frame.memory();
        this.responseMemory = new ResponseMemoryTracker(host, registration.api());
        this.oversized = frame.oversized();
        this.errorResponse = errorResponse;
    }

    /// Parses the header of a request.
    ///
    /// @throws RuntimeException if it is malformed, or the API or version is not supported
    static InFlightRequest read(
            RequestFrame frame, KafkaHandlerRegistry handlers, KafkaConnection host) {
        var bytes = frame.buffer();
        short key = bytes.getShort(0);
        short version = bytes.getShort(2);
        var registration =
                handlers.find(key)
                        .orElseThrow(
                                () ->
                                        new IllegalArgumentException(
                                                "API key " + key + " is not supported"));
        var api = registration.api();
        var accessor =
                new BoundedRequestReader(
                        bytes, ParsedRequestLimits.maxParts(host.context().budget(key)));
        if (!api.supportsVersion(version)) {
            if (api != KafkaApi.API_VERSIONS) {
                throw new IllegalArgumentException(
                        "version " + version + " of " + api + " is not supported");
            }
            // The client is newer than this node. Respond in version 0 with the supported versions,
            // so that it can retry.
            var header =
                    new RequestHeaderData()
                            .setRequestApiKey(key)
                            .setRequestApiVersion((short) 0)
                            .setCorrelationId(bytes.getInt(4));
            return new InFlightRequest(
                    host,
                    registration,
                    header,
                    accessor,
                    frame,
                    ApiVersionsHandler.buildResponse(handlers, Errors.UNSUPPORTED_VERSION));
        }
        var header = new RequestHeaderData(accessor, api.requestHeaderVersion(version));
        if (api == KafkaApi.API_VERSIONS && host.context().isInternal()) {
            ContextField.read(header).ifPresent(host::setCaller);
        }
        return new InFlightRequest(host, registration, header, accessor, frame, null);
    }

    /// Returns the size of the request on the wire.
    int sizeBytes() {
        return sizeBytes;
    }

    ConnectionThrottle throttle() {
        return host.throttle();
    }

    boolean isPipelined() {
        return registration.isPipelined();
    }

    ResponseQueue.Slot slot() {
        if (slot == null) {
            throw new IllegalStateException("the request has not been started");
        }
        return slot;
    }

    /// Parses the body and runs the handler. Event loop only.
    void start(ResponseQueue.Slot responseSlot) {
        slot = responseSlot;
        host.throttle().onRequest(clientId());
        if (!host.context().isInternal()) {
            host.context().metrics().kafkaRequests(registration.api().name(), 1);
        }
        if (errorResponse != null) {
            respond(errorResponse);
            return;
        }
        var bytes = Objects.requireNonNull(body);
        body = null;
        Runnable work;
        try {
            var login = host.login();
            if (login != null && !login.admit(registration.api(), bytes, this)) {
                return;
            }
            caller = host.identifyClient(clientId());
            work = registration.read(bytes, this);
        } catch (RuntimeException e) {
            // Any client can send a malformed request, so this is logged only at debug level.
            disconnect("cannot parse the request: " + e);
            return;
        }
        if (!memory.tryAddObjects(bytes.objectBytes())) {
            LOG.atWarn()
                    .addKeyValue("client", host.caller().address())
                    .addKeyValue("request", registration.api())
                    .log(
                            "Closing the connection of a Kafka client: too many requests with long"
                                    + " lists are in progress. Request less at a time, or increase"
                                    + " WEIR_HEAP");
            disconnect("no memory for the parsed request");
            return;
        }
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            LOG.atWarn()
                    .addKeyValue("client", host.caller().address())
                    .addKeyValue("request", registration.api())
                    .addKeyValue("version", header.requestApiVersion())
                    .setCause(e)
                    .log(
                            "Closing the connection of a Kafka client because its request handler"
                                    + " failed");
            disconnect(INTERNAL_ERROR_CAUSE, "the request handler failed");
        }
    }

    @Override
    public RequestContext caller() {
        return caller;
    }

    @Override
    public String clientId() {
        var name = header.clientId();
        return name == null ? "" : name;
    }

    @Override
    public short version() {
        return header.requestApiVersion();
    }

    @Override
    public void respond(ApiMessage response, Runnable onSent) {
        if (!isCompleted.compareAndSet(false, true)) {
            onSent.run();
            return;
        }
        memory.releaseAll();
        host.throttle().onResponse(response);
        if (!responseMemory.trySet(response, version())) {
            onSent.run();
            return;
        }
        if (oversized != null && response instanceof ProduceResponseData produce) {
            oversized.setErrors(produce);
        }
        execute(
                () -> {
                    if (host.isEnded()) {
                        onSent.run();
                        return;
                    }
                    var api = registration.api();
                    List<ByteBuf> parts;
                    try {
                        parts =
                                KafkaFrameCodec.encodeResponse(
                                        host.handlerContext().alloc(),
                                        api,
                                        version(),
                                        header.correlationId(),
                                        response);
                    } catch (RuntimeException | Error e) {
                        LOG.error("Failed to serialize the response to a Kafka {} request", api, e);
                        responseMemory.close();
                        onSent.run();
                        host.disconnect(
                                INTERNAL_ERROR_CAUSE, "the response could not be serialized");
                        host.onResponse(this, EncodedResponse.NONE);
                        return;
                    }
                    host.onResponse(
                            this, new EncodedResponse(parts, responseMemory.onSerialized(onSent)));
                },
                onSent);
    }

    @Override
    public void completeWithoutResponse() {
        if (isCompleted.compareAndSet(false, true)) {
            memory.releaseAll();
            responseMemory.close();
            execute(
                    () -> {
                        if (!host.isEnded()) {
                            host.onResponse(this, EncodedResponse.NONE);
                        }
                    },
                    () -> {});
        }
    }

    @Override
    public void disconnect(String reason) {
        disconnect("request", reason);
    }

    private void disconnect(String cause, String reason) {
        execute(() -> host.disconnect(cause, reason), () -> {});
        completeWithoutResponse();
    }

    @Override
    public void releaseRequestMemory() {
        memory.releaseFrame();
    }

    @Override
    public boolean tryReserve(long serializedBytes) {
        return responseMemory.tryAdd(serializedBytes);
    }

    @Override
    public FetchMemoryLimiter fetchMemory() {
        return host.context().memory().fetch();
    }

    @Override
    public FetchMemoryLimiter.Lease leaseFetchMemory() {
        return fetchMemory().lease(caller.owner(), host::closeSlowConsumer);
    }

    /// Releases the memory of a request that will never be started.
    void discard() {
        memory.releaseAll();
    }

    @Override
    public void runInOrder(boolean isHeavy, Runnable work) {
        if (!isHeavy && host.orderedExecutor().isIdle()) {
            work.run();
        } else {
            try {
                host.orderedExecutor().run(() -> runGuarded(work));
            } catch (RejectedExecutionException full) {
                // The worker queue is full. Running the work on this thread applies backpressure to
                // the client.
                work.run();
            }
        }
    }

    @Override
    public void runBlocking(Runnable work) {
        var queued = memory.copy();
        try {
            host.context()
                    .admin()
                    .execute(
                            () -> {
                                runGuarded(work);
                                queued.releaseAll();
                            });
        } catch (RejectedExecutionException full) {
            queued.releaseAll();
            disconnect("the queue of admin requests is full");
        }
    }

    /// Runs a step of the handler, and closes the connection if it fails.
    void runGuarded(Runnable work) {
        try {
            host.throttle().runTimed(clientId(), work);
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to handle a Kafka {} request", registration.api(), e);
            disconnect(INTERNAL_ERROR_CAUSE, "the request handler failed");
        }
    }

    @Override
    public void onDisconnected(Runnable action) {
        execute(
                () -> {
                    if (host.isEnded()) {
                        action.run();
                    } else {
                        onDisconnected.add(action);
                    }
                },
                action);
    }

    @Override
    public void runOnEventLoop(Runnable task) {
        execute(task, task);
    }

    @Override
    public EventLoop eventLoop() {
        return host.handlerContext().channel().eventLoop();
    }

    @Override
    public boolean isJavaClient() {
        return host.isJavaClient;
    }

    @Override
    public void setJavaClient(boolean isJavaClient) {
        host.isJavaClient = isJavaClient;
    }

    @Override
    public long connectionNumber() {
        return host.number();
    }

    @Override
    public <T extends AutoCloseable> T connectionAttribute(Class<T> type, Supplier<T> factory) {
        return host.connectionAttribute(type, factory);
    }

    /// Tells the handler that the connection is closing, so that a long-polling request responds
    /// now. Event loop only.
    void notifyStopping() {
        isStopping = true;
        List.copyOf(onStopping).forEach(Runnable::run);
        onStopping.clear();
    }

    @Override
    public void onStopping(Runnable action) {
        execute(
                () -> {
                    if (isStopping || host.isEnded()) {
                        action.run();
                    } else {
                        onStopping.add(action);
                    }
                },
                action);
    }

    @Override
    public boolean isStopping() {
        return isStopping;
    }

    @Override
    public void expectRetry() {
        host.expectRetry();
    }

    /// Tells the handler that the connection is closed. Event loop only.
    void notifyDisconnected() {
        responseMemory.close();
        if (!isPipelined()) {
            memory.releaseAll();
        }
        List.copyOf(onDisconnected).forEach(Runnable::run);
        onDisconnected.clear();
        notifyStopping();
    }

    /// Runs `task` on the event loop, or `fallback` on this thread if the loop has shut down.
    private void execute(Runnable task, Runnable fallback) {
        try {
            host.execute(task);
        } catch (RejectedExecutionException stopped) {
            fallback.run();
        }
    }
}
