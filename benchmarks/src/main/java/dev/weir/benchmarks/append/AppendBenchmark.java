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

/// Runs cells one after another, each in a process of its own, and prints a line for each: the
/// median of its rounds in each column.
///
/// A cell appends through the real log engine, which has nothing but its disk exchanged. Every 10
/// ms the JVM is brought to a safepoint; how long its threads took to get there is read from its
/// log.
public final class AppendBenchmark {

    private static final Map<String, String> DEFAULTS =
            Map.of(
                    "--ways", "zeros-channel-2,unsynced-channel-2,allocated-channel-2",
                    "--batch", "16384,262144",
                    "--logs", "8",
                    "--rate", "300",
                    "--load", "none",
                    "--mb", "900",
                    "--warm", "300",
                    "--rounds", "1");

    private static final String USAGE =
            """
            AppendBenchmark --dir D [--OPTION VALUE]..., commas between several of --ways, --batch, --load
              --dir     where the logs are made: in the file system that is measured
              --ways    space-writing-MiB: space is zeros, unsynced, allocated, hole or none;
                        writing is channel or mapped; MiB is the largest step of space
              --batch   bytes of a batch
              --logs    how many logs are appended to in turn
              --rate    MB/s into all of them; 0 for as fast as it goes
              --load    none, durable (another log, each append flushed), writeback (of the heads,
                        50 times a second), both
              --mb      MB that count, at most 6 s of the rate
              --warm    MB before them, at most 2 s of the rate
              --rounds  of all ways
            """;

    private static final List<String> COLUMNS =
            List.of(
                    "CPU s/GB",
                    "writer",
                    "preparing",
                    "flushes",
                    "follower",
                    "kernel",
                    "times to disk",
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

    /// Without arguments it says which there are.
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
        System.out.println("| way | batch B | load | " + String.join(" | ", COLUMNS) + " |");
        System.out.println("|---|---:|---|" + "---:|".repeat(COLUMNS.size()));
        for (var batch : option("--batch").split(",", -1)) {
            for (var load : option("--load").split(",", -1)) {
                var rounds = new LinkedHashMap<String, List<double[]>>();
                for (var i = 0; i < Integer.parseInt(option("--rounds")); i++) {
                    for (var strategy : option("--ways").split(",", -1)) {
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
                throw new IOException("a cell ended with " + process.exitValue() + ": " + line);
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
