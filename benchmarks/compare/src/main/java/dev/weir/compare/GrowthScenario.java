// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;

/// The `run growth` benchmark, which measures how a cluster's costs grow as it holds more state,
/// such as more partitions.
@Command(
        name = "growth",
        mixinStandardHelpOptions = true,
        description = {
            "Grows one kind of state, while an unrelated producer (the bystander) writes 50 records"
                    + " per second. Reports the time, the nodes' CPU usage and the bystander's"
                    + " latency.",
            "Each run starts a new cluster, so the JVMs are cold. Both systems have the same heap"
                    + " and their default durability."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run growth --loads keys --sizes 3000000 --runs 3",
            "  benchmarks/compare/run growth --loads topics,idle --heap 2g"
        })
final class GrowthScenario implements Callable<Integer> {

    private static final String DEFAULT_HEAP = "512m";

    private static final BenchmarkMetric TIME = new BenchmarkMetric("seconds", "time s", 1);
    private static final BenchmarkMetric CPU =
            new BenchmarkMetric("nodesCpuSeconds", "CPU s nodes", 2);
    private static final BenchmarkMetric P99 =
            new BenchmarkMetric("bystanderP99Ms", "bystander p99 ms", 0);
    private static final BenchmarkMetric MAX =
            new BenchmarkMetric("bystanderMaxMs", "bystander max ms", 0);

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--loads",
            paramLabel = "LOAD",
            split = ",",
            description = "The loads to run: ${COMPLETION-CANDIDATES}. Default: all.")
    private @Nullable List<GrowthLoad> loads;

    @Option(
            names = "--sizes",
            paramLabel = "N",
            split = ",",
            description =
                    "The sizes of each load: partitions for idle, restart and the failovers, keys"
                            + " for updates, megabytes for replay, and otherwise a count. Default:"
                            + " three for each load.")
    private @Nullable List<Integer> sizes;

    @Option(
            names = "--weir-only",
            description = "Run only Weir, and report each run without a comparison.")
    private boolean isWeirOnly;

    private final Map<String, String> descriptions = new LinkedHashMap<>();

    @Override
    public Integer call() throws Exception {
        if (sizes != null && Collections.min(sizes) < 1) {
            throw new ComparisonException("--sizes " + sizes + ": use 1 or more");
        }
        common.heap = Objects.requireNonNullElse(common.heap, DEFAULT_HEAP);
        try (var session = new BenchmarkSession(common)) {
            var results = new LinkedHashMap<String, Object>();
            for (var load : loads == null ? List.of(GrowthLoad.values()) : loads) {
                for (int size : sizes == null ? load.sizes() : sizes) {
                    var title = load + " " + size;
                    if (isWeirOnly) {
                        results.put(title, runWeirOnly(session, load, size));
                        continue;
                    }
                    var result = compare(session, load, size);
                    session.print(List.of("", title));
                    session.print(result.table());
                    results.put(title, result.toMap());
                }
            }
            session.print(List.copyOf(descriptions.values()));
            var json = new LinkedHashMap<String, Object>();
            json.put("scenario", "growth");
            json.put("parameters", Map.of("runs", common.runs, "heap", common.heap));
            json.put("machine", MachineInfo.describe(session.directory()));
            json.putAll(descriptions);
            json.put("loads", results);
            json.put("verified", true);
            session.printJson(json);
        }
        return 0;
    }

    private Map<String, List<Double>> runWeirOnly(
            BenchmarkSession session, GrowthLoad load, int size) throws Exception {
        var runs = new LinkedHashMap<String, List<Double>>();
        for (int round = 1; round <= common.runs; round++) {
            var measured = run(session, session.startWeir(load.nodes()), load, size);
            measured.forEach(
                    (metric, value) ->
                            runs.computeIfAbsent(metric.name(), _ -> new ArrayList<>()).add(value));
        }
        return runs;
    }

    private ComparisonResult compare(BenchmarkSession session, GrowthLoad load, int size)
            throws Exception {
        Callable<Map<BenchmarkMetric, Double>> weir =
                () -> run(session, session.startWeir(load.nodes()), load, size);
        Callable<Map<BenchmarkMetric, Double>> reference =
                () ->
                        run(
                                session,
                                session.startReference(
                                        load.nodes(),
                                        new KafkaBenchmarkOptions(),
                                        Optional.empty()),
                                load,
                                size);
        var first = weir.call();
        var result =
                new ComparisonResult(
                        WeirSystemUnderTest.NAME,
                        common.baselineBinary == null ? "kafka" : "before",
                        List.copyOf(first.keySet()));
        result.addPair(first, reference.call());
        for (int round = 2; round <= common.runs; round++) {
            if (round % 2 == 1) {
                result.addPair(weir.call(), reference.call());
            } else {
                var ofReference = reference.call();
                result.addPair(weir.call(), ofReference);
            }
        }
        return result;
    }

    private Map<BenchmarkMetric, Double> run(
            BenchmarkSession session, SystemUnderTest system, GrowthLoad load, int size)
            throws Exception {
        descriptions.put(system.name(), system.describe());
        var measured = new LinkedHashMap<BenchmarkMetric, Double>();
        try (var generator = new GrowthLoadGenerator(session, system, load);
                var bystander = PacedProducer.bystander(system)) {
            var work = generator.prepare(size, bystander);
            WaitUtils.settle(common.settleMs);
            double cpuBefore = CpuTime.seconds(system.nodePids());
            long startNs = System.nanoTime();
            if (load.hasBystander()) {
                bystander.resetLatencies();
                bystander.start();
            }
            work.run(measured);
            measured.put(TIME, (System.nanoTime() - startNs) / 1e9);
            if (!load.killsNode()) {
                measured.put(CPU, CpuTime.seconds(system.nodePids()) - cpuBefore);
            }
            if (load.hasBystander()) {
                var latencies = bystander.stop();
                measured.put(P99, latencies.percentileMs(0.99));
                measured.put(MAX, latencies.maxMs());
            }
        } catch (ExecutionException e) {
            throw new ComparisonException(
                    "%s %d failed on %s (%s): use smaller --sizes or a larger --heap"
                            .formatted(load, size, system.name(), e.getCause()),
                    e);
        }
        session.progress(
                "%s %d %-6s %s",
                load,
                size,
                system.name(),
                measured.keySet().stream()
                        .map(each -> each.label() + " " + each.format(measured.get(each)))
                        .toList());
        session.discard(system);
        return measured;
    }
}
