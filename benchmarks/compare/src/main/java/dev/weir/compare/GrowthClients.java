// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// The Kafka clients that the workloads of the `growth` benchmark use on one cluster. Thread-safe.
final class GrowthClients implements AutoCloseable {
    /// The topic of the loads that need only one.
    static final String TOPIC = "growth";

    static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final Duration TIMEOUT = Duration.ofMinutes(30);

    /// The default would round the measured times up by as much as a second.
    private static final int MAX_BACKOFF_MS = 100;

    private final SystemUnderTest system;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;
    private final AtomicReference<Exception> sendFailure = new AtomicReference<>();

    GrowthClients(SystemUnderTest system, int batchBytes) {
        this.system = system;
        admin = Admin.create(Map.of("bootstrap.servers", system.bootstrap()));
        // Kafka can reject the first batch of a new partition and accept the second, if both are in
        // flight.
        producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                system.bootstrap(),
                                "reconnect.backoff.max.ms",
                                MAX_BACKOFF_MS,
                                "retry.backoff.max.ms",
                                MAX_BACKOFF_MS,
                                "batch.size",
                                batchBytes,
                                "max.in.flight.requests.per.connection",
                                1),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
    }

    Admin admin() {
        return admin;
    }

    /// Returns the leader of [#PARTITION].
    Node leader() {
        return producer.partitionsFor(TOPIC).getFirst().leader();
    }

    long largestReplicaBytes() throws Exception {
        var nodes = IntStream.rangeClosed(1, NODES).boxed().toList();
        long largest = -1;
        for (var directories : admin.describeLogDirs(nodes).allDescriptions().get().values()) {
            for (var directory : directories.values()) {
                largest = Math.max(largest, directory.replicaInfos().get(PARTITION).size());
            }
        }
        return largest;
    }

    void checkTimeout(long startNs) {
        if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
            throw new ComparisonException(
                    "%s did not finish within %d min: use smaller --sizes"
                            .formatted(system.name(), TIMEOUT.toMinutes()));
        }
    }

    /// Returns `count` different names, in lists of at most `batchSize`.
    static List<List<String>> names(int count, int batchSize) {
        return IntStream.range(0, count)
                .mapToObj(i -> TOPIC + "-" + i)
                .gather(Gatherers.windowFixed(batchSize))
                .toList();
    }

    static void awaitAll(List<? extends Future<?>> futures) throws Exception {
        for (var future : futures) {
            future.get();
        }
    }

    void createTopic(int partitions) {
        system.createTopic(
                new SystemUnderTest.TopicSpec(
                        TOPIC,
                        partitions,
                        NODES,
                        NODES - 1,
                        system instanceof WeirSystemUnderTest));
    }

    void configure(String key, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(
                        Map.of(
                                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
                                List.of(change)))
                .all()
                .get();
    }

    void send(ProducerRecord<byte[], byte[]> record) {
        producer.send(record, (_, error) -> sendFailure.compareAndSet(null, error));
    }

    void flush() throws ExecutionException {
        producer.flush();
        if (sendFailure.get() != null) {
            throw new ExecutionException(sendFailure.get());
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }
}
