// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KeyedFloorNode;
import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// The `run replay` benchmark, which gives Weir, Kafka and minimal servers the same requests.
@Command(
        name = "replay",
        mixinStandardHelpOptions = true,
        description = {
            "Sends the same 600 produce requests a second to Weir, to Kafka and to the floor, while"
                    + " a consumer reads along. Each has three records of 1 kB for 100 partitions.",
            "The floor consists of three minimal servers with the same messages and flushes as"
                + " Weir. Kafka does not flush. Latency lasts from a request's scheduled time to"
                + " its response."
        },
        footer = {"", "Example:", "  benchmarks/compare/run replay --before /tmp/before"})
final class ReplayScenario implements Callable<Integer> {
    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final int PARTITIONS = 100;
    private static final String TOPIC = "replay";
    private static final String FLOOR = "floor";
    private static final int FETCH_REQUEST_BYTES = 100;
    private static final BenchmarkMetric CPU =
            new BenchmarkMetric("nodesCpuMsPerRequest", "CPU ms/request", 2);
    private static final List<BenchmarkMetric> METRICS =
            List.of(CPU, EverydayResults.P50, EverydayResults.P99);

    /// @param consumers count the records, and end once they have all
    private record Target(
            String name, List<Long> pids, RequestReplay replay, List<FutureTask<?>> consumers) {}

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--node-warm-up-seconds",
            paramLabel = "S",
            defaultValue = "120",
            description = "The unmeasured load on each cluster. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "12",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    @Override
    public Integer call() throws Exception {
        if (seconds < 1 || warmUpSeconds < 0) {
            throw new ComparisonException("use --seconds 1 or more, and no negative warm-up");
        }
        try (var session = new BenchmarkSession(common)) {
            var weir = session.startWeir(NODES);
            var reference = session.startReference(NODES, new KafkaBenchmarkOptions(), weir.tls());
            var floor = KeyedFloorCluster.start(session, NODES);
            var targets = List.of(connect(weir), connect(reference), connect(floor));
            for (var target : targets) {
                session.progress("warm-up of %s: %d s", target.name(), warmUpSeconds);
                target.replay().run(Duration.ofSeconds(warmUpSeconds));
            }
            var toReference = new ComparisonResult(weir.name(), reference.name(), METRICS);
            var toFloor = new ComparisonResult(weir.name(), FLOOR, METRICS);
            var order = new ArrayList<>(targets);
            for (int run = 1; run <= common.runs; run++) {
                var measured = new HashMap<String, Map<BenchmarkMetric, Double>>();
                for (var target : order) {
                    session.progress("run %d of %s", run, target.name());
                    measured.put(target.name(), measure(target));
                }
                toReference.addPair(measured.get(weir.name()), measured.get(reference.name()));
                toFloor.addPair(measured.get(weir.name()), measured.get(FLOOR));
                Collections.rotate(order, 1);
            }
            for (var target : targets) {
                for (var consumer : target.consumers()) {
                    consumer.get(1, TimeUnit.MINUTES);
                }
            }
            session.print(toReference.table());
            session.print(toFloor.table());
            session.print(List.of(weir.describe(), reference.describe()));
            var parameters = Map.<String, Object>of("runs", common.runs, "seconds", seconds);
            var json =
                    new AlternatingRunner(session, weir, reference)
                            .toMap("replay", parameters, toReference);
            json.put(FLOOR, toFloor.toMap());
            session.printJson(json);
        }
        return 0;
    }

    private Map<BenchmarkMetric, Double> measure(Target target) throws Exception {
        WaitUtils.settle(common.settleMs);
        double cpuBefore = CpuTime.seconds(target.pids());
        var latencies = target.replay().run(Duration.ofSeconds(seconds));
        return Map.of(
                CPU,
                (CpuTime.seconds(target.pids()) - cpuBefore)
                        * 1e3
                        / (seconds * RequestReplay.REQUESTS_PER_SECOND),
                EverydayResults.P50,
                latencies.getValueAtPercentile(50) / 1e3,
                EverydayResults.P99,
                latencies.getValueAtPercentile(99) / 1e3);
    }

    private long totalRequests() {
        return (warmUpSeconds + common.runs * seconds) * RequestReplay.REQUESTS_PER_SECOND;
    }

    private Target connect(SystemUnderTest system) throws Exception {
        boolean isFsync = system instanceof WeirSystemUnderTest;
        system.createTopic(
                new SystemUnderTest.TopicSpec(TOPIC, PARTITIONS, NODES, NODES - 1, isFsync));
        var consumer =
                new KafkaConsumer<>(
                        Map.of(
                                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
                                system.bootstrap(),
                                ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
                                "earliest"),
                        new ByteBufferDeserializer(),
                        new ByteBufferDeserializer());
        var partitions = consumer.partitionsFor(TOPIC);
        consumer.assign(
                partitions.stream().map(p -> new TopicPartition(TOPIC, p.partition())).toList());
        var byLeader =
                partitions.stream()
                        .collect(
                                Collectors.groupingBy(
                                        PartitionInfo::leader,
                                        () -> new TreeMap<>(Comparator.comparingInt(Node::id)),
                                        Collectors.mapping(
                                                PartitionInfo::partition, Collectors.toList())));
        var leaders = new ArrayList<RequestReplay.Leader>();
        for (var each : byLeader.entrySet()) {
            var connection = new RawKafkaConnection(each.getKey());
            leaders.add(new RequestReplay.Leader(connection, each.getValue()));
        }
        var producer = leaders.getFirst().connection().newProducer();
        var replay = new RequestReplay(TOPIC, producer.producerId(), leaders, true);
        replay.awaitPartitions();
        long records = replay.sentRecords() + totalRequests() * RequestReplay.RECORDS_PER_REQUEST;
        var reader =
                inBackground(
                        () -> {
                            try (consumer) {
                                long count = 0;
                                while (count < records) {
                                    count += consumer.poll(Duration.ofSeconds(1)).count();
                                }
                                return count;
                            }
                        });
        return new Target(system.name(), system.nodePids(), replay, List.of(reader));
    }

    private Target connect(KeyedFloorCluster floor) throws IOException {
        var leaders = new ArrayList<RequestReplay.Leader>();
        var readers = new ArrayList<FutureTask<?>>();
        var fetch = ByteBuffer.allocate(FETCH_REQUEST_BYTES).putShort(0, KeyedFloorNode.FETCH);
        for (var node : floor.nodes()) {
            leaders.add(new RequestReplay.Leader(new RawKafkaConnection(node), List.of(0, 1, 2)));
            var consumer = new RawKafkaConnection(node);
            consumer.disableTimeout();
            readers.add(
                    inBackground(
                            () -> {
                                try (consumer) {
                                    long count = 0;
                                    for (; count < totalRequests() / NODES; count++) {
                                        consumer.writeFrame(fetch.duplicate());
                                        consumer.readFrame();
                                    }
                                    return count;
                                }
                            }));
        }
        return new Target(
                FLOOR, floor.pids(), new RequestReplay(TOPIC, 0, leaders, false), readers);
    }

    private static FutureTask<?> inBackground(Callable<Long> task) {
        var future = new FutureTask<>(task);
        Thread.ofPlatform().daemon().start(future);
        return future;
    }
}
