// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// The name, type and description of a metric.
public interface MetricDefinition {

    /// Returns the name that `/metrics` shows. Counters end in `_total`.
    String prometheusName();

    /// Returns `counter`, `gauge`, `histogram` or `info`.
    String kind();

    /// Returns the description, in Markdown.
    String description();

    /// Returns the name without the suffix that the registry appends for the metric's type.
    default String meterName() {
        var suffix =
                switch (kind()) {
                    case "counter" -> "_total";
                    case "histogram" -> "_seconds";
                    case "info" -> "_info";
                    default -> "";
                };
        return prometheusName().substring(0, prometheusName().length() - suffix.length());
    }
}
