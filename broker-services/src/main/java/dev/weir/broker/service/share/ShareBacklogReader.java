// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.model.ReadQuery;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.share.model.ShareApiErrors;
import dev.weir.broker.service.share.model.ShareGroupDetails.Backlog;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Asks the partition leaders how much work a share group has left, and how old it is. Whatever is
/// not known after two seconds for each of these questions is left out. Thread-safe; never blocks.
public record ShareBacklogReader(
        int nodeId, FetchService fetch, ShareLogReader logs, RequestResources resources) {

    private static final long TIMEOUT_MS = 2_000;
    private static final long RETRY_MS = 100;
    private static final int MAX_PARALLEL_LOOKUPS = 256;
    private static final int MAX_PARALLEL_READS = 16;

    /// Returns the backlogs of partitions that the caller is authorized to describe. The reads are
    /// made as the node, because a timestamp does not require `READ`.
    CompletableFuture<SortedMap<TopicIdPartition, Backlog>> read(
            List<PartitionState> partitions,
            Map<String, IsolationLevel> isolationByTopic,
            RequestContext caller) {
        return CompletableFuture.supplyAsync(
                () -> {
                    var started =
                            partitions.stream().filter(each -> each.nextOffset() >= 0).toList();
                    var backlogs =
                            queryAll(
                                    started,
                                    PartitionState::id,
                                    MAX_PARALLEL_LOOKUPS,
                                    caller,
                                    (state, node) -> lookUp(state, isolationByTopic, node));
                    var ends = Map.copyOf(backlogs);
                    var answered =
                            started.stream().filter(each -> ends.containsKey(each.id())).toList();
                    backlogs.putAll(
                            queryAll(
                                    answered,
                                    PartitionState::id,
                                    MAX_PARALLEL_READS,
                                    caller,
                                    (state, node) ->
                                            withTimestamp(
                                                    state,
                                                    Objects.requireNonNull(ends.get(state.id())),
                                                    node,
                                                    caller)));
                    return backlogs;
                },
                BlockingSteps::start);
    }

    /// Returns the positions in the dead-letter topic that its leaders confirm as valid. Any other
    /// one would make new dead letters look as if they had been resent.
    CompletableFuture<SortedMap<TopicIdPartition, ResendPosition>> confirm(
            SortedMap<TopicIdPartition, ResendPosition> stored, RequestContext caller) {
        return CompletableFuture.supplyAsync(
                () -> {
                    var validity =
                            queryAll(
                                    List.copyOf(stored.entrySet()),
                                    Map.Entry::getKey,
                                    MAX_PARALLEL_READS,
                                    caller,
                                    (each, node) ->
                                            isValid(each.getKey(), each.getValue(), node, caller));
                    var confirmed = new TreeMap<>(stored);
                    confirmed.keySet().removeIf(id -> !validity.getOrDefault(id, false));
                    return confirmed;
                },
                BlockingSteps::start);
    }

    /// Raises the offsets of a reset to the log start offsets, so that the group does not report
    /// records as lost that were deleted before the reset. Only a partition's current leader is
    /// believed, because a former one may have had another log. The result fails with a retriable
    /// error if none of the remaining leaders responds for two seconds.
    CompletableFuture<SortedMap<TopicIdPartition, Long>> raiseToLogStart(
            SortedMap<TopicIdPartition, Long> offsets,
            Supplier<ClusterImage> image,
            RequestContext caller) {
        return CompletableFuture.supplyAsync(
                () -> {
                    var raised = new TreeMap<>(offsets);
                    var remaining = new TreeSet<>(offsets.keySet());
                    long lastProgressMs = BlockingSteps.nowMs();
                    while (true) {
                        var starts = logStartOffsets(List.copyOf(remaining), image, caller);
                        starts.forEach((id, start) -> raised.merge(id, start, Math::max));
                        var topics = image.get().topics();
                        // The coordinator rejects the partitions that were deleted meanwhile.
                        remaining.removeIf(
                                id -> starts.containsKey(id) || topics.partition(id).isEmpty());
                        if (remaining.isEmpty()) {
                            return raised;
                        }
                        if (!starts.isEmpty()) {
                            lastProgressMs = BlockingSteps.nowMs();
                        } else if (BlockingSteps.nowMs() - lastProgressMs >= TIMEOUT_MS) {
                            var id = remaining.first();
                            var topic = topics.topic(id.topicId()).orElseThrow().name();
                            throw new ApiException(
                                    ShareApiErrors.logStartUnknown(topic, id.partition()));
                        }
                        BlockingSteps.sleep(RETRY_MS);
                    }
                },
                BlockingSteps::start);
    }

    /// Returns the log start offsets of the partitions whose current leaders respond.
    private Map<TopicIdPartition, Long> logStartOffsets(
            List<TopicIdPartition> partitions,
            Supplier<ClusterImage> image,
            RequestContext caller) {
        var earliest = new OffsetQuery.Earliest();
        var responses =
                queryAll(
                        partitions,
                        id -> id,
                        MAX_PARALLEL_LOOKUPS,
                        caller,
                        (id, node) ->
                                BlockingSteps.result(
                                        fetch.listOffsets(node, target(id), earliest),
                                        node.deadlineMs()));
        var starts = new TreeMap<TopicIdPartition, Long>();
        responses.forEach(
                (id, response) -> {
                    var state = image.get().topics().partition(id);
                    if (state.isPresent() && response.leaderEpoch() >= state.get().leaderEpoch()) {
                        starts.put(id, response.logStartOffset());
                    }
                });
        return starts;
    }

    private boolean isValid(
            TopicIdPartition id,
            ResendPosition position,
            RequestContext node,
            RequestContext caller) {
        try (var memory = resources.memory(node).fetch().lease(caller.owner())) {
            return position.isValid(
                    offset ->
                            BlockingSteps.result(
                                            logs.readBatch(id, offset, node, memory),
                                            node.deadlineMs())
                                    .firstBatchEpoch());
        }
    }

    private <P, R> SortedMap<TopicIdPartition, R> queryAll(
            List<P> partitions,
            Function<P, TopicIdPartition> id,
            int parallelism,
            RequestContext caller,
            BiFunction<P, RequestContext, R> query) {
        var node =
                RequestContext.ofNode(nodeId)
                        .withDeadline(caller.deadlineMs())
                        .withTimeout(BlockingSteps.nowMs(), TIMEOUT_MS);
        var queue = new ConcurrentLinkedQueue<>(partitions);
        var results = new ConcurrentHashMap<TopicIdPartition, R>();
        Runnable worker =
                () -> {
                    for (var next = queue.poll();
                            next != null && BlockingSteps.nowMs() < node.deadlineMs();
                            next = queue.poll()) {
                        try {
                            results.put(id.apply(next), query.apply(next, node));
                        } catch (ApiException _) {
                            // The value is reported as unknown.
                        }
                    }
                };
        var workers =
                Stream.generate(() -> CompletableFuture.runAsync(worker, BlockingSteps::start))
                        .limit(Math.min(parallelism, partitions.size()));
        CompletableFuture.allOf(workers.toArray(CompletableFuture<?>[]::new)).join();
        return new TreeMap<>(results);
    }

    private Backlog lookUp(
            PartitionState state,
            Map<String, IsolationLevel> isolationByTopic,
            RequestContext node) {
        var isolation = Objects.requireNonNull(isolationByTopic.get(state.topic()));
        var end =
                BlockingSteps.result(
                        fetch.listOffsets(
                                node, target(state.id()), new OffsetQuery.Latest(isolation)),
                        node.deadlineMs());
        long unexamined =
                Math.max(0, end.offset() - Math.max(state.nextOffset(), end.logStartOffset()));
        return new Backlog(
                end.logStartOffset(),
                end.offset(),
                end.leaderEpoch(),
                state.counts().unfinished() + unexamined,
                OptionalLong.empty());
    }

    private Backlog withTimestamp(
            PartitionState state, Backlog backlog, RequestContext node, RequestContext caller) {
        if (backlog.lag() == 0) {
            return backlog;
        }
        var start =
                new ReadStartPosition.At(Math.max(state.startOffset(), backlog.logStartOffset()));
        var query =
                new ReadQuery(
                        start, 1, 1, 0, IsolationLevel.READ_UNCOMMITTED, FilterSpec.NONE, false);
        try (var memory = resources.memory(node).fetch().lease(caller.owner())) {
            var read =
                    BlockingSteps.result(
                            fetch.read(node, target(state.id()), query, memory), node.deadlineMs());
            var timestamp =
                    read.records().stream()
                            .mapToLong(each -> each.record().timestampMs())
                            .filter(ms -> ms >= 0)
                            .findFirst();
            return new Backlog(
                    backlog.logStartOffset(),
                    backlog.endOffset(),
                    backlog.leaderEpoch(),
                    backlog.lag(),
                    timestamp);
        }
    }

    private static ReadTarget target(TopicIdPartition id) {
        return new ReadTarget(
                new RequestedTopic.ById(id.topicId()), id.partition(), OptionalInt.empty());
    }
}
