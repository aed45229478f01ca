// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.SeriesWriter;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Counts;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Lag;
import dev.weir.broker.operations.diagnostics.health.core.QuorumHealth;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Writes the series of the cluster's health and of this node's free disk space. Unknown values are
/// NaN.
///
/// @param health empty unless this node is the active controller and has evaluated it
record ClusterSeries(Optional<ClusterHealth> health, List<Directory> directories) {

    /// @param isExported tests whether the scrape has a group. The findings of other groups are
    ///   counted without a name, so that their alerts still fire
    void write(SeriesWriter writer, Predicate<String> isExported) {
        var quorum = health.flatMap(ClusterHealth::quorum);
        var counts = health.flatMap(ClusterHealth::counts);
        var lag = health.flatMap(ClusterHealth::lag);
        var fullest = fullestDirectory();
        add(writer, NodeMetric.CLUSTER_HEALTH, health.flatMap(ClusterSeries::status));
        add(
                writer,
                NodeMetric.CLUSTER_UNAVAILABLE_VOTERS,
                quorum.map(known -> known.unavailable().size()));
        add(writer, NodeMetric.CLUSTER_SPARE_VOTERS, quorum.map(QuorumHealth::spareVoters));
        add(writer, NodeMetric.CLUSTER_OFFLINE, counts.map(Counts::offline));
        add(writer, NodeMetric.CLUSTER_UNDER_MIN_ISR, counts.map(Counts::underMinIsr));
        add(writer, NodeMetric.CLUSTER_OUT_OF_SYNC, counts.map(Counts::outOfSync));
        add(writer, NodeMetric.CLUSTER_REASSIGNING, counts.map(Counts::reassigning));
        add(writer, NodeMetric.CLUSTER_REASSIGNMENT_BLOCKED, counts.map(Counts::blocked));
        add(writer, NodeMetric.CLUSTER_FENCED, counts.map(Counts::fencedNodes));
        add(writer, NodeMetric.GROUP_MAX_LAG, lag.map(known -> known.maxMs() / 1_000.0));
        add(writer, NodeMetric.GROUPS_FALLING_BEHIND, lag.map(Lag::growingGroups));
        add(writer, NodeMetric.GROUP_MISSED_RECORDS, health.flatMap(ClusterHealth::skippedRecords));
        add(writer, NodeMetric.STORAGE_FREE, fullest.map(Directory::freeBytes));
        add(writer, NodeMetric.STORAGE_SIZE, fullest.map(Directory::totalBytes));
        var findings = new TreeMap<String[], Integer>(Arrays::compare);
        health.stream()
                .flatMap(known -> known.findings().stream())
                .forEach(finding -> findings.merge(labels(finding, isExported), 1, Integer::sum));
        findings.forEach(
                (labels, count) -> writer.row(labels).add(NodeMetric.CLUSTER_FINDINGS, count));
    }

    private static void add(
            SeriesWriter writer, NodeMetric metric, Optional<? extends Number> value) {
        writer.row().add(metric, value.map(Number::doubleValue).orElse(Double.NaN));
    }

    private Optional<Directory> fullestDirectory() {
        return directories.stream()
                .filter(disk -> disk.totalBytes() > 0)
                .min(
                        Comparator.comparingDouble(
                                disk -> (double) disk.freeBytes() / disk.totalBytes()));
    }

    private static Optional<Integer> status(ClusterHealth health) {
        return switch (health.status()) {
            case HEALTHY -> Optional.of(0);
            case DEGRADED -> Optional.of(1);
            case UNHEALTHY -> Optional.of(2);
            case UNKNOWN -> Optional.empty();
        };
    }

    private static String[] labels(ClusterFinding finding, Predicate<String> isExported) {
        var subject = finding.subject();
        var labels = new ArrayList<>(List.of("code", finding.code().name()));
        Collections.addAll(labels, "severity", finding.severity().name().toLowerCase(Locale.ROOT));
        Collections.addAll(
                labels, "node", subject.kind() == Subject.Kind.NODE ? subject.name() : "");
        // Prometheus treats an empty label as an absent one, and would see a duplicate series.
        if (subject.kind() == Subject.Kind.GROUP
                && !subject.name().isEmpty()
                && isExported.test(subject.name())) {
            Collections.addAll(labels, "group", subject.name());
        }
        return labels.toArray(String[]::new);
    }
}
