// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// Generates `docs/reference/metrics.md` from [NodeMetric].
final class MetricsDocGenerator {

    private MetricsDocGenerator() {}

    static String text() {
        var page = new StringBuilder();
        page.append(
                """
                # Metrics

                This page describes the HTTP endpoints for monitoring a node and lists the metrics that a node exports. It is generated
                from `NodeMetric`, and a test checks it against a running node. See [cluster health](../guides/health.md) for the health
                checks behind the cluster metrics, and the [runbook](../guides/runbook.md) for the supplied alerts.

                ## Endpoints

                If `metrics.address` is set in the node's [configuration](configuration.md), the node serves these HTTP endpoints.

                | Endpoint | Response |
                |---|---|
                | `GET /metrics` | All metrics, in the Prometheus text format. |
                | `GET /health` | 200 if the node is ready to serve clients. 503 if it is not ready or its event loops are stalled. |
                | `GET /health/startup`, `/health/liveness`, `/health/readiness` | 200, or 503 with the reason. See [probes](../guides/health.md#probes). |

                The endpoints also accept `HEAD`. Responses are not compressed.

                With `tls.dir`, they use HTTPS, and `/metrics` [requires credentials](tls.md#metrics). Otherwise they have no
                authentication, so use a loopback address or an address on a private network.

                Prometheus and other scrapers may use any host name to reach the node. Requests for `/metrics` from a web browser are
                restricted, to protect against DNS rebinding. The node recognizes a browser by its `User-Agent`, `Accept-Language` or
                `Sec-Fetch-Site` header, and responds with 403 unless both of these conditions hold:

                - The host in the URL is an IP address, `localhost`, one of the node's configured host names, or a name listed in
                  `console.allowed.hosts`.
                - The browser does not mark the request as coming from a page of another origin.

                ## Names and labels

                The names of Weir's metrics start with `weir_`. Sizes are in bytes and durations are in seconds, and the name includes
                the unit. The names of counters end in `_total`.

                No metric has a label for a topic, partition or client, so the number of time series does not grow with the workload.

                A node also exports the standard metrics of the JVM (`jvm_*`, `process_*` and `system_*`). A voter of the metadata
                quorum also exports the metrics of Apache Ratis, the quorum's Raft library (`ratis_*`). These are not listed below.

                ## List of metrics

                | Name | Type | Description |
                |---|---|---|
                """);
        for (var metric : NodeMetric.values()) {
            page.append(
                    "| `%s` | %s | %s |\n"
                            .formatted(
                                    metric.prometheusName(), metric.kind(), metric.description()));
        }
        return page.toString();
    }
}
