// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// What the runs of one product measured, in the order of the runs. Immutable.
///
/// @param values at least one
public record MeasurementSeries(List<Double> values) {

    /// Copies the values.
    ///
    /// @throws IllegalArgumentException none is given
    public MeasurementSeries {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("a series has at least one value");
        }
        values = List.copyOf(values);
    }

    /// The value in the middle; the mean of the two middle ones of an even number.
    public double median() {
        var sorted = values.stream().sorted().toList();
        var middle = sorted.size() / 2;
        return sorted.size() % 2 == 1
                ? sorted.get(middle)
                : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /// The smallest value.
    public double min() {
        return values.stream().mapToDouble(Double::doubleValue).min().orElseThrow();
    }

    /// The largest value.
    public double max() {
        return values.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    }

    /// For a JSON line.
    public Map<String, Object> toMap() {
        var map = new LinkedHashMap<String, Object>();
        map.put("median", median());
        map.put("min", min());
        map.put("max", max());
        map.put("runs", values);
        return map;
    }
}
