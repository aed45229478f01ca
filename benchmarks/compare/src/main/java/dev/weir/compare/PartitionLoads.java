// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.GrowthLoadGenerator.Work;
import dev.weir.compare.metrics.BenchmarkMetric;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/// The workloads of the `growth` benchmark that increase the number of partitions. Every partition
/// has a replica on each node and contains a record. Not thread-safe.
final class PartitionLoads {
    private static final BenchmarkMetric PAUSE = new BenchmarkMetric("pauseMs", "pause ms", 0);
    private static final int PARTITIONS_PER_REQUEST = 900;
    private static final int SMALL_TOPIC_PARTITIONS = 3;
    private static final int LARGE_TOPIC_PARTITIONS = 100;
    private static final int BUSY_RECORDS_PER_SECOND = 1_000;
    private static final int IDLE_MS = 30_000;

    /// Covers the work that follows the last write: the first scrub and the closing of files.
    private static final int SETTLE_MS = 120_000;

    /// The time for which the producers run before a failure, and again after it.
    private static final int FAILOVER_MARGIN_MS = 10_000;

    private final SystemUnderTest system;
    private final GrowthClients clients;

    PartitionLoads(SystemUnderTest system, GrowthClients clients) {
        this.system = system;
        this.clients = clients;
    }

    /// Prepares [GrowthLoad#TOPICS].
    Work topics(int count) {
        return _ -> createAndWrite(count, SMALL_TOPIC_PARTITIONS);
    }

    /// Prepares [GrowthLoad#IDLE].
    Work idle(int partitions) throws Exception {
        createPartitions(partitions);
        WaitUtils.settle(SETTLE_MS);
        return _ -> WaitUtils.settle(IDLE_MS);
    }

    /// Prepares one of the three failover loads. The pause is the highest latency of a record that
    /// is acknowledged after the failure.
    Work failover(GrowthLoad load, int partitions, PacedProducer bystander) throws Exception {
        var created = createPartitions(partitions);
        int controller = clients.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
        // After the failure, these clients would request the metadata of all topics again and
        // again.
        clients.close();
        int node =
                load == GrowthLoad.CONTROLLER_FAILOVER ? controller : controller % load.nodes() + 1;
        if (load != GrowthLoad.BUSY_FAILOVER) {
            // A node treats a partition as idle only 10 to 15 s after its last write.
            WaitUtils.settle(FAILOVER_MARGIN_MS);
            return results -> results.put(PAUSE, pauseMs(node, bystander));
        }
        return results -> {
            try (var producer = new PacedProducer(system, created, BUSY_RECORDS_PER_SECOND)) {
                producer.start();
                results.put(PAUSE, pauseMs(node, producer));
            }
        };
    }

    private double pauseMs(int node, PacedProducer producer) throws ExecutionException {
        WaitUtils.settle(FAILOVER_MARGIN_MS);
        if (!producer.writesTo(node)) {
            throw new ComparisonException(
                    "node %d of %s leads none of the producer's partitions: repeat the run"
                            .formatted(node, system.name()));
        }
        producer.resetLatencies();
        system.kill(node);
        WaitUtils.settle(FAILOVER_MARGIN_MS);
        return producer.stop().maxMs();
    }

    /// Prepares [GrowthLoad#RESTART].
    Work restart(int partitions) throws Exception {
        var created = createPartitions(partitions);
        var target = created.get(created.size() / 2);
        return _ -> {
            system.kill(1).run();
            clients.send(record(target));
            clients.flush();
        };
    }

    private List<TopicPartition> createPartitions(int count) throws Exception {
        int perTopic = Math.min(count, LARGE_TOPIC_PARTITIONS);
        return createAndWrite(Math.ceilDiv(count, perTopic), perTopic);
    }

    private List<TopicPartition> createAndWrite(int topics, int perTopic) throws Exception {
        var created = new ArrayList<TopicPartition>();
        short replicas = (short) system.nodePids().size();
        for (var names : GrowthClients.names(topics, PARTITIONS_PER_REQUEST / perTopic)) {
            var request =
                    names.stream().map(name -> new NewTopic(name, perTopic, replicas)).toList();
            clients.admin().createTopics(request).all().get();
            // A producer blocks for the metadata of each new topic, so each topic has its own
            // thread.
            try (var threads = Executors.newCachedThreadPool()) {
                var writers = new ArrayList<Future<?>>();
                for (var name : names) {
                    var partitions =
                            IntStream.range(0, perTopic)
                                    .mapToObj(index -> new TopicPartition(name, index))
                                    .toList();
                    created.addAll(partitions);
                    writers.add(
                            threads.submit(
                                    () -> partitions.forEach(each -> clients.send(record(each)))));
                }
                GrowthClients.awaitAll(writers);
            }
            clients.flush();
        }
        return created;
    }

    private static ProducerRecord<byte[], byte[]> record(TopicPartition partition) {
        return new ProducerRecord<>(partition.topic(), partition.partition(), null, new byte[1]);
    }
}
