// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Puts a broker under heavy CPU load for a test, by flooding it with small writes. It runs many
/// Kafka producers, each of which keeps one small record in flight per partition. This workload
/// costs the broker much more CPU time than it costs the producers.
final class ProduceFlood implements AutoCloseable {
    private static final int PRODUCERS = 48;

    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private volatile boolean isClosed;

    ProduceFlood(String bootstrap, String topic, List<Integer> partitions) {
        for (int i = 0; i < PRODUCERS; i++) {
            var settings =
                    Map.<String, Object>of(
                            "bootstrap.servers",
                            bootstrap,
                            "client.id",
                            "flood",
                            "batch.size",
                            256);
            var bytes = new ByteArraySerializer();
            var producer = new KafkaProducer<>(settings, bytes, bytes);
            producers.add(producer);
            for (int partition : partitions) {
                send(producer, new ProducerRecord<>(topic, partition, null, new byte[100]));
            }
        }
    }

    private void send(
            KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record) {
        if (!isClosed) {
            var _ = producer.send(record, (_, _) -> send(producer, record));
        }
    }

    @Override
    public void close() {
        isClosed = true;
        producers.forEach(producer -> producer.close(Duration.ZERO));
    }
}
