// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.clients.ClientLibrary;
import dev.weir.compare.load.EverydayLoad;
import dev.weir.compare.load.EverydayLoadGenerator;
import dev.weir.compare.load.KafkaClientLibrary;
import dev.weir.compare.metrics.BenchmarkMetric;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/// The `run everyday` benchmark, which compares Weir and Kafka under typical application workloads.
/// Kafka's Java clients, with default settings, produce keyed records while consumer groups read
/// them. The benchmark measures end-to-end latency, disk writes and CPU usage.
@Command(
        name = "everyday",
        mixinStandardHelpOptions = true,
        description = {
            "Produces keyed records with the default settings of Kafka's Java clients, while"
                    + " consumer groups read along. Each system has its default durability: Weir"
                    + " flushes before it acknowledges, and Kafka does not.",
            "Latency lasts from a record's scheduled send time until it is consumed. Writes are"
                    + " those of the whole device, divided by the number of nodes."
                    + " Idle is the CPU time of the machine that neither nodes nor clients use."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run everyday --loads keyed,busy --with-replicated",
            "  sudo benchmarks/compare/run everyday --iops 3000 --chart everyday.svg"
        })
final class EverydayScenario implements Callable<Integer> {
    private static final int NODES = BenchmarkClusterOptions.NODES;

    /// Together, these exercise the code that all loads use.
    private static final List<EverydayLoad> WARM_UP_LOADS =
            List.of(EverydayLoad.BUSY, EverydayLoad.COMMITS, EverydayLoad.KEYED);

    /// A cluster, the durability of its topics, and the clients.
    private record Target(
            String name, SystemUnderTest system, boolean isFsync, ClientLibrary clients) {}

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--loads",
            paramLabel = "LOAD",
            split = ",",
            description = "The loads to run: ${COMPLETION-CANDIDATES}. Default: all.")
    private @Nullable List<EverydayLoad> loads;

    @Option(
            names = "--iops",
            paramLabel = "N",
            description =
                    "Limit each node to N writes and 125 MB per second. Needs root and cgroup"
                            + " version 1.")
    private int iops;

    @Option(
            names = "--unlimited-loads",
            paramLabel = "LOAD",
            split = ",",
            description =
                    "Afterwards, lift the limit of --iops and run these loads on the same"
                            + " clusters.")
    private List<EverydayLoad> unlimitedLoads = new ArrayList<>();

    @Option(
            names = "--with-replicated",
            description = "Also measure Weir with durability=replicated.")
    private boolean withReplicated;

    @Option(
            names = "--with-weir-client",
            description =
                    "Also measure Weir with its own Java client, under the name grpc. Run './mvnw"
                            + " package' first.")
    private boolean withWeirClient;

    @Option(
            names = "--node-warm-up-seconds",
            paramLabel = "S",
            defaultValue = "180",
            description =
                    "The unmeasured load on each cluster before the first run. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long nodeWarmUpSeconds;

    @Option(
            names = "--warm-up-seconds",
            paramLabel = "S",
            defaultValue = "5",
            description = "The unmeasured time of each run. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "12",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    @Option(
            names = "--chart",
            paramLabel = "FILE",
            description = "Write a chart of the latencies to this SVG file.")
    private @Nullable Path chartFile;

    private int topicCount;

    @Override
    public Integer call() throws IOException {
        if (seconds < 1 || warmUpSeconds < 0 || nodeWarmUpSeconds < 0 || iops < 0) {
            throw new ComparisonException(
                    "use --seconds 1 or more, and no negative times or --iops");
        }
        var weirClients = withWeirClient ? WeirClientLoader.load() : null;
        try (var session = new BenchmarkSession(common);
                var limit = new IopsLimit()) {
            var device = BlockDevice.of(session.directory());
            var weir = session.startWeir(NODES);
            var reference = session.startReference(NODES, new KafkaBenchmarkOptions(), weir.tls());
            var targets = new ArrayList<Target>();
            var kafkaClients = new KafkaClientLibrary();
            targets.add(new Target(weir.name(), weir, true, kafkaClients));
            targets.add(
                    new Target(
                            reference.name(),
                            reference,
                            reference instanceof WeirSystemUnderTest,
                            kafkaClients));
            for (var target : targets) {
                if (iops > 0) {
                    limit.apply(target.system().nodePids(), device, iops);
                }
                warmUp(session, device, target);
            }
            if (withReplicated) {
                targets.add(new Target("replicated", weir, false, kafkaClients));
            }
            if (weirClients != null) {
                targets.add(new Target("grpc", weir, true, weirClients));
                warmUp(session, device, targets.getLast());
            }
            var results =
                    measureAll(
                            session,
                            device,
                            targets,
                            loads == null ? List.of(EverydayLoad.values()) : loads);
            limit.lift();
            var unlimitedResults = measureAll(session, device, targets, unlimitedLoads);
            report(session, results, unlimitedResults, List.of(weir, reference));
        }
        return 0;
    }

    private void warmUp(BenchmarkSession session, BlockDevice device, Target target) {
        if (nodeWarmUpSeconds > 0) {
            session.progress("warm-up of %s: %d s", target.name(), nodeWarmUpSeconds);
            var each = Duration.ofSeconds(nodeWarmUpSeconds).dividedBy(WARM_UP_LOADS.size());
            WARM_UP_LOADS.forEach(load -> run(session, device, target, load, Duration.ZERO, each));
        }
    }

    /// Rotates the order of the targets, so that drift in the machine's speed affects all equally.
    private EverydayResults measureAll(
            BenchmarkSession session,
            BlockDevice device,
            List<Target> targets,
            List<EverydayLoad> selected) {
        var results = new EverydayResults(targets.stream().map(Target::name).toList());
        var order = new ArrayList<>(targets);
        for (var load : selected) {
            for (int round = 1; round <= common.runs; round++) {
                for (var target : order) {
                    WaitUtils.settle(common.settleMs);
                    var measured =
                            run(
                                    session,
                                    device,
                                    target,
                                    load,
                                    Duration.ofSeconds(warmUpSeconds),
                                    Duration.ofSeconds(seconds));
                    results.add(load.toString(), target.name(), measured);
                    session.progress(
                            "%s run %d %-10s %s",
                            load, round, target.name(), EverydayResults.format(measured));
                }
                Collections.rotate(order, 1);
            }
        }
        return results;
    }

    private Map<BenchmarkMetric, Double> run(
            BenchmarkSession session,
            BlockDevice device,
            Target target,
            EverydayLoad load,
            Duration warmUp,
            Duration measured) {
        var system = target.system();
        var topic = load + "-" + ++topicCount;
        system.createTopic(
                new SystemUnderTest.TopicSpec(
                        topic, load.partitions(), NODES, NODES - 1, target.isFsync()));
        Map<BenchmarkMetric, Double> result;
        try (var clients =
                new EverydayLoadGenerator(target.clients(), system.bootstrap(), topic, load)) {
            clients.warmUp(warmUp);
            var writesBefore = device.writes();
            double cpuBefore = CpuTime.seconds(system.nodePids());
            var ticksBefore = MachineCpuTicks.read();
            long records = clients.measure(measured);
            double idlePercent = MachineCpuTicks.read().idlePercentSince(ticksBefore);
            double cpuSeconds = CpuTime.seconds(system.nodePids()) - cpuBefore;
            var writes = device.writes();
            clients.awaitReceived();
            double elapsedSeconds = measured.toMillis() / 1e3;
            result =
                    Map.of(
                            EverydayResults.RATE,
                            records / elapsedSeconds,
                            EverydayResults.P50,
                            clients.latencyMs(50),
                            EverydayResults.P99,
                            clients.latencyMs(99),
                            EverydayResults.CORES,
                            cpuSeconds / elapsedSeconds,
                            EverydayResults.IDLE,
                            idlePercent,
                            EverydayResults.WRITES,
                            (writes.requests() - writesBefore.requests()) / elapsedSeconds / NODES,
                            EverydayResults.AMPLIFICATION,
                            (writes.bytes() - writesBefore.bytes())
                                    / (double) NODES
                                    / records
                                    / load.recordBytes());
        }
        session.deleteTopic(system, topic);
        return result;
    }

    private void report(
            BenchmarkSession session,
            EverydayResults results,
            EverydayResults unlimitedResults,
            List<SystemUnderTest> systems)
            throws IOException {
        session.print(results.table());
        if (!unlimitedLoads.isEmpty()) {
            session.print(List.of("", "Without a limit:"));
            session.print(unlimitedResults.table());
        }
        session.print(systems.stream().map(SystemUnderTest::describe).toList());
        var json = new LinkedHashMap<String, Object>();
        json.put("scenario", "everyday");
        json.put(
                "parameters",
                Map.of(
                        "runs",
                        common.runs,
                        "iops",
                        iops,
                        "seconds",
                        seconds,
                        "warmUpSeconds",
                        warmUpSeconds,
                        "nodeWarmUpSeconds",
                        nodeWarmUpSeconds));
        json.put("machine", MachineInfo.describe(session.directory()));
        systems.forEach(system -> json.put(system.name(), system.describe()));
        json.put("loads", results.toMap());
        json.put("unlimitedLoads", unlimitedResults.toMap());
        json.put("verified", true);
        session.printJson(json);
        if (chartFile != null) {
            Files.writeString(chartFile, LatencyChart.svg(results));
        }
    }
}
