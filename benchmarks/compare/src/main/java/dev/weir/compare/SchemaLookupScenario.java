// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.AvroOrderClients;
import dev.weir.compare.metrics.MeasurementSeries;

import org.HdrHistogram.Histogram;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// The `run schema-lookup` benchmark, which compares lookups of schemas by id in one Weir node and
/// in Apicurio Registry. Apicurio stores its schemas in a topic of that node.
@Command(
        name = "schema-lookup",
        mixinStandardHelpOptions = true,
        description =
                "Alternately sends GET /schemas/ids/ID to Weir and to Apicurio Registry, on one and"
                        + " on four connections. Each connection has one request in flight.")
final class SchemaLookupScenario implements Callable<Integer> {
    private static final int SCHEMAS = 20;
    private static final List<Integer> CONNECTIONS = List.of(1, 4);

    private record Target(
            String name, RegistryRestClient client, List<Long> pids, List<Integer> ids) {

        static Target withSchemas(String name, RegistryRestClient client, List<Long> pids) {
            var ids = new ArrayList<Integer>();
            for (int i = 0; i < SCHEMAS; i++) {
                ids.add(
                        client.register(
                                "orders" + i,
                                AvroOrderClients.SCHEMA.replace("Order", typeName(i))));
            }
            return new Target(name, client, pids, ids);
        }
    }

    /// The measurements of one run.
    ///
    /// @param cpuMicros the server's CPU time per lookup
    record Sample(double lookupsPerSecond, double p50Micros, double p99Micros, double cpuMicros) {}

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--apicurio",
            paramLabel = "JAR",
            required = true,
            description = "The file quarkus-run.jar of an unpacked Apicurio Registry 3.")
    private String apicurioJar = "";

    @Option(
            names = "--warm-up-seconds",
            paramLabel = "S",
            defaultValue = "60",
            description = "The unmeasured load on each registry. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "3",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    @Override
    public Integer call() throws IOException {
        if (seconds < 1 || warmUpSeconds < 1 || !Files.isRegularFile(Path.of(apicurioJar))) {
            throw new ComparisonException(
                    "use times of 1 s or more, and an existing file for --apicurio");
        }
        try (var session = new BenchmarkSession(common)) {
            var weir = session.startWeir(1);
            var targets =
                    List.of(
                            Target.withSchemas(
                                    weir.name(), RegistryRestClient.of(weir), weir.nodePids()),
                            startApicurio(session, weir.bootstrap()));
            for (var target : targets) {
                session.progress(
                        "warm-up of %s: %s", target.name, measure(target, 1, warmUpSeconds));
            }
            var json = new LinkedHashMap<String, Object>();
            json.put("scenario", "schema-lookup");
            json.put(
                    "parameters",
                    Map.of(
                            "runs",
                            common.runs,
                            "seconds",
                            seconds,
                            "warmUpSeconds",
                            warmUpSeconds));
            json.put("machine", MachineInfo.describe(session.directory()));
            json.put(weir.name(), weir.describe());
            session.print(
                    List.of("registry  connections  lookups/s   p50 us   p99 us  CPU us/lookup"));
            for (int connections : CONNECTIONS) {
                json.put("connections" + connections, alternate(session, targets, connections));
            }
            json.put("verified", true);
            session.printJson(json);
        }
        return 0;
    }

    private Target startApicurio(BenchmarkSession session, String bootstrap) throws IOException {
        session.progress("starting Apicurio");
        int port;
        try (var socket = new ServerSocket(0)) {
            port = socket.getLocalPort();
        }
        var command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx1g",
                        "-Dquarkus.http.host=127.0.0.1",
                        "-Dquarkus.http.port=" + port,
                        "-Dquarkus.management.host=127.0.0.1",
                        "-Dquarkus.management.port=0",
                        "-Dapicurio.storage.kind=kafkasql",
                        "-Dapicurio.kafkasql.bootstrap.servers=" + bootstrap,
                        "-jar",
                        apicurioJar);
        var process =
                session.processes().start(command, session.directory().resolve("apicurio.log"));
        var client = new RegistryRestClient("http://127.0.0.1:" + port + "/apis/ccompat/v7");
        WaitUtils.until("Apicurio is ready", () -> !process.isAlive() || client.isReady());
        return Target.withSchemas("apicurio", client, List.of(process.pid()));
    }

    /// Prints the medians, and returns the runs of each target.
    private Map<String, List<Sample>> alternate(
            BenchmarkSession session, List<Target> targets, int connections) {
        var samples = new LinkedHashMap<String, List<Sample>>();
        for (int run = 0; run < common.runs; run++) {
            for (var target : run % 2 == 0 ? targets : targets.reversed()) {
                WaitUtils.settle(common.settleMs);
                samples.computeIfAbsent(target.name, _ -> new ArrayList<>())
                        .add(measure(target, connections, seconds));
            }
        }
        samples.forEach((name, runs) -> session.print(List.of(row(name, connections, runs))));
        return samples;
    }

    private static String row(String name, int connections, List<Sample> runs) {
        return "%-9s %11d %10.0f %8.0f %8.0f %14.0f"
                .formatted(
                        name,
                        connections,
                        median(runs, Sample::lookupsPerSecond),
                        median(runs, Sample::p50Micros),
                        median(runs, Sample::p99Micros),
                        median(runs, Sample::cpuMicros));
    }

    private static double median(List<Sample> runs, Function<Sample, Double> value) {
        return new MeasurementSeries(runs.stream().map(value).toList()).median();
    }

    private static Sample measure(Target target, int connections, long durationSeconds) {
        double cpuBefore = CpuTime.seconds(target.pids);
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(durationSeconds);
        var results = new ArrayList<CompletableFuture<Histogram>>();
        for (int i = 0; i < connections; i++) {
            results.add(
                    CompletableFuture.supplyAsync(
                            () -> lookUpUntil(target, endNs), Thread.ofPlatform().daemon()::start));
        }
        var micros = new Histogram(3);
        results.forEach(result -> micros.add(result.join()));
        double lookups = micros.getTotalCount();
        return new Sample(
                lookups / durationSeconds,
                micros.getValueAtPercentile(50),
                micros.getValueAtPercentile(99),
                (CpuTime.seconds(target.pids) - cpuBefore) * 1e6 / lookups);
    }

    /// Returns the latencies in microseconds.
    private static Histogram lookUpUntil(Target target, long endNs) {
        var micros = new Histogram(3);
        for (int i = 0; System.nanoTime() - endNs < 0; i = (i + 1) % SCHEMAS) {
            long startNs = System.nanoTime();
            var response = target.client.lookUp(target.ids.get(i));
            micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNs));
            if (!response.contains(typeName(i))) {
                throw new ComparisonException(
                        target.name + " returned the wrong schema: " + response);
            }
        }
        return micros;
    }

    private static String typeName(int index) {
        return "Shop" + index + "Order";
    }
}
