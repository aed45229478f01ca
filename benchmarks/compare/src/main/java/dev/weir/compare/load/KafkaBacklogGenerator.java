// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.util.Map;

/// Fills the partitions of a topic evenly for the work queue benchmark. Runs as a separate process.
///
/// It keeps the producer's default batch size of 16 KiB, because a broker sends a whole batch even
/// to a share consumer that acquires one of its records.
///
/// Arguments: bootstrap servers, topic, record size and number of records.
public final class KafkaBacklogGenerator {

    private KafkaBacklogGenerator() {}

    /// Sends the records. The caller must check that all are stored.
    public static void main(String[] arguments) {
        var topic = arguments[1];
        var values = RandomRecordValues.of(Integer.parseInt(arguments[2]));
        int records = Integer.parseInt(arguments[3]);
        var config =
                KafkaClientSecurity.addTo(
                        Map.of(
                                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                                arguments[0],
                                // Full batches give both systems the same log.
                                ProducerConfig.LINGER_MS_CONFIG,
                                1_000));
        try (var producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            int partitions = producer.partitionsFor(topic).size();
            for (int i = 0; i < records; i++) {
                producer.send(
                        new ProducerRecord<>(
                                topic, i % partitions, null, values[i % values.length]));
                if (i == partitions - 1) {
                    // A new leader may reject a first batch but accept the second, which stalls the
                    // producer.
                    producer.flush();
                }
            }
        }
    }
}
