// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.time.Clock;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/// Exports totals over the share groups that this node coordinates. No series names a group, so
/// their number is fixed. A value that is not known is NaN.
///
/// The lag needs requests to the partition leaders, so it is measured less often than the counts,
/// and for one group at a time. Never blocks; updates must not run concurrently.
final class ShareGroupGauges {

    private static final long LAG_PERIOD_MS = 30_000;

    private record Lag(double records, double seconds) {
        static final Lag NONE = new Lag(0, 0);
        static final Lag UNKNOWN = new Lag(Double.NaN, Double.NaN);

        Lag plus(Lag other) {
            return new Lag(records + other.records, Math.max(seconds, other.seconds));
        }
    }

    private final RequestContext self;
    private final ShareAdminService admin;
    private final NodeMetrics metrics;
    private final Consumer<ShareGroupDetails> onBacklog;

    /// Empty while unknown.
    private volatile Optional<List<ShareGroupSnapshot>> sample = Optional.of(List.of());

    private volatile Lag lag = Lag.UNKNOWN;
    private volatile long nextLagMs = Long.MIN_VALUE;

    /// @param onBacklog receives each measurement of a group, on any thread
    ShareGroupGauges(
            int nodeId,
            ShareAdminService admin,
            NodeMetrics metrics,
            Consumer<ShareGroupDetails> onBacklog) {
        this.onBacklog = onBacklog;
        this.self = RequestContext.ofNode(nodeId);
        this.admin = admin;
        this.metrics = metrics;
        metrics.gauge(NodeMetric.SHARE_GROUPS, () -> sum(_ -> 1));
        metrics.gauge(NodeMetric.SHARE_LAG, () -> currentLag().records());
        metrics.gauge(NodeMetric.SHARE_MAX_LAG, () -> currentLag().seconds());
        registerState("available", Counts::available);
        registerState("blocked", Counts::blocked);
        registerState("acquired", Counts::acquired);
        registerState("delayed", Counts::delayed);
        registerState("archiving", Counts::archiving);
        metrics.gauge(
                NodeMetric.SHARE_FAILING, () -> sumOfPartitions(each -> each.failing().count()));
        registerOutcome("accepted", Totals::accepted);
        registerOutcome("dead_lettered", Totals::deadLettered);
        registerOutcome("discarded", Totals::discarded);
        registerOutcome("removed", Totals::removed);
    }

    private void registerState(String state, ToLongFunction<Counts> count) {
        metrics.gauge(
                NodeMetric.SHARE_UNFINISHED,
                "state",
                state,
                () -> sumOfPartitions(each -> count.applyAsLong(each.counts())));
    }

    private void registerOutcome(String outcome, ToLongFunction<Totals> total) {
        metrics.gauge(
                NodeMetric.SHARE_FINISHED,
                "outcome",
                outcome,
                () -> sumOfPartitions(each -> total.applyAsLong(each.totals())));
    }

    private double sumOfPartitions(ToLongFunction<PartitionState> value) {
        return sum(group -> group.partitions().stream().mapToLong(value).sum());
    }

    private double sum(ToLongFunction<ShareGroupSnapshot> value) {
        return sample.map(groups -> (double) groups.stream().mapToLong(value).sum())
                .orElse(Double.NaN);
    }

    private Lag currentLag() {
        return sample.map(groups -> groups.isEmpty() ? Lag.NONE : lag).orElse(Lag.UNKNOWN);
    }

    /// Marks all values as unknown until the next [#update].
    void invalidate() {
        sample = Optional.empty();
    }

    void update(List<ShareGroupSnapshot> groups) {
        sample = Optional.of(groups);
        if (groups.isEmpty()) {
            lag = Lag.UNKNOWN;
        } else if (Clock.SYSTEM.monotonicMs() >= nextLagMs) {
            nextLagMs = Long.MAX_VALUE;
            var _ =
                    measure(groups.stream().map(ShareGroupSnapshot::name).toList())
                            .whenComplete(
                                    (measured, failure) -> {
                                        lag = failure == null ? measured : Lag.UNKNOWN;
                                        nextLagMs = Clock.SYSTEM.monotonicMs() + LAG_PERIOD_MS;
                                    });
        }
    }

    /// Measures groups outside the period, without changing the metrics. Never fails.
    CompletableFuture<Void> measureNow(List<String> groups) {
        return measure(groups).thenAccept(_ -> {});
    }

    private CompletableFuture<Lag> measure(List<String> groups) {
        var total = CompletableFuture.completedFuture(Lag.NONE);
        for (var group : groups) {
            total = total.thenCompose(before -> measureGroup(group).thenApply(before::plus));
        }
        return total;
    }

    /// A group that fails or is slow does not keep the later ones from being measured.
    private CompletableFuture<Lag> measureGroup(String group) {
        var caller = self.withTimeout(Clock.SYSTEM.monotonicMs(), LAG_PERIOD_MS);
        return admin.describe(group, true, caller)
                .thenApply(
                        details -> {
                            onBacklog.accept(details);
                            return lagOf(details);
                        })
                .exceptionally(_ -> Lag.UNKNOWN);
    }

    private static Lag lagOf(ShareGroupDetails details) {
        long wallMs = System.currentTimeMillis();
        var total = Lag.NONE;
        for (var partition : details.group().partitions()) {
            var backlog = details.backlogs().get(partition.id());
            if (backlog == null && partition.nextOffset() >= 0) {
                return Lag.UNKNOWN;
            }
            if (backlog != null && backlog.lag() > 0) {
                var oldestMs = backlog.oldestTimestampMs();
                double seconds =
                        oldestMs.isPresent()
                                ? (wallMs - oldestMs.getAsLong()) / 1_000.0
                                : Double.NaN;
                total = total.plus(new Lag((double) backlog.lag(), seconds));
            }
        }
        return total;
    }
}
