// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicPartitions;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.StreamEnds;
import dev.weir.broker.fetch.FetchSubscription;
import dev.weir.broker.fetch.ForwardedFetches;
import dev.weir.broker.fetch.SubscriptionStarts;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.grpc.IdleWatch;
import dev.weir.broker.grpc.admin.ImageViews;
import dev.weir.broker.grpc.produce.TopicNews;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.routing.LeaderRefusals;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.security.Caller;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.Partition;
import dev.weir.turns.SerialTurns;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/// One fetch stream: subscriptions take turns, and one push is under way at a time.
///
/// ```
///              fetch without waiting           nothing there
///   ready ───────────────────────────▶ turn ─────────────────▶ parked at the partition
///     ▲                                  │                        │
///     └──────────── pushed ◀─────────────┴────────────────────────┘  data committed
/// ```
///
/// A push needs credit and a transport that takes more; what arrives for a parked subscription when
/// there is none is let go and read again at its turn. So a reader that never reads holds no batch
/// in memory, and a busy partition does not starve the others.
///
/// **Threading:** all state is touched in [SerialTurns] only; whoever brings an event may run it.
final class FetchStream implements StreamObserver<FetchRequest>, OpenStreams.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(FetchStream.class);

    private final FetchContext context;
    private final Caller caller;
    private final ServerCallStreamObserver<FetchAnswer> call;
    private final SerialTurns turns = new SerialTurns(Runnable::run);
    private final IdleWatch idle;
    private final ForwardedFetches forwarded;
    private final TopicNews.Reader news;
    private final SubscriptionStarts starts;

    /// The batches that the transport has not sent yet.
    private final FetchMemory.Lease unsent;

    private final StreamSubscriptions subscriptions;
    private final ArrayDeque<FetchSubscription> ready = new ArrayDeque<>();
    private @Nullable FetchSubscription turn;
    private long creditBytes;
    private boolean inboundPaused;
    private boolean ended;
    private volatile boolean waitsForData;

    FetchStream(FetchContext context, Caller caller, ServerCallStreamObserver<FetchAnswer> call) {
        this.context = context;
        this.caller = caller;
        this.call = call;
        this.subscriptions = new StreamSubscriptions(context.subscriptions());
        this.unsent = context.memory().lease(() -> event(this::resetSlowConsumer));
        this.news = context.news().new Reader(topic -> event(() -> tell(topic)));
        var place = new Place();
        this.forwarded =
                new ForwardedFetches(
                        context.forwarding(),
                        context.router().partitions(),
                        caller.principal(),
                        place);
        this.starts = new SubscriptionStarts(place);
        this.idle =
                new IdleWatch(
                        context.timers(),
                        context.limits().streamIdleMs(),
                        () -> !waitsForData,
                        () -> event(this::endIdle));
    }

    void start() {
        call.disableAutoRequest();
        call.setOnReadyHandler(() -> event(this::resumeInbound));
        call.setOnCancelHandler(() -> event(this::onCallEnded));
        call.setOnCloseHandler(() -> event(this::onCallEnded));
        context.streams().add(this);
        context.meters().streams("fetch", 1);
        idle.start();
        call.request(1);
    }

    @Override
    public void onNext(FetchRequest request) {
        idle.touch();
        event(
                () -> {
                    handle(request);
                    inboundPaused = true;
                    resumeInbound();
                });
    }

    @Override
    public void onError(Throwable cancelled) {
        event(this::close);
    }

    @Override
    public void onCompleted() {
        event(
                () -> {
                    if (!ended) {
                        close();
                        call.onCompleted();
                    }
                });
    }

    @Override
    public void stop() {
        event(() -> fail(StreamEnds.stopping()));
    }

    /// Every event ends by pushing what can be pushed.
    private void event(Runnable event) {
        turns.run(
                () -> {
                    event.run();
                    if (!ended && call.isReady()) {
                        unsent.release();
                    }
                    nextTurn();
                    forwarded.pump();
                    waitsForData = !subscriptions.isEmpty() && creditBytes > 0 && call.isReady();
                });
    }

    /// Requests are read only while answers are: errors of a flood of them cannot pile up.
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
        long most = context.limits().fetchCreditBytesMax();
        creditBytes = bytes >= most - creditBytes ? most : creditBytes + bytes;
    }

    private void subscribe(Subscribe request) {
        int id = request.getSubscriptionId();
        unsubscribe(id);
        try {
            var subscription =
                    SubscribeRequests.open(request, context, caller, subscriptions.size());
            subscriptions.add(subscription);
            if (request.hasTopicPartitions()) {
                news.goesBy(subscription.topic(), request.getTopicPartitions());
            }
            if (caller.isForwarded() || subscription.source().isFollower()) {
                serve(
                        subscription,
                        context.router()
                                .replica(subscription.partition(), subscription.leaderEpoch()));
            } else {
                forwarded.place(subscription);
            }
        } catch (ApiException e) {
            unsubscribe(id);
            refuse(id, e.error());
        }
    }

    /// A replica here reads for it, from the start or from where it stands.
    private void serve(FetchSubscription subscription, Partition replica) {
        subscription.servedBy(replica);
        if (subscription.isStarted()) {
            ready.add(subscription);
        } else {
            starts.find(subscription);
        }
    }

    private void unsubscribe(int id) {
        var subscription = subscriptions.remove(id);
        if (subscription != null) {
            subscription.end();
            forwarded.remove(subscription);
            // A stream without credit never takes it from the queue.
            ready.remove(subscription);
            if (subscription == turn) {
                turn = null;
            }
        }
    }

    private boolean mayPush() {
        return !ended && creditBytes > 0 && call.isReady() && !unsent.isWaiting();
    }

    private void nextTurn() {
        while (turn == null && mayPush() && !ready.isEmpty()) {
            var next = ready.remove();
            if (!next.isEnded()) {
                turn = next;
                next.fetch(creditBytes, false, o -> event(() -> onOutcome(next, o)));
            }
        }
    }

    private void onOutcome(FetchSubscription subscription, FetchOutcome outcome) {
        if (subscription == turn) {
            turn = null;
        }
        if (!(outcome instanceof FetchOutcome.Data data)) {
            if (!subscription.isEnded()) {
                refusedHere(subscription, subscription.errors().of(outcome));
            }
            return;
        }
        try {
            if (!subscription.isEnded()) {
                subscription.answered();
                subscription.served(data.leaderEpoch());
                onData(subscription, data);
            }
        } finally {
            data.slice().release();
        }
    }

    private void onData(FetchSubscription subscription, FetchOutcome.Data data) {
        boolean somethingThere = data.slice().sizeBytes() > 0;
        if (somethingThere && (turn != null || !mayPush())) {
            ready.add(subscription);
            return;
        }
        if (somethingThere) {
            // Only now: who waits costs nothing anywhere.
            var rack = subscription.source().rack();
            var nearer = context.router().nearer(subscription.partition(), rack);
            if (nearer.isPresent()) {
                leave(subscription, ImageViews.nearer(nearer.get()));
                return;
            }
            int memoryBytes = data.slice().memoryBytes();
            if (!unsent.tryAdd(memoryBytes)) {
                ready.addFirst(subscription);
                unsent.await(memoryBytes, () -> event(() -> {}));
                return;
            }
            push(subscription, data);
        }
        if (somethingThere && subscription.nextOffset() < data.highWatermark()) {
            ready.add(subscription);
        } else if (!ended) {
            subscription.fetch(creditBytes, true, o -> event(() -> onOutcome(subscription, o)));
        }
    }

    private void push(FetchSubscription subscription, FetchOutcome.Data data) {
        var slice = data.slice();
        creditBytes -= slice.sizeBytes();
        subscription.moveTo(slice.nextOffset());
        send(new FetchAnswer(answer(subscription, ReadBounds.of(data)).build(), slice));
        idle.touch();
        context.meters().fetched(slice.sizeBytes());
    }

    private static FetchResponse.Builder answer(FetchSubscription subscription, ReadBounds bounds) {
        return FetchResponse.newBuilder()
                .setSubscriptionId(subscription.id())
                .setHighWatermark(bounds.highWatermark())
                .setLogStartOffset(bounds.logStartOffset())
                .setLeaderEpoch(bounds.leaderEpoch());
    }

    private void endWith(FetchSubscription subscription, ApiError error) {
        remove(subscription);
        refuse(subscription.id(), error);
    }

    /// Leaves it to a replica that is nearer to the reader.
    private void leave(FetchSubscription subscription, PreferredReadReplica replica) {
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

    private void refuse(int subscriptionId, ApiError error) {
        context.meters().refused("fetch", error.reason().name());
        send(
                FetchResponse.newBuilder()
                        .setSubscriptionId(subscriptionId)
                        .setError(ErrorMapping.toStatus(error))
                        .build());
    }

    private void tell(TopicPartitions topic) {
        send(FetchResponse.newBuilder().setTopicPartitions(topic).build());
    }

    private void send(FetchResponse response) {
        send(FetchAnswer.of(response));
    }

    private void send(FetchAnswer answer) {
        if (ended) {
            return;
        }
        try {
            call.onNext(answer);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            // The call ended under our hands.
            close();
        } catch (InternalError unreadable) {
            // A mapped page could not be read. gRPC has closed the call; the reader comes back and
            // is served through the channel, or told what is damaged.
            LOG.error("A mapped segment could not be read", unreadable);
            close();
        }
    }

    private void fail(ApiError error) {
        if (!ended) {
            close();
            call.onError(ErrorMapping.toException(error));
        }
    }

    private void endIdle() {
        if (unsent.heldBytes() > 0) {
            reset();
        } else {
            fail(StreamEnds.idle(context.limits().streamIdleMs()));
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
        send(FetchAnswer.RESET);
        close();
    }

    /// The transport has sent or dropped everything.
    private void onCallEnded() {
        close();
        unsent.close();
    }

    private void close() {
        if (ended) {
            return;
        }
        ended = true;
        idle.close();
        forwarded.close();
        news.close();
        context.streams().remove(this);
        context.meters().streams("fetch", -1);
        subscriptions.endAll();
        ready.clear();
        turn = null;
    }

    /// A replica here does not serve it. Perhaps another node leads by now; who wants a follower's
    /// goes there by himself.
    private void refusedHere(FetchSubscription subscription, ApiError error) {
        boolean isHereOnly = caller.isForwarded() || subscription.source().isFollower();
        if (!isHereOnly && LeaderRefusals.isOfTheLeader(error.reason())) {
            forwarded.moved(subscription, error);
        } else {
            endWith(subscription, error);
        }
    }

    /// What [ForwardedFetches] and [SubscriptionStarts] see of the stream.
    private final class Place implements ForwardedFetches.Host, SubscriptionStarts.Host {

        @Override
        public void turn(Runnable event) {
            event(event);
        }

        @Override
        public void serveHere(FetchSubscription subscription, Partition replica) {
            serve(subscription, replica);
        }

        @Override
        public void begin(FetchSubscription subscription, ReadBounds bounds) {
            subscription.start(subscription.nextOffset());
            subscription.served(bounds.leaderEpoch());
            began(subscription, bounds);
            ready.add(subscription);
        }

        /// The first answer says where it begins, even when there is nothing to read.
        @Override
        public void began(FetchSubscription subscription, ReadBounds bounds) {
            var answer = answer(subscription, bounds).setStartOffset(subscription.nextOffset());
            send(answer.build());
        }

        @Override
        public void refused(FetchSubscription subscription, ApiError error) {
            refusedHere(subscription, error);
        }

        @Override
        public void pushed(FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds) {
            int size = batches.remaining();
            creditBytes -= size;
            unsent.add(size);
            var answer = answer(subscription, bounds);
            send(answer.setRecordBatches(UnsafeByteOperations.unsafeWrap(batches)).build());
            idle.touch();
            context.meters().fetchForwarded(size);
        }

        @Override
        public void end(FetchSubscription subscription, ApiError error) {
            endWith(subscription, error);
        }

        @Override
        public long pushableBytes() {
            return mayPush() ? creditBytes : 0;
        }
    }
}
