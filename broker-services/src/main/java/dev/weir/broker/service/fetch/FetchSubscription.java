// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.Route;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.SubscriptionRequest;
import dev.weir.broker.service.fetch.wire.UpstreamFetchStream;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.RecordBatches;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.OptionalInt;

/// One partition's subscription in a [FetchStream]: its read position, and its [Route] to the
/// replica that serves it.
///
/// It is served either by a local replica, with at most one fetch in flight, or by another node
/// through an [UpstreamFetchStream]. When leadership changes, it resumes at its current offset on
/// the new leader, so the consumer notices only a pause. Only the start offset is validated against
/// the leader's log: a consumer that sees a higher leader epoch subscribes again.
///
/// Not thread-safe: accessed only in the stream's events.
final class FetchSubscription implements Route.Listener, UpstreamFetchStream.Reader {

    private final FetchService service;
    private final FetchStream stream;
    private final int id;
    private final RouteTarget target;
    private final ReadStartPosition start;
    private final OptionalInt lastFetchedEpoch;
    private final String rack;
    private final boolean isFromFollower;
    private final IsolationLevel isolation;
    private final int maxBytes;
    private final Route route;
    private final ResourceOwner owner;
    private int lastSeenEpoch;
    private long nextOffset;

    /// Whether the consumer has been sent its start offset.
    private boolean isStarted;

    private Route.@Nullable Attempt attempt;
    private @Nullable Partition replica;
    private @Nullable PendingFetch pending;
    private @Nullable UpstreamFetchStream upstream;
    private int upstreamId;

    /// @param id the subscription id, chosen by the consumer
    FetchSubscription(
            FetchService service,
            FetchStream stream,
            RequestContext caller,
            int id,
            RouteTarget target,
            SubscriptionRequest request) {
        this.service = service;
        this.stream = stream;
        this.id = id;
        this.target = target;
        owner = caller.owner();
        start = request.start();
        lastFetchedEpoch =
                request.isFromFollower() ? OptionalInt.empty() : request.lastFetchedEpoch();
        rack = request.rack();
        isolation = request.isolation();
        isFromFollower = request.isFromFollower();
        int limitBytes = service.resources.limits(caller).maxBatchBytes();
        maxBytes = request.maxBytes() == 0 ? limitBytes : Math.min(limitBytes, request.maxBytes());
        lastSeenEpoch = request.partition().leaderEpoch().orElse(-1);
        route = service.router.route(caller, target, stream::submit, this);
    }

    /// Starts the route. A consumer that reads from a follower finds the right node itself.
    void start() {
        if (isFromFollower) {
            route.startLocally();
        } else {
            route.start();
        }
    }

    /// Ends the subscription and cancels its fetch, on this node or another.
    void end() {
        route.close();
        releaseSource();
    }

    int id() {
        return id;
    }

    String topic() {
        return target.errors().topic();
    }

    TopicIdPartition partition() {
        return target.partition();
    }

    String rack() {
        return rack;
    }

    IsolationLevel isolation() {
        return isolation;
    }

    long nextOffset() {
        return nextOffset;
    }

    /// Returns whether the next records are only in the remote tier, which followers do not read.
    boolean isInRemoteTier() {
        return replica != null && nextOffset < replica.localStartOffset();
    }

    void seek(long offset) {
        nextOffset = offset;
    }

    @Override
    public void onAttempt(Route.Attempt next) {
        attempt = next;
        if (!next.isLocal()) {
            subscribeUpstream();
            return;
        }
        try {
            replica = service.resolver.replica(partition(), leaderEpoch());
        } catch (ApiException e) {
            next.onRejected(e.error());
            return;
        }
        if (isStarted) {
            stream.enqueue(this);
            return;
        }
        switch (start) {
            case ReadStartPosition.Lookup(var query) ->
                    replica.listOffsets(
                            query,
                            leaderEpoch(),
                            owner,
                            found -> stream.submit(() -> onFound(next, found)));
            case ReadStartPosition.At(long offset) when lastFetchedEpoch.isPresent() ->
                    replica.listOffsets(
                            new OffsetQuery.EndOfEpoch(lastFetchedEpoch.getAsInt()),
                            leaderEpoch(),
                            end -> stream.submit(() -> onEndOfEpoch(next, offset, end)));
            case ReadStartPosition.At(long offset) -> startAt(offset);
        }
    }

    /// Starts at the requested offset, or where the log diverged from what the consumer has read.
    /// If the records there are deleted, the first retained one is the first that it has missed.
    private void onEndOfEpoch(Route.Attempt source, long offset, ListOffsetsOutcome outcome) {
        if (!source.isCurrent()) {
            return;
        }
        if (outcome instanceof ListOffsetsOutcome.Found end) {
            startAt(Math.min(offset, Math.max(end.offset(), end.logStartOffset())));
        } else if (outcome instanceof ListOffsetsOutcome.Unknown) {
            startAt(offset);
        } else {
            onRejected(errors().of(outcome));
        }
    }

    private void startAt(long offset) {
        nextOffset = offset;
        // Fetch as little as possible: this only checks that the offset exists.
        fetch(1, false);
    }

    @Override
    public void onAbandoned(Route.Attempt abandoned) {
        releaseSource();
    }

    @Override
    public void onFailed(ApiError error) {
        stream.fail(this, error);
    }

    private void onFound(Route.Attempt source, ListOffsetsOutcome outcome) {
        if (!source.isCurrent()) {
            return;
        }
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            onStarted(found.offset(), ReadBounds.of(found));
            stream.enqueue(this);
        } else {
            onRejected(errors().of(outcome));
        }
    }

    /// Starts a fetch from the local replica at [#nextOffset].
    ///
    /// @param creditBytes the stream's remaining flow-control credit
    /// @param wait whether the fetch waits until records are available
    void fetch(long creditBytes, boolean wait) {
        var source = attempt();
        int bytes = Math.clamp(creditBytes, 1, maxBytes);
        var params =
                new FetchParams(nextOffset, bytes, leaderEpoch(), wait, isFromFollower, isolation)
                        .forStream(owner);
        pending =
                Objects.requireNonNull(replica)
                        .fetch(params, outcome -> stream.submit(() -> onFetched(source, outcome)));
    }

    private void onFetched(Route.Attempt source, FetchOutcome outcome) {
        try {
            if (!source.isCurrent()) {
                return;
            }
            pending = null;
            if (!(outcome instanceof FetchOutcome.Data data)) {
                onRejected(errors().of(outcome));
            } else if (isStarted) {
                onServed(data.leaderEpoch());
                stream.onData(this, data);
            } else {
                onStarted(nextOffset, ReadBounds.of(data));
                stream.enqueue(this);
            }
        } finally {
            if (outcome instanceof FetchOutcome.Data data) {
                data.slice().release();
            }
        }
    }

    private void subscribeUpstream() {
        upstream = stream.upstream(attempt().nodeId());
        if (upstream == null) {
            attempt().onDisconnected();
        } else {
            var position = isStarted ? new ReadStartPosition.At(nextOffset) : start;
            upstreamId =
                    upstream.subscribe(
                            this,
                            partition(),
                            position,
                            leaderEpoch(),
                            isStarted ? OptionalInt.empty() : lastFetchedEpoch,
                            maxBytes,
                            isolation);
        }
    }

    @Override
    public void onStarted(long startOffset, ReadBounds bounds) {
        onServed(bounds.leaderEpoch());
        if (!isStarted) {
            isStarted = true;
            nextOffset = startOffset;
            stream.onStarted(this, bounds);
        }
    }

    @Override
    public void onBatches(ByteBuffer batches, ReadBounds bounds) {
        onServed(bounds.leaderEpoch());
        for (var batch : RecordBatches.in(batches)) {
            nextOffset = batch.nextOffset();
        }
        stream.relay(this, batches, bounds);
    }

    @Override
    public void onBatchesDropped() {
        releaseSource();
        subscribeUpstream();
    }

    @Override
    public void onRejected(ApiError error) {
        releaseSource();
        attempt().onRejected(error);
    }

    @Override
    public void onDisconnected() {
        releaseSource();
        attempt().onDisconnected();
    }

    private void onServed(int leaderEpoch) {
        lastSeenEpoch = Math.max(lastSeenEpoch, leaderEpoch);
        attempt().onServed();
    }

    private void releaseSource() {
        if (pending != null) {
            pending.cancel();
            pending = null;
        }
        if (replica != null) {
            stream.dequeue(this);
            replica = null;
        }
        if (upstream != null) {
            upstream.unsubscribe(upstreamId);
            upstream = null;
        }
    }

    private Route.Attempt attempt() {
        return Objects.requireNonNull(attempt);
    }

    /// Returns the highest leader epoch that the consumer has reported or been sent, if any.
    private OptionalInt leaderEpoch() {
        return lastSeenEpoch < 0 ? OptionalInt.empty() : OptionalInt.of(lastSeenEpoch);
    }

    private PartitionErrors errors() {
        return new PartitionErrors(topic(), partition().partition(), leaderEpoch());
    }
}
