// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.it.ClientHistory.Outcome;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Adapts Apache Kafka's Java client to [WorkloadClient]. Its producers are idempotent and have up
/// to five requests in flight, which is the library's default.
///
/// @param config the settings that differ from the library's defaults
record KafkaWorkloadClient(Map<String, Object> config) implements WorkloadClient {

    static KafkaWorkloadClient of(String bootstrap) {
        return new KafkaWorkloadClient(Map.of("bootstrap.servers", bootstrap));
    }

    KafkaWorkloadClient with(String key, Object value) {
        var changed = new HashMap<>(config);
        changed.put(key, value);
        return new KafkaWorkloadClient(Map.copyOf(changed));
    }

    @Override
    public Writer writer(Duration deliveryTimeout) {
        var timeoutMs = Math.toIntExact(deliveryTimeout.toMillis());
        var producer =
                new KafkaProducer<>(
                        with("delivery.timeout.ms", timeoutMs)
                                .with("max.block.ms", timeoutMs)
                                // Makes the library reject settings that disable idempotence.
                                .with("enable.idempotence", true)
                                .config,
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
        return new Writer() {
            @Override
            public void send(WorkloadRecorder.PendingRecord record) {
                var to = record.partition();
                producer.send(
                        new ProducerRecord<>(to.topic(), to.partition(), null, record.value()),
                        (metadata, failure) -> {
                            if (failure == null) {
                                record.acknowledge(metadata.offset());
                            } else {
                                record.fail(new Outcome.Unknown(), failure);
                            }
                        });
            }

            @Override
            public void close() {
                producer.close(deliveryTimeout);
            }
        };
    }

    @Override
    public Poller reader(String topic, int partitions) {
        var consumer = with("auto.offset.reset", "none").consumer();
        var all = IntStream.range(0, partitions).mapToObj(i -> new TopicPartition(topic, i));
        consumer.assign(all.toList());
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        return new KafkaMember(consumer, topic);
    }

    @Override
    public Member member(String group, String topic, AssignmentListener listener) {
        var consumer = with("group.id", group).with("auto.offset.reset", "earliest").consumer();
        consumer.subscribe(
                List.of(topic),
                new ConsumerRebalanceListener() {
                    @Override
                    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                        listener.onAssigned(numbers(partitions));
                    }

                    /// Lost partitions are reported here too.
                    @Override
                    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                        listener.onRemoved(numbers(partitions));
                    }
                });
        return new KafkaMember(consumer, topic);
    }

    private static List<Integer> numbers(Collection<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::partition).toList();
    }

    private KafkaConsumer<ByteBuffer, ByteBuffer> consumer() {
        return new KafkaConsumer<>(
                with("enable.auto.commit", false).config,
                new ByteBufferDeserializer(),
                new ByteBufferDeserializer());
    }

    @Override
    public void close() {
        // Each producer and consumer has its own connections.
    }

    private record KafkaMember(KafkaConsumer<ByteBuffer, ByteBuffer> consumer, String topic)
            implements Member {

        @Override
        public void poll(RecordSink sink) {
            for (var record : consumer.poll(POLL_TIMEOUT)) {
                sink.accept(record.partition(), record.offset(), record.value());
            }
        }

        @Override
        public boolean commit(Map<Integer, Long> offsets) {
            var named = new HashMap<TopicPartition, OffsetAndMetadata>();
            offsets.forEach(
                    (i, next) ->
                            named.put(new TopicPartition(topic, i), new OffsetAndMetadata(next)));
            try {
                consumer.commitSync(named, GROUP_TIMEOUT);
                return true;
            } catch (CommitFailedException | RebalanceInProgressException | RetriableException _) {
                return false;
            }
        }

        @Override
        public void close() {
            consumer.close(CloseOptions.timeout(GROUP_TIMEOUT));
        }
    }
}
