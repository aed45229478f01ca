// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.cluster.routing.wire.ListOffsetsCodec;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.LogBounds;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.time.Scheduler;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Looks up offsets at the leaders of partitions, like Kafka's ListOffsets.
///
/// Thread-safe; never blocks.
public final class OffsetLookupService {

    private static final long BOUNDS_TIMEOUT_MS = 2_000;

    private final RequestPartitionResolver resolver;
    private final LeaderRouter router;
    private final PeerClient peers;

    public OffsetLookupService(
            RequestPartitionResolver resolver, LeaderRouter router, PeerClient peers) {
        this.resolver = resolver;
        this.router = router;
        this.peers = peers;
    }

    /// Returns the scheduler for callers that repeat a lookup.
    public Scheduler scheduler() {
        return router.scheduler();
    }

    /// Looks up an offset in a partition that the caller is authorized to describe. The result
    /// includes the log start offset and the high watermark.
    ///
    /// @return fails as described for [LeaderRouter#call]
    public CompletableFuture<ListOffsetsOutcome.Found> lookUp(
            RequestContext caller, RouteTarget target, OffsetQuery query) {
        return router.call(
                caller,
                target,
                Retry.ALWAYS,
                LeaderRequest.of(
                        () -> lookUpLocally(caller, target, query),
                        (nodeId, context) ->
                                ListOffsetsCodec.call(peers, nodeId, context, target, query)));
    }

    private CompletableFuture<ListOffsetsOutcome.Found> lookUpLocally(
            RequestContext caller, RouteTarget target, OffsetQuery query) {
        var result = new CompletableFuture<ListOffsetsOutcome.Found>();
        var epoch = target.errors().requestEpoch();
        resolver.replica(target.partition(), epoch)
                .listOffsets(
                        query,
                        epoch,
                        caller.owner(),
                        outcome -> {
                            if (outcome instanceof ListOffsetsOutcome.Found found) {
                                result.complete(found);
                            } else {
                                result.completeExceptionally(
                                        new ApiException(target.errors().of(outcome)));
                            }
                        });
        return result;
    }

    /// Returns the log start offset and high watermark of partitions that the caller is authorized
    /// to describe. Queries their leaders in parallel.
    ///
    /// The queries use `READ_UNCOMMITTED`, so that they do not wait until a new leader knows the
    /// state of its transactions.
    ///
    /// @return omits the partitions whose query failed or took more than two seconds
    public CompletableFuture<Map<TopicIdPartition, LogBounds>> bounds(
            Collection<TopicIdPartition> partitions, RequestContext caller) {
        // These are new requests, which must reach their leaders even if the caller's was
        // forwarded.
        var bounded =
                (caller.isForwarded() ? caller.withSource(RequestContext.Source.THIS_NODE) : caller)
                        .withTimeout(router.nowMs(), BOUNDS_TIMEOUT_MS);
        var results = new ConcurrentHashMap<TopicIdPartition, LogBounds>();
        var lookups = new ArrayList<CompletableFuture<?>>();
        for (var id : partitions) {
            var errors =
                    new PartitionErrors(
                            id.topicId().toString(), id.partition(), OptionalInt.empty());
            lookups.add(
                    lookUp(
                                    bounded,
                                    new RouteTarget(id, errors),
                                    new OffsetQuery.Latest(IsolationLevel.READ_UNCOMMITTED))
                            .thenApply(
                                    found ->
                                            new LogBounds(
                                                    found.logStartOffset(),
                                                    found.highWatermark(),
                                                    found.lastStableOffset()))
                            .thenAccept(bounds -> results.put(id, bounds)));
        }
        return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
                .handle((_, _) -> results);
    }
}
