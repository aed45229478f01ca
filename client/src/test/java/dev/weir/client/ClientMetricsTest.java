// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.stream.StreamSupport;

/// Tests that [ClientMetrics] reports the records that were produced and consumed.
@Timeout(60)
class ClientMetricsTest {

    private static final Duration LONG = Duration.ofSeconds(20);

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void metersReportProducedAndConsumedRecords() throws Exception {
        try (var node = new FakeNode(new FakeGroupCoordinator(0));
                var client = WeirClient.connect(node.address());
                var producer = client.producer(ProducerConfig.DEFAULT);
                var consumer = client.consumer(ConsumerConfig.of("g", "t"))) {
            node.createTopic("t", 1);
            ClientMetrics.of(producer, Tags.of("client", "p")).bindTo(registry);
            ClientMetrics.of(consumer, Tags.of("client", "c")).bindTo(registry);

            for (int i = 0; i < 100; i++) {
                producer.send(ProducerRecord.ofUtf8("t", "v"));
            }
            assertThat(producer.flush(LONG)).isTrue();
            for (int read = 0; read < 100; ) {
                read += consumer.poll(LONG).size();
            }
            while (value("weir_consumer_assigned_partitions") == 0) {
                consumer.poll(Duration.ofMillis(5));
            }

            assertThat(value("weir_producer_delivered_records")).isEqualTo(100);
            assertThat(value("weir_producer_failed_records")).isZero();
            assertThat(value("weir_producer_delivered_bytes"))
                    .isEqualTo(value("weir_consumer_read_bytes"))
                    .isPositive();
            assertThat(value("weir_producer_delivery")).isBetween(1.0, 100.0);
            assertThat(value("weir_consumer_read_records")).isEqualTo(100);
            assertThat(value("weir_consumer_lag_records")).isZero();
        }
    }

    /// Returns the first measurement of a meter, which for a timer is its count.
    private double value(String name) {
        return StreamSupport.stream(registry.get(name).meter().measure().spliterator(), false)
                .findFirst()
                .orElseThrow()
                .getValue();
    }
}
