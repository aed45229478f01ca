// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.ResourceMetric;
import dev.weir.broker.foundation.metrics.SeriesWriter;
import dev.weir.broker.foundation.metrics.TopicErrorCounts;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Writes the error counts that this node has for one topic.
record TopicErrorSeries(String topic, Map<TopicErrorCounts.Kind, Long> counts) {

    /// Returns the existing topics with errors that the scraper may describe, most errors first.
    static List<TopicErrorSeries> of(
            TopicErrorCounts all, ClusterImage image, Predicate<String> isVisible) {
        var topics = new ArrayList<TopicErrorSeries>();
        for (var each : all.byTopic().entrySet()) {
            image.topics()
                    .topic(each.getKey())
                    .map(TopicImage::name)
                    .filter(isVisible)
                    .ifPresent(
                            name ->
                                    topics.add(
                                            new TopicErrorSeries(
                                                    name, new HashMap<>(each.getValue()))));
        }
        topics.sort(Comparator.comparingLong(TopicErrorSeries::total).reversed());
        return topics;
    }

    private long total() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    void write(SeriesWriter writer) {
        counts.forEach(
                (kind, count) ->
                        writer.row("topic", topic, "api", kind.api(), "reason", kind.reason())
                                .add(ResourceMetric.TOPIC_ERRORS, count.doubleValue()));
    }
}
