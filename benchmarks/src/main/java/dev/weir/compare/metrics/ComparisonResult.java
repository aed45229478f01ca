// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Collects the paired benchmark runs of two systems and summarizes each metric: the median and
/// range for each system, and the ratio of the first to the second, for the medians and for each
/// pair. Not thread-safe.
public final class ComparisonResult {

    private static final int RATIO_DECIMALS = 2;

    private final String first;
    private final String second;
    private final List<BenchmarkMetric> metrics;
    private final List<Map<BenchmarkMetric, Double>> firstRuns = new ArrayList<>();
    private final List<Map<BenchmarkMetric, Double>> secondRuns = new ArrayList<>();

    /// Creates an empty result.
    ///
    /// @param first the name of the system in the numerator of the ratios
    /// @param metrics the metrics of each run, in table order
    public ComparisonResult(String first, String second, List<BenchmarkMetric> metrics) {
        this.first = first;
        this.second = second;
        this.metrics = List.copyOf(metrics);
    }

    /// Adds two consecutive runs, one of each system.
    ///
    /// @throws IllegalArgumentException if a run lacks a metric
    public void addPair(
            Map<BenchmarkMetric, Double> firstRun, Map<BenchmarkMetric, Double> secondRun) {
        firstRuns.add(validatedCopy(first, firstRun));
        secondRuns.add(validatedCopy(second, secondRun));
    }

    /// Returns the first system's values for a metric.
    ///
    /// @throws IllegalArgumentException if there are no runs
    public MeasurementSeries firstSeries(BenchmarkMetric metric) {
        return series(firstRuns, metric);
    }

    /// Returns the second system's values for a metric.
    ///
    /// @throws IllegalArgumentException if there are no runs
    public MeasurementSeries secondSeries(BenchmarkMetric metric) {
        return series(secondRuns, metric);
    }

    /// Returns the first system's median divided by the second's. The result is infinite or NaN if
    /// the second is 0.
    public double ratioOfMedians(BenchmarkMetric metric) {
        return firstSeries(metric).median() / secondSeries(metric).median();
    }

    /// Returns the ratio for each pair of runs, in run order.
    public MeasurementSeries ratiosByPair(BenchmarkMetric metric) {
        var ratios = new ArrayList<Double>();
        for (var i = 0; i < firstRuns.size(); i++) {
            ratios.add(firstRuns.get(i).get(metric) / secondRuns.get(i).get(metric));
        }
        return new MeasurementSeries(ratios);
    }

    /// Formats the summary as an aligned table with one row per metric.
    ///
    /// @return the lines, without line terminators
    public List<String> table() {
        var rows = new ArrayList<List<String>>();
        var ratio = first + "/" + second;
        rows.add(
                List.of(
                        "median / min / max of " + firstRuns.size() + " runs",
                        first,
                        second,
                        ratio + " of medians",
                        "pair by pair"));
        for (var metric : metrics) {
            rows.add(
                    List.of(
                            metric.label(),
                            range(metric, firstSeries(metric)),
                            range(metric, secondSeries(metric)),
                            ratio(ratioOfMedians(metric)),
                            String.join(
                                    " ",
                                    ratiosByPair(metric).values().stream()
                                            .map(ComparisonResult::ratio)
                                            .toList())));
        }
        return ResultTableFormatter.lines(rows);
    }

    /// Returns each metric with both series and the ratios, for the JSON result.
    public Map<String, Object> toMap() {
        var map = new LinkedHashMap<String, Object>();
        for (var metric : metrics) {
            var entry = new LinkedHashMap<String, Object>();
            entry.put(first, firstSeries(metric).toMap());
            entry.put(second, secondSeries(metric).toMap());
            entry.put("ratioOfMedians", ratioOfMedians(metric));
            entry.put("ratiosByPair", ratiosByPair(metric).values());
            map.put(metric.name(), entry);
        }
        return map;
    }

    private Map<BenchmarkMetric, Double> validatedCopy(
            String systemName, Map<BenchmarkMetric, Double> run) {
        for (var metric : metrics) {
            if (!run.containsKey(metric)) {
                throw new IllegalArgumentException(
                        "a run of " + systemName + " has no " + metric.name());
            }
        }
        return Map.copyOf(run);
    }

    private static MeasurementSeries series(
            List<Map<BenchmarkMetric, Double>> runs, BenchmarkMetric metric) {
        return new MeasurementSeries(runs.stream().map(run -> run.get(metric)).toList());
    }

    private static String range(BenchmarkMetric metric, MeasurementSeries series) {
        return String.join(
                " / ",
                metric.format(series.median()),
                metric.format(series.min()),
                metric.format(series.max()));
    }

    private static String ratio(double ratio) {
        return String.format(Locale.ROOT, "%." + RATIO_DECIMALS + "f", ratio);
    }

    /// Formats benchmark results as aligned text columns. The first column is left-aligned and the
    /// others are right-aligned. Stateless.
    private static final class ResultTableFormatter {

        private static final String GAP = "   ";

        private ResultTableFormatter() {}

        /// Formats one line per row. All rows must have the same number of cells.
        static List<String> lines(List<List<String>> rows) {
            var widths = new int[rows.getFirst().size()];
            for (var row : rows) {
                for (var column = 0; column < widths.length; column++) {
                    widths[column] = Math.max(widths[column], row.get(column).length());
                }
            }
            var lines = new ArrayList<String>();
            for (var row : rows) {
                var line = new StringBuilder();
                for (var column = 0; column < widths.length; column++) {
                    var cell = row.get(column);
                    var padding = " ".repeat(widths[column] - cell.length());
                    line.append(column == 0 ? cell + padding : GAP + padding + cell);
                }
                lines.add(line.toString());
            }
            return lines;
        }
    }
}
