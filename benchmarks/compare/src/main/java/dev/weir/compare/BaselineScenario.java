// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;
import dev.weir.compare.SystemUnderTest.TopicSpec;
import dev.weir.compare.load.BaselineClient;
import dev.weir.compare.load.BaselineServer;
import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/// The `run floor` benchmark, which compares the CPU usage of one Weir node and client with a
/// baseline (the "floor"): a minimal server and client that only transfer the same bytes.
@Command(
        name = "floor",
        mixinStandardHelpOptions = true,
        description = {
            "Compares the CPU usage of one Weir node and its client with the floor, a minimal"
                    + " server and client that only transfer the same bytes:",
            "produce: the floor writes batches with NIO, reads them directly into a mapped file and"
                + " replies with 16 bytes, with 8 in flight; Weir uses one partition, one replica"
                + " and durability=replicated;",
            "produce into new pages: the same, but into a file that grows like a log;",
            "fetch: the floor uses sendfile and discards the data; Weir's consumer verifies batches"
                    + " and discards them.",
            "Warm-ups run in the measured processes and are excluded from the results."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run floor",
            "  benchmarks/compare/run floor --record-size 261000      one record a batch"
        })
final class BaselineScenario implements Callable<Integer> {

    private static final BenchmarkMetric MEGABYTES_PER_SECOND =
            new BenchmarkMetric("megabytesPerSecond", "MB/s", 0);
    private static final BenchmarkMetric NODE_CPU =
            new BenchmarkMetric("nodeCpuSecondsPerGb", "CPU s/GB node", 3);
    private static final BenchmarkMetric CLIENT_CPU =
            new BenchmarkMetric("clientCpuSecondsPerGb", "CPU s/GB client", 3);
    private static final BenchmarkMetric TOTAL_CPU =
            new BenchmarkMetric("totalCpuSecondsPerGb", "CPU s/GB total", 3);
    private static final List<BenchmarkMetric> METRICS =
            List.of(MEGABYTES_PER_SECOND, NODE_CPU, CLIENT_CPU, TOTAL_CPU);

    private static final int BATCH_BYTES = 256 * 1024;
    private static final int OUTSTANDING = 8;
    private static final String TOPIC_PREFIX = "floor-";

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--record-size",
            paramLabel = "BYTES",
            defaultValue = "1024",
            description = "The size of each record value, for Weir. Default: ${DEFAULT-VALUE}.")
    private int recordSize;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "1",
            description = "The number of partitions, for Weir. Default: ${DEFAULT-VALUE}.")
    private int partitions;

    @Option(
            names = "--gb",
            paramLabel = "GB",
            defaultValue = "3",
            description = "The measured volume of each Weir run. Default: ${DEFAULT-VALUE}.")
    private double gb;

    @Option(
            names = "--warm-gb",
            paramLabel = "GB",
            defaultValue = "3",
            description = "The warm-up volume of each Weir run. Default: ${DEFAULT-VALUE}.")
    private double warmGb;

    @Option(
            names = "--node-warm-gb",
            paramLabel = "GB",
            defaultValue = "30",
            description =
                    "The volume written to temporary topics before the first run, to complete JIT"
                            + " compilation in the node that all runs share. Default:"
                            + " ${DEFAULT-VALUE}.")
    private double nodeWarmGb;

    @Option(
            names = "--floor-gb",
            paramLabel = "GB",
            defaultValue = "20",
            description =
                    "The measured volume of each floor run, preceded by half as much as warm-up."
                            + " Runs into new pages use Weir's volume instead. Default:"
                            + " ${DEFAULT-VALUE}.")
    private double baselineGb;

    @Option(
            names = "--without-new-pages",
            description =
                    "Skip the floor run into new pages. It fills and frees as much memory as Weir"
                            + " does, which slows the following run on a virtual machine.")
    private boolean skipNewPages;

    @Option(
            names = "--floor-dir",
            paramLabel = "DIR",
            defaultValue = "/dev/shm",
            description =
                    "The directory for the floor's 256 MiB file. It should be in memory, so that"
                            + " write-back is not measured. Default: ${DEFAULT-VALUE}.")
    private Path baselineDirectory = Path.of("/dev/shm");

    @Override
    public Integer call() {
        if (recordSize < 1 || gb <= 0 || warmGb < 0 || nodeWarmGb < 0 || baselineGb <= 0) {
            throw new ComparisonException(
                    "--record-size, --gb and --floor-gb must be greater than 0");
        }
        try (var session = new BenchmarkSession(common)) {
            var weir = session.startWeir(1);
            var results = new Results();
            warmNode(session, weir);
            for (var run = 1; run <= common.runs; run++) {
                runOnce(session, weir, run, results);
            }
            session.print(List.of("produce"));
            session.print(results.produce.table());
            if (!skipNewPages) {
                session.print(List.of("", "produce, the floor into new pages"));
                session.print(results.produceNewPages.table());
            }
            session.print(List.of("", "fetch"));
            session.print(results.fetch.table());
            session.print(List.of(weir.describe()));
            session.printJson(toMap(session, weir, results));
        }
        return 0;
    }

    private void warmNode(BenchmarkSession session, WeirSystemUnderTest weir) {
        var records = Math.round(gb * 1e9 / recordSize);
        var warmUp = Math.round(warmGb * 1e9 / recordSize);
        for (var load = 0; load * (gb + warmGb) < nodeWarmGb; load++) {
            session.progress("warming the node: %.0f of %.0f GB", load * (gb + warmGb), nodeWarmGb);
            session.checkDisk(gb + warmGb);
            var topic = TOPIC_PREFIX + "warm-" + load;
            weir.createTopic(new TopicSpec(topic, partitions, 1, 1, false));
            measureWeir(
                    session,
                    weir,
                    "produce",
                    new ThroughputWorkload(topic, recordSize, records),
                    warmUp);
            session.deleteTopic(weir, topic);
        }
    }

    /// Weir's results paired with those of each baseline.
    private static final class Results {
        private final ComparisonResult produce = new ComparisonResult("weir", "floor", METRICS);
        private final ComparisonResult produceNewPages =
                new ComparisonResult("weir", "floor", METRICS);
        private final ComparisonResult fetch = new ComparisonResult("weir", "floor", METRICS);
    }

    private void runOnce(
            BenchmarkSession session, WeirSystemUnderTest weir, int run, Results results) {
        var records = Math.round(gb * 1e9 / recordSize);
        var warmUp = Math.round(warmGb * 1e9 / recordSize);
        session.checkDisk(2 * (gb + warmGb));
        var topic = TOPIC_PREFIX + run;
        weir.createTopic(new TopicSpec(topic, partitions, 1, 1, false));
        var load = new ThroughputWorkload(topic, recordSize, records);
        var trials = new ArrayList<Trial>();
        trials.add(
                new Trial(
                        "produce weir", () -> measureWeir(session, weir, "produce", load, warmUp)));
        trials.add(
                new Trial(
                        "produce floor",
                        () -> measureBaseline(session, BaselineServer.PRODUCE, run)));
        if (!skipNewPages) {
            trials.add(
                    new Trial(
                            "produce floor (new pages)",
                            () -> measureBaseline(session, BaselineServer.PRODUCE_NEW_PAGES, run)));
        }
        var produced = runAlternating(session, run, trials.toArray(Trial[]::new));
        results.produce.addPair(produced.get(0), produced.get(1));
        if (!skipNewPages) {
            results.produceNewPages.addPair(produced.get(0), produced.get(2));
        }
        AlternatingRunner.checkStored(
                weir, new ThroughputWorkload(topic, recordSize, records + warmUp));
        var fetched =
                runAlternating(
                        session,
                        run,
                        new Trial(
                                "fetch   weir",
                                () -> measureWeir(session, weir, "consume", load, warmUp)),
                        new Trial(
                                "fetch   floor",
                                () -> measureBaseline(session, BaselineServer.FETCH, run)));
        results.fetch.addPair(fetched.get(0), fetched.get(1));
        session.deleteTopic(weir, topic);
    }

    private record Trial(String name, Supplier<Map<BenchmarkMetric, Double>> measure) {}

    /// Runs the trials, reversing their order in every other run so that drift in the machine's
    /// performance affects all equally.
    ///
    /// @return the measurements in the order of the arguments
    private static List<Map<BenchmarkMetric, Double>> runAlternating(
            BenchmarkSession session, int run, Trial... trials) {
        var isForward = run % 2 == 1;
        var order = isForward ? List.of(trials) : List.of(trials).reversed();
        var measurements =
                order.stream()
                        .map(
                                trial ->
                                        logProgress(
                                                session, run, trial.name(), trial.measure().get()))
                        .toList();
        return isForward ? measurements : measurements.reversed();
    }

    private Map<BenchmarkMetric, Double> measureWeir(
            BenchmarkSession session,
            WeirSystemUnderTest weir,
            String operation,
            ThroughputWorkload load,
            long warmUp) {
        WaitUtils.settle(common.settleMs);
        var pids = String.join(",", weir.nodePids().stream().map(String::valueOf).toList());
        var options =
                operation.equals("produce")
                        ? new String[] {
                            "--pids",
                            pids,
                            "--warm-up-records",
                            String.valueOf(warmUp),
                            "--acks",
                            "all",
                            "--linger-ms",
                            "5",
                            "--batch-bytes",
                            String.valueOf(BATCH_BYTES)
                        }
                        : new String[] {
                            "--pids", pids, "--warm-up-records", String.valueOf(warmUp), "--discard"
                        };
        var json = WeirSystemUnderTest.parse(weir.bench(operation, load, options).lastLine());
        checkCount(operation, json, load, warmUp);
        var client = json.get(CLIENT_CPU.name()).asDouble();
        var total = json.get(TOTAL_CPU.name()).asDouble();
        return toMeasurements(
                json.get(MEGABYTES_PER_SECOND.name()).asDouble(), total - client, client);
    }

    /// Checks the number of measured records. A consumer's warm-up ends at a batch boundary, so it
    /// may have read some of the records that were meant to be measured.
    private static void checkCount(
            String operation, JsonNode json, ThroughputWorkload load, long warmUp) {
        var records = json.get("records").asLong();
        var isExpected =
                operation.equals("produce") || warmUp == 0
                        ? records == load.records()
                        : records > 0 && records <= load.records();
        if (!isExpected) {
            throw new ComparisonException(
                    "weir %s: %d of %d records were counted, so the results are invalid"
                            .formatted(operation, records, load.records()));
        }
    }

    /// Starts a baseline server and measures one operation.
    ///
    /// @param operation one of the operation constants of [BaselineServer]
    private Map<BenchmarkMetric, Double> measureBaseline(
            BenchmarkSession session, int operation, int run) {
        WaitUtils.settle(common.settleMs);
        var newFile = session.directory().resolve("floor-%d.log".formatted(run));
        Path ring = null;
        Process node = null;
        try {
            ring = Files.createTempFile(baselineDirectory, "weir-floor-", ".ring");
            var command =
                    KafkaBenchmarkCluster.javaCommand("log4j2.xml", List.of("-XX:+UseSerialGC"));
            command.addAll(
                    List.of(BaselineServer.class.getName(), ring.toString(), newFile.toString()));
            node =
                    session.processes()
                            .startPiped(
                                    command,
                                    Map.of(),
                                    session.directory().resolve("floor-node.err"));
            var port = node.inputReader().readLine();
            if (port == null) {
                throw new ComparisonException(
                        "the baseline server did not start: see floor-node.err");
            }
            return runBaselineClient(session, operation, port, node.pid());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            if (node != null) {
                session.processes().stop(List.of(node));
            }
            delete(ring);
            if (!common.keepTopics) {
                delete(newFile);
            }
        }
    }

    private Map<BenchmarkMetric, Double> runBaselineClient(
            BenchmarkSession session, int operation, String port, long nodePid) {
        var usesNewPages = operation == BaselineServer.PRODUCE_NEW_PAGES;
        var batches = toBatches(usesNewPages ? gb : baselineGb);
        var warmUpBatches = toBatches(usesNewPages ? warmGb : baselineGb / 2);
        var command = KafkaBenchmarkCluster.javaCommand("log4j2.xml", List.of("-XX:+UseSerialGC"));
        command.addAll(
                List.of(
                        BaselineClient.class.getName(),
                        String.valueOf(operation),
                        port,
                        String.valueOf(nodePid),
                        String.valueOf(BATCH_BYTES),
                        String.valueOf(OUTSTANDING),
                        String.valueOf(warmUpBatches),
                        String.valueOf(batches)));
        var json =
                WeirSystemUnderTest.parse(
                        session.processes().run("floor-client", command, Map.of()).lastLine());
        return toMeasurements(
                json.get(MEGABYTES_PER_SECOND.name()).asDouble(),
                json.get(NODE_CPU.name()).asDouble(),
                json.get(CLIENT_CPU.name()).asDouble());
    }

    private static long toBatches(double gigabytes) {
        return Math.round(gigabytes * 1e9 / BATCH_BYTES);
    }

    private static Map<BenchmarkMetric, Double> toMeasurements(
            double megabytes, double node, double client) {
        return Map.of(
                MEGABYTES_PER_SECOND,
                megabytes,
                NODE_CPU,
                node,
                CLIENT_CPU,
                client,
                TOTAL_CPU,
                node + client);
    }

    private static Map<BenchmarkMetric, Double> logProgress(
            BenchmarkSession session,
            int run,
            String trialName,
            Map<BenchmarkMetric, Double> measurements) {
        session.progress(
                "run %d %s  %s MB/s  CPU s/GB node %s client %s total %s",
                run,
                trialName,
                MEGABYTES_PER_SECOND.format(measurements.get(MEGABYTES_PER_SECOND)),
                NODE_CPU.format(measurements.get(NODE_CPU)),
                CLIENT_CPU.format(measurements.get(CLIENT_CPU)),
                TOTAL_CPU.format(measurements.get(TOTAL_CPU)));
        return measurements;
    }

    private Map<String, Object> toMap(
            BenchmarkSession session, WeirSystemUnderTest weir, Results results) {
        var parameters = new LinkedHashMap<String, Object>();
        parameters.put("runs", common.runs);
        parameters.put("keepTopics", common.keepTopics);
        parameters.put("recordSize", recordSize);
        parameters.put("partitions", partitions);
        parameters.put("gb", gb);
        parameters.put("warmGb", warmGb);
        parameters.put("nodeWarmGb", nodeWarmGb);
        parameters.put("floorGb", baselineGb);
        var map = new LinkedHashMap<String, Object>();
        map.put("scenario", "floor");
        map.put("parameters", parameters);
        map.put("machine", MachineInfo.describe(session.directory()));
        map.put("weir", weir.describe());
        map.put("produce", results.produce.toMap());
        if (!skipNewPages) {
            map.put("produceNewPages", results.produceNewPages.toMap());
        }
        map.put("fetch", results.fetch.toMap());
        map.put("verified", true);
        return map;
    }

    private static void delete(@Nullable Path file) {
        try {
            if (file != null) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            // The file is removed with the directory or on reboot, and no result depends on it.
        }
    }
}
