// SPDX-License-Identifier: Apache-2.0

/// The node's metrics and the HTTP endpoint that serves them to Prometheus.
/// [dev.weir.broker.foundation.metrics.NodeMetric] lists the metrics, and
/// [dev.weir.broker.foundation.metrics.NodeMetrics] owns the registry.
///
/// This is the only package of the module that depends on Micrometer. No registered meter is per
/// partition, topic, group or client. Such series are computed for each scrape, within the limit of
/// [dev.weir.broker.foundation.metrics.ScrapeSeries].
@NullMarked
package dev.weir.broker.foundation.metrics;

import org.jspecify.annotations.NullMarked;
