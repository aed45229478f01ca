// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The values of one benchmark metric over several runs, in run order. Immutable.
///
/// @param values at least one value
public record MeasurementSeries(List<Double> values) {

    /// Copies the values.
    ///
    /// @throws IllegalArgumentException if `values` is empty
    public MeasurementSeries {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("a series must have at least one value");
        }
        values = List.copyOf(values);
    }

    /// Returns the median, which for an even count is the mean of the two middle values.
    public double median() {
        var sorted = values.stream().sorted().toList();
        var middle = sorted.size() / 2;
        return sorted.size() % 2 == 1
                ? sorted.get(middle)
                : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /// Returns the smallest value.
    public double min() {
        return values.stream().mapToDouble(Double::doubleValue).min().orElseThrow();
    }

    /// Returns the largest value.
    public double max() {
        return values.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    }

    /// Returns the median, minimum, maximum and all values, for the JSON result.
    public Map<String, Object> toMap() {
        var map = new LinkedHashMap<String, Object>();
        map.put("median", median());
        map.put("min", min());
        map.put("max", max());
        map.put("runs", values);
        return map;
    }
}
