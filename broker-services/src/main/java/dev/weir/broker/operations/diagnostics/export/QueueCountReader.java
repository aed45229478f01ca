// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusCollector;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.replica.core.fetch.LogBounds;
import dev.weir.time.Clock;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/// Asks the coordinators of queues how many records are in each state, which the cluster's status
/// does not tell. This reads no log, and scrapes that share a status also share the counts.
/// Thread-safe.
public final class QueueCountReader {

    private static final int MAX_PARALLEL_CALLS = 16;

    /// The numbers that `weir queue describe` shows, summed over the partitions.
    ///
    /// @param waiting inexact if the queue has not started in a partition, or a leader has not
    ///   reported
    record Counts(Measurement waiting, long locked, long delayed, long dead) {}

    private final ShareAdminService admin;

    @GuardedBy("this")
    private long cachedStatusMs;

    @GuardedBy("this")
    private Map<String, Counts> cached = new ConcurrentHashMap<>();

    public QueueCountReader(ShareAdminService admin) {
        this.admin = admin;
    }

    /// Returns the counts by name. Blocks for up to two seconds, and omits the queues that have not
    /// responded by then or have not started in any partition.
    Map<String, Counts> read(List<GroupSeries> queues, ClusterStatus status, int nodeId) {
        var known = cacheOf(status);
        var self =
                RequestContext.ofNode(nodeId)
                        .withDeadline(
                                Clock.SYSTEM.monotonicMs() + ClusterStatusCollector.TIMEOUT_MS);
        queues.stream()
                .filter(queue -> !known.containsKey(queue.name()))
                .gather(
                        Gatherers.mapConcurrent(
                                MAX_PARALLEL_CALLS,
                                queue ->
                                        read(queue, status, self)
                                                .map(counts -> Map.entry(queue.name(), counts))))
                .flatMap(Optional::stream)
                .forEach(each -> known.put(each.getKey(), each.getValue()));
        return known;
    }

    private synchronized Map<String, Counts> cacheOf(ClusterStatus status) {
        if (status.atMs() != cachedStatusMs) {
            cachedStatusMs = status.atMs();
            cached = new ConcurrentHashMap<>();
        }
        return cached;
    }

    private Optional<Counts> read(GroupSeries queue, ClusterStatus status, RequestContext self) {
        long remainingMs = self.deadlineMs() - Clock.SYSTEM.monotonicMs();
        if (remainingMs <= 0) {
            return Optional.empty();
        }
        var topicIds =
                queue.lag().partitions().stream()
                        .map(each -> each.id().topicId())
                        .collect(Collectors.toSet());
        return admin.describe(queue.name(), false, self)
                .handle((details, _) -> Optional.ofNullable(details))
                .completeOnTimeout(Optional.empty(), remainingMs, TimeUnit.MILLISECONDS)
                .join()
                .flatMap(details -> sum(details.group(), topicIds, status));
    }

    private static Optional<Counts> sum(
            ShareGroupSnapshot queue, Set<UUID> topicIds, ClusterStatus status) {
        var partitions =
                queue.partitions().stream()
                        .filter(each -> topicIds.contains(each.id().topicId()))
                        .toList();
        if (partitions.stream().allMatch(each -> each.nextOffset() < 0)) {
            return Optional.empty();
        }
        return Optional.of(
                new Counts(
                        partitions.stream()
                                .map(each -> waiting(each, status))
                                .reduce(Measurement.ZERO, Measurement::plus),
                        partitions.stream().mapToLong(each -> each.counts().acquired()).sum(),
                        partitions.stream().mapToLong(each -> each.counts().delayed()).sum(),
                        partitions.stream()
                                .mapToLong(
                                        each ->
                                                each.totals().deadLettered()
                                                        + each.totals().discarded())
                                .sum()));
    }

    private static Measurement waiting(PartitionState partition, ClusterStatus status) {
        var led = status.partitions().get(partition.id());
        if (led == null || partition.nextOffset() < 0) {
            return Measurement.UNKNOWN;
        }
        var bounds = new LogBounds(led.startOffset(), led.endOffset(), led.lastStableOffset());
        long unexamined = bounds.lag(partition.nextOffset());
        return Measurement.exact(
                unexamined + partition.counts().available() + partition.counts().blocked());
    }
}
