// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.metrics.DurationHistogram;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// Writes records at a fixed rate in consecutive transactions, and reads them with
/// `read_committed`. Runs as a separate process, with the default settings of Kafka's clients.
///
/// Arguments: bootstrap servers, topic, number of partitions, record size, records per second,
/// milliseconds per transaction, warm-up seconds and measured seconds. Prints one JSON line.
public final class KafkaTransactionLoadGenerator {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final long RECEIVE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);

    /// Records that are due within this time are sent together, to limit the sender's wake-ups.
    private static final long PACING_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final String topic;
    private final int partitions;
    private final byte[][] values;
    private final long rate;
    private final long intervalNs;
    private final long warmUpRecords;
    private final long totalRecords;
    private final DurationHistogram commitLatency = new DurationHistogram();
    private final DurationHistogram endToEndLatency = new DurationHistogram();

    private KafkaTransactionLoadGenerator(String[] arguments) {
        topic = arguments[1];
        partitions = Integer.parseInt(arguments[2]);
        values = RandomRecordValues.of(Integer.parseInt(arguments[3]));
        rate = Long.parseLong(arguments[4]);
        intervalNs = TimeUnit.MILLISECONDS.toNanos(Long.parseLong(arguments[5]));
        warmUpRecords = rate * Long.parseLong(arguments[6]);
        totalRecords = warmUpRecords + rate * Long.parseLong(arguments[7]);
    }

    /// Runs the workload. Fails if a transaction fails or a record is not received.
    public static void main(String[] arguments) {
        new KafkaTransactionLoadGenerator(arguments).run(arguments[0]);
    }

    private void run(String bootstrap) {
        var all =
                IntStream.range(0, partitions)
                        .mapToObj(index -> new TopicPartition(topic, index))
                        .toList();
        var consumerConfig =
                KafkaConsumerSetup.config(
                        bootstrap,
                        "",
                        Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"));
        var producerConfig =
                KafkaClientSecurity.addTo(
                        Map.of(
                                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                                bootstrap,
                                ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                                topic));
        try (var consumer =
                        new KafkaConsumer<>(
                                consumerConfig,
                                new ByteBufferDeserializer(),
                                new ByteBufferDeserializer());
                var producer =
                        new KafkaProducer<>(
                                producerConfig,
                                new ByteArraySerializer(),
                                new ByteArraySerializer())) {
            KafkaConsumerSetup.startAtEnd(consumer, topic, all, "");
            producer.partitionsFor(topic);
            producer.initTransactions();
            long startNs = System.nanoTime();
            var sender =
                    CompletableFuture.runAsync(
                            () -> sendAll(producer, startNs), Thread.ofPlatform().daemon()::start);
            receiveAll(consumer, dueNs(startNs, warmUpRecords), sender);
            sender.join();
        }
        System.out.printf(
                Locale.ROOT,
                "{\"records\":%d,\"transactions\":%d,\"commitP50\":%.4f,\"commitP99\":%.4f,\"endToEndP50\":%.4f,\"endToEndP99\":%.4f}%n",
                totalRecords,
                commitLatency.count(),
                commitLatency.percentileMs(0.50),
                commitLatency.percentileMs(0.99),
                endToEndLatency.percentileMs(0.50),
                endToEndLatency.percentileMs(0.99));
    }

    private long dueNs(long startNs, long index) {
        return startNs + TimeUnit.SECONDS.toNanos(1) * index / rate;
    }

    /// Each transaction takes the records that are due in one interval after its beginning, and
    /// those that became due during the previous commit.
    private void sendAll(KafkaProducer<byte[], byte[]> producer, long startNs) {
        long sent = 0;
        while (sent < totalRecords) {
            producer.beginTransaction();
            long commitAtNs = System.nanoTime() + intervalNs;
            for (; sent < totalRecords && dueNs(startNs, sent) - commitAtNs < 0; sent++) {
                while (dueNs(startNs, sent) - System.nanoTime() > 0) {
                    LockSupport.parkNanos(PACING_NS);
                }
                var value = values[(int) (sent % values.length)];
                ByteBuffer.wrap(value).putLong(0, dueNs(startNs, sent));
                producer.send(new ProducerRecord<>(topic, (int) (sent % partitions), null, value));
            }
            long commitStartNs = System.nanoTime();
            producer.commitTransaction();
            if (sent > warmUpRecords) {
                commitLatency.record(System.nanoTime() - commitStartNs);
            }
        }
    }

    private void receiveAll(
            KafkaConsumer<ByteBuffer, ByteBuffer> consumer,
            long measuredFromNs,
            CompletableFuture<Void> sender) {
        long received = 0;
        long lastReceivedNs = System.nanoTime();
        while (received < totalRecords) {
            var records = consumer.poll(POLL_TIMEOUT);
            long nowNs = System.nanoTime();
            if (!records.isEmpty()) {
                lastReceivedNs = nowNs;
            } else if (sender.isCompletedExceptionally()
                    || nowNs - lastReceivedNs > RECEIVE_TIMEOUT_NS) {
                sender.getNow(null);
                throw new IllegalStateException(
                        "only %d of %d records were received".formatted(received, totalRecords));
            }
            for (var record : records) {
                long dueNs = record.value().getLong(record.value().position());
                if (dueNs - measuredFromNs >= 0) {
                    endToEndLatency.record(nowNs - dueNs);
                }
                received++;
            }
        }
    }
}
