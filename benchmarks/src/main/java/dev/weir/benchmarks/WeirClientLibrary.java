// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.compare.clients.ClientLibrary;
import dev.weir.record.Compression;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/// Creates the producers and consumers of a benchmark with Weir's Java client. The
/// `benchmarks/compare` module loads this class by name.
public final class WeirClientLibrary implements ClientLibrary {
    /// A poll of Weir's consumer returns one batch. Polls are combined up to Kafka's default
    /// `max.poll.records`, so that both clients commit equally often.
    private static final int MAX_POLL_RECORDS = 500;

    @Override
    public TopicProducer producer(String bootstrap, String topic, String compression) {
        var client = WeirClient.connect(bootstrap);
        var codec = Compression.valueOf(compression.toUpperCase(Locale.ROOT));
        var producer = client.producer(ProducerConfig.DEFAULT.withCompression(codec));
        return new TopicProducer() {
            @Override
            public void send(byte[] key, byte[] value) {
                producer.send(ProducerRecord.of(topic, key, value));
            }

            @Override
            public void sendToPartition(int partition, byte[] value) {
                producer.send(ProducerRecord.of(topic, null, value).withPartition(partition));
            }

            @Override
            public void close() {
                producer.close();
                client.close();
            }
        };
    }

    @Override
    public GroupConsumer consumer(
            String bootstrap, String topic, String group, boolean autoCommits) {
        var client = WeirClient.connect(bootstrap);
        var config = ConsumerConfig.builder(group).topics(topic);
        var consumer = client.consumer((autoCommits ? config : config.manualCommit()).build());
        return new GroupConsumer() {
            @Override
            public int poll(Duration timeout, Consumer<ByteBuffer> onValue) {
                int count = 0;
                var records = consumer.poll(timeout);
                while (!records.isEmpty()) {
                    records.forEach(each -> onValue.accept(each.record().value()));
                    count += records.size();
                    records = count < MAX_POLL_RECORDS ? consumer.poll(Duration.ZERO) : List.of();
                }
                return count;
            }

            @Override
            public void commit() {
                consumer.commitSync();
            }

            @Override
            public void close() {
                consumer.close();
                client.close();
            }
        };
    }
}
