// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.gauges;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.operations.diagnostics.health.HealthService;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Counts;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Lag;
import dev.weir.broker.operations.diagnostics.health.core.QuorumHealth;
import dev.weir.broker.operations.diagnostics.status.DiskSpaceReader;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Exports the cluster's health and this node's free disk space as Prometheus gauges.
///
/// Only the active controller evaluates health, and only when it is scraped. Unknown values are
/// NaN. Thread-safe.
public final class ClusterGauges {

    /// Half of Prometheus' default scrape timeout.
    private static final long TIMEOUT_MS = 5_000;

    private final MetadataSource metadata;
    private final HealthService service;
    private final DiskSpaceReader disks;
    private final MultiGauge findings;
    private volatile Optional<ClusterHealth> health = Optional.empty();
    private volatile Optional<Directory> fullest = Optional.empty();

    private ClusterGauges(
            MetadataSource metadata,
            HealthService service,
            DiskSpaceReader disks,
            MultiGauge findings) {
        this.metadata = metadata;
        this.service = service;
        this.disks = disks;
        this.findings = findings;
    }

    public static void register(
            NodeMetrics metrics,
            MetadataSource metadata,
            HealthService service,
            DiskSpaceReader disks) {
        var findings = metrics.multiGauge(NodeMetric.CLUSTER_FINDINGS);
        new ClusterGauges(metadata, service, disks, findings).bind(metrics);
    }

    private void bind(NodeMetrics metrics) {
        metrics.beforeScrape(this::refresh);
        gauge(metrics, NodeMetric.CLUSTER_HEALTH, () -> health.flatMap(ClusterGauges::status));
        gauge(
                metrics,
                NodeMetric.CLUSTER_UNAVAILABLE_VOTERS,
                () -> quorum().map(known -> known.unavailable().size()));
        gauge(
                metrics,
                NodeMetric.CLUSTER_SPARE_VOTERS,
                () -> quorum().map(QuorumHealth::spareVoters));
        gauge(metrics, NodeMetric.CLUSTER_OFFLINE, () -> counts().map(Counts::offline));
        gauge(metrics, NodeMetric.CLUSTER_UNDER_MIN_ISR, () -> counts().map(Counts::underMinIsr));
        gauge(metrics, NodeMetric.CLUSTER_OUT_OF_SYNC, () -> counts().map(Counts::outOfSync));
        gauge(metrics, NodeMetric.CLUSTER_REASSIGNING, () -> counts().map(Counts::reassigning));
        gauge(
                metrics,
                NodeMetric.CLUSTER_REASSIGNMENT_BLOCKED,
                () -> counts().map(Counts::blocked));
        gauge(metrics, NodeMetric.CLUSTER_FENCED, () -> counts().map(Counts::fencedNodes));
        gauge(metrics, NodeMetric.GROUP_MAX_LAG, () -> lag().map(known -> known.maxMs() / 1_000.0));
        gauge(metrics, NodeMetric.GROUPS_FALLING_BEHIND, () -> lag().map(Lag::growingGroups));
        gauge(
                metrics,
                NodeMetric.GROUP_MISSED_RECORDS,
                () -> health.flatMap(ClusterHealth::skippedRecords));
        gauge(metrics, NodeMetric.STORAGE_FREE, () -> fullest.map(Directory::freeBytes));
        gauge(metrics, NodeMetric.STORAGE_SIZE, () -> fullest.map(Directory::totalBytes));
    }

    private static void gauge(
            NodeMetrics metrics, NodeMetric metric, Supplier<Optional<? extends Number>> value) {
        metrics.gauge(metric, () -> value.get().map(Number::doubleValue).orElse(Double.NaN));
    }

    private Optional<QuorumHealth> quorum() {
        return health.flatMap(ClusterHealth::quorum);
    }

    private Optional<Counts> counts() {
        return health.flatMap(ClusterHealth::counts);
    }

    private Optional<Lag> lag() {
        return health.flatMap(ClusterHealth::lag);
    }

    private static Optional<Integer> status(ClusterHealth health) {
        return switch (health.status()) {
            case HEALTHY -> Optional.of(0);
            case DEGRADED -> Optional.of(1);
            case UNHEALTHY -> Optional.of(2);
            case UNKNOWN -> Optional.empty();
        };
    }

    private void refresh() {
        var directories = disks.read();
        var result =
                metadata.status().isActiveController()
                        ? evaluate()
                        : Optional.<ClusterHealth>empty();
        fullest =
                directories.join().stream()
                        .filter(disk -> disk.totalBytes() > 0)
                        .min(
                                Comparator.comparingDouble(
                                        disk -> (double) disk.freeBytes() / disk.totalBytes()));
        publish(result);
    }

    private Optional<ClusterHealth> evaluate() {
        return service.evaluate()
                .handle((result, _) -> Optional.ofNullable(result))
                .completeOnTimeout(Optional.empty(), TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .join();
    }

    private synchronized void publish(Optional<ClusterHealth> result) {
        health = result;
        var counts =
                result.stream()
                        .flatMap(known -> known.findings().stream())
                        .collect(Collectors.groupingBy(ClusterGauges::tags, Collectors.counting()));
        var rows = new ArrayList<MultiGauge.Row<?>>();
        counts.forEach((tags, count) -> rows.add(MultiGauge.Row.of(tags, count)));
        findings.register(rows, true);
    }

    private static Tags tags(ClusterFinding finding) {
        var subject = finding.subject();
        return Tags.of("code", finding.code().name())
                .and("severity", finding.severity().name().toLowerCase(Locale.ROOT))
                .and("node", subject.kind() == Subject.Kind.NODE ? subject.name() : "");
    }
}
