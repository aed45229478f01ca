// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.Locale;

/// One thing that every run measures.
///
/// @param name its key in the JSON line, with the unit as its end
/// @param label what a person reads, with the unit
/// @param decimals shown in the table; the JSON line has all
public record BenchmarkMetric(String name, String label, int decimals) {

    /// A value as the table shows it.
    public String format(double value) {
        return String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }
}
