// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.LogBoundsFetcher;
import dev.weir.broker.security.Principal;
import dev.weir.broker.status.core.ClusterStatus;
import dev.weir.broker.status.core.GroupLag.RecordPosition;
import dev.weir.broker.status.core.LagTrend;
import dev.weir.broker.status.core.NodeReport;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.BrokerState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Looks at the whole cluster for whoever asks this node. All who ask within some seconds share one
/// look. After the last one it goes on twice a minute for a day, so that there are curves when
/// somebody comes back.
///
/// **Threading:** any thread; never blocks.
public final class ClusterStatusCollector {

    /// A look that is older is made anew.
    private static final long MAX_AGE_MS = 4_500;

    private static final long REFRESH_MAX_AGE_MS = 1_000;

    private static final long BACKGROUND_INTERVAL_MS = 30_000;
    private static final long BACKGROUND_DURATION_MS = TimeUnit.DAYS.toMillis(1);

    /// Logs that groups have a place in and nobody uses: so many are opened with each look.
    private static final int MAX_LOGS_TO_OPEN = 200;

    /// Fenced nodes are asked too, for their problems, but most of them are down.
    private static final long FENCED_TIMEOUT_MS = 500;

    /// The controller and the unfenced nodes, which determine who must be in a survey.
    private record Membership(
            OptionalInt leaderId, boolean isController, List<UUID> incarnations) {}

    private final LocalNodeReporter localReporter;
    private final PeerReportClient peers;
    private final MetadataSource metadata;
    private final LogBoundsFetcher bounds;
    private final StreamTimer timers;

    // Guarded by this.
    private @Nullable CompletableFuture<ClusterStatus> inFlight;
    private ClusterStatus latest = ClusterStatus.NONE;
    private @Nullable Membership collectedMembership;
    private Map<RecordPosition, Long> timestamps = Map.of();
    private Map<String, LagTrend> trends = Map.of();
    private long collectedAtMs = Long.MIN_VALUE / 2;
    private long lastRequestedMs = Long.MIN_VALUE / 2;
    private boolean isBackgroundActive;

    /// @param localReporter this node's part
    /// @param peers how the other nodes are asked
    /// @param bounds opens logs that nobody uses
    public ClusterStatusCollector(
            LocalNodeReporter localReporter,
            PeerReportClient peers,
            MetadataSource metadata,
            LogBoundsFetcher bounds,
            StreamTimer timers) {
        this.localReporter = localReporter;
        this.peers = peers;
        this.metadata = metadata;
        this.bounds = bounds;
        this.timers = timers;
    }

    /// This node's part, for another node's survey.
    public CompletableFuture<NodeReport> localReport() {
        return localReporter.report();
    }

    /// Times of records in partitions that this node leads, for another node's survey.
    public CompletableFuture<Map<RecordPosition, Long>> localTimestamps(
            Collection<RecordPosition> positions) {
        return localReporter.timestamps(positions);
    }

    /// The cluster now, or as it was some seconds ago.
    public CompletableFuture<ClusterStatus> latest() {
        return notOlderThan(MAX_AGE_MS);
    }

    /// The same for who misses something in the newest look: made anew unless it is a second old.
    public CompletableFuture<ClusterStatus> refresh() {
        return notOlderThan(REFRESH_MAX_AGE_MS);
    }

    /// Returns a survey that is at most a second old. It is repeated once if the controller or the
    /// unfenced nodes have changed since it began.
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
        long nowMs = StreamTimer.nowMs();
        lastRequestedMs = nowMs;
        if (!isBackgroundActive) {
            isBackgroundActive = true;
            var _ = timers.schedule(BACKGROUND_INTERVAL_MS, this::collectInBackground);
        }
        return nowMs - collectedAtMs < ageMs
                ? CompletableFuture.completedFuture(latest)
                : collect();
    }

    /// Returns the trends of all groups, by name.
    public synchronized Map<String, LagTrend> trends() {
        return trends;
    }

    /// How a group got on.
    public synchronized LagTrend trend(String group) {
        return trends.getOrDefault(group, LagTrend.NONE);
    }

    private synchronized void collectInBackground() {
        isBackgroundActive = StreamTimer.nowMs() - lastRequestedMs < BACKGROUND_DURATION_MS;
        if (isBackgroundActive) {
            var _ = timers.schedule(BACKGROUND_INTERVAL_MS, this::collectInBackground);
            var _ = collect();
        }
    }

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
                reports.thenCompose(this::withTimestamps)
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
                                        openMissingLogs(clusterStatus);
                                    } else {
                                        started.completeExceptionally(failure);
                                    }
                                });
        return started;
    }

    private CompletableFuture<List<NodeReport>> reports() {
        var pending = new ArrayList<CompletableFuture<List<NodeReport>>>();
        pending.add(localReporter.report().thenApply(List::of));
        for (var node : metadata.image().brokers().all()) {
            if (node.nodeId() != localReporter.nodeId()) {
                pending.add(report(node).thenApply(response -> response.stream().toList()));
            }
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> pending.stream().flatMap(future -> future.join().stream()).toList());
    }

    private CompletableFuture<Optional<NodeReport>> report(BrokerState node) {
        var report = peers.report(node.nodeId());
        return node.isFenced()
                ? report.thenApply(response -> response.map(NodeReport::withoutLeaderships))
                        .completeOnTimeout(
                                Optional.empty(), FENCED_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                : report;
    }

    private CompletableFuture<ClusterStatus> withTimestamps(List<NodeReport> reports) {
        var needed = ClusterStatus.firstUnread(reports);
        var known = new HashMap<RecordPosition, Long>();
        var missing = new TreeMap<Integer, List<RecordPosition>>();
        Map<RecordPosition, Long> before;
        synchronized (this) {
            before = timestamps;
        }
        var image = metadata.image();
        for (var position : needed) {
            var time = before.get(position);
            if (time != null) {
                known.put(position, time);
                continue;
            }
            image.topics()
                    .partition(position.partition())
                    .flatMap(state -> state.leader().stream().boxed().findFirst())
                    .ifPresent(
                            leader ->
                                    missing.computeIfAbsent(leader, _ -> new ArrayList<>())
                                            .add(position));
        }
        var pending = new ArrayList<CompletableFuture<Map<RecordPosition, Long>>>();
        missing.forEach(
                (node, positions) ->
                        pending.add(
                                node == localReporter.nodeId()
                                        ? localReporter.timestamps(positions)
                                        : peers.timestamps(node, positions)));
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            pending.forEach(future -> known.putAll(future.join()));
                            synchronized (this) {
                                timestamps = Map.copyOf(known);
                            }
                            return ClusterStatus.of(reports, known, System.currentTimeMillis());
                        });
    }

    private void store(ClusterStatus clusterStatus) {
        latest = clusterStatus;
        collectedAtMs = StreamTimer.nowMs();
        var next = new HashMap<String, LagTrend>();
        clusterStatus
                .groups()
                .forEach(
                        (name, group) ->
                                next.put(
                                        name,
                                        trends.getOrDefault(name, LagTrend.NONE)
                                                .with(group, clusterStatus.atMs())));
        trends = Map.copyOf(next);
    }

    /// The next look knows them.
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
            var _ = bounds.fetch(missing, Principal.ANONYMOUS);
        }
    }
}
