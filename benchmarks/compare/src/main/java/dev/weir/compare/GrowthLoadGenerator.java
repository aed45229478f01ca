// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import static dev.weir.compare.GrowthClients.PARTITION;
import static dev.weir.compare.GrowthClients.POLL_INTERVAL;
import static dev.weir.compare.GrowthClients.TOPIC;
import static dev.weir.compare.GrowthClients.awaitAll;
import static dev.weir.compare.GrowthClients.names;

import dev.weir.compare.metrics.BenchmarkMetric;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Runs one workload ([GrowthLoad]) on a new cluster, using Kafka's clients. It is part of the
/// `growth` benchmark, which measures how a cluster's costs rise as it holds more state, such as
/// more partitions. Not thread-safe.
final class GrowthLoadGenerator implements AutoCloseable {

    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final int CONCURRENT_REQUESTS = 50;
    private static final int OFFSETS_PER_GROUP = 100;
    private static final int REPLAY_RECORD_BYTES = 1_000;

    /// The measured part of a load.
    interface Work {
        /// Runs the load, and adds the measurements that are specific to it to `results`.
        void run(Map<BenchmarkMetric, Double> results) throws Exception;
    }

    private final BenchmarkSession session;
    private final SystemUnderTest system;
    private final GrowthLoad load;
    private final GrowthClients clients;
    private final List<RawKafkaConnection> connections = new ArrayList<>();

    GrowthLoadGenerator(BenchmarkSession session, SystemUnderTest system, GrowthLoad load) {
        this.session = session;
        this.system = system;
        this.load = load;
        clients = new GrowthClients(system, load.batchBytes());
    }

    /// Does the unmeasured part of the load, and returns the rest.
    Work prepare(int size, PacedProducer bystander) throws Exception {
        var partitions = new PartitionLoads(system, clients);
        var compaction = new CompactionLoads(session, clients);
        return switch (load) {
            case CONNECTIONS -> connections(size);
            case PRODUCERS -> producers(size);
            case TRANSACTIONAL_IDS -> transactionalIds(size);
            case GROUPS -> groups(size);
            case TOPICS -> partitions.topics(size);
            case IDLE -> partitions.idle(size);
            case FAILOVER, CONTROLLER_FAILOVER, BUSY_FAILOVER ->
                    partitions.failover(load, size, bystander);
            case RESTART -> partitions.restart(size);
            case KEYS -> compaction.keys(size);
            case UPDATES -> compaction.updates(size);
            case REPLAY -> replay(size, bystander);
        };
    }

    private Work connections(int count) throws Exception {
        var node = clients.admin().describeCluster().nodes().get().iterator().next();
        return _ -> {
            for (int i = 0; i < count; i++) {
                connect(node).requestApiVersions();
            }
        };
    }

    private Work producers(int count) throws Exception {
        clients.createTopic(1);
        var leader = clients.leader();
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
        return _ -> {
            try (var threads = Executors.newCachedThreadPool()) {
                awaitAll(threads.invokeAll(writers));
            }
        };
    }

    private Work transactionalIds(int count) throws Exception {
        clients.admin().fenceProducers(List.of("first")).all().get();
        return _ -> {
            for (var ids : names(count, CONCURRENT_REQUESTS)) {
                clients.admin().fenceProducers(ids).all().get();
            }
        };
    }

    private Work groups(int count) throws Exception {
        clients.createTopic(OFFSETS_PER_GROUP);
        var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
        IntStream.range(0, OFFSETS_PER_GROUP)
                .forEach(
                        index ->
                                offsets.put(
                                        new TopicPartition(TOPIC, index),
                                        new OffsetAndMetadata(0)));
        clients.admin().alterConsumerGroupOffsets("first", offsets).all().get();
        return _ -> {
            for (var groups : names(count, CONCURRENT_REQUESTS)) {
                awaitAll(
                        groups.stream()
                                .map(
                                        group ->
                                                clients.admin()
                                                        .alterConsumerGroupOffsets(group, offsets)
                                                        .all())
                                .toList());
            }
        };
    }

    private Work replay(int megabytes, PacedProducer bystander) throws Exception {
        // The producer is live before the replay, so that its latency is not that of its own start.
        bystander.start();
        session.checkDisk(megabytes * NODES / 1e3);
        clients.createTopic(1);
        long records = megabytes * 1_000_000L / REPLAY_RECORD_BYTES;
        for (long i = 0; i < records; i++) {
            clients.send(new ProducerRecord<>(TOPIC, new byte[REPLAY_RECORD_BYTES]));
        }
        clients.flush();
        PageCache.evictSegments(session, system);
        return _ -> {
            try (var consumer =
                    new KafkaConsumer<>(
                            Map.of("bootstrap.servers", system.bootstrap()),
                            new ByteArrayDeserializer(),
                            new ByteArrayDeserializer())) {
                consumer.assign(List.of(PARTITION));
                consumer.seek(PARTITION, 0);
                for (long startNs = System.nanoTime(), read = 0;
                        read < records;
                        clients.checkTimeout(startNs)) {
                    read += consumer.poll(POLL_INTERVAL).count();
                }
            }
        };
    }

    private RawKafkaConnection connect(Node node) throws IOException {
        connections.add(new RawKafkaConnection(node));
        return connections.getLast();
    }

    @Override
    public void close() throws IOException {
        clients.close();
        for (var connection : connections) {
            connection.close();
        }
    }
}
