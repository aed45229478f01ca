// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.ParsedSize;
import dev.weir.broker.security.Caller;
import dev.weir.kafka.Api;
import dev.weir.kafka.Frames;
import dev.weir.turns.SerialTurns;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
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

/// A request that came whole, until it is answered.
final class OpenCall implements Call {

    private static final Logger LOG = LoggerFactory.getLogger(OpenCall.class);

    private static final String DEFECT = "internal_error";

    /// Key, version and number of a request.
    static final int HEADER_BYTES_MIN = 8;

    /// The connection.
    interface Host {

        Caller caller();

        KafkaContext context();

        /// What takes long, in the order of the requests.
        SerialTurns heavy();

        ChannelHandlerContext at();

        /// Runs it on the event loop.
        void later(Runnable task);

        /// On the event loop only.
        <T extends AutoCloseable> T ofConnection(Class<T> type, Supplier<T> maker);

        /// On the event loop only.
        boolean isEnded();

        /// On the event loop only.
        void answered(OpenCall call, Answer answer);

        /// On the event loop only.
        ///
        /// @param cause as the metric has it
        void disconnect(String cause, String why);

        /// Closes the connection at once and drops unsent responses. Thread-safe.
        void closeSlowConsumer();
    }

    /// @param parts bytes to send; none if there is nothing to say
    /// @param afterwards run when they have left, or never will
    record Answer(List<ByteBuf> parts, Runnable afterwards) {

        private static final Answer NONE = new Answer(List.of(), () -> {});
    }

    private final Host host;
    private final Handlers.Served<?> served;
    private final RequestHeaderData header;
    private final int sizeBytes;
    private final RequestMemory memory;
    private final CountedResponse counted;
    private final @Nullable OversizedProduce oversized;

    /// `null` once the request has been parsed, so that its bytes can be collected before the
    /// response.
    private @Nullable RequestBytes body;

    private final @Nullable ApiMessage refusal;
    private final AtomicBoolean isAnswered = new AtomicBoolean();

    private final List<Runnable> onDisconnected = new ArrayList<>(1);
    private final List<Runnable> onStopping = new ArrayList<>(1);
    private boolean isStopping;
    private Answers.@Nullable Slot slot;

    private OpenCall(
            Host host,
            Handlers.Served<?> served,
            RequestHeaderData header,
            RequestBytes body,
            Frame frame,
            @Nullable ApiMessage refusal) {
        this.host = host;
        this.served = served;
        this.header = header;
        this.body = body;
        this.sizeBytes = frame.sizeBytes();
        this.memory = frame.memory();
        this.counted = new CountedResponse(host, served.api());
        this.oversized = frame.oversized();
        this.refusal = refusal;
    }

    /// Reads a request's header.
    ///
    /// @throws RuntimeException if the bytes are no request that is served
    static OpenCall read(Frame frame, Handlers handlers, Host host) {
        var bytes = frame.buffer();
        short key = bytes.getShort(0);
        short version = bytes.getShort(2);
        var served =
                handlers.find(key)
                        .orElseThrow(
                                () ->
                                        new IllegalArgumentException(
                                                "key " + key + " is not served"));
        var api = served.api();
        var accessor = new RequestBytes(bytes, ParsedSize.partsMax(host.context().budget(key)));
        if (!api.takes(version)) {
            if (api != Api.API_VERSIONS) {
                throw new IllegalArgumentException(api + " in version " + version);
            }
            // Of a client that is newer than this node: it is told what there is, in the oldest
            // version, and asks again.
            var header =
                    new RequestHeaderData()
                            .setRequestApiKey(key)
                            .setRequestApiVersion((short) 0)
                            .setCorrelationId(bytes.getInt(4));
            return new OpenCall(
                    host,
                    served,
                    header,
                    accessor,
                    frame,
                    new ApiVersions(handlers).answer(Errors.UNSUPPORTED_VERSION));
        }
        var header = new RequestHeaderData(accessor, api.requestHeaderVersion(version));
        return new OpenCall(host, served, header, accessor, frame, null);
    }

    /// The size of the request on the wire.
    int sizeBytes() {
        return sizeBytes;
    }

    boolean isPipelined() {
        return served.isPipelined();
    }

    Answers.Slot slot() {
        if (slot == null) {
            throw new IllegalStateException("not begun");
        }
        return slot;
    }

    /// Begins to work on it. On the event loop.
    void start(Answers.Slot place) {
        slot = place;
        host.context().metrics().kafkaRequests(served.api().name(), 1);
        if (refusal != null) {
            answer(refusal);
            return;
        }
        var bytes = Objects.requireNonNull(body);
        body = null;
        Runnable work;
        try {
            work = served.read(bytes, this);
        } catch (RuntimeException e) {
            // Anybody can send it: no matter for the node's log.
            disconnect("a request that cannot be read: " + e);
            return;
        }
        if (!memory.tryAddObjects(bytes.objectBytes())) {
            LOG.atWarn()
                    .addKeyValue("client", host.caller().address())
                    .addKeyValue("request", served.api())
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
                    .addKeyValue("request", served.api())
                    .addKeyValue("version", header.requestApiVersion())
                    .setCause(e)
                    .log("A request of a Kafka client cannot be handled; its connection is closed");
            disconnect(DEFECT, "a request that cannot be handled");
        }
    }

    @Override
    public Caller caller() {
        return host.caller();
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
    public void answer(ApiMessage response, Runnable afterwards) {
        if (!isAnswered.compareAndSet(false, true)) {
            afterwards.run();
            return;
        }
        memory.releaseAll();
        if (!counted.trySet(response, version())) {
            afterwards.run();
            return;
        }
        if (oversized != null && response instanceof ProduceResponseData produce) {
            oversized.explain(produce);
        }
        later(
                () -> {
                    if (host.isEnded()) {
                        afterwards.run();
                        return;
                    }
                    var api = served.api();
                    List<ByteBuf> parts;
                    try {
                        parts =
                                Frames.response(
                                        host.at().alloc(),
                                        api,
                                        version(),
                                        header.correlationId(),
                                        response);
                    } catch (RuntimeException | Error e) {
                        LOG.error("an answer to {} cannot be written", api, e);
                        counted.close();
                        afterwards.run();
                        host.disconnect(DEFECT, "an answer that cannot be written");
                        host.answered(this, Answer.NONE);
                        return;
                    }
                    host.answered(this, new Answer(parts, counted.serialized(afterwards)));
                },
                afterwards);
    }

    @Override
    public void end() {
        if (isAnswered.compareAndSet(false, true)) {
            memory.releaseAll();
            counted.close();
            later(
                    () -> {
                        if (!host.isEnded()) {
                            host.answered(this, Answer.NONE);
                        }
                    },
                    () -> {});
        }
    }

    @Override
    public void disconnect(String why) {
        disconnect("request", why);
    }

    private void disconnect(String cause, String why) {
        later(() -> host.disconnect(cause, why), () -> {});
        end();
    }

    @Override
    public void bytesReleased() {
        memory.releaseFrame();
    }

    @Override
    public boolean tryReserve(long serializedBytes) {
        return counted.tryAdd(serializedBytes);
    }

    @Override
    public FetchMemory fetchMemory() {
        return host.context().memory().fetch();
    }

    @Override
    public FetchMemory.Lease leaseFetchMemory() {
        return fetchMemory().lease(host::closeSlowConsumer);
    }

    /// Releases the memory of a request that will never be started.
    void discard() {
        memory.releaseAll();
    }

    @Override
    public void inOrder(boolean isHeavy, Runnable work) {
        if (!isHeavy && host.heavy().isIdle()) {
            work.run();
        } else {
            try {
                host.heavy().run(() -> guarded(work));
            } catch (RejectedExecutionException full) {
                // As many as may wait do: this one's thread does it then, and the client waits.
                work.run();
            }
        }
    }

    @Override
    public void blocking(Runnable work) {
        var queued = memory.copy();
        try {
            host.context()
                    .admin()
                    .execute(
                            () -> {
                                guarded(work);
                                queued.releaseAll();
                            });
        } catch (RejectedExecutionException full) {
            queued.releaseAll();
            disconnect("too many requests wait");
        }
    }

    private void guarded(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            LOG.error("a request of a Kafka client failed: {}", served.api(), e);
            disconnect(DEFECT, "a request that failed");
        }
    }

    @Override
    public void onDisconnected(Runnable action) {
        later(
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
    public void onLoop(Runnable task) {
        later(task, task);
    }

    @Override
    public EventLoop loop() {
        return host.at().channel().eventLoop();
    }

    @Override
    public <T extends AutoCloseable> T ofConnection(Class<T> type, Supplier<T> maker) {
        return host.ofConnection(type, maker);
    }

    /// The connection ends once it is answered: what only waits for more is answered now. On the
    /// event loop.
    void stopping() {
        isStopping = true;
        List.copyOf(onStopping).forEach(Runnable::run);
        onStopping.clear();
    }

    @Override
    public void onStopping(Runnable action) {
        later(
                () -> {
                    if (isStopping || host.isEnded()) {
                        action.run();
                    } else {
                        onStopping.add(action);
                    }
                },
                action);
    }

    /// The connection is gone. On the event loop.
    void disconnected() {
        counted.close();
        if (!isPipelined()) {
            memory.releaseAll();
        }
        List.copyOf(onDisconnected).forEach(Runnable::run);
        onDisconnected.clear();
        stopping();
    }

    /// @param otherwise run here if the event loop has ended
    private void later(Runnable task, Runnable otherwise) {
        try {
            host.later(task);
        } catch (RejectedExecutionException stopped) {
            otherwise.run();
        }
    }
}
