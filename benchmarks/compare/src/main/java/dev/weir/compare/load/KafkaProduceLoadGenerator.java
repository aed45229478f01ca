// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.metrics.DurationHistogram;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/// The equivalent of `weir bench produce` for Kafka's producer, run as a separate process. As in
/// that command, one connection setup and one metadata request happen before timing starts.
///
/// Arguments: bootstrap servers, topic, record size and number of records. Prints one JSON line.
public final class KafkaProduceLoadGenerator {

    private KafkaProduceLoadGenerator() {}

    /// Runs the workload. Exits with code 1 if a record was not acknowledged.
    public static void main(String[] arguments) {
        var topic = arguments[1];
        var values = RandomRecordValues.of(Integer.parseInt(arguments[2]));
        var count = Long.parseLong(arguments[3]);
        var latency = new DurationHistogram();
        var failure = new AtomicReference<Exception>();
        double seconds;
        try (var producer =
                new KafkaProducer<>(
                        KafkaClientSecurity.addTo(config(arguments[0])),
                        new ByteArraySerializer(),
                        new ByteArraySerializer())) {
            producer.partitionsFor(topic);
            var startNs = System.nanoTime();
            for (var i = 0L; i < count && failure.get() == null; i++) {
                var sentNs = System.nanoTime();
                producer.send(
                        new ProducerRecord<>(topic, values[(int) (i % values.length)]),
                        (metadata, error) -> {
                            if (error == null) {
                                latency.record(System.nanoTime() - sentNs);
                            } else {
                                failure.compareAndSet(null, error);
                            }
                        });
            }
            producer.flush();
            seconds = (System.nanoTime() - startNs) / 1e9;
        }
        if (failure.get() != null) {
            System.err.println("error: " + failure.get());
            System.exit(1);
        }
        System.out.printf(
                Locale.ROOT,
                "{\"records\":%d,\"recordsPerSecond\":%.3f}%n",
                latency.count(),
                latency.count() / seconds);
    }

    private static Map<String, Object> config(String bootstrap) {
        return Map.of(
                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                bootstrap,
                ProducerConfig.ACKS_CONFIG,
                "all",
                ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                true,
                ProducerConfig.LINGER_MS_CONFIG,
                5,
                ProducerConfig.BATCH_SIZE_CONFIG,
                262_144,
                ProducerConfig.COMPRESSION_TYPE_CONFIG,
                "none");
    }
}
