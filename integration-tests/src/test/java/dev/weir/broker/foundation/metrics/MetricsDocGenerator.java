// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import dev.weir.testkit.ReferenceText;

import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Collectors;

/// Generates `docs/reference/metrics.md` from the [MetricDefinition]s.
final class MetricsDocGenerator {

    private static final String TEMPLATE =
            """
            # Metrics

            <!-- Generated from NodeMetric.java, ResourceMetric.java and KafkaExporterMetric.java. Do not edit. -->

            A node serves these metrics in the Prometheus text format at `/metrics` on its `metrics.address`. The `HELP` lines there
            have longer descriptions. To collect them, see [Set up alerts](../guides/monitoring.md#set-up-alerts).

            Names that end in `_total` are counters, and all others are gauges unless marked.

            ## Topics, groups and queues

            Apart from errors and omitted series, only the active controller reports these metrics. An unknown value has no series.
            [Monitoring](../guides/monitoring.md#topics-groups-and-queues) explains how to use them.

            %s
            ## Series of kafka-exporter

            The active controller adds these for `/metrics?include=kafka-exporter`.

            %s
            ## Nodes and cluster

            Only the active controller reports `weir_cluster_*` and the lag of consumer groups. An unknown value is NaN. A node also
            exports the metrics of the JVM (`jvm_*`, `process_*`, `system_*`) and of its Raft library (`ratis_*`).

            %s\
            """;

    private MetricsDocGenerator() {}

    static String text() {
        return TEMPLATE.formatted(
                list(ResourceMetric.values()),
                list(KafkaExporterMetric.values()),
                list(NodeMetric.values()));
    }

    private static String list(MetricDefinition[] metrics) {
        return Arrays.stream(metrics)
                .sorted(Comparator.comparing(MetricDefinition::prometheusName))
                .map(MetricsDocGenerator::item)
                .collect(Collectors.joining());
    }

    private static String item(MetricDefinition metric) {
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
