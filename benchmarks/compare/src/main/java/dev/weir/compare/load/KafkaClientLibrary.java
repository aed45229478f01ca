// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.clients.ClientLibrary;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Creates the producers and consumers of a benchmark with Kafka's Java client.
public final class KafkaClientLibrary implements ClientLibrary {

    @Override
    public TopicProducer producer(String bootstrap, String topic, String compression) {
        Map<String, Object> config =
                Map.of(
                        ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                        bootstrap,
                        ProducerConfig.COMPRESSION_TYPE_CONFIG,
                        compression);
        var producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        producer.partitionsFor(topic);
        return new TopicProducer() {
            @Override
            public void send(byte[] key, byte[] value) {
                producer.send(new ProducerRecord<>(topic, key, value));
            }

            @Override
            public void sendToPartition(int partition, byte[] value) {
                producer.send(new ProducerRecord<>(topic, partition, null, value));
            }

            @Override
            public void close() {
                producer.close();
            }
        };
    }

    @Override
    public GroupConsumer consumer(
            String bootstrap, String topic, String group, boolean autoCommits) {
        Map<String, Object> config =
                Map.of(
                        ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
                        bootstrap,
                        ConsumerConfig.GROUP_ID_CONFIG,
                        group,
                        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
                        "earliest",
                        ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                        autoCommits);
        var consumer =
                new KafkaConsumer<>(
                        config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        consumer.subscribe(List.of(topic));
        return new GroupConsumer() {
            @Override
            public int poll(Duration timeout, Consumer<ByteBuffer> onValue) {
                var records = consumer.poll(timeout);
                records.forEach(each -> onValue.accept(each.value()));
                return records.count();
            }

            @Override
            public void commit() {
                consumer.commitSync();
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }
}
