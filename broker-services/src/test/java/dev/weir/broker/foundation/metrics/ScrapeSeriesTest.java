// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests the limit of [ScrapeSeries].
class ScrapeSeriesTest {

    private final ScrapeSeries series = new ScrapeSeries(5);

    private boolean tryAddTopic(String name, int partitions) {
        return series.tryAdd(
                writer -> {
                    for (int i = 0; i < partitions; i++) {
                        writer.row("topic", name, "partition", "" + i)
                                .add(KafkaExporterMetric.REPLICAS, 3);
                    }
                });
    }

    @Test
    void omitsAndCountsAllSeriesOfATopicThatDoesNotFit() {
        assertThat(tryAddTopic("first", 3)).isTrue();
        assertThat(tryAddTopic("second", 3)).isFalse();
        assertThat(tryAddTopic("third", 2)).isTrue();

        assertThat(series.omitted()).isEqualTo(3);
        try (var metrics = new NodeMetrics()) {
            metrics.setSeriesSource(_ -> series);
            assertThat(metrics.scrape().lines())
                    .filteredOn(line -> line.startsWith("kafka_"))
                    .hasSize(5)
                    .noneMatch(line -> line.contains("second"));
        }
    }

    @Test
    void reservedSeriesCountTowardTheLimitAndAsOmitted() {
        assertThat(series.tryAdd(writer -> writer.row("group", "first").reserve(4))).isTrue();
        assertThat(series.tryAdd(writer -> writer.row("group", "second").reserve(4))).isFalse();
        assertThat(series.omitted()).isEqualTo(4);

        series.omit(4);
        assertThat(series.omitted()).isEqualTo(8);
    }

    @Test
    void longNamesReachTheLimitEarlier() {
        assertThat(tryAddTopic("a".repeat(249), 2)).isTrue();
        assertThat(tryAddTopic("b".repeat(249), 1)).isFalse();
    }
}
