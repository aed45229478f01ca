// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import dev.weir.testkit.ReferenceText;

import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Collectors;

/// Generates `docs/reference/metrics.md` from [NodeMetric].
final class MetricsDocGenerator {

    private static final String INTRODUCTION =
            """
            # Metrics

            <!-- Generated from NodeMetric.java. Do not edit. -->

            A node serves these metrics in the Prometheus text format at `/metrics` on its `metrics.address`. The `HELP` lines there
            have longer descriptions. To collect them, see [Set up alerts](../guides/monitoring.md#set-up-alerts).

            Names that end in `_total` are counters, and all others are gauges unless marked. No metric has a label for a topic,
            partition or client. Only the active controller reports `weir_cluster_*` and the lag of consumer groups. An unknown
            value is NaN.

            A node also exports the metrics of the JVM (`jvm_*`, `process_*`, `system_*`) and of its Raft library (`ratis_*`).

            """;

    private MetricsDocGenerator() {}

    static String text() {
        return Arrays.stream(NodeMetric.values())
                .sorted(Comparator.comparing(NodeMetric::prometheusName))
                .map(MetricsDocGenerator::item)
                .collect(Collectors.joining("", INTRODUCTION, ""));
    }

    private static String item(NodeMetric metric) {
        var name = metric.prometheusName();
        var impliedKind = name.endsWith("_total") ? "counter" : "gauge";
        return ReferenceText.listItem(
                "`%s`%s: %s"
                        .formatted(
                                name,
                                metric.kind().equals(impliedKind) ? "" : " (" + metric.kind() + ")",
                                ReferenceText.firstSentence(metric.description())));
    }
}
