// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.BitSet;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// Writes about 1,000 numbered records per second to the topic `load` with Kafka's producer until a
/// given stop file is created, and then reads them back. It runs in a separate JVM because it
/// resolves host names through a custom hosts file, which is a JVM-wide setting.
///
/// Arguments: the hosts file, the client properties, the bootstrap addresses, and the stop file.
final class NumberedRecordsWorkload {
    private static final String TOPIC = "load";
    private static final String VALUE = "x".repeat(500);

    private NumberedRecordsWorkload() {}

    public static void main(String[] args) throws IOException {
        System.setProperty("jdk.net.hosts.file", args[0]);
        Security.setProperty("networkaddress.cache.ttl", "1");
        var properties = Utils.loadProps(args[1]);
        properties.put("bootstrap.servers", args[2]);
        verify(properties, produce(properties, Path.of(args[3])));
    }

    private static int produce(Properties properties, Path stopFile) {
        var acknowledged = new AtomicInteger();
        int sent = 0;
        try (var producer =
                new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            for (; !Files.exists(stopFile); sent++) {
                producer.send(
                        new ProducerRecord<>(TOPIC, String.valueOf(sent), VALUE),
                        (_, failure) -> {
                            if (failure == null && acknowledged.incrementAndGet() % 1_000 == 0) {
                                System.out.println("progress " + acknowledged);
                            }
                        });
                LockSupport.parkNanos(1_000_000);
            }
        }
        System.out.println("failed " + (sent - acknowledged.get()));
        return sent;
    }

    private static void verify(Properties properties, int sent) {
        var seen = new BitSet();
        int read = 0;
        try (var consumer =
                new KafkaConsumer<>(
                        properties, new StringDeserializer(), new StringDeserializer())) {
            var partitions =
                    consumer.partitionsFor(TOPIC).stream()
                            .map(info -> new TopicPartition(TOPIC, info.partition()))
                            .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            var ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    seen.set(Integer.parseInt(record.key()));
                    read++;
                }
            }
        }
        System.out.println(
                "result: %d sent, %d lost, %d duplicated"
                        .formatted(sent, sent - seen.cardinality(), read - seen.cardinality()));
    }
}
