// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// Runs one [GrowthLoad] on a new cluster with Kafka's clients. Not thread-safe.
final class GrowthLoadGenerator implements AutoCloseable {
    private static final String TOPIC = "growth";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final int CONCURRENT_REQUESTS = 50;
    private static final int TOPICS_PER_REQUEST = 300;
    private static final int PARTITIONS_PER_TOPIC = 3;
    private static final int OFFSETS_PER_GROUP = 100;
    private static final int IDLE_MS = 30_000;
    private static final int REPLAY_RECORD_BYTES = 1_000;
    private static final int MAX_SEGMENT_BYTES = 32 << 20;
    private static final int MIN_SEGMENT_BYTES = 1 << 20;

    /// About the stored size of a record of [GrowthLoad#KEYS].
    private static final long KEYED_RECORD_BYTES = 45;

    /// Half of the records are superseded, but the active segment is not compacted.
    private static final double COMPACTED_FRACTION = 0.65;

    private static final Duration TIMEOUT = Duration.ofMinutes(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /// The measured part of a load.
    interface Work {
        void run() throws Exception;
    }

    private final BenchmarkSession session;
    private final SystemUnderTest system;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;
    private final AtomicReference<Exception> sendFailure = new AtomicReference<>();
    private final List<RawKafkaConnection> connections = new ArrayList<>();

    GrowthLoadGenerator(BenchmarkSession session, SystemUnderTest system) {
        this.session = session;
        this.system = system;
        admin = Admin.create(Map.of("bootstrap.servers", system.bootstrap()));
        // Kafka can reject the first batch of a new partition and accept the second, if both are in
        // flight.
        producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                system.bootstrap(),
                                "batch.size",
                                256 << 10,
                                "max.in.flight.requests.per.connection",
                                1),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
    }

    /// Does the unmeasured part of a load, and returns the rest.
    Work prepare(GrowthLoad load, int size) throws Exception {
        return switch (load) {
            case CONNECTIONS -> connections(size);
            case PRODUCERS -> producers(size);
            case TRANSACTIONAL_IDS -> transactionalIds(size);
            case GROUPS -> groups(size);
            case TOPICS -> () -> createAndWriteTopics(size);
            case KEYS -> keys(size);
            case IDLE -> idle(size);
            case REPLAY -> replay(size);
        };
    }

    private Work connections(int count) throws Exception {
        var node = admin.describeCluster().nodes().get().iterator().next();
        return () -> {
            for (int i = 0; i < count; i++) {
                connect(node).requestApiVersions();
            }
        };
    }

    private Work producers(int count) throws Exception {
        createTopic(1);
        var leader = producer.partitionsFor(TOPIC).getFirst().leader();
        var remaining = new AtomicLong(count);
        var writers = new ArrayList<Callable<Void>>();
        for (int i = 0; i < CONCURRENT_REQUESTS; i++) {
            var connection = connect(leader);
            writers.add(
                    () -> {
                        while (remaining.getAndDecrement() > 0) {
                            connection.writeAsNewProducer(TOPIC);
                        }
                        return null;
                    });
        }
        return () -> {
            try (var threads = Executors.newCachedThreadPool()) {
                awaitAll(threads.invokeAll(writers));
            }
        };
    }

    private Work transactionalIds(int count) throws Exception {
        admin.fenceProducers(List.of("first")).all().get();
        return () -> {
            for (var ids : names(count, CONCURRENT_REQUESTS)) {
                admin.fenceProducers(ids).all().get();
            }
        };
    }

    private Work groups(int count) throws Exception {
        createTopic(OFFSETS_PER_GROUP);
        var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
        IntStream.range(0, OFFSETS_PER_GROUP)
                .forEach(
                        index ->
                                offsets.put(
                                        new TopicPartition(TOPIC, index),
                                        new OffsetAndMetadata(0)));
        admin.alterConsumerGroupOffsets("first", offsets).all().get();
        return () -> {
            for (var groups : names(count, CONCURRENT_REQUESTS)) {
                awaitAll(
                        groups.stream()
                                .map(group -> admin.alterConsumerGroupOffsets(group, offsets).all())
                                .toList());
            }
        };
    }

    private void createAndWriteTopics(int count) throws Exception {
        for (var topics : names(count, TOPICS_PER_REQUEST)) {
            admin.createTopics(
                            topics.stream()
                                    .map(
                                            name ->
                                                    new NewTopic(
                                                            name,
                                                            PARTITIONS_PER_TOPIC,
                                                            (short) NODES))
                                    .toList())
                    .all()
                    .get();
            // A producer blocks for the metadata of each new topic, so one thread would take turns.
            var writers =
                    topics.stream()
                            .map(topic -> Executors.callable(() -> writeToEachPartition(topic)))
                            .toList();
            try (var threads = Executors.newCachedThreadPool()) {
                awaitAll(threads.invokeAll(writers));
            }
            flush();
        }
    }

    private void writeToEachPartition(String topic) {
        for (int index = 0; index < PARTITIONS_PER_TOPIC; index++) {
            send(new ProducerRecord<>(topic, index, null, new byte[1]));
        }
    }

    private Work idle(int partitions) throws Exception {
        createAndWriteTopics(Math.ceilDiv(partitions, PARTITIONS_PER_TOPIC));
        WaitUtils.settle(IDLE_MS);
        return () -> WaitUtils.settle(IDLE_MS);
    }

    private Work keys(int count) throws Exception {
        long tableBytes = count * KEYED_RECORD_BYTES;
        if (tableBytes < 4 * MIN_SEGMENT_BYTES) {
            throw new ComparisonException(
                    count + " keys fill too few segments: use --sizes 100000 or more");
        }
        session.checkDisk(2 * tableBytes * NODES / 1e9);
        createTopic(1);
        configure("segment.bytes", String.valueOf(Math.min(tableBytes / 4, MAX_SEGMENT_BYTES)));
        // Kafka would otherwise stop halfway if it needs several passes.
        configure("min.cleanable.dirty.ratio", "0.01");
        for (long i = 0; i < 2L * count; i++) {
            send(
                    new ProducerRecord<>(
                            TOPIC,
                            ("customer-" + i % count).getBytes(StandardCharsets.UTF_8),
                            new byte[20]));
        }
        flush();
        double targetBytes = COMPACTED_FRACTION * largestReplicaBytes();
        return () -> {
            configure("cleanup.policy", "compact");
            for (long startNs = System.nanoTime();
                    largestReplicaBytes() > targetBytes;
                    checkTimeout(startNs)) {
                Thread.sleep(POLL_INTERVAL);
            }
        };
    }

    private long largestReplicaBytes() throws Exception {
        var nodes = IntStream.rangeClosed(1, NODES).boxed().toList();
        long largest = -1;
        for (var directories : admin.describeLogDirs(nodes).allDescriptions().get().values()) {
            for (var directory : directories.values()) {
                largest = Math.max(largest, directory.replicaInfos().get(PARTITION).size());
            }
        }
        return largest;
    }

    private Work replay(int megabytes) throws Exception {
        session.checkDisk(megabytes * NODES / 1e3);
        createTopic(1);
        long records = megabytes * 1_000_000L / REPLAY_RECORD_BYTES;
        for (long i = 0; i < records; i++) {
            send(new ProducerRecord<>(TOPIC, new byte[REPLAY_RECORD_BYTES]));
        }
        flush();
        PageCache.evictSegments(session, system);
        return () -> {
            try (var consumer =
                    new KafkaConsumer<>(
                            Map.of("bootstrap.servers", system.bootstrap()),
                            new ByteArrayDeserializer(),
                            new ByteArrayDeserializer())) {
                consumer.assign(List.of(PARTITION));
                consumer.seek(PARTITION, 0);
                for (long startNs = System.nanoTime(), read = 0;
                        read < records;
                        checkTimeout(startNs)) {
                    read += consumer.poll(POLL_INTERVAL).count();
                }
            }
        };
    }

    private void checkTimeout(long startNs) {
        if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
            throw new ComparisonException(
                    "%s did not finish within %d min: use smaller --sizes"
                            .formatted(system.name(), TIMEOUT.toMinutes()));
        }
    }

    /// Returns `count` different names, in lists of at most `batchSize`.
    private static List<List<String>> names(int count, int batchSize) {
        return IntStream.range(0, count)
                .mapToObj(i -> TOPIC + "-" + i)
                .gather(Gatherers.windowFixed(batchSize))
                .toList();
    }

    private static void awaitAll(List<? extends Future<?>> futures) throws Exception {
        for (var future : futures) {
            future.get();
        }
    }

    private RawKafkaConnection connect(Node node) throws IOException {
        connections.add(new RawKafkaConnection(node));
        return connections.getLast();
    }

    private void createTopic(int partitions) {
        system.createTopic(
                new SystemUnderTest.TopicSpec(
                        TOPIC,
                        partitions,
                        NODES,
                        NODES - 1,
                        system instanceof WeirSystemUnderTest));
    }

    private void configure(String key, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(
                        Map.of(
                                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
                                List.of(change)))
                .all()
                .get();
    }

    private void send(ProducerRecord<byte[], byte[]> record) {
        producer.send(record, (_, error) -> sendFailure.compareAndSet(null, error));
    }

    private void flush() throws ExecutionException {
        producer.flush();
        if (sendFailure.get() != null) {
            throw new ExecutionException(sendFailure.get());
        }
    }

    @Override
    public void close() throws IOException {
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
        for (var connection : connections) {
            connection.close();
        }
    }
}
