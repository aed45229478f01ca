// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey;

import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.PartitionBounds;
import dev.weir.broker.security.Principal;
import dev.weir.broker.survey.core.GroupLag.Place;
import dev.weir.broker.survey.core.NodeReport;
import dev.weir.broker.survey.core.Survey;
import dev.weir.broker.survey.core.Trend;
import dev.weir.metadata.image.BrokerState;
import dev.weir.turns.StreamTimers;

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
public final class ClusterSurvey {

    /// A look that is older is made anew.
    private static final long FRESH_MS = 4_500;

    private static final long AFRESH_MS = 1_000;

    private static final long EVERY_MS = 30_000;
    private static final long GOES_ON_MS = TimeUnit.DAYS.toMillis(1);

    /// Logs that groups have a place in and nobody uses: so many are opened with each look.
    private static final int OPENED_MAX = 200;

    /// Fenced nodes are asked too, for their problems, but most of them are down.
    private static final long FENCED_TIMEOUT_MS = 500;

    /// The controller and the unfenced nodes, which determine who must be in a survey.
    private record Membership(
            OptionalInt leaderId, boolean isController, List<UUID> incarnations) {}

    private final OwnReport own;
    private final Reporters others;
    private final MetadataSource metadata;
    private final PartitionBounds bounds;
    private final StreamTimers timers;

    // Guarded by this.
    private @Nullable CompletableFuture<Survey> underWay;
    private Survey newest = Survey.NONE;
    private @Nullable Membership surveyed;
    private Map<Place, Long> times = Map.of();
    private Map<String, Trend> trends = Map.of();
    private long takenMs = Long.MIN_VALUE / 2;
    private long wantedMs = Long.MIN_VALUE / 2;
    private boolean goesOn;

    /// @param own this node's part
    /// @param others how the other nodes are asked
    /// @param bounds opens logs that nobody uses
    public ClusterSurvey(
            OwnReport own,
            Reporters others,
            MetadataSource metadata,
            PartitionBounds bounds,
            StreamTimers timers) {
        this.own = own;
        this.others = others;
        this.metadata = metadata;
        this.bounds = bounds;
        this.timers = timers;
    }

    /// This node's part, for another node's survey.
    public CompletableFuture<NodeReport> ownReport() {
        return own.report();
    }

    /// Times of records in partitions that this node leads, for another node's survey.
    public CompletableFuture<Map<Place, Long>> ownTimes(Collection<Place> places) {
        return own.times(places);
    }

    /// The cluster now, or as it was some seconds ago.
    public CompletableFuture<Survey> newest() {
        return notOlderThan(FRESH_MS);
    }

    /// The same for who misses something in the newest look: made anew unless it is a second old.
    public CompletableFuture<Survey> afresh() {
        return notOlderThan(AFRESH_MS);
    }

    /// Returns a survey that is at most a second old. It is repeated once if the controller or the
    /// unfenced nodes have changed since it began.
    public CompletableFuture<Survey> current() {
        return afresh().thenCompose(_ -> repeatIfMembershipChanged());
    }

    private synchronized CompletableFuture<Survey> repeatIfMembershipChanged() {
        return membership().equals(surveyed) ? CompletableFuture.completedFuture(newest) : take();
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

    private synchronized CompletableFuture<Survey> notOlderThan(long ageMs) {
        long nowMs = StreamTimers.nowMs();
        wantedMs = nowMs;
        if (!goesOn) {
            goesOn = true;
            var _ = timers.after(EVERY_MS, this::goOn);
        }
        return nowMs - takenMs < ageMs ? CompletableFuture.completedFuture(newest) : take();
    }

    /// Returns the trends of all groups, by name.
    public synchronized Map<String, Trend> trends() {
        return trends;
    }

    /// How a group got on.
    public synchronized Trend trend(String group) {
        return trends.getOrDefault(group, Trend.NONE);
    }

    private synchronized void goOn() {
        goesOn = StreamTimers.nowMs() - wantedMs < GOES_ON_MS;
        if (goesOn) {
            var _ = timers.after(EVERY_MS, this::goOn);
            var _ = take();
        }
    }

    private CompletableFuture<Survey> take() {
        var running = underWay;
        if (running != null) {
            return running;
        }
        var started = new CompletableFuture<Survey>();
        var membership = membership();
        var reports = reports();
        underWay = started;
        var _ =
                reports.thenCompose(this::withTimes)
                        .whenComplete(
                                (survey, failure) -> {
                                    synchronized (this) {
                                        underWay = null;
                                        if (failure == null) {
                                            keep(survey);
                                            surveyed = membership;
                                        }
                                    }
                                    if (failure == null) {
                                        started.complete(survey);
                                        openWhatIsMissing(survey);
                                    } else {
                                        started.completeExceptionally(failure);
                                    }
                                });
        return started;
    }

    private CompletableFuture<List<NodeReport>> reports() {
        var asked = new ArrayList<CompletableFuture<List<NodeReport>>>();
        asked.add(own.report().thenApply(List::of));
        for (var node : metadata.image().brokers().all()) {
            if (node.nodeId() != own.nodeId()) {
                asked.add(report(node).thenApply(told -> told.stream().toList()));
            }
        }
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> asked.stream().flatMap(one -> one.join().stream()).toList());
    }

    private CompletableFuture<Optional<NodeReport>> report(BrokerState node) {
        var report = others.report(node.nodeId());
        return node.isFenced()
                ? report.thenApply(told -> told.map(NodeReport::withoutLeaderships))
                        .completeOnTimeout(
                                Optional.empty(), FENCED_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                : report;
    }

    private CompletableFuture<Survey> withTimes(List<NodeReport> reports) {
        var wanted = Survey.firstUnread(reports);
        var known = new HashMap<Place, Long>();
        var missing = new TreeMap<Integer, List<Place>>();
        Map<Place, Long> before;
        synchronized (this) {
            before = times;
        }
        var image = metadata.image();
        for (var place : wanted) {
            var time = before.get(place);
            if (time != null) {
                known.put(place, time);
                continue;
            }
            image.topics()
                    .partition(place.partition())
                    .flatMap(state -> state.leader().stream().boxed().findFirst())
                    .ifPresent(
                            leader ->
                                    missing.computeIfAbsent(leader, _ -> new ArrayList<>())
                                            .add(place));
        }
        var asked = new ArrayList<CompletableFuture<Map<Place, Long>>>();
        missing.forEach(
                (node, places) ->
                        asked.add(
                                node == own.nodeId()
                                        ? own.times(places)
                                        : others.times(node, places)));
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            asked.forEach(one -> known.putAll(one.join()));
                            synchronized (this) {
                                times = Map.copyOf(known);
                            }
                            return Survey.of(reports, known, System.currentTimeMillis());
                        });
    }

    private void keep(Survey survey) {
        newest = survey;
        takenMs = StreamTimers.nowMs();
        var next = new HashMap<String, Trend>();
        survey.groups()
                .forEach(
                        (name, group) ->
                                next.put(
                                        name,
                                        trends.getOrDefault(name, Trend.NONE)
                                                .with(group, survey.atMs())));
        trends = Map.copyOf(next);
    }

    /// The next look knows them.
    private void openWhatIsMissing(Survey survey) {
        var image = metadata.image();
        var missing =
                survey.groups().values().stream()
                        .flatMap(group -> group.partitions().stream())
                        .filter(
                                partition ->
                                        partition.committed().isPresent()
                                                && partition.unread().isEmpty())
                        .map(partition -> partition.id())
                        .distinct()
                        .filter(
                                id ->
                                        image.topics()
                                                .partition(id)
                                                .filter(state -> state.leader().isPresent())
                                                .isPresent())
                        .limit(OPENED_MAX)
                        .toList();
        if (!missing.isEmpty()) {
            var _ = bounds.of(missing, Principal.ANONYMOUS);
        }
    }
}
