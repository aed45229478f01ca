// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.routing.FetchUpstream;
import dev.weir.broker.routing.FetchUpstream.Push;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.LeaderRefusals;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.routing.core.LeaderSearch;
import dev.weir.broker.routing.core.LeaderSearch.Step;
import dev.weir.broker.security.Principal;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.StreamTimers;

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
/// positions with the next; the reader notices nothing but the pause. [LeaderSearch] has the rules.
///
/// **Threading:** everything in the stream's turns.
public final class ForwardedFetches implements FetchUpstream.Events<FetchSubscription> {

    private static final Logger LOG = LoggerFactory.getLogger(ForwardedFetches.class);

    /// The stream.
    public interface Host {

        /// Runs an event in the stream's turns; every turn ends with [ForwardedFetches#pump].
        void turn(Runnable event);

        /// A replica here leads: read on there.
        void serveHere(FetchSubscription subscription, Partition replica);

        /// A subscription that another node serves begins where it stands now.
        void began(FetchSubscription subscription, ReadBounds bounds);

        /// Another node sent batches.
        void pushed(FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds);

        /// Nobody can serve it.
        void end(FetchSubscription subscription, ApiError error);

        /// What may be pushed now, in bytes; 0: nothing.
        long pushableBytes();
    }

    private final Forwarding forwarding;
    private final PartitionRegistry partitions;
    private final Principal principal;
    private final Host host;

    /// Those that nobody serves now.
    private final Set<FetchSubscription> searching = new LinkedHashSet<>();

    /// Those that another node serves.
    private final Map<FetchSubscription, FetchUpstream<FetchSubscription>> forwarded =
            new LinkedHashMap<>();

    private final Map<Integer, FetchUpstream<FetchSubscription>> upstreams = new HashMap<>();
    private boolean isPollSet;
    private boolean isWatchSet;
    private boolean isClosed;

    public ForwardedFetches(
            Forwarding forwarding, PartitionRegistry partitions, Principal principal, Host host) {
        this.forwarding = forwarding;
        this.partitions = partitions;
        this.principal = principal;
        this.host = host;
    }

    /// Finds who serves a subscription.
    public void place(FetchSubscription subscription) {
        switch (subscription
                .search()
                .next(forwarding.leader(subscription.partition()), StreamTimers.nowMs())) {
            case Step.Ask(var leader) -> ask(subscription, leader.nodeId());
            case Step.Wait _ when forwarded.containsKey(subscription) -> {}
            case Step.Wait _ -> search(subscription);
            case Step.GiveUp(boolean isDeleted) -> {
                remove(subscription);
                host.end(
                        subscription,
                        isDeleted
                                ? TopicErrors.deleted(subscription.topic())
                                : subscription.refusal());
            }
        }
    }

    /// Who served a subscription does not lead, or cannot say yet: another one is looked for.
    ///
    /// @param error if it said so
    public void moved(FetchSubscription subscription, @Nullable ApiError error) {
        forwarded.remove(subscription);
        subscription.lost(error);
        search(subscription);
    }

    /// A subscription ended.
    public void remove(FetchSubscription subscription) {
        searching.remove(subscription);
        leave(subscription);
    }

    public void close() {
        isClosed = true;
        searching.clear();
        forwarded.clear();
        upstreams.values().forEach(FetchUpstream::close);
        upstreams.clear();
    }

    /// Passes on what is held while the reader takes it, and lets the leaders push more.
    public void pump() {
        if (upstreams.isEmpty()) {
            return;
        }
        for (var upstream : List.copyOf(upstreams.values())) {
            var held = upstream.held();
            if (held != null && (!needsCredit(upstream, held) || host.pushableBytes() > 0)) {
                deliver(upstream, held);
                upstream.next();
            }
            long pushable = host.pushableBytes();
            if (pushable > 0 && upstream.held() == null) {
                upstream.grant(pushable);
            }
        }
    }

    private static boolean needsCredit(FetchUpstream<FetchSubscription> upstream, Push push) {
        return push instanceof Push.Batches && upstream.reader(push) != null;
    }

    @Override
    public void pushed(FetchUpstream<FetchSubscription> upstream, Push push) {
        host.turn(
                () -> {
                    if (!isClosed && !upstream.hold(push)) {
                        discard(upstream);
                    }
                });
    }

    @Override
    public void memoryAvailable() {
        host.turn(() -> {});
    }

    @Override
    public void revoked(FetchUpstream<FetchSubscription> upstream) {
        host.turn(() -> discard(upstream));
    }

    /// Drops the held batches and subscribes again at the same offset, so the leader sends them
    /// again.
    private void discard(FetchUpstream<FetchSubscription> upstream) {
        if (upstream.held() instanceof Push.Batches batches) {
            var subscription = upstream.reader(batches);
            if (subscription != null) {
                ask(subscription, upstream.nodeId());
            }
            upstream.next();
        }
    }

    @Override
    public void ended(FetchUpstream<FetchSubscription> upstream, Throwable cause) {
        host.turn(
                () -> {
                    LOG.debug("fetching from node {} ended", upstream.nodeId(), cause);
                    upstreams.remove(upstream.nodeId(), upstream);
                    upstream.takeAll().forEach(subscription -> moved(subscription, null));
                });
    }

    private void deliver(FetchUpstream<FetchSubscription> upstream, Push push) {
        var subscription = upstream.reader(push);
        if (subscription == null) {
            return;
        }
        switch (push) {
            case Push.Refused(_, var error) -> {
                upstream.forget(push);
                if (LeaderRefusals.isOfTheLeader(error.reason())) {
                    moved(subscription, error);
                } else {
                    forwarded.remove(subscription);
                    host.end(subscription, error);
                }
            }
            case Push.Began(_, long startOffset, var bounds) -> {
                subscription.served(bounds.leaderEpoch());
                if (!subscription.isStarted()) {
                    subscription.start(startOffset);
                    host.began(subscription, bounds);
                }
            }
            case Push.Batches(_, var batches, var bounds) -> {
                subscription.served(bounds.leaderEpoch());
                subscription.moveTo(endOf(batches));
                host.pushed(subscription, batches, bounds);
            }
        }
    }

    private static long endOf(ByteBuffer batches) {
        RecordBatch last = null;
        for (var batch : RecordBatches.in(batches)) {
            last = batch;
        }
        if (last == null) {
            throw new IllegalStateException("a push without a batch");
        }
        return last.nextOffset();
    }

    private void ask(FetchSubscription subscription, int nodeId) {
        searching.remove(subscription);
        leave(subscription);
        if (nodeId == forwarding.nodeId()) {
            var replica = partitions.find(subscription.partition());
            replica.ifPresentOrElse(
                    found -> host.serveHere(subscription, found), () -> moved(subscription, null));
            return;
        }
        var upstream = upstream(nodeId);
        if (upstream == null) {
            moved(subscription, null);
            return;
        }
        forwarded.put(subscription, upstream);
        setWatch();
        upstream.subscribe(
                subscription,
                new FetchUpstream.Wish(
                        subscription.partition(),
                        subscription.start(),
                        subscription.leaderEpoch(),
                        subscription.bytesMax()));
    }

    private void leave(FetchSubscription subscription) {
        var by = forwarded.remove(subscription);
        if (by != null) {
            by.unsubscribe(subscription);
        }
    }

    private @Nullable FetchUpstream<FetchSubscription> upstream(int nodeId) {
        var known = upstreams.get(nodeId);
        if (known != null) {
            return known;
        }
        var opened = FetchUpstream.open(forwarding, nodeId, principal, this).orElse(null);
        if (opened != null) {
            upstreams.put(nodeId, opened);
        }
        return opened;
    }

    private void search(FetchSubscription subscription) {
        searching.add(subscription);
        if (!isPollSet && !isClosed) {
            isPollSet = true;
            var _ = forwarding.timers().after(LeaderSearch.LOOK_MS, () -> host.turn(this::poll));
        }
    }

    private void poll() {
        isPollSet = false;
        List.copyOf(searching).forEach(this::place);
    }

    private void setWatch() {
        if (!isWatchSet && !isClosed && !forwarded.isEmpty()) {
            isWatchSet = true;
            var _ = forwarding.timers().after(LeaderSearch.WATCH_MS, () -> host.turn(this::watch));
        }
    }

    private void watch() {
        isWatchSet = false;
        List.copyOf(forwarded.keySet()).forEach(this::place);
        setWatch();
    }
}
