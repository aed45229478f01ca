// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The runs of two contenders that took turns, and what they amount to: medians, ranges, and the
/// ratio of the first to the second, of the medians and of each pair of neighbouring runs. One
/// thread.
public final class ComparisonResult {

    private static final int RATIO_DECIMALS = 2;

    private final String first;
    private final String second;
    private final List<BenchmarkMetric> metrics;
    private final List<Map<BenchmarkMetric, Double>> firstRuns = new ArrayList<>();
    private final List<Map<BenchmarkMetric, Double>> secondRuns = new ArrayList<>();

    /// Without runs yet.
    ///
    /// @param first whose figures are above the line of every ratio
    /// @param metrics what each run measures, in the order of the table
    public ComparisonResult(String first, String second, List<BenchmarkMetric> metrics) {
        this.first = first;
        this.second = second;
        this.metrics = List.copyOf(metrics);
    }

    /// Adds two runs that were next to each other.
    ///
    /// @throws IllegalArgumentException one lacks a figure
    public void addPair(
            Map<BenchmarkMetric, Double> firstRun, Map<BenchmarkMetric, Double> secondRun) {
        firstRuns.add(validatedCopy(first, firstRun));
        secondRuns.add(validatedCopy(second, secondRun));
    }

    /// What the first contender's runs measured.
    ///
    /// @throws IllegalArgumentException there are no runs
    public MeasurementSeries firstSeries(BenchmarkMetric metric) {
        return series(firstRuns, metric);
    }

    /// What the second contender's runs measured.
    ///
    /// @throws IllegalArgumentException there are no runs
    public MeasurementSeries secondSeries(BenchmarkMetric metric) {
        return series(secondRuns, metric);
    }

    /// The first contender's median by the second's; infinite or not a number where that is 0.
    public double ratioOfMedians(BenchmarkMetric metric) {
        return firstSeries(metric).median() / secondSeries(metric).median();
    }

    /// The ratio of each pair of runs, in their order.
    public MeasurementSeries ratiosByPair(BenchmarkMetric metric) {
        var ratios = new ArrayList<Double>();
        for (var i = 0; i < firstRuns.size(); i++) {
            ratios.add(firstRuns.get(i).get(metric) / secondRuns.get(i).get(metric));
        }
        return new MeasurementSeries(ratios);
    }

    /// A row a figure; the columns are padded to fit.
    ///
    /// @return lines without line ends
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

    /// For a JSON line: each figure with both series and the ratios.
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
}
