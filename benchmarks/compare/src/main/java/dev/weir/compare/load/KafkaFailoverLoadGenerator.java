// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/// Sends sequentially numbered records at a fixed rate with a default-configured Kafka producer,
/// and measures the longest gap between acknowledgements.
///
/// Not thread-safe: one thread controls it, while sends and callbacks run on other threads.
public final class KafkaFailoverLoadGenerator implements AutoCloseable {

    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    private final String bootstrap;
    private final TopicPartition partition;
    private final long intervalNs;
    private final KafkaProducer<Long, Long> producer;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong longestPauseNs = new AtomicLong();
    private final AtomicReference<Exception> failure = new AtomicReference<>();
    private final Thread sender;
    private volatile boolean isStopping;
    private volatile long sent;
    private long lastAckNs;

    public KafkaFailoverLoadGenerator(String bootstrap, String topic, int rate) {
        this.bootstrap = bootstrap;
        this.partition = new TopicPartition(topic, 0);
        this.intervalNs = TimeUnit.SECONDS.toNanos(1) / rate;
        this.producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", bootstrap),
                        new LongSerializer(),
                        new LongSerializer());
        producer.partitionsFor(topic);
        this.lastAckNs = System.nanoTime();
        this.sender = Thread.ofPlatform().name("send").start(this::send);
    }

    private void send() {
        long startNs = System.nanoTime();
        while (!isStopping) {
            long waitNs = startNs + sent * intervalNs - System.nanoTime();
            if (waitNs > 0) {
                LockSupport.parkNanos(waitNs);
                continue;
            }
            var record = new ProducerRecord<Long, Long>(partition.topic(), 0, null, sent);
            producer.send(record, (_, error) -> onCompletion(error));
            sent++;
        }
    }

    /// Runs on the producer's I/O thread.
    private void onCompletion(Exception error) {
        long nowNs = System.nanoTime();
        longestPauseNs.accumulateAndGet(nowNs - lastAckNs, Math::max);
        lastAckNs = nowNs;
        if (error == null) {
            acknowledged.incrementAndGet();
        } else {
            failure.compareAndSet(null, error);
        }
    }

    /// Waits until `records` more records are acknowledged.
    ///
    /// @throws IllegalStateException if a send failed or the wait exceeds one minute
    public void awaitMore(int records) {
        long target = acknowledged.get() + records;
        long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (acknowledged.get() < target) {
            var error = failure.get();
            if (error != null || System.nanoTime() - deadlineNs > 0) {
                throw new IllegalStateException("a record was not acknowledged: " + error, error);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /// Restarts the measurement of the longest gap.
    public void resetLongestPause() {
        longestPauseNs.set(0);
    }

    /// Returns the longest gap between two acknowledgements since the last reset, in milliseconds.
    public double longestPauseMs() {
        return longestPauseNs.get() / 1e6;
    }

    /// Stops sending and reads back all records.
    ///
    /// @throws IllegalStateException if a record is missing, duplicated or out of order
    public void stopAndVerify() {
        stop();
        var config =
                Map.<String, Object>of("bootstrap.servers", bootstrap, "auto.offset.reset", "none");
        try (var consumer =
                new KafkaConsumer<>(config, new LongDeserializer(), new LongDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            long next = 0;
            long deadlineNs = System.nanoTime() + TIMEOUT_NS;
            while (next < sent) {
                for (var record : consumer.poll(POLL_TIMEOUT)) {
                    if (record.value() != next) {
                        throw new IllegalStateException(
                                "read record " + record.value() + " but expected " + next);
                    }
                    next++;
                }
                if (System.nanoTime() - deadlineNs > 0) {
                    throw new IllegalStateException("records from " + next + " on are missing");
                }
            }
        }
    }

    private void stop() {
        isStopping = true;
        try {
            sender.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        producer.close();
    }

    @Override
    public void close() {
        stop();
    }
}
