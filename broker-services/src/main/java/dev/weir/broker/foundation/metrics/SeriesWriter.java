// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import io.prometheus.metrics.model.snapshots.Labels;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Collects series that a scrape exports together or not at all; see [ScrapeSeries]. Beyond its
/// capacity it only counts them, so a topic with very many partitions takes no memory. Not
/// thread-safe.
public final class SeriesWriter {

    record Series(MetricDefinition metric, Labels labels, double value) {}

    /// Adds series that have the same labels.
    public final class Row {
        private final String[] namesAndValues;
        private final int labelChars;
        private @Nullable Labels labels;

        private Row(String[] namesAndValues) {
            this.namesAndValues = namesAndValues;
            int length = 0;
            for (var text : namesAndValues) {
                length += text.length();
            }
            labelChars = length;
        }

        /// Adds a series. A scrape must not have two with the same metric and labels.
        public void add(MetricDefinition metric, double value) {
            count++;
            chars += labelChars;
            if (isWithinCapacity()) {
                if (labels == null) {
                    labels = Labels.of(namesAndValues);
                }
                series.add(new Series(metric, labels, value));
            }
        }

        /// Takes the capacity for series whose values are too costly to compute unless they fit.
        /// Add them later with [ScrapeSeries#add].
        public void reserve(int seriesCount) {
            count += seriesCount;
            chars += (long) seriesCount * labelChars;
        }
    }

    private final long maxCount;
    private final long maxChars;
    private final List<Series> series = new ArrayList<>();
    private long count;
    private long chars;

    /// @param maxChars the capacity for the labels of all series together
    SeriesWriter(long maxCount, long maxChars) {
        this.maxCount = maxCount;
        this.maxChars = maxChars;
    }

    /// Returns a row for the given label names and values, which alternate.
    public Row row(String... namesAndValues) {
        return new Row(namesAndValues);
    }

    boolean isWithinCapacity() {
        return count <= maxCount && chars <= maxChars;
    }

    long count() {
        return count;
    }

    long chars() {
        return chars;
    }

    List<Series> series() {
        return series;
    }
}
