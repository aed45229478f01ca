// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.MeasurementSeries;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The results of the benchmark that compares Weir and Kafka under typical application workloads
/// ([EverydayScenario]), grouped by workload and system under test. Not thread-safe.
final class EverydayResults {
    static final BenchmarkMetric RATE = AlternatingRunner.RECORDS_PER_SECOND;
    static final BenchmarkMetric P50 = new BenchmarkMetric("p50Ms", "p50 ms", 1);
    static final BenchmarkMetric P99 = new BenchmarkMetric("p99Ms", "p99 ms", 1);
    static final BenchmarkMetric CORES = new BenchmarkMetric("nodesCores", "cores", 2);
    static final BenchmarkMetric IDLE = new BenchmarkMetric("machineIdlePercent", "idle %", 0);
    static final BenchmarkMetric WRITES =
            new BenchmarkMetric("writesPerSecondPerNode", "writes/s", 0);
    static final BenchmarkMetric AMPLIFICATION =
            new BenchmarkMetric("writeAmplification", "disk/payload", 2);

    private static final List<BenchmarkMetric> METRICS =
            List.of(RATE, P50, P99, CORES, IDLE, WRITES, AMPLIFICATION);

    private record Run(String load, String target, Map<BenchmarkMetric, Double> values) {}

    private final List<String> targets;
    private final List<Run> runs = new ArrayList<>();

    EverydayResults(List<String> targets) {
        this.targets = targets;
    }

    void add(String load, String target, Map<BenchmarkMetric, Double> values) {
        runs.add(new Run(load, target, values));
    }

    List<String> targets() {
        return targets;
    }

    List<String> loads() {
        return runs.stream().map(Run::load).distinct().toList();
    }

    MeasurementSeries series(String load, String target, BenchmarkMetric metric) {
        return new MeasurementSeries(
                runs.stream()
                        .filter(run -> run.load().equals(load) && run.target().equals(target))
                        .map(run -> run.values().get(metric))
                        .toList());
    }

    /// Returns the measurements of one run as a line.
    static String format(Map<BenchmarkMetric, Double> values) {
        return METRICS.stream()
                .map(metric -> metric.label() + " " + metric.format(values.get(metric)))
                .collect(Collectors.joining("  "));
    }

    /// Returns a table of the medians, each followed by its range.
    List<String> table() {
        var lines = new ArrayList<String>();
        lines.add(row("load", "system", METRICS.stream().map(BenchmarkMetric::label).toList()));
        for (var load : loads()) {
            for (var target : targets) {
                lines.add(
                        row(
                                load,
                                target,
                                METRICS.stream()
                                        .map(metric -> cell(metric, series(load, target, metric)))
                                        .toList()));
            }
        }
        return lines;
    }

    private static String cell(BenchmarkMetric metric, MeasurementSeries series) {
        return "%s [%s..%s]"
                .formatted(
                        metric.format(series.median()),
                        metric.format(series.min()),
                        metric.format(series.max()));
    }

    private static String row(String load, String target, List<String> cells) {
        return "%-9s%-11s".formatted(load, target)
                + cells.stream()
                        .map("%-24s "::formatted)
                        .collect(Collectors.joining())
                        .stripTrailing();
    }

    /// Returns all runs by load, target and metric, for the JSON result.
    Map<String, Object> toMap() {
        var byLoad = new LinkedHashMap<String, Object>();
        for (var load : loads()) {
            var byTarget = new LinkedHashMap<String, Object>();
            for (var target : targets) {
                var byMetric = new LinkedHashMap<String, Object>();
                METRICS.forEach(
                        metric ->
                                byMetric.put(metric.name(), series(load, target, metric).toMap()));
                byTarget.put(target, byMetric);
            }
            byLoad.put(load, byTarget);
        }
        return byLoad;
    }
}
