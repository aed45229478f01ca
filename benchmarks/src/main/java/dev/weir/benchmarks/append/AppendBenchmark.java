// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Benchmarks log appends for each combination of write strategy, batch size and background load,
/// and prints a table of the medians over all rounds.
///
/// Each trial runs in its own process and uses the real log engine with only its disk layer
/// replaced. The JVM is forced to a safepoint periodically (`GuaranteedSafepointInterval=5`), and
/// the time to reach it is read from the JVM's log.
public final class AppendBenchmark {

    private static final Map<String, String> DEFAULTS =
            Map.of(
                    "--strategies", "zeros-channel-2,unsynced-channel-2,allocated-channel-2",
                    "--batch", "16384,262144",
                    "--logs", "8",
                    "--rate", "300",
                    "--load", "none",
                    "--mb", "900",
                    "--warm", "300",
                    "--rounds", "1");

    private static final String USAGE =
            """
            AppendBenchmark --dir D [--OPTION VALUE]...; --strategies, --batch and --load take comma-separated lists
              --dir     the directory for the logs, on the file system to measure
              --strategies
                        write strategies as PREALLOCATION-METHOD-MiB: PREALLOCATION is zeros, unsynced,
                        allocated, hole or none; METHOD is channel or mapped; MiB is the largest
                        preallocation step
              --batch   the batch size in bytes
              --logs    the number of logs, appended to round-robin
              --rate    the total rate in MB/s; 0 for unlimited
              --load    the background load: none, durable (another log, flushed after each append),
                        writeback (of the active segments, 50 times per second) or both
              --mb      the measured volume in MB, at most 6 s at the rate
              --warm    the warm-up volume in MB, at most 2 s at the rate
              --rounds  the number of times to run each strategy
            """;

    private static final List<String> COLUMNS =
            List.of(
                    "CPU s/GB",
                    "writer",
                    "preparing",
                    "flushes",
                    "follower",
                    "kernel",
                    "write amplification",
                    "GB/s",
                    "append us p50",
                    "p99",
                    "p99.9",
                    "max",
                    "% prepared",
                    "% mapped",
                    "to safepoint us p50",
                    "p99",
                    "max");

    private static final Pattern SAFEPOINT = Pattern.compile("Reaching safepoint: (\\d+) ns");

    private final Map<String, String> options;

    private AppendBenchmark(Map<String, String> options) {
        this.options = options;
    }

    /// Runs the benchmark, or prints the usage if `--dir` is missing.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        var options = new HashMap<>(DEFAULTS);
        for (var i = 0; i + 1 < arguments.length; i += 2) {
            options.put(arguments[i], arguments[i + 1]);
        }
        if (!options.containsKey("--dir")) {
            System.out.print(USAGE);
            return;
        }
        new AppendBenchmark(options).run();
    }

    private String option(String name) {
        return options.getOrDefault(name, "");
    }

    private long bytes(String name) {
        return Long.parseLong(option(name)) * 1_000_000;
    }

    private void run() throws IOException, InterruptedException {
        System.out.println("| strategy | batch B | load | " + String.join(" | ", COLUMNS) + " |");
        System.out.println("|---|---:|---|" + "---:|".repeat(COLUMNS.size()));
        for (var batch : option("--batch").split(",", -1)) {
            for (var load : option("--load").split(",", -1)) {
                var rounds = new LinkedHashMap<String, List<double[]>>();
                for (var i = 0; i < Integer.parseInt(option("--rounds")); i++) {
                    for (var strategy : option("--strategies").split(",", -1)) {
                        rounds.computeIfAbsent(strategy, _ -> new ArrayList<>())
                                .add(runTrial(strategy, batch, load));
                    }
                }
                rounds.forEach(
                        (strategy, measurements) ->
                                System.out.printf(
                                        "| %s | %s | %s | %s |%n",
                                        strategy, batch, load, medians(measurements)));
            }
        }
    }

    private static String medians(List<double[]> rounds) {
        return IntStream.range(0, COLUMNS.size())
                .mapToDouble(
                        column ->
                                rounds.stream()
                                        .mapToDouble(round -> round[column])
                                        .sorted()
                                        .skip(rounds.size() / 2)
                                        .findFirst()
                                        .orElseThrow())
                .mapToObj(value -> value < 10 ? "%.2f".formatted(value) : "%.0f".formatted(value))
                .collect(Collectors.joining(" | "));
    }

    private double[] runTrial(String strategy, String batch, String load)
            throws IOException, InterruptedException {
        var directory = Files.createTempDirectory(Path.of(option("--dir")), "append");
        try {
            var safepoints = directory.resolve("safepoints");
            var process =
                    new ProcessBuilder(command(directory, safepoints, strategy, batch, load))
                            .redirectError(ProcessBuilder.Redirect.INHERIT)
                            .start();
            var line = new String(process.getInputStream().readAllBytes()).strip();
            if (process.waitFor() != 0) {
                throw new IOException(
                        "a trial exited with code " + process.exitValue() + ": " + line);
            }
            var measurements = line + timeToSafepoint(safepoints);
            return Arrays.stream(measurements.split(" ", -1))
                    .mapToDouble(Double::parseDouble)
                    .toArray();
        } finally {
            delete(directory);
        }
    }

    private List<String> command(
            Path directory, Path safepoints, String strategy, String batch, String load) {
        var rate = bytes("--rate");
        var paced = rate > 0;
        var command =
                new ArrayList<>(
                        List.of(
                                ProcessHandle.current().info().command().orElse("java"),
                                "-XX:+UseParallelGC",
                                "-Xmx512m",
                                "-XX:+UseCompactObjectHeaders",
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-XX:+UnlockDiagnosticVMOptions",
                                "-XX:+SafepointALot",
                                "-XX:GuaranteedSafepointInterval=5",
                                "-Xlog:safepoint:file=" + safepoints + "::filecount=0",
                                "-cp",
                                System.getProperty("java.class.path"),
                                AppendTrial.class.getName(),
                                directory.toString(),
                                strategy,
                                option("--logs"),
                                batch,
                                Long.toString(rate),
                                Long.toString(
                                        Math.min(
                                                bytes("--warm"),
                                                paced ? 2 * rate : Long.MAX_VALUE)),
                                Long.toString(
                                        Math.min(
                                                bytes("--mb"),
                                                paced ? 6 * rate : Long.MAX_VALUE))));
        command.addAll(load.equals("both") ? List.of("durable", "writeback") : List.of(load));
        return command;
    }

    private static String timeToSafepoint(Path log) throws IOException {
        try (var lines = Files.lines(log)) {
            var all =
                    lines.map(SAFEPOINT::matcher)
                            .filter(Matcher::find)
                            .mapToLong(match -> Long.parseLong(match.group(1)))
                            .sorted()
                            .toArray();
            return " %.1f %.1f %.1f"
                    .formatted(
                            all[all.length / 2] / 1e3,
                            all[(int) (all.length * 0.99)] / 1e3,
                            all[all.length - 1] / 1e3);
        }
    }

    private static void delete(Path directory) throws IOException {
        try (var paths = Files.walk(directory)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
