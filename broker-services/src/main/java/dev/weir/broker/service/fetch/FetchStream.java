// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.cluster.routing.model.PartitionCount;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.StreamIdleTimeout;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.SubscriptionRequest;
import dev.weir.broker.service.fetch.wire.UpstreamFetchStream;
import dev.weir.common.security.QuotaKey;
import dev.weir.log.segment.LogSlice;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.replica.FetchOutcome;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/// Serves the subscriptions of one consumer's fetch stream. Pushes their record batches in
/// round-robin order, one response at a time, under credit-based flow control.
///
/// ```
///              fetch without waiting              no data
///   ready ───────────────────────────▶ active ─────────────────▶ parked at the partition
///     ▲                                  │                        │
///     └──────────── pushed ◀─────────────┴────────────────────────┘  data committed
/// ```
///
/// A push requires credit, a ready transport, and a client that is within its quota. If data
/// arrives for a parked subscription when it cannot be pushed, the data is released and read again
/// later. A client that stops reading therefore holds no batches in memory, and a busy partition
/// does not starve the others.
///
/// Subscriptions that other nodes serve share one [UpstreamFetchStream] per node.
///
/// Thread-safe. All state is accessed through a [SerialExecutor], on the threads that submit
/// events. To bound its queue, the adapter passes one request for each [Responder#requestNext].
public final class FetchStream implements OpenStreamRegistry.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(FetchStream.class);

    /// The transport of a stream's responses. Its methods are called one at a time, and must not
    /// block or throw.
    public interface Responder {

        /// Returns whether the transport has sent the earlier responses. If not, it calls
        /// [FetchStream#onTransportReady] when it has.
        boolean isReady();

        /// Lets the consumer send one more request.
        void requestNext();

        /// Sends a subscription's first response, which reports the start offset even if there are
        /// no records.
        void sendStart(int subscriptionId, long startOffset, ReadBounds bounds);

        /// Sends batches from the local log. The slice must be retained for use after the call.
        void sendBatches(int subscriptionId, LogSlice batches, ReadBounds bounds);

        /// Sends batches that another node pushed.
        void sendBatches(int subscriptionId, ByteBuffer batches, ReadBounds bounds);

        /// Ends a subscription by redirecting the consumer to its preferred read replica.
        void sendRedirect(int subscriptionId, BrokerRegistration replica);

        /// Ends a subscription with an error.
        void sendError(int subscriptionId, ApiError error);

        void sendPartitionCount(PartitionCount count);

        /// Ends the stream after the unsent responses; normally if `error` is null.
        void end(@Nullable ApiError error);

        /// Ends the stream at once, and drops the unsent responses.
        void reset();
    }

    private final FetchService service;
    private final RequestContext caller;
    private final Responder responder;
    private final ApiLimits limits;
    private final RequestMeters meters;
    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);
    private final StreamIdleTimeout idleTimeout;
    private final Throttle throttle;
    private final Runnable resume = this::resume;
    private final PartitionCountNotifier.Subscriber partitionCounts;

    /// The batches that the transport has not sent yet.
    private final FetchMemoryLimiter.Lease unsent;

    private final StreamSubscriptions subscriptions;
    private final Map<Integer, UpstreamFetchStream> upstreams = new HashMap<>();
    private final ArrayDeque<FetchSubscription> ready = new ArrayDeque<>();
    private @Nullable FetchSubscription active;
    private long creditBytes;
    private boolean isInboundPaused;
    private boolean isEnded;
    private volatile boolean isWaitingForData;

    FetchStream(FetchService service, RequestContext caller, Responder responder) {
        this.service = service;
        this.caller = caller;
        this.responder = responder;
        limits = service.resources.limits(caller);
        meters = service.resources.meters(caller);
        subscriptions =
                new StreamSubscriptions(
                        service.subscriptionMemory.forOwner(caller.owner()),
                        limits.maxSubscriptions());
        throttle = service.resources.quotas().throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, "");
        unsent = memory().lease(caller.owner(), () -> submitIfOpen(this::resetSlowConsumer));
        partitionCounts = service.partitionCounts.new Subscriber(this::onPartitionCount);
        idleTimeout =
                new StreamIdleTimeout(
                        service.timers,
                        limits.streamIdleMs(),
                        () -> !isWaitingForData,
                        () -> submitIfOpen(this::onIdleTimeout));
    }

    /// Registers the stream and asks for the first request.
    public void start() {
        service.streams.add(this);
        meters.streams("fetch", 1);
        idleTimeout.start();
        responder.requestNext();
    }

    /// Subscribes to a partition, replacing any subscription with the same id. Requires `READ` on
    /// the topic, now and for every push.
    public void subscribe(int id, SubscriptionRequest request) {
        onRequest(() -> add(id, request));
    }

    /// Rejects a subscription that could not be decoded, and ends any with the same id.
    public void rejectSubscription(int id, ApiError error) {
        onRequest(() -> reject(id, error));
    }

    public void unsubscribe(int id) {
        onRequest(() -> subscriptions.end(id));
    }

    /// Adds credit, up to the node's limit. Fails the stream unless `bytes` is above 0.
    public void grant(long bytes) {
        if (bytes <= 0) {
            end(ApiError.badField("grant_bytes", "must be above 0, not " + bytes));
        } else {
            onRequest(
                    () ->
                            creditBytes +=
                                    Math.min(bytes, limits.maxFetchCreditBytes() - creditBytes));
        }
    }

    /// Ends the stream through [Responder#end].
    public void end(@Nullable ApiError error) {
        submitIfOpen(() -> closeAndRespond(error));
    }

    @Override
    public void stop() {
        end(StreamErrors.stopping());
    }

    /// Reports that [Responder#isReady] may have become true.
    public void onTransportReady() {
        submit(this::resumeInbound);
    }

    /// Reports that the transport accepts no more responses.
    public void onTransportFailed() {
        submitIfOpen(this::close);
    }

    /// Reports that the transport has sent or dropped everything, which releases the memory.
    public void onTransportClosed() {
        onTransportFailed();
        submit(unsent::close);
    }

    /// Runs an event serially, then pushes whatever can be pushed.
    void submit(Runnable event) {
        serialExecutor.run(
                () -> {
                    event.run();
                    if (!isEnded) {
                        pushAvailable();
                    }
                });
    }

    private void resume() {
        submit(() -> {});
    }

    private void submitIfOpen(Runnable event) {
        submit(
                () -> {
                    if (!isEnded) {
                        event.run();
                    }
                });
    }

    private void onRequest(Runnable request) {
        idleTimeout.touch();
        submitIfOpen(
                () -> {
                    request.run();
                    isInboundPaused = true;
                    resumeInbound();
                });
    }

    /// Reads the next request only while the client reads responses, so that error responses to a
    /// flood of requests cannot accumulate.
    private void resumeInbound() {
        if (isInboundPaused && !isEnded && responder.isReady()) {
            isInboundPaused = false;
            responder.requestNext();
        }
    }

    private void add(int id, SubscriptionRequest request) {
        subscriptions.end(id);
        try {
            var target = service.target(caller, request.partition(), Operation.READ);
            var subscription = new FetchSubscription(service, this, caller, id, target, request);
            subscriptions.add(subscription);
            request.partitionCount()
                    .ifPresent(count -> partitionCounts.track(subscription.topic(), count));
            subscription.start();
        } catch (ApiException e) {
            reject(id, e.error());
        }
    }

    private void pushAvailable() {

        if (active == null && !ready.isEmpty() && pushableBytes() > 0) {
            active = ready.remove();
            active.fetch(fetchBytes(), false);
        }
        if (!upstreams.isEmpty()) {
            upstreams.values().forEach(upstream -> upstream.pump(this::pushableBytes));
        }
        boolean isReady = responder.isReady();
        if (isReady) {
            unsent.release();
        }
        isWaitingForData = !subscriptions.isEmpty() && creditBytes > 0 && isReady;
    }

    /// Returns the number of bytes that may be pushed to the consumer now, or 0 if none.
    private long pushableBytes() {
        boolean canPush =
                creditBytes > 0
                        && responder.isReady()
                        && !unsent.isWaiting()
                        && throttle.tryAdmit(resume);
        return canPush ? fetchBytes() : 0;
    }

    /// Returns the size limit of the next fetch, which is negative if the credit is overdrawn.
    private int fetchBytes() {
        return throttle.limitResponseBytes((int) Math.min(creditBytes, Integer.MAX_VALUE));
    }

    /// Queues a subscription that a local replica serves for its next fetch.
    void enqueue(FetchSubscription subscription) {
        ready.add(subscription);
    }

    /// Removes a subscription that the local replica no longer serves. Without credit the queue is
    /// never drained, so it cannot be left there.
    void dequeue(FetchSubscription subscription) {
        ready.remove(subscription);
        if (subscription == active) {
            active = null;
        }
    }

    /// Returns the stream to another node, or null if that node is not registered.
    @Nullable UpstreamFetchStream upstream(int nodeId) {
        return upstreams.compute(
                nodeId,
                (_, existing) ->
                        existing != null && !existing.isEnded()
                                ? existing
                                : UpstreamFetchStream.open(
                                        service.peers, nodeId, caller, memory(), this::submit));
    }

    void onStarted(FetchSubscription subscription, ReadBounds bounds) {
        responder.sendStart(subscription.id(), subscription.nextOffset(), bounds);
    }

    /// Handles the result of a local fetch. The caller releases the slice afterwards.
    void onData(FetchSubscription subscription, FetchOutcome.Data data) {
        if (subscription == active) {
            active = null;
        }
        if (data.slice().sizeBytes() == 0) {
            subscription.fetch(fetchBytes(), true);
        } else if (active != null || pushableBytes() == 0) {
            ready.add(subscription);
        } else if (tryAuthorize(subscription) && !tryRedirect(subscription)) {
            push(subscription, data);
        }
    }

    /// Ends the subscription if the caller has lost its permission. A stream can stay open for
    /// months, so the check at the time of subscribing is not enough.
    private boolean tryAuthorize(FetchSubscription subscription) {
        try {
            service.access.requireTopic(caller, Operation.READ, subscription.topic());
            return true;
        } catch (ApiException e) {
            reject(subscription.id(), e.error());
            return false;
        }
    }

    /// Ends the subscription if a replica in the consumer's rack can serve it. Called only once
    /// there are records, because a parked subscription costs nothing on any node.
    private boolean tryRedirect(FetchSubscription subscription) {
        var replica = service.preferredReadReplica(subscription.partition(), subscription.rack());
        if (replica.isEmpty() || subscription.isInRemoteTier()) {
            return false;
        }
        subscriptions.end(subscription.id());
        responder.sendRedirect(subscription.id(), replica.get());
        return true;
    }

    private void push(FetchSubscription subscription, FetchOutcome.Data data) {
        var slice = data.slice();
        if (!unsent.tryAdd(slice.memoryBytes())) {
            ready.addFirst(subscription);
            unsent.await(slice.memoryBytes(), resume);
            return;
        }
        creditBytes -= slice.sizeBytes();
        throttle.charge(slice.sizeBytes());
        subscription.seek(slice.nextOffset());
        responder.sendBatches(subscription.id(), slice, ReadBounds.of(data));
        idleTimeout.touch();
        meters.fetched(slice.sizeBytes());
        long endOffset =
                subscription.isolation().endOffset(data.highWatermark(), data.lastStableOffset());
        if (slice.nextOffset() < endOffset) {
            ready.add(subscription);
        } else {
            subscription.fetch(fetchBytes(), true);
        }
    }

    /// Relays batches that a remote leader pushed.
    void relay(FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds) {
        int sizeBytes = batches.remaining();
        creditBytes -= sizeBytes;
        throttle.charge(sizeBytes);
        unsent.add(sizeBytes);
        responder.sendBatches(subscription.id(), batches, bounds);
        idleTimeout.touch();
        meters.fetchForwarded(sizeBytes);
    }

    /// Ends a subscription whose partition cannot be read, and sends the error.
    void fail(FetchSubscription subscription, ApiError error) {
        service.resources.countFailedFetch(caller, subscription.partition().topicId(), error);
        reject(subscription.id(), error);
    }

    /// Ends the subscription with this id, if there is one, and sends the error.
    private void reject(int id, ApiError error) {
        subscriptions.end(id);
        meters.rejected("fetch", error.reason().name());
        responder.sendError(id, error);
    }

    private void onPartitionCount(PartitionCount count) {
        if (service.access.allows(caller, Operation.READ, new Resource.Topic(count.topic()))) {
            submitIfOpen(() -> responder.sendPartitionCount(count));
        }
    }

    private FetchMemoryLimiter memory() {
        return service.resources.memory(caller).fetch();
    }

    private void onIdleTimeout() {
        if (unsent.heldBytes() > 0) {
            close();
            responder.reset();
        } else {
            closeAndRespond(StreamErrors.idle(limits.streamIdleMs()));
        }
    }

    private void resetSlowConsumer() {
        if (!responder.isReady()) {
            LOG.atWarn()
                    .addKeyValue("client", caller.address())
                    .log(
                            "Resetting the fetch stream of a consumer that does not read it: other"
                                    + " consumers are waiting for the memory");
            close();
            responder.reset();
        }
    }

    private void closeAndRespond(@Nullable ApiError error) {
        close();
        responder.end(error);
    }

    private void close() {
        isEnded = true;
        idleTimeout.close();
        throttle.close();
        partitionCounts.close();
        service.streams.remove(this);
        meters.streams("fetch", -1);
        // First, so that the subscriptions are not removed from them one by one.
        ready.clear();
        upstreams.values().forEach(UpstreamFetchStream::close);
        subscriptions.endAll();
    }
}
