// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The equivalent of `weir bench consume` for Kafka's consumer, run as a separate process. It
/// decodes every record without copying values.
///
/// Arguments: bootstrap servers, topic, record size (ignored), number of records, and group. With
/// an empty group it assigns itself all partitions. Prints one JSON line.
public final class KafkaConsumeLoadGenerator {

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(10);

    /// The receive buffer size that Kafka's `ConsumerPerformance` uses. The default is 64 KiB.
    private static final int SOCKET_BYTES = 2 * 1024 * 1024;

    private KafkaConsumeLoadGenerator() {}

    /// Runs the workload. Exits with code 1 if the topic has too few records.
    public static void main(String[] arguments) {
        var topic = arguments[1];
        var expectedRecords = Long.parseLong(arguments[3]);
        var group = arguments[4];
        var count = 0L;
        var bytes = 0L;
        double seconds;
        try (var consumer =
                new KafkaConsumer<>(
                        KafkaConsumerSetup.config(
                                arguments[0],
                                group,
                                Map.of(ConsumerConfig.RECEIVE_BUFFER_CONFIG, SOCKET_BYTES)),
                        new ByteBufferDeserializer(),
                        new ByteBufferDeserializer())) {
            var partitions =
                    consumer.partitionsFor(topic).stream()
                            .map(partition -> new TopicPartition(topic, partition.partition()))
                            .toList();
            var startNs = System.nanoTime();
            if (group.isEmpty()) {
                consumer.assign(partitions);
                consumer.seekToBeginning(partitions);
            } else {
                consumer.subscribe(List.of(topic));
            }
            while (count < expectedRecords) {
                var records = consumer.poll(POLL_TIMEOUT);
                if (records.isEmpty()) {
                    System.err.printf("error: the topic has only %d records%n", count);
                    System.exit(1);
                }
                for (var record : records) {
                    bytes += record.value() == null ? 0 : record.value().remaining();
                    count++;
                }
            }
            seconds = (System.nanoTime() - startNs) / 1e9;
        }
        System.out.printf(
                Locale.ROOT,
                "{\"records\":%d,\"bytes\":%d,\"recordsPerSecond\":%.3f}%n",
                count,
                bytes,
                count / seconds);
    }
}
