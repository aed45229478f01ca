// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.DurationHistogram;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/// A Kafka producer with default settings that writes to its partitions in turn at a fixed rate,
/// and times each record from its scheduled send until its acknowledgement. Not thread-safe.
final class PacedProducer implements AutoCloseable {
    private static final String BYSTANDER_TOPIC = "bystander";
    private static final int BYSTANDER_RECORDS_PER_SECOND = 50;
    private static final int RECORD_BYTES = 100;

    private final KafkaProducer<byte[], byte[]> producer;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<TopicPartition> partitions;
    private final long intervalNs;
    private final AtomicReference<Exception> failure = new AtomicReference<>();
    private volatile DurationHistogram latencies = new DurationHistogram();
    private long sent;
    private boolean isStarted;

    /// Writes one unmeasured record to each partition, which connects to the leaders.
    PacedProducer(SystemUnderTest system, List<TopicPartition> partitions, int recordsPerSecond) {
        this.partitions = partitions;
        intervalNs = TimeUnit.SECONDS.toNanos(1) / recordsPerSecond;
        producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", system.bootstrap()),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
        for (int i = 0; i < partitions.size(); i++) {
            producer.send(record(i), (_, error) -> failure.compareAndSet(null, error));
        }
        producer.flush();
    }

    /// Returns a producer of 50 records per second to a new topic with one partition per node.
    static PacedProducer bystander(SystemUnderTest system) {
        int nodes = system.nodePids().size();
        system.createTopic(
                new SystemUnderTest.TopicSpec(
                        BYSTANDER_TOPIC,
                        nodes,
                        nodes,
                        nodes / 2 + 1,
                        system instanceof WeirSystemUnderTest));
        var partitions =
                IntStream.range(0, nodes)
                        .mapToObj(index -> new TopicPartition(BYSTANDER_TOPIC, index))
                        .toList();
        return new PacedProducer(system, partitions, BYSTANDER_RECORDS_PER_SECOND);
    }

    /// Returns whether a node leads a partition of the first topic.
    boolean writesTo(int node) {
        return producer.partitionsFor(partitions.getFirst().topic()).stream()
                .anyMatch(each -> each.leader() != null && each.leader().id() == node);
    }

    /// Discards the latencies of the records that have been acknowledged so far.
    void resetLatencies() {
        latencies = new DurationHistogram();
    }

    /// Starts writing, unless it has started already.
    void start() {
        if (isStarted) {
            return;
        }
        isStarted = true;
        long startNs = System.nanoTime();
        send(startNs);
        timer.scheduleAtFixedRate(
                () -> send(startNs + sent * intervalNs),
                intervalNs,
                intervalNs,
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

    private ProducerRecord<byte[], byte[]> record(long number) {
        var partition = partitions.get((int) (number % partitions.size()));
        return new ProducerRecord<>(
                partition.topic(), partition.partition(), null, new byte[RECORD_BYTES]);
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
