// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.LeaderErrors;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.routing.UpstreamFetchStream;
import dev.weir.broker.routing.UpstreamFetchStream.Push;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.security.Principal;
import dev.weir.mailbox.StreamTimer;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Finds who serves the subscriptions of one fetch stream, and brings what other nodes push: one
/// upstream stream a leader. When a leader is one no more, its subscriptions go on at their
/// positions with the next; the reader notices nothing but the pause. [LeaderRetryPolicy] has the
/// rules.
///
/// **Threading:** everything in the stream's turns.
public final class FetchForwarder implements UpstreamFetchStream.Listener<FetchSubscription> {

    private static final Logger LOG = LoggerFactory.getLogger(FetchForwarder.class);

    /// The stream.
    public interface StreamCallbacks {

        /// Runs an event in the stream's turns; every turn ends with [FetchForwarder#pump].
        void execute(Runnable event);

        /// A replica here leads: read on there.
        void serveLocally(FetchSubscription subscription, Partition replica);

        /// A subscription that another node serves begins where it stands now.
        void onStarted(FetchSubscription subscription, ReadBounds bounds);

        /// Another node sent batches.
        void onBatches(FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds);

        /// Nobody can serve it.
        void end(FetchSubscription subscription, ApiError error);

        /// What may be pushed now, in bytes; 0: nothing.
        long pushableBytes();
    }

    private final ForwardingResources forwarding;
    private final PartitionRegistry partitions;
    private final Principal principal;
    private final StreamCallbacks stream;

    /// Those that nobody serves now.
    private final Set<FetchSubscription> searching = new LinkedHashSet<>();

    /// Those that another node serves.
    private final Map<FetchSubscription, UpstreamFetchStream<FetchSubscription>> forwarded =
            new LinkedHashMap<>();

    private final Map<Integer, UpstreamFetchStream<FetchSubscription>> upstreams = new HashMap<>();
    private boolean isPollScheduled;
    private boolean isLeaderCheckScheduled;
    private boolean isClosed;

    public FetchForwarder(
            ForwardingResources forwarding,
            PartitionRegistry partitions,
            Principal principal,
            StreamCallbacks stream) {
        this.forwarding = forwarding;
        this.partitions = partitions;
        this.principal = principal;
        this.stream = stream;
    }

    /// Finds who serves a subscription.
    public void route(FetchSubscription subscription) {
        switch (subscription
                .retryPolicy()
                .next(forwarding.leader(subscription.partition()), StreamTimer.nowMs())) {
            case Step.Send(var leader) -> subscribeAt(subscription, leader.nodeId());
            case Step.Wait _ when forwarded.containsKey(subscription) -> {}
            case Step.Wait _ -> awaitLeader(subscription);
            case Step.GiveUp(boolean isDeleted) -> {
                remove(subscription);
                stream.end(
                        subscription,
                        isDeleted
                                ? TopicErrors.deleted(subscription.topic())
                                : subscription.rejection());
            }
        }
    }

    /// Who served a subscription does not lead, or cannot say yet: another one is looked for.
    ///
    /// @param error if it said so
    public void onLeaderLost(FetchSubscription subscription, @Nullable ApiError error) {
        forwarded.remove(subscription);
        subscription.onSourceLost(error);
        awaitLeader(subscription);
    }

    /// A subscription ended.
    public void remove(FetchSubscription subscription) {
        searching.remove(subscription);
        unsubscribeUpstream(subscription);
    }

    public void close() {
        isClosed = true;
        searching.clear();
        forwarded.clear();
        upstreams.values().forEach(UpstreamFetchStream::close);
        upstreams.clear();
    }

    /// Passes on what is held while the reader takes it, and lets the leaders push more.
    public void pump() {
        if (upstreams.isEmpty()) {
            return;
        }
        for (var upstream : List.copyOf(upstreams.values())) {
            var held = upstream.held();
            if (held != null && (!needsCredit(upstream, held) || stream.pushableBytes() > 0)) {
                deliver(upstream, held);
                upstream.next();
            }
            long pushable = stream.pushableBytes();
            if (pushable > 0 && upstream.held() == null) {
                upstream.grant(pushable);
            }
        }
    }

    private static boolean needsCredit(UpstreamFetchStream<FetchSubscription> upstream, Push push) {
        return push instanceof Push.Batches && upstream.reader(push) != null;
    }

    @Override
    public void onPush(UpstreamFetchStream<FetchSubscription> upstream, Push push) {
        stream.execute(
                () -> {
                    if (!isClosed && !upstream.hold(push)) {
                        discard(upstream);
                    }
                });
    }

    @Override
    public void onMemoryAvailable() {
        stream.execute(() -> {});
    }

    @Override
    public void onRevoked(UpstreamFetchStream<FetchSubscription> upstream) {
        stream.execute(() -> discard(upstream));
    }

    /// Drops the held batches and subscribes again at the same offset, so the leader sends them
    /// again.
    private void discard(UpstreamFetchStream<FetchSubscription> upstream) {
        if (upstream.held() instanceof Push.Batches batches) {
            var subscription = upstream.reader(batches);
            if (subscription != null) {
                subscribeAt(subscription, upstream.nodeId());
            }
            upstream.next();
        }
    }

    @Override
    public void onEnded(UpstreamFetchStream<FetchSubscription> upstream, Throwable cause) {
        stream.execute(
                () -> {
                    LOG.debug("fetching from node {} ended", upstream.nodeId(), cause);
                    upstreams.remove(upstream.nodeId(), upstream);
                    upstream.takeAll().forEach(subscription -> onLeaderLost(subscription, null));
                });
    }

    private void deliver(UpstreamFetchStream<FetchSubscription> upstream, Push push) {
        var subscription = upstream.reader(push);
        if (subscription == null) {
            return;
        }
        switch (push) {
            case Push.Rejected(_, var error) -> {
                upstream.removeReader(push);
                if (LeaderErrors.isLeadershipError(error.reason())) {
                    onLeaderLost(subscription, error);
                } else {
                    forwarded.remove(subscription);
                    stream.end(subscription, error);
                }
            }
            case Push.Started(_, long startOffset, var bounds) -> {
                subscription.onServed(bounds.leaderEpoch());
                if (!subscription.isStarted()) {
                    subscription.start(startOffset);
                    stream.onStarted(subscription, bounds);
                }
            }
            case Push.Batches(_, var batches, var bounds) -> {
                subscription.onServed(bounds.leaderEpoch());
                subscription.seek(endOffset(batches));
                stream.onBatches(subscription, batches, bounds);
            }
        }
    }

    private static long endOffset(ByteBuffer batches) {
        RecordBatch last = null;
        for (var batch : RecordBatches.in(batches)) {
            last = batch;
        }
        if (last == null) {
            throw new IllegalStateException("a push without a batch");
        }
        return last.nextOffset();
    }

    private void subscribeAt(FetchSubscription subscription, int nodeId) {
        searching.remove(subscription);
        unsubscribeUpstream(subscription);
        if (nodeId == forwarding.nodeId()) {
            var replica = partitions.find(subscription.partition());
            replica.ifPresentOrElse(
                    found -> stream.serveLocally(subscription, found),
                    () -> onLeaderLost(subscription, null));
            return;
        }
        var upstream = upstream(nodeId);
        if (upstream == null) {
            onLeaderLost(subscription, null);
            return;
        }
        forwarded.put(subscription, upstream);
        scheduleLeaderCheck();
        upstream.subscribe(
                subscription,
                new UpstreamFetchStream.SubscriptionRequest(
                        subscription.partition(),
                        subscription.start(),
                        subscription.leaderEpoch(),
                        subscription.maxBytes()));
    }

    private void unsubscribeUpstream(FetchSubscription subscription) {
        var upstream = forwarded.remove(subscription);
        if (upstream != null) {
            upstream.unsubscribe(subscription);
        }
    }

    private @Nullable UpstreamFetchStream<FetchSubscription> upstream(int nodeId) {
        var existing = upstreams.get(nodeId);
        if (existing != null) {
            return existing;
        }
        var opened = UpstreamFetchStream.open(forwarding, nodeId, principal, this).orElse(null);
        if (opened != null) {
            upstreams.put(nodeId, opened);
        }
        return opened;
    }

    private void awaitLeader(FetchSubscription subscription) {
        searching.add(subscription);
        if (!isPollScheduled && !isClosed) {
            isPollScheduled = true;
            var _ =
                    forwarding
                            .timers()
                            .schedule(
                                    LeaderRetryPolicy.POLL_INTERVAL_MS,
                                    () -> stream.execute(this::poll));
        }
    }

    private void poll() {
        isPollScheduled = false;
        List.copyOf(searching).forEach(this::route);
    }

    private void scheduleLeaderCheck() {
        if (!isLeaderCheckScheduled && !isClosed && !forwarded.isEmpty()) {
            isLeaderCheckScheduled = true;
            var _ =
                    forwarding
                            .timers()
                            .schedule(
                                    LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS,
                                    () -> stream.execute(this::checkLeaders));
        }
    }

    private void checkLeaders() {
        isLeaderCheckScheduled = false;
        List.copyOf(forwarded.keySet()).forEach(this::route);
        scheduleLeaderCheck();
    }
}
