// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.broker.service.share.wire.SharePeerClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;

/// Reads stored batches for share sessions from a partition's leader, on this node or another. It
/// ignores the isolation level, which the group has already applied in choosing the offsets.
///
/// Thread-safe; never blocks. Results fail with an [ApiException].
public final class ShareLogReader {

    /// Reads ahead, so that the next polls find their records in the cache.
    private static final int MIN_READ_BYTES = 64 * 1024;

    private static final int MAX_READ_BYTES = 4 * 1024 * 1024;

    private final RequestPartitionResolver resolver;
    private final LeaderRouter router;
    private final SharePeerClient peers;
    private final RequestResources resources;
    private final RecentReadCache cache;
    private final ToIntFunction<UUID> maxBatchBytes;

    /// @param maxBatchBytes returns the `max.message.bytes` for a topic id
    public ShareLogReader(
            RequestPartitionResolver resolver,
            LeaderRouter router,
            SharePeerClient peers,
            RequestResources resources,
            ToIntFunction<UUID> maxBatchBytes) {
        this.maxBatchBytes = maxBatchBytes;
        this.resolver = resolver;
        this.router = router;
        this.peers = peers;
        this.resources = resources;
        this.cache =
                new RecentReadCache(
                        resources.memory(RequestContext.ofNode(router.nodeId())).fetch(),
                        router.clock(),
                        router.scheduler());
    }

    /// Returns the memory for the records of the caller's responses.
    FetchMemoryLimiter memory(RequestContext caller) {
        return resources.memory(caller).fetch();
    }

    /// Returns the result of [#read] if it is in the cache.
    Optional<PartitionBatches> findCached(TopicIdPartition id, int leaderEpoch, long offset) {
        return cache.find(id, leaderEpoch, offset);
    }

    /// Returns the most that a leader returns for a [#read] of `sizeBytes`, under the topic's
    /// current limit on the size of a batch.
    long maxResultBytes(TopicIdPartition id, long sizeBytes) {
        return Math.max(readBytes(sizeBytes), maxBatchBytes.applyAsInt(id.topicId()));
    }

    private static int readBytes(long sizeBytes) {
        return Math.clamp(sizeBytes, MIN_READ_BYTES, MAX_READ_BYTES);
    }

    /// Reads about `sizeBytes` from `offset`, for a caller that is authorized and that accounts for
    /// the memory. The result may start earlier, and may be from another leader epoch. It is empty
    /// while the records are being downloaded from the remote tier.
    CompletableFuture<PartitionBatches> read(
            RouteTarget target,
            int leaderEpoch,
            long offset,
            long sizeBytes,
            RequestContext caller) {
        var id = target.partition();
        var cached = cache.find(id, leaderEpoch, offset);
        if (cached.isPresent()) {
            return CompletableFuture.completedFuture(cached.get());
        }
        int maxBytes = readBytes(sizeBytes);
        var request =
                LeaderRequest.of(
                        () ->
                                readLocally(
                                        target,
                                        offset,
                                        maxBytes,
                                        caller,
                                        memory(caller).lease(caller.owner()).uncounted()),
                        (nodeId, context) -> peers.read(nodeId, context, id, offset, maxBytes));
        var read = router.call(caller, target, Retry.ALWAYS, request);
        var _ = read.thenAccept(batches -> cache.add(id, offset, batches));
        return read;
    }

    /// Reads the first batch that ends above `offset` from the leader, never from the cache.
    ///
    /// @param memory accounts for a read on this node; closed by the caller
    /// @throws ApiException if the caller lacks `READ` on the topic
    public CompletableFuture<PartitionBatches> readBatch(
            TopicIdPartition id,
            long offset,
            RequestContext caller,
            FetchMemoryLimiter.Lease memory) {
        var topic = resolver.topic(new RequestedTopic.ById(id.topicId()), caller, Operation.READ);
        var target = RouteTarget.of(topic, id.partition(), OptionalInt.empty());
        var request =
                LeaderRequest.of(
                        () -> readLocally(target, offset, 1, caller, memory),
                        (nodeId, context) -> peers.read(nodeId, context, id, offset, 1));
        return router.call(caller, target, Retry.ALWAYS, request);
    }

    /// Reads from this node's replica for a session on another node, without waiting.
    ///
    /// @param maxBytes the first batch may exceed it
    /// @param memory accounts for the result; closed by the caller
    /// @throws ApiException if the caller lacks `READ` on the topic, or this node has no replica
    public CompletableFuture<PartitionBatches> readForwarded(
            TopicIdPartition id,
            long offset,
            int maxBytes,
            RequestContext caller,
            FetchMemoryLimiter.Lease memory) {
        var topic = resolver.topic(new RequestedTopic.ById(id.topicId()), caller, Operation.READ);
        var target = RouteTarget.of(topic, id.partition(), OptionalInt.empty());
        return readLocally(target, offset, Math.clamp(maxBytes, 1, MAX_READ_BYTES), caller, memory);
    }

    private CompletableFuture<PartitionBatches> readLocally(
            RouteTarget target,
            long offset,
            int maxBytes,
            RequestContext caller,
            FetchMemoryLimiter.Lease memory) {
        var fetched = new CompletableFuture<FetchOutcome>();
        var params =
                new FetchParams(
                        offset,
                        maxBytes,
                        OptionalInt.empty(),
                        false,
                        IsolationLevel.READ_UNCOMMITTED);
        // A delivery gives back the records that must be downloaded, so that they do not delay
        // those of other partitions. Only the read of a single batch waits.
        params =
                maxBytes < MIN_READ_BYTES
                        ? params.forOwner(caller.owner())
                        : params.forStream(caller.owner());
        var _ =
                resolver.replica(target.partition(), OptionalInt.empty())
                        .fetch(params, fetched::complete);
        var batches =
                fetched.thenApply(
                        outcome ->
                                switch (outcome) {
                                    case FetchOutcome.Data data ->
                                            copy(data, target, caller, memory);
                                    case FetchOutcome.OffsetOutOfRange range ->
                                            new PartitionBatches(
                                                    List.of(),
                                                    range.logStartOffset(),
                                                    range.highWatermark(),
                                                    range.leaderEpoch());
                                    default -> throw new ApiException(target.errors().of(outcome));
                                });
        // Cancelling the result must not skip the step that releases the slice.
        return batches.copy();
    }

    private PartitionBatches copy(
            FetchOutcome.Data data,
            RouteTarget target,
            RequestContext caller,
            FetchMemoryLimiter.Lease memory) {
        try {
            if (!memory.tryAdd(data.slice().sizeBytes())) {
                throw new ApiException(
                        target.errors().of(new FetchOutcome.Overloaded("fetch memory")));
            }
            var batches = new ArrayList<RecordBatch>();
            for (var batch : RecordBatches.in(data.slice().buffer())) {
                batches.add(
                        RecordBatch.at(
                                ByteBuffer.allocate(batch.sizeBytes()).put(batch.bytes()).flip(),
                                0));
            }
            resources.meters(caller).fetched(data.slice().sizeBytes());
            return new PartitionBatches(
                    batches, data.logStartOffset(), data.highWatermark(), data.leaderEpoch());
        } finally {
            data.slice().release();
        }
    }
}
