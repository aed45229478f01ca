// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.EarlierTimeLags;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.GroupReportLimit;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.wire.NodeStatusCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Collects status reports from all nodes and merges them into a [ClusterStatus]. The result is
/// cached for a few seconds and shared between callers. Collection continues every 30 seconds for a
/// day after the last request, so that lag history is available to the next caller.
///
/// Thread-safe; never blocks.
public final class ClusterStatusCollector {

    /// The timeout of a call to another node.
    public static final long TIMEOUT_MS = 2_000;

    /// The maximum age of a cached status.
    private static final long MAX_AGE_MS = 4_500;

    private static final long REFRESH_MAX_AGE_MS = 1_000;

    private static final long BACKGROUND_INTERVAL_MS = 30_000;
    private static final long BACKGROUND_DURATION_MS = TimeUnit.DAYS.toMillis(1);

    /// The maximum number of idle logs that one collection opens in order to compute group lag.
    private static final int MAX_LOGS_TO_OPEN = 200;

    /// The report timeout for fenced nodes. They are queried for their problems, but most of them
    /// are down.
    private static final long FENCED_TIMEOUT_MS = 500;

    /// The heap for the lag histories of all groups. With many groups, the histories are shorter.
    private static final long TRENDS_BYTES = Runtime.getRuntime().maxMemory() / 64;

    /// The heap for the reports of all groups in one collection.
    private static final long GROUPS_BYTES = Runtime.getRuntime().maxMemory() / 10;

    /// The controller and the unfenced nodes, which determine the reports that a status must
    /// include.
    private record Membership(
            OptionalInt leaderId, boolean isController, List<UUID> incarnations) {}

    private final UnreadTimestampCache timestamps =
            new UnreadTimestampCache(this::lookUpTimestamps, ClusterStatus.MAX_POSITIONS);
    private final LocalNodeReporter localReporter;
    private final PeerClient peers;
    private final MetadataSource metadata;
    private final OffsetLookupService bounds;
    private final UnreportedDiscards discards;
    private final Scheduler timers;

    /// The collector that reads logs and keeps the history for this one; see [#withoutReads].
    private final @Nullable ClusterStatusCollector measuring;

    @GuardedBy("this")
    private @Nullable CompletableFuture<ClusterStatus> inFlight;

    @GuardedBy("this")
    private ClusterStatus latest = ClusterStatus.NONE;

    @GuardedBy("this")
    private @Nullable Membership collectedMembership;

    @GuardedBy("this")
    private GroupCoverage latestCoverage = new GroupCoverage(0, Set.of());

    @GuardedBy("this")
    private Map<String, LagTrend> trends = Map.of();

    @GuardedBy("this")
    private long collectedAtMs = Long.MIN_VALUE / 2;

    @GuardedBy("this")
    private long lastRequestedMs = Long.MIN_VALUE / 2;

    @GuardedBy("this")
    private boolean isBackgroundActive;

    /// Creates a collector.
    ///
    /// @param bounds used to make leaders open idle logs
    public ClusterStatusCollector(
            LocalNodeReporter localReporter,
            PeerClient peers,
            MetadataSource metadata,
            OffsetLookupService bounds,
            UnreportedDiscards discards,
            Scheduler timers) {
        this(localReporter, peers, metadata, bounds, discards, timers, null);
    }

    private ClusterStatusCollector(
            LocalNodeReporter localReporter,
            PeerClient peers,
            MetadataSource metadata,
            OffsetLookupService bounds,
            UnreportedDiscards discards,
            Scheduler timers,
            @Nullable ClusterStatusCollector measuring) {
        this.measuring = measuring;
        this.localReporter = localReporter;
        this.peers = peers;
        this.metadata = metadata;
        this.bounds = bounds;
        this.discards = discards;
        this.timers = timers;
    }

    /// Returns a collector for scrapes, which reads no log however often it is called. Where a
    /// group has advanced, it reports the time lag of this collector's last collection, which is
    /// usually at most 30 seconds old.
    public ClusterStatusCollector withoutReads() {
        return new ClusterStatusCollector(
                localReporter, peers, metadata, bounds, discards, timers, this);
    }

    /// Returns the last status, or the [#current] one if the last lacks groups that `reports` have.
    /// Without their time lags, these groups would look healthy.
    private synchronized CompletableFuture<ClusterStatus> measurementFor(List<NodeReport> reports) {
        return latestCoverage.includes(GroupCoverage.of(reports, metadata.image()))
                ? CompletableFuture.completedFuture(latest)
                : current();
    }

    LocalNodeReporter local() {
        return localReporter;
    }

    private RequestContext self() {
        return RequestContext.ofNode(localReporter.nodeId())
                .withDeadline(Clock.SYSTEM.monotonicMs() + TIMEOUT_MS);
    }

    /// Returns the cached status if it is less than 4.5 seconds old and the controller and the
    /// unfenced nodes are still the same. Otherwise, collects a new one.
    public CompletableFuture<ClusterStatus> latest() {
        return notOlderThan(MAX_AGE_MS).thenCompose(_ -> recollectIfMembershipChanged());
    }

    /// Returns the cached status if it is less than a second old, and otherwise collects a new one.
    public CompletableFuture<ClusterStatus> refresh() {
        return notOlderThan(REFRESH_MAX_AGE_MS);
    }

    /// Returns a status that is at most a second old. The collection is repeated once if the
    /// controller or the unfenced nodes have changed since it began.
    public CompletableFuture<ClusterStatus> current() {
        return refresh().thenCompose(_ -> recollectIfMembershipChanged());
    }

    private synchronized CompletableFuture<ClusterStatus> recollectIfMembershipChanged() {
        return membership().equals(collectedMembership)
                ? CompletableFuture.completedFuture(latest)
                : collect();
    }

    private Membership membership() {
        var status = metadata.status();
        return new Membership(
                status.leaderId(),
                status.isActiveController(),
                metadata.image().brokers().all().stream()
                        .filter(broker -> !broker.isFenced())
                        .map(BrokerState::incarnation)
                        .toList());
    }

    private synchronized CompletableFuture<ClusterStatus> notOlderThan(long ageMs) {
        long nowMs = Clock.SYSTEM.monotonicMs();
        lastRequestedMs = nowMs;
        if (!isBackgroundActive && measuring == null) {
            isBackgroundActive = true;
            var _ = timers.schedule(BACKGROUND_INTERVAL_MS, this::collectInBackground);
        }
        return nowMs - collectedAtMs < ageMs
                ? CompletableFuture.completedFuture(latest)
                : collect();
    }

    /// Returns the lag trends of all groups, by name.
    public synchronized Map<String, LagTrend> trends() {
        return measuring == null ? trends : measuring.trends();
    }

    private synchronized void collectInBackground() {
        isBackgroundActive = Clock.SYSTEM.monotonicMs() - lastRequestedMs < BACKGROUND_DURATION_MS;
        if (isBackgroundActive) {
            var _ = timers.schedule(BACKGROUND_INTERVAL_MS, this::collectInBackground);
            var _ = collect();
        }
    }

    @GuardedBy("this")
    private CompletableFuture<ClusterStatus> collect() {
        var running = inFlight;
        if (running != null) {
            return running;
        }
        var started = new CompletableFuture<ClusterStatus>();
        var membership = membership();
        var reports = reports();
        inFlight = started;
        var _ =
                withTimeLags(reports)
                        .whenComplete(
                                (clusterStatus, failure) -> {
                                    synchronized (this) {
                                        inFlight = null;
                                        if (failure == null) {
                                            store(clusterStatus);
                                            collectedMembership = membership;
                                        }
                                    }
                                    if (failure == null) {
                                        started.complete(clusterStatus);
                                        afterCollection(clusterStatus);
                                    } else {
                                        started.completeExceptionally(failure);
                                    }
                                });
        return started;
    }

    private CompletableFuture<List<NodeReport>> reports() {
        var pending = new ArrayList<CompletableFuture<List<NodeReport>>>();
        long maxGroupBytes = maxGroupBytes(localReporter.nodeId());
        pending.add(
                localReporter
                        .report()
                        .thenApply(report -> List.of(report.withGroupsWithin(maxGroupBytes))));
        for (var node : metadata.image().brokers().all()) {
            if (node.nodeId() != localReporter.nodeId()) {
                pending.add(report(node).thenApply(response -> response.stream().toList()));
            }
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> pending.stream().flatMap(future -> future.join().stream()).toList());
    }

    private long maxGroupBytes(int nodeId) {
        return GroupReportLimit.bytesOfNode(nodeId, GROUPS_BYTES, metadata.image());
    }

    private CompletableFuture<Optional<NodeReport>> report(BrokerState node) {
        long maxGroupBytes = maxGroupBytes(node.nodeId());
        var report =
                NodeStatusCodec.callReport(peers, node.nodeId(), self(), maxGroupBytes)
                        .thenCompose(found -> discards.addTo(found, node, self()))
                        .handle((found, _) -> Optional.ofNullable(found))
                        .thenApply(found -> found.filter(each -> each.nodeId() == node.nodeId()));
        return node.isFenced()
                ? report.thenApply(response -> response.map(NodeReport::withoutLeaderships))
                        .completeOnTimeout(
                                Optional.empty(), FENCED_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                : report;
    }

    private CompletableFuture<ClusterStatus> withTimeLags(
            CompletableFuture<List<NodeReport>> reports) {
        if (measuring == null) {
            return reports.thenCompose(this::withTimestamps);
        }
        var measured =
                measuring
                        .notOlderThan(2 * BACKGROUND_INTERVAL_MS)
                        .thenCompose(_ -> reports)
                        .thenCompose(measuring::measurementFor);
        return reports.thenCombine(measured, measuring::withKnownTimeLags);
    }

    private ClusterStatus withKnownTimeLags(List<NodeReport> reports, ClusterStatus measured) {
        var status = ClusterStatus.of(reports, timestamps.known(), System.currentTimeMillis());
        return EarlierTimeLags.addTo(status, measured);
    }

    private CompletableFuture<ClusterStatus> withTimestamps(List<NodeReport> reports) {
        return timestamps
                .refresh(ClusterStatus.firstUnread(reports))
                .thenApply(known -> ClusterStatus.of(reports, known, System.currentTimeMillis()));
    }

    /// Returns the partitions that are known to have only transaction markers and aborted records
    /// from the given offset to their last stable offset. Checks at most
    /// [ClusterStatus#MAX_POSITIONS] partitions, and never fails.
    public CompletableFuture<Set<TopicIdPartition>> withoutUnreadRecords(
            Map<TopicIdPartition, Long> offsets) {
        var positions =
                offsets.entrySet().stream()
                        .limit(ClusterStatus.MAX_POSITIONS)
                        .map(each -> new RecordPosition(each.getKey(), each.getValue()))
                        .toList();
        return timestamps
                .find(positions)
                .thenApply(
                        known ->
                                known.entrySet().stream()
                                        .filter(
                                                each ->
                                                        each.getValue()
                                                                == GroupLag.NO_UNREAD_RECORD)
                                        .map(each -> each.getKey().partition())
                                        .collect(Collectors.toSet()));
    }

    private CompletableFuture<Map<RecordPosition, Long>> lookUpTimestamps(
            List<RecordPosition> needed) {
        var known = new ConcurrentHashMap<RecordPosition, Long>();
        var missing = new TreeMap<Integer, List<RecordPosition>>();
        var image = metadata.image();
        for (var position : needed) {
            image.topics()
                    .partition(position.partition())
                    .flatMap(state -> state.leader().stream().boxed().findFirst())
                    .ifPresent(
                            leader ->
                                    missing.computeIfAbsent(leader, _ -> new ArrayList<>())
                                            .add(position));
        }
        var pending = new ArrayList<CompletableFuture<?>>();
        missing.forEach((node, positions) -> pending.add(lookUp(node, positions, known)));
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> known);
    }

    /// Adds the timestamps that a node knows to `known`. Never fails.
    private CompletableFuture<?> lookUp(
            int node, List<RecordPosition> positions, Map<RecordPosition, Long> known) {
        var lookup =
                node == localReporter.nodeId()
                        ? localReporter.timestamps(positions)
                        : NodeStatusCodec.callTimestamps(peers, node, self(), positions);
        return lookup.exceptionally(_ -> List.of())
                .thenAccept(
                        timesMs -> {
                            for (int i = 0; i < Math.min(positions.size(), timesMs.size()); i++) {
                                if (timesMs.get(i) != 0) {
                                    known.put(positions.get(i), timesMs.get(i));
                                }
                            }
                        });
    }

    @GuardedBy("this")
    private void store(ClusterStatus clusterStatus) {
        if (measuring == null) {
            updateHistory(clusterStatus);
        }
        latest = clusterStatus;
        collectedAtMs = Clock.SYSTEM.monotonicMs();
    }

    @GuardedBy("this")
    private void updateHistory(ClusterStatus clusterStatus) {
        var coverage = GroupCoverage.of(clusterStatus, metadata.image());
        // A report is not atomic, so one collection during a coordinator change can miss a group.
        var justSeen = latest.groups();
        trends =
                LagTrend.update(
                        trends,
                        clusterStatus,
                        name -> justSeen.containsKey(name) || !coverage.covers(name),
                        TRENDS_BYTES);
        latestCoverage = coverage;
    }

    private void afterCollection(ClusterStatus clusterStatus) {
        if (measuring == null) {
            openMissingLogs(clusterStatus);
        } else {
            // The heap has room for only one status that is kept.
            var _ = timers.schedule(MAX_AGE_MS, this::discardIfExpired);
        }
    }

    private synchronized void discardIfExpired() {
        if (Clock.SYSTEM.monotonicMs() - collectedAtMs >= MAX_AGE_MS) {
            latest = ClusterStatus.NONE;
            collectedMembership = null;
        }
    }

    /// Makes the leaders open idle logs in which groups have committed offsets, so that the next
    /// collection includes their lag.
    private void openMissingLogs(ClusterStatus clusterStatus) {
        var image = metadata.image();
        var missing =
                clusterStatus.groups().values().stream()
                        .flatMap(group -> group.partitions().stream())
                        .filter(
                                partition ->
                                        partition.committed().isPresent()
                                                && partition.lag().isEmpty())
                        .map(partition -> partition.id())
                        .distinct()
                        .filter(
                                id ->
                                        image.topics()
                                                .partition(id)
                                                .filter(state -> state.leader().isPresent())
                                                .isPresent())
                        .limit(MAX_LOGS_TO_OPEN)
                        .toList();
        if (!missing.isEmpty()) {
            var _ = bounds.bounds(missing, RequestContext.ofNode(localReporter.nodeId()));
        }
    }
}
