// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.Locale;

/// A quantity that every run of a benchmark measures, such as throughput or p99 latency.
///
/// @param name the key in the JSON result, ending in the unit
/// @param label the name in tables, including the unit
/// @param decimals the number of decimals in tables; JSON has full precision
public record BenchmarkMetric(String name, String label, int decimals) {

    /// Formats a value for a table.
    public String format(double value) {
        return String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }
}
