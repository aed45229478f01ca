// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import java.util.function.Predicate;

/// The series that one scraper requests, and the names that it may see.
///
/// @param topics tests whether the response may name a topic
/// @param groups tests whether the response may name a group
/// @param includesKafkaExporter whether to add the series of [KafkaExporterMetric]
public record ScrapeRequest(
        Predicate<String> topics, Predicate<String> groups, boolean includesKafkaExporter) {

    /// Selects all series.
    public static final ScrapeRequest ALL = new ScrapeRequest(_ -> true, _ -> true, true);
}
