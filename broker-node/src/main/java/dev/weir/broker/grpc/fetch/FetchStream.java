// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.fetch.FetchForwarder;
import dev.weir.broker.fetch.FetchSubscription;
import dev.weir.broker.fetch.StartOffsetResolver;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.grpc.StreamIdleTimeout;
import dev.weir.broker.grpc.admin.MetadataImageMessages;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.routing.LeaderErrors;
import dev.weir.broker.routing.PartitionCountNotifier;
import dev.weir.broker.routing.PartitionCountNotifier.PartitionCount;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.routing.wire.PartitionCountProtos;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.Partition;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/// Handles one gRPC fetch stream. Pushes record batches for the client's subscriptions in
/// round-robin order, one response at a time, under credit-based flow control.
///
/// ```
///              fetch without waiting              no data
///   ready ───────────────────────────▶ active ─────────────────▶ parked at the partition
///     ▲                                  │                        │
///     └──────────── pushed ◀─────────────┴────────────────────────┘  data committed
/// ```
///
/// A push requires credit and a ready transport. If data arrives for a parked subscription when it
/// cannot be pushed, the data is released and read again later. A client that stops reading
/// therefore holds no batches in memory, and a busy partition does not starve the others.
///
/// All state is accessed through a [SerialExecutor], on the threads that submit events.
final class FetchStream implements StreamObserver<FetchRequest>, OpenStreamRegistry.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(FetchStream.class);

    private final GrpcReadDependencies context;
    private final RequestContext caller;
    private final ServerCallStreamObserver<ZeroCopyFetchResponse> call;
    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);
    private final StreamIdleTimeout idleTimeout;
    private final FetchForwarder forwarded;
    private final PartitionCountNotifier.Subscriber partitionCounts;
    private final StartOffsetResolver starts;

    /// The batches that the transport has not sent yet.
    private final FetchMemoryLimiter.Lease unsent;

    private final StreamSubscriptions subscriptions;
    private final ArrayDeque<FetchSubscription> ready = new ArrayDeque<>();
    private @Nullable FetchSubscription active;
    private long creditBytes;
    private boolean inboundPaused;
    private boolean ended;
    private volatile boolean isWaitingForData;

    FetchStream(
            GrpcReadDependencies context,
            RequestContext caller,
            ServerCallStreamObserver<ZeroCopyFetchResponse> call) {
        this.context = context;
        this.caller = caller;
        this.call = call;
        this.subscriptions = new StreamSubscriptions(context.subscriptions());
        this.unsent = context.memory(caller).lease(() -> submit(this::resetSlowConsumer));
        this.partitionCounts =
                context.partitionCounts()
                .new Subscriber(topic -> submit(() -> sendPartitionCount(topic)));
        var host = new StreamHost();
        this.forwarded =
                new FetchForwarder(
                        context.forwarding(), context.router().partitions(), caller, host);
        this.starts = new StartOffsetResolver(host);
        this.idleTimeout =
                new StreamIdleTimeout(
                        context.timers(),
                        context.limits(caller).streamIdleMs(),
                        () -> !isWaitingForData,
                        () -> submit(this::onIdleTimeout));
    }

    void start() {
        call.disableAutoRequest();
        call.setOnReadyHandler(() -> submit(this::resumeInbound));
        call.setOnCancelHandler(() -> submit(this::onCallEnded));
        call.setOnCloseHandler(() -> submit(this::onCallEnded));
        context.streams().add(this);
        context.meters(caller).streams("fetch", 1);
        idleTimeout.start();
        call.request(1);
    }

    @Override
    public void onNext(FetchRequest request) {
        idleTimeout.touch();
        submit(
                () -> {
                    handle(request);
                    inboundPaused = true;
                    resumeInbound();
                });
    }

    @Override
    public void onError(Throwable cancelled) {
        submit(this::close);
    }

    @Override
    public void onCompleted() {
        submit(
                () -> {
                    if (!ended) {
                        close();
                        call.onCompleted();
                    }
                });
    }

    @Override
    public void stop() {
        submit(() -> fail(StreamErrors.stopping()));
    }

    /// Runs an event serially, then pushes whatever can be pushed.
    private void submit(Runnable event) {
        serialExecutor.run(
                () -> {
                    event.run();
                    if (!ended && call.isReady()) {
                        unsent.release();
                    }
                    fetchNext();
                    forwarded.pump();
                    isWaitingForData =
                            !subscriptions.isEmpty() && creditBytes > 0 && call.isReady();
                });
    }

    /// Reads the next request only while the client reads responses, so that error responses to a
    /// flood of requests cannot accumulate.
    private void resumeInbound() {
        if (inboundPaused && !ended && call.isReady()) {
            inboundPaused = false;
            call.request(1);
        }
    }

    private void handle(FetchRequest request) {
        if (ended) {
            return;
        }
        switch (request.getRequestCase()) {
            case SUBSCRIBE -> subscribe(request.getSubscribe());
            case UNSUBSCRIBE -> unsubscribe(request.getUnsubscribe().getSubscriptionId());
            case GRANT_BYTES -> grant(request.getGrantBytes());
            case REQUEST_NOT_SET ->
                    fail(
                            ApiError.badField(
                                    "request", "must be subscribe, unsubscribe or grant_bytes"));
        }
    }

    private void grant(long bytes) {
        if (bytes <= 0) {
            fail(ApiError.badField("grant_bytes", "must be above 0, not " + bytes));
            return;
        }
        long maxCreditBytes = context.limits(caller).maxFetchCreditBytes();
        creditBytes = bytes >= maxCreditBytes - creditBytes ? maxCreditBytes : creditBytes + bytes;
    }

    private void subscribe(Subscribe request) {
        int id = request.getSubscriptionId();
        unsubscribe(id);
        try {
            var subscription =
                    SubscribeRequestParser.parse(request, context, caller, subscriptions.size());
            subscriptions.add(subscription);
            if (request.hasTopicPartitions()) {
                partitionCounts.track(subscription.topic(), request.getTopicPartitions());
            }
            if (caller.isForwarded() || subscription.source().isFollower()) {
                serve(
                        subscription,
                        context.router()
                                .replica(subscription.partition(), subscription.leaderEpoch()));
            } else {
                forwarded.route(subscription);
            }
        } catch (ApiException e) {
            unsubscribe(id);
            reject(id, e.error());
        }
    }

    /// Serves the subscription from a local replica, resolving its start offset first if necessary.
    private void serve(FetchSubscription subscription, Partition replica) {
        subscription.setReplica(replica);
        if (subscription.isStarted()) {
            ready.add(subscription);
        } else {
            starts.resolve(subscription);
        }
    }

    private void unsubscribe(int id) {
        var subscription = subscriptions.remove(id);
        if (subscription != null) {
            subscription.end();
            forwarded.remove(subscription);
            // Without credit the queue is never drained, so remove the subscription here.
            ready.remove(subscription);
            if (subscription == active) {
                active = null;
            }
        }
    }

    private boolean canPush() {
        return !ended && creditBytes > 0 && call.isReady() && !unsent.isWaiting();
    }

    private void fetchNext() {
        while (active == null && canPush() && !ready.isEmpty()) {
            var next = ready.remove();
            if (!next.isEnded()) {
                active = next;
                next.fetch(creditBytes, false, o -> submit(() -> onOutcome(next, o)));
            }
        }
    }

    private void onOutcome(FetchSubscription subscription, FetchOutcome outcome) {
        if (subscription == active) {
            active = null;
        }
        if (!(outcome instanceof FetchOutcome.Data data)) {
            if (!subscription.isEnded()) {
                onLocalRejection(subscription, subscription.errors().of(outcome));
            }
            return;
        }
        try {
            if (!subscription.isEnded()) {
                subscription.onFetchCompleted();
                subscription.onServed(data.leaderEpoch());
                onData(subscription, data);
            }
        } finally {
            data.slice().release();
        }
    }

    private void onData(FetchSubscription subscription, FetchOutcome.Data data) {
        boolean hasRecords = data.slice().sizeBytes() > 0;
        if (hasRecords && (active != null || !canPush())) {
            ready.add(subscription);
            return;
        }
        if (hasRecords) {
            // Redirect only once there are records, because a parked subscription costs nothing on
            // any node.
            var rack = subscription.source().rack();
            var preferredReplica =
                    context.router().preferredReadReplica(subscription.partition(), rack);
            if (preferredReplica.isPresent()) {
                redirectToReplica(
                        subscription,
                        MetadataImageMessages.preferredReadReplica(preferredReplica.get()));
                return;
            }
            int memoryBytes = data.slice().memoryBytes();
            if (!unsent.tryAdd(memoryBytes)) {
                ready.addFirst(subscription);
                unsent.await(memoryBytes, () -> submit(() -> {}));
                return;
            }
            push(subscription, data);
        }
        if (hasRecords && subscription.nextOffset() < data.highWatermark()) {
            ready.add(subscription);
        } else if (!ended) {
            subscription.fetch(creditBytes, true, o -> submit(() -> onOutcome(subscription, o)));
        }
    }

    private void push(FetchSubscription subscription, FetchOutcome.Data data) {
        var slice = data.slice();
        creditBytes -= slice.sizeBytes();
        subscription.seek(slice.nextOffset());
        send(
                new ZeroCopyFetchResponse(
                        newResponse(subscription, ReadBounds.of(data)).build(), slice));
        idleTimeout.touch();
        context.meters(caller).fetched(slice.sizeBytes());
    }

    private static FetchResponse.Builder newResponse(
            FetchSubscription subscription, ReadBounds bounds) {
        return FetchResponse.newBuilder()
                .setSubscriptionId(subscription.id())
                .setHighWatermark(bounds.highWatermark())
                .setLogStartOffset(bounds.logStartOffset())
                .setLeaderEpoch(bounds.leaderEpoch());
    }

    private void endWithError(FetchSubscription subscription, ApiError error) {
        remove(subscription);
        reject(subscription.id(), error);
    }

    /// Ends the subscription and redirects the consumer to its preferred read replica.
    private void redirectToReplica(FetchSubscription subscription, PreferredReadReplica replica) {
        remove(subscription);
        send(
                FetchResponse.newBuilder()
                        .setSubscriptionId(subscription.id())
                        .setPreferredReadReplica(replica)
                        .build());
    }

    private void remove(FetchSubscription subscription) {
        subscriptions.remove(subscription);
        subscription.end();
        forwarded.remove(subscription);
    }

    private void reject(int subscriptionId, ApiError error) {
        context.meters(caller).rejected("fetch", error.reason().name());
        send(
                FetchResponse.newBuilder()
                        .setSubscriptionId(subscriptionId)
                        .setError(ApiErrorMapper.toStatus(error))
                        .build());
    }

    private void sendPartitionCount(PartitionCount topic) {
        send(
                FetchResponse.newBuilder()
                        .setTopicPartitions(PartitionCountProtos.encode(topic))
                        .build());
    }

    private void send(FetchResponse response) {
        send(ZeroCopyFetchResponse.of(response));
    }

    private void send(ZeroCopyFetchResponse message) {
        if (ended) {
            return;
        }
        try {
            call.onNext(message);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            // The call ended concurrently.
            close();
        } catch (InternalError unreadable) {
            // A mapped page could not be read, and gRPC has closed the call. When the consumer
            // reconnects, it is served through the file channel or gets a corruption error.
            LOG.error(
                    "Closing a fetch stream because a memory-mapped log segment could not be read",
                    unreadable);
            close();
        }
    }

    private void fail(ApiError error) {
        if (!ended) {
            close();
            call.onError(ApiErrorMapper.toException(error));
        }
    }

    private void onIdleTimeout() {
        if (unsent.heldBytes() > 0) {
            reset();
        } else {
            fail(StreamErrors.idle(context.limits(caller).streamIdleMs()));
        }
    }

    private void resetSlowConsumer() {
        if (!ended && !call.isReady()) {
            LOG.atWarn()
                    .addKeyValue("client", caller.address())
                    .log(
                            "Resetting the fetch stream of a consumer that does not read it: other"
                                    + " consumers are waiting for the memory");
            reset();
        }
    }

    private void reset() {
        send(ZeroCopyFetchResponse.RESET);
        close();
    }

    /// Releases the memory once the transport has sent or dropped everything.
    private void onCallEnded() {
        close();
        unsent.close();
    }

    private void close() {
        if (ended) {
            return;
        }
        ended = true;
        idleTimeout.close();
        forwarded.close();
        partitionCounts.close();
        context.streams().remove(this);
        context.meters(caller).streams("fetch", -1);
        subscriptions.endAll();
        ready.clear();
        active = null;
    }

    /// Handles an error from the local replica. After a leadership error the subscription is
    /// rerouted, unless it was forwarded by another node or reads from a follower; those clients
    /// find the right node themselves.
    private void onLocalRejection(FetchSubscription subscription, ApiError error) {
        boolean isLocalOnly = caller.isForwarded() || subscription.source().isFollower();
        if (!isLocalOnly && LeaderErrors.isLeadershipError(error.reason())) {
            forwarded.onLeaderLost(subscription, error);
        } else {
            endWithError(subscription, error);
        }
    }

    /// The callbacks through which [FetchForwarder] and [StartOffsetResolver] access this stream.
    private final class StreamHost
            implements FetchForwarder.StreamCallbacks, StartOffsetResolver.StreamCallbacks {

        @Override
        public void execute(Runnable event) {
            submit(event);
        }

        @Override
        public void serveLocally(FetchSubscription subscription, Partition replica) {
            serve(subscription, replica);
        }

        @Override
        public void begin(FetchSubscription subscription, ReadBounds bounds) {
            subscription.start(subscription.nextOffset());
            subscription.onServed(bounds.leaderEpoch());
            onStarted(subscription, bounds);
            ready.add(subscription);
        }

        /// Sends the first response, which reports the start offset even if there are no records.
        @Override
        public void onStarted(FetchSubscription subscription, ReadBounds bounds) {
            var response =
                    newResponse(subscription, bounds).setStartOffset(subscription.nextOffset());
            send(response.build());
        }

        @Override
        public void onRejected(FetchSubscription subscription, ApiError error) {
            onLocalRejection(subscription, error);
        }

        @Override
        public void onBatches(
                FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds) {
            int size = batches.remaining();
            creditBytes -= size;
            unsent.add(size);
            var response = newResponse(subscription, bounds);
            send(response.setRecordBatches(UnsafeByteOperations.unsafeWrap(batches)).build());
            idleTimeout.touch();
            context.meters(caller).fetchForwarded(size);
        }

        @Override
        public void end(FetchSubscription subscription, ApiError error) {
            endWithError(subscription, error);
        }

        @Override
        public long pushableBytes() {
            return canPush() ? creditBytes : 0;
        }
    }
}
