// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.metrics.DurationHistogram;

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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// The equivalent of `weir bench latency` for Kafka's clients, run as a separate process. It
/// measures each record from its scheduled (not actual) send time until it is consumed, with one
/// clock.
///
/// Arguments: bootstrap servers, topic, number of partitions, record size, records per second (0
/// for one in flight), warm-up seconds, measured seconds, and group (empty for none). Prints one
/// JSON line.
public final class KafkaLatencyLoadGenerator {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final long RECEIVE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long UNKNOWN = -1;

    private final String topic;
    private final int partitions;
    private final int recordSize;
    private final long rate;
    private final long startNs;
    private final long measuredFromNs;
    private final long endNs;
    private final DurationHistogram latency = new DurationHistogram();
    private final Semaphore consumed = new Semaphore(0);
    private final AtomicReference<Exception> failure = new AtomicReference<>();

    /// The total number of records sent, or `UNKNOWN` until the sender has finished.
    private final AtomicLong sent = new AtomicLong(UNKNOWN);

    private KafkaLatencyLoadGenerator(String[] arguments) {
        topic = arguments[1];
        partitions = Integer.parseInt(arguments[2]);
        recordSize = Integer.parseInt(arguments[3]);
        rate = Long.parseLong(arguments[4]);
        startNs = System.nanoTime();
        measuredFromNs = startNs + TimeUnit.SECONDS.toNanos(Long.parseLong(arguments[5]));
        endNs = measuredFromNs + TimeUnit.SECONDS.toNanos(Long.parseLong(arguments[6]));
    }

    /// Runs the workload. Exits with code 1 if a record was not received.
    public static void main(String[] arguments) throws InterruptedException {
        var topic = arguments[1];
        var all =
                IntStream.range(0, Integer.parseInt(arguments[2]))
                        .mapToObj(partition -> new TopicPartition(topic, partition))
                        .toList();
        try (var consumer =
                        new KafkaConsumer<>(
                                KafkaConsumerSetup.config(arguments[0], arguments[7], Map.of()),
                                new ByteBufferDeserializer(),
                                new ByteBufferDeserializer());
                var producer =
                        new KafkaProducer<>(
                                KafkaClientSecurity.addTo(
                                        Map.of(
                                                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                                                arguments[0],
                                                ProducerConfig.ACKS_CONFIG,
                                                "all",
                                                ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                                                true,
                                                ProducerConfig.LINGER_MS_CONFIG,
                                                0)),
                                new ByteArraySerializer(),
                                new ByteArraySerializer())) {
            KafkaConsumerSetup.startAtEnd(consumer, topic, all, arguments[7]);
            producer.partitionsFor(topic);
            new KafkaLatencyLoadGenerator(arguments).run(producer, consumer);
        }
    }

    private void run(
            KafkaProducer<byte[], byte[]> producer, KafkaConsumer<ByteBuffer, ByteBuffer> consumer)
            throws InterruptedException {
        var sender = Thread.ofPlatform().name("send").start(() -> sendAll(producer));
        var received = receiveAll(consumer);
        sender.interrupt();
        sender.join();
        if (failure.get() != null || received != sent.get()) {
            System.err.printf(
                    "error: %d of %d records were received: %s%n",
                    received, sent.get(), failure.get());
            System.exit(1);
        }
        System.out.printf(
                Locale.ROOT,
                "{\"records\":%d,\"p50\":%.4f,\"p99\":%.4f,\"p999\":%.4f,\"max\":%.4f}%n",
                latency.count(),
                latency.percentileMs(0.50),
                latency.percentileMs(0.99),
                latency.percentileMs(0.999),
                latency.maxMs());
    }

    private void sendAll(KafkaProducer<byte[], byte[]> producer) {
        var values = RandomRecordValues.of(recordSize);
        var count = 0L;
        while (failure.get() == null && !Thread.currentThread().isInterrupted()) {
            var dueNs =
                    rate == 0
                            ? System.nanoTime()
                            : startNs + TimeUnit.SECONDS.toNanos(1) * count / rate;
            if (dueNs - endNs >= 0) {
                break;
            }
            for (var remainingNs = dueNs - System.nanoTime();
                    remainingNs > 0;
                    remainingNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(remainingNs);
            }
            var value = values[(int) (count % values.length)];
            ByteBuffer.wrap(value).putLong(0, dueNs);
            producer.send(
                    new ProducerRecord<>(topic, (int) (count % partitions), null, value),
                    (metadata, error) -> {
                        if (error != null) {
                            failure.compareAndSet(null, error);
                        }
                    });
            count++;
            if (rate == 0 && !awaitConsumed()) {
                break;
            }
        }
        sent.set(count);
    }

    /// Waits until the last record has been consumed. Returns false if the receiver gave up.
    private boolean awaitConsumed() {
        try {
            consumed.acquire();
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    /// Consumes the records and returns how many were received.
    private long receiveAll(KafkaConsumer<ByteBuffer, ByteBuffer> consumer) {
        var received = 0L;
        var lastReceivedNs = System.nanoTime();
        while (received != sent.get() && failure.get() == null) {
            var records = consumer.poll(POLL_TIMEOUT);
            var nowNs = System.nanoTime();
            if (!records.isEmpty()) {
                lastReceivedNs = nowNs;
            } else if (nowNs - lastReceivedNs > RECEIVE_TIMEOUT_NS) {
                break;
            }
            for (var record : records) {
                var dueNs = record.value().getLong(record.value().position());
                if (dueNs - measuredFromNs >= 0) {
                    latency.record(nowNs - dueNs);
                }
                received++;
                consumed.release();
            }
        }
        return received;
    }
}
