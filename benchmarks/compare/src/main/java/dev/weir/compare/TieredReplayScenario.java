// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import org.apache.kafka.common.TopicPartition;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/// The `run tiered-replay` benchmark, which measures the speed of reads from a bucket and their
/// effect on a producer.
@Command(
        name = "tiered-replay",
        mixinStandardHelpOptions = true,
        description =
                "Compares one consumer that replays a partition from a bucket with the AWS SDK,"
                    + " which downloads the same objects on as many connections. Then compares a"
                    + " producer's latency with and without a replay at 20 MB/s.")
final class TieredReplayScenario implements Callable<Integer> {
    private static final int PACED_MB_PER_SECOND = 20;
    private static final int LIVE_RECORDS_PER_SECOND = 300;
    private static final BenchmarkMetric SPEED = AlternatingRunner.MEGABYTES_PER_SECOND;
    private static final BenchmarkMetric CONNECTIONS =
            new BenchmarkMetric("connections", "connections", 0);
    private static final BenchmarkMetric P50 = new BenchmarkMetric("p50Ms", "produce p50 ms", 2);
    private static final BenchmarkMetric P99 = new BenchmarkMetric("p99Ms", "produce p99 ms", 2);

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();
    @Mixin private TieredTopic.Options options = new TieredTopic.Options();

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "8",
            description = "The time of each latency run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    @Option(
            names = "--grpc",
            description =
                    "Measure the speed with 'weir bench consume', which starts a new JVM for each"
                            + " run, instead of Kafka's consumer.")
    private boolean usesGrpc;

    @Option(
            names = "--consumer-config",
            paramLabel = "KEY=VALUE",
            description = "Add this setting to Kafka's consumer.")
    private Map<String, String> consumerSettings = new HashMap<>();

    @Override
    public Integer call() throws IOException, ExecutionException {
        if (seconds < 1) {
            throw new ComparisonException("use --seconds of 1 or more");
        }
        try (var session = new BenchmarkSession(common);
                var topic = new TieredTopic(session, options)) {
            replay(topic);
            double localSpeed = replay(topic);
            session.print(List.of("replay from the local log: %.1f MB/s".formatted(localSpeed)));
            topic.moveToBucket(0);
            var speed = compareSpeed(session, topic);
            session.print(speed.table());
            var latency = compareLatency(topic);
            session.print(latency.table());
            topic.printJson(
                    "tiered-replay",
                    Map.of(
                            "client",
                            usesGrpc ? "grpc" : "kafka",
                            "consumerConfig",
                            consumerSettings,
                            "localMegabytesPerSecond",
                            localSpeed,
                            "speed",
                            speed.toMap(),
                            "latency",
                            latency.toMap()));
        }
        return 0;
    }

    /// Reads the whole partition, and returns the MB/s.
    private double replay(TieredTopic topic) {
        if (usesGrpc) {
            return topic.weir().consume(topic.load()).recordsPerSecond()
                    * TieredTopic.RECORD_BYTES
                    / 1e6;
        }
        try (var consumer = new ReplayConsumer(topic, consumerSettings)) {
            return consumer.read(
                    topic.load().records() * TieredTopic.RECORD_BYTES, Double.POSITIVE_INFINITY);
        }
    }

    /// Run 0 is the warm-up.
    private ComparisonResult compareSpeed(BenchmarkSession session, TieredTopic topic) {
        var result = new ComparisonResult("weir", "sdk", List.of(SPEED, CONNECTIONS));
        var bucket = topic.bucket();
        for (int run = 0; run <= common.runs; run++) {
            WaitUtils.settle(common.settleMs);
            bucket.proxy().takeConnectionCount();
            double cpuBefore = CpuTime.seconds(topic.weir().nodePids());
            double replayed = replay(topic);
            double cpuPerGb =
                    (CpuTime.seconds(topic.weir().nodePids()) - cpuBefore) / options.gigabytes;
            double connections = bucket.proxy().takeConnectionCount();
            if (connections == 0) {
                throw new ComparisonException(
                        "the whole partition fits into the node's cache: use a larger --gb");
            }
            double downloaded = bucket.download((int) connections);
            session.progress(
                    "run %d  weir %.1f MB/s with %.2f CPU s/GB in the nodes  sdk %.1f MB/s",
                    run, replayed, cpuPerGb, downloaded);
            if (run > 0) {
                result.addPair(
                        Map.of(SPEED, replayed, CONNECTIONS, connections),
                        Map.of(SPEED, downloaded, CONNECTIONS, connections));
            }
        }
        return result;
    }

    private ComparisonResult compareLatency(TieredTopic topic) throws ExecutionException {
        topic.weir().createTopic(new SystemUnderTest.TopicSpec("live", 3, 3, 2, true));
        var result = new ComparisonResult("replay", "alone", List.of(P50, P99));
        try (var consumer = new ReplayConsumer(topic, consumerSettings)) {
            Runnable idle = () -> WaitUtils.settle(seconds * 1000);
            Runnable replay = () -> replayPaced(consumer);
            produceDuring(topic, replay);
            produceDuring(topic, idle);
            for (int run = 0; run < common.runs; run++) {
                boolean isReplayFirst = run % 2 == 0;
                var first = produceDuring(topic, isReplayFirst ? replay : idle);
                var second = produceDuring(topic, isReplayFirst ? idle : replay);
                result.addPair(isReplayFirst ? first : second, isReplayFirst ? second : first);
            }
        }
        return result;
    }

    private void replayPaced(ReplayConsumer consumer) {
        double speed =
                consumer.read(seconds * PACED_MB_PER_SECOND * 1_000_000, PACED_MB_PER_SECOND);
        if (speed < 0.9 * PACED_MB_PER_SECOND) {
            throw new ComparisonException(
                    "the replay reached only %.1f MB/s, so the latencies are invalid"
                            .formatted(speed));
        }
    }

    private static Map<BenchmarkMetric, Double> produceDuring(TieredTopic topic, Runnable activity)
            throws ExecutionException {
        var partitions =
                IntStream.range(0, 3).mapToObj(index -> new TopicPartition("live", index)).toList();
        try (var producer = new PacedProducer(topic.weir(), partitions, LIVE_RECORDS_PER_SECOND)) {
            producer.start();
            activity.run();
            var latencies = producer.stop();
            return Map.of(P50, latencies.percentileMs(0.5), P99, latencies.percentileMs(0.99));
        }
    }
}
