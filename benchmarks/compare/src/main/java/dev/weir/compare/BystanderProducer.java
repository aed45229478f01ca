// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.DurationHistogram;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// A Kafka producer with default settings that writes 50 records per second to its own topic, and
/// times each from its scheduled send until its acknowledgement. Not thread-safe.
final class BystanderProducer implements AutoCloseable {
    private static final String TOPIC = "bystander";
    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int RECORD_BYTES = 100;

    private final KafkaProducer<byte[], byte[]> producer;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final DurationHistogram latencies = new DurationHistogram();
    private final AtomicReference<Exception> failure = new AtomicReference<>();
    private long sent;

    /// Creates the topic and connects to its leaders.
    BystanderProducer(SystemUnderTest system) throws ExecutionException, InterruptedException {
        system.createTopic(
                new SystemUnderTest.TopicSpec(
                        TOPIC, NODES, NODES, NODES - 1, system instanceof WeirSystemUnderTest));
        producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", system.bootstrap()),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
        for (int partition = 0; partition < NODES; partition++) {
            producer.send(record(partition)).get();
        }
    }

    void start() {
        long startNs = System.nanoTime();
        send(startNs);
        timer.scheduleAtFixedRate(
                () -> send(startNs + sent * INTERVAL_NS),
                INTERVAL_NS,
                INTERVAL_NS,
                TimeUnit.NANOSECONDS);
    }

    private void send(long dueNs) {
        producer.send(
                record(sent++),
                (_, error) -> {
                    latencies.record(System.nanoTime() - dueNs);
                    failure.compareAndSet(null, error);
                });
    }

    private static ProducerRecord<byte[], byte[]> record(long number) {
        return new ProducerRecord<>(TOPIC, (int) (number % NODES), null, new byte[RECORD_BYTES]);
    }

    /// Waits for all acknowledgements and returns their latencies.
    ///
    /// @throws ExecutionException if a record failed
    DurationHistogram stop() throws ExecutionException {
        timer.close();
        producer.flush();
        if (failure.get() != null) {
            throw new ExecutionException(failure.get());
        }
        return latencies;
    }

    @Override
    public void close() {
        timer.shutdownNow();
        producer.close(Duration.ZERO);
    }
}
