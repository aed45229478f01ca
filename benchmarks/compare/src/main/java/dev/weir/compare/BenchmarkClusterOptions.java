// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;
import dev.weir.compare.SystemUnderTest.TopicSpec;
import dev.weir.compare.metrics.BenchmarkMetric;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/// The options shared by the scenarios that compare two three-node clusters, with helpers that warm
/// up the clusters and produce to them.
final class BenchmarkClusterOptions {

    static final int NODES = 3;
    static final int MIN_IN_SYNC = 2;
    private static final int WARM_PARTITIONS = 6;
    private static final int WARM_RECORD_SIZE = 1024;

    @Option(
            names = "--record-size",
            paramLabel = "BYTES",
            defaultValue = "1024",
            description = "The size of each record value. Default: ${DEFAULT-VALUE}.")
    int recordSize;

    @Option(
            names = "--durability",
            paramLabel = "replicated|fsync",
            description = {
                "When Weir acknowledges a record: once it is in the page cache of every in-sync"
                        + " replica, as in Kafka (replicated), or on their stable storage (fsync).",
                "Default: fsync for transactions, otherwise replicated."
            })
    private @Nullable String durability;

    private String defaultDurability = "replicated";

    @Option(
            names = "--kafka-fsync",
            description =
                    "Make Kafka flush every batch (flush.messages=1), which it does not do by"
                            + " default.")
    boolean isKafkaFsync;

    @Option(
            names = "--warm-gb",
            paramLabel = "GB",
            defaultValue = "5",
            description =
                    "The unmeasured volume to produce to each cluster first. JIT compilation takes"
                            + " several gigabytes. Default: ${DEFAULT-VALUE}.")
    private double warmGb;

    /// Sets the durability that applies without `--durability`.
    void setDefaultDurability(String value) {
        defaultDurability = value;
    }

    private String durability() {
        return durability == null ? defaultDurability : durability;
    }

    /// Returns the specification of a topic with three replicas.
    TopicSpec topic(SystemUnderTest system, String name, int partitions) {
        var isFsync =
                switch (durability().toLowerCase(Locale.ROOT)) {
                    case "fsync" -> true;
                    case "replicated" -> false;
                    default ->
                            throw new ComparisonException("--durability: use replicated or fsync");
                };
        var isKafka = system instanceof KafkaSystemUnderTest;
        return new TopicSpec(
                name, partitions, NODES, MIN_IN_SYNC, isKafka ? isKafkaFsync : isFsync);
    }

    /// Produces the warm-up volume to each cluster, using a temporary topic.
    void warmUp(BenchmarkSession session, AlternatingRunner runner) {
        var records = Math.round(warmGb * 1e9 / WARM_RECORD_SIZE);
        if (records < 1) {
            return;
        }
        for (var system : runner.systems()) {
            session.progress("warm-up of %s: %.1f GB", system.name(), warmGb);
            var load = new ThroughputWorkload("warm-up", WARM_RECORD_SIZE, records);
            produce(session, system, load, WARM_PARTITIONS, runner);
            session.deleteTopic(system, load.topic());
        }
    }

    /// Creates the workload's topic, produces the records and verifies that all are stored.
    Map<BenchmarkMetric, Double> produce(
            BenchmarkSession session,
            SystemUnderTest system,
            ThroughputWorkload load,
            int partitions,
            AlternatingRunner runner) {
        session.checkDisk(load.gigabytes() * NODES);
        system.createTopic(topic(system, load.topic(), partitions));
        var measurements = runner.measure(system, load, () -> system.produce(load));
        AlternatingRunner.checkStored(system, load);
        return measurements;
    }

    /// Returns these options for the JSON result.
    Map<String, Object> toMap(CommonBenchmarkOptions common) {
        var map = new LinkedHashMap<String, Object>();
        map.put("runs", common.runs);
        map.put("keepTopics", common.keepTopics);
        map.put("recordSize", recordSize);
        map.put("durability", durability());
        map.put("kafkaFsync", isKafkaFsync);
        map.put("warmGb", warmGb);
        return map;
    }
}
