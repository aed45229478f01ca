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
import dev.weir.broker.security.RequestContext;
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

/// Routes the subscriptions of one client fetch stream to their partition leaders, and relays the
/// batches that remote leaders push.
///
/// It opens one upstream stream per remote leader. When leadership changes, the affected
/// subscriptions resume at their current offsets on the new leader, so the consumer notices only a
/// pause. [LeaderRetryPolicy] decides when to retry and when to give up.
///
/// Not thread-safe: all state is accessed in the fetch stream's mailbox.
public final class FetchForwarder implements UpstreamFetchStream.Listener<FetchSubscription> {

    private static final Logger LOG = LoggerFactory.getLogger(FetchForwarder.class);

    /// The operations that the forwarder needs from the fetch stream that owns it.
    public interface StreamCallbacks {

        /// Runs `event` in the stream's mailbox. Every turn (one run of the mailbox) must end with
        /// [FetchForwarder#pump].
        void execute(Runnable event);

        /// Serves the subscription from `replica`, the leader on this node.
        void serveLocally(FetchSubscription subscription, Partition replica);

        /// Called when a remote leader has resolved the subscription's start offset, which is now
        /// [FetchSubscription#nextOffset].
        void onStarted(FetchSubscription subscription, ReadBounds bounds);

        /// Called with record batches that a remote leader pushed.
        void onBatches(FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds);

        /// Ends a subscription that cannot be served.
        void end(FetchSubscription subscription, ApiError error);

        /// Returns the number of bytes that may be pushed to the consumer now, or 0 if none.
        long pushableBytes();
    }

    private final ForwardingResources forwarding;
    private final PartitionRegistry partitions;
    private final RequestContext caller;
    private final StreamCallbacks stream;

    /// The subscriptions that are waiting for a leader.
    private final Set<FetchSubscription> searching = new LinkedHashSet<>();

    /// The subscriptions that another node serves.
    private final Map<FetchSubscription, UpstreamFetchStream<FetchSubscription>> forwarded =
            new LinkedHashMap<>();

    private final Map<Integer, UpstreamFetchStream<FetchSubscription>> upstreams = new HashMap<>();
    private boolean isPollScheduled;
    private boolean isLeaderCheckScheduled;
    private boolean isClosed;

    public FetchForwarder(
            ForwardingResources forwarding,
            PartitionRegistry partitions,
            RequestContext caller,
            StreamCallbacks stream) {
        this.forwarding = forwarding;
        this.partitions = partitions;
        this.caller = caller;
        this.stream = stream;
    }

    /// Sends a subscription to its partition's leader, waits for a leader, or ends the
    /// subscription, as its retry policy decides.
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

    /// Starts looking for a new leader because the subscription's node is not the leader, is not
    /// ready, or is unreachable.
    ///
    /// @param error the node's rejection, or null if it sent none
    public void onLeaderLost(FetchSubscription subscription, @Nullable ApiError error) {
        forwarded.remove(subscription);
        subscription.onSourceLost(error);
        awaitLeader(subscription);
    }

    /// Stops routing a subscription that has ended.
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

    /// Delivers buffered pushes while the consumer has credit, and grants the remote leaders more
    /// credit.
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
                    LOG.debug("Fetch stream to node {} ended", upstream.nodeId(), cause);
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
            throw new IllegalStateException("the leader's push contains no record batch");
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
        var opened = UpstreamFetchStream.open(forwarding, nodeId, caller, this).orElse(null);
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
