// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.MeasurementSeries;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Collects the runs of the work queue benchmark, and summarizes each metric by its median and
/// range. Not thread-safe.
final class QueueResults {
    private static final BenchmarkMetric NODES_CPU =
            new BenchmarkMetric("nodesCpuPerRecordMicros", "CPU us/record nodes", 1);
    private static final BenchmarkMetric CLIENT_CPU =
            new BenchmarkMetric("clientCpuPerRecordMicros", "CPU us/record client", 1);
    private static final BenchmarkMetric UNCONFIRMED =
            new BenchmarkMetric("unconfirmedRecords", "unconfirmed", 0);
    private static final BenchmarkMetric REDELIVERY =
            new BenchmarkMetric("redeliveryMs", "redelivery ms", 0);

    private final Map<String, Map<BenchmarkMetric, List<Double>>> rows = new LinkedHashMap<>();

    /// Adds a run, and returns a line that describes it.
    String addRun(String target, int prefetch, QueueTarget.Totals run) {
        var row = target + " at " + prefetch;
        return String.join(
                "  ",
                row,
                add(row, AlternatingRunner.RECORDS_PER_SECOND, run.records() / run.seconds()),
                add(row, NODES_CPU, run.nodeCpuSeconds() * 1e6 / run.records()),
                add(row, CLIENT_CPU, run.clientCpuSeconds() * 1e6 / run.records()),
                add(row, UNCONFIRMED, run.unconfirmed()));
    }

    /// Adds the result of a [RedeliveryTrial], and returns a line that describes it.
    String addRedelivery(double ms) {
        return add("killed worker", REDELIVERY, ms);
    }

    private String add(String row, BenchmarkMetric metric, double value) {
        rows.computeIfAbsent(row, _ -> new LinkedHashMap<>())
                .computeIfAbsent(metric, _ -> new ArrayList<>())
                .add(value);
        return metric.label() + " " + metric.format(value);
    }

    /// Returns one line for each target and prefetch, and one for the killed workers.
    List<String> lines() {
        var lines = new ArrayList<>(List.of("median (min-max) of all runs"));
        for (var row : rows.entrySet()) {
            var line = new StringBuilder("%-20s".formatted(row.getKey()));
            row.getValue().forEach((metric, values) -> line.append(summarize(metric, values)));
            lines.add(line.toString());
        }
        return lines;
    }

    private static String summarize(BenchmarkMetric metric, List<Double> values) {
        var series = new MeasurementSeries(values);
        return "  %s %s (%s-%s)"
                .formatted(
                        metric.label(),
                        metric.format(series.median()),
                        metric.format(series.min()),
                        metric.format(series.max()));
    }

    /// Returns all values, for the JSON result.
    Map<String, Object> toMap() {
        var map = new LinkedHashMap<String, Object>();
        for (var row : rows.entrySet()) {
            var metrics = new LinkedHashMap<String, Object>();
            for (var entry : row.getValue().entrySet()) {
                metrics.put(entry.getKey().name(), new MeasurementSeries(entry.getValue()).toMap());
            }
            map.put(row.getKey(), metrics);
        }
        return map;
    }
}
