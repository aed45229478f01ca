// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Writes and reads topics for the tests of `weir backup`. It uses Kafka's Java client, so that the
/// results are checked by code that is independent of the command under test.
public final class KafkaTopicFixture {
    private KafkaTopicFixture() {}

    /// Returns a record with a key and a header that are derived from `number`.
    public static ProducerRecord<byte[], byte[]> record(
            String topic, int partition, int number, int valueBytes) {
        var value = new byte[valueBytes];
        new Random(number).nextBytes(value);
        var record = new ProducerRecord<>(topic, partition, ("k" + number).getBytes(UTF_8), value);
        record.headers().add("number", new byte[] {(byte) number});
        return record;
    }

    /// Writes records with a new idempotent producer.
    public static void produce(
            String address,
            String codec,
            int count,
            IntFunction<ProducerRecord<byte[], byte[]>> records) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        address,
                        "compression.type",
                        codec,
                        "batch.size",
                        200_000,
                        "max.request.size",
                        4_000_000);
        try (var producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            var results =
                    IntStream.range(0, count)
                            .mapToObj(i -> producer.send(records.apply(i)))
                            .toList();
            for (var result : results) {
                result.get();
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /// Returns one line for the bounds of each partition, and one for each record.
    public static List<String> dump(String address, String topic) {
        var config = Map.<String, Object>of("bootstrap.servers", address, "fetch.max.wait.ms", 10);
        try (var consumer =
                new KafkaConsumer<>(
                        config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var partitions =
                    consumer.partitionsFor(topic).stream()
                            .map(each -> new TopicPartition(topic, each.partition()))
                            .toList();
            var starts = consumer.beginningOffsets(partitions);
            var ends = consumer.endOffsets(partitions);
            var lines = new ArrayList<String>();
            consumer.assign(partitions);
            for (var each : partitions) {
                lines.add("%s from %d to %d".formatted(each, starts.get(each), ends.get(each)));
                consumer.seek(each, starts.get(each));
            }
            while (partitions.stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
                for (var record : consumer.poll(Duration.ofMillis(20))) {
                    var headers =
                            Stream.of(record.headers().toArray())
                                    .map(each -> each.key() + Arrays.toString(each.value()))
                                    .toList();
                    lines.add(
                            "%d@%09d key=%s value=%d %s=%d %s"
                                    .formatted(
                                            record.partition(),
                                            record.offset(),
                                            record.key() == null
                                                    ? null
                                                    : "'" + new String(record.key(), UTF_8) + "'",
                                            Arrays.hashCode(record.value()),
                                            record.timestampType(),
                                            record.timestamp(),
                                            headers));
                }
            }
            Collections.sort(lines);
            return lines;
        }
    }
}
