// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import dev.weir.broker.foundation.metrics.SeriesWriter.Series;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// The series that are computed for one scrape, in addition to the registry's meters.
///
/// Series that name topics and groups are not registered as meters, because each scraper may see
/// other names. Since they last for one scrape, a deleted topic or group also leaves nothing
/// behind. Not thread-safe.
public final class ScrapeSeries {

    /// The average length of a series' labels that the limit allows. It bounds the size of a
    /// response also if all names are long.
    private static final int LABEL_CHARS_PER_SERIES = 128;

    private final Map<MetricDefinition, List<Series>> byMetric = new HashMap<>();
    private long remainingSeries;
    private long remainingChars;
    private long omitted;

    /// @param maxSeries the limit for [#tryAdd]
    public ScrapeSeries(int maxSeries) {
        remainingSeries = maxSeries;
        remainingChars = (long) maxSeries * LABEL_CHARS_PER_SERIES;
    }

    /// Adds series that do not count toward the limit.
    public void add(Consumer<SeriesWriter> source) {
        var writer = new SeriesWriter(Long.MAX_VALUE, Long.MAX_VALUE);
        source.accept(writer);
        store(writer);
    }

    /// Adds all series of `source` if they fit into the limit. Otherwise adds none, because a sum
    /// over some of a group's partitions would look like a smaller lag.
    ///
    /// @return whether they were added
    public boolean tryAdd(Consumer<SeriesWriter> source) {
        var writer = new SeriesWriter(remainingSeries, remainingChars);
        source.accept(writer);
        if (!writer.isWithinCapacity()) {
            omitted += writer.count();
            return false;
        }
        remainingSeries -= writer.count();
        remainingChars -= writer.chars();
        store(writer);
        return true;
    }

    /// Counts reserved series whose values did not arrive as omitted.
    public void omit(int seriesCount) {
        omitted += seriesCount;
    }

    /// Returns the number of series that [#tryAdd] has not added or [#omit] has counted.
    public long omitted() {
        return omitted;
    }

    private void store(SeriesWriter writer) {
        for (var series : writer.series()) {
            byMetric.computeIfAbsent(series.metric(), _ -> new ArrayList<>()).add(series);
        }
    }

    MetricSnapshots snapshots() {
        return new MetricSnapshots(
                byMetric.entrySet().stream()
                        .map(each -> snapshot(each.getKey(), each.getValue()))
                        .toList());
    }

    private static MetricSnapshot snapshot(MetricDefinition metric, List<Series> series) {
        var metadata = new MetricMetadata(metric.meterName(), metric.description());
        return switch (metric.kind()) {
            case "counter" ->
                    new CounterSnapshot(
                            metadata,
                            series.stream()
                                    .map(
                                            each ->
                                                    new CounterDataPointSnapshot(
                                                            each.value(), each.labels(), null, 0))
                                    .toList());
            case "info" ->
                    new InfoSnapshot(
                            metadata,
                            series.stream()
                                    .map(each -> new InfoDataPointSnapshot(each.labels()))
                                    .toList());
            default ->
                    new GaugeSnapshot(
                            metadata,
                            series.stream()
                                    .map(
                                            each ->
                                                    new GaugeDataPointSnapshot(
                                                            each.value(), each.labels(), null))
                                    .toList());
        };
    }
}
