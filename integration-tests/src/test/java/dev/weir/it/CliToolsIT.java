// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests the `weir bench` and `weir log` commands by running the binary against real nodes and
/// their files.
@Order(1)
@Tag("tools")
class CliToolsIT {

    @TempDir Path directory;

    @Test
    void benchmarksPrintStableJsonFields() {
        try (var node = DevNodeProcess.start(directory)) {
            node.run("topic", "create", "bench", "--partitions", "6").assertSucceeded();
            var pid = String.valueOf(node.nodePid());

            for (var bench :
                    new String[][] {
                        {"produce", "--records", "20000", "--record-size", "100", "--pids", pid},
                        {"consume", "--records", "20000", "--pids", pid},
                        {"latency", "--records", "500", "--rate", "500", "--record-size", "100"}
                    }) {
                var arguments = new String[bench.length + 3];
                arguments[0] = "bench";
                System.arraycopy(bench, 0, arguments, 1, bench.length);
                arguments[bench.length + 1] = "--topic";
                arguments[bench.length + 2] = "bench";
                var json = node.run(arguments).assertSucceeded().lastLineAsJson();

                assertThat(json.get("records").getAsString()).isEqualTo(bench[2]);
                assertThat(json.get("recordsPerSecond").getAsDouble()).isPositive();
                assertThat(json.get("megabytesPerSecond").getAsDouble()).isPositive();
                assertThat(json.get("clientCpuSecondsPerGb").getAsDouble()).isPositive();
                var latency = json.getAsJsonObject("latencyMs");
                assertThat(latency.keySet()).containsExactly("p50", "p99", "p999", "max");
                assertThat(latency.get("max").getAsDouble())
                        .isGreaterThanOrEqualTo(latency.get("p50").getAsDouble());
                assertThat(json.get("totalCpuSecondsPerGb").isJsonNull())
                        .isEqualTo(bench[0].equals("latency"));
            }
        }
    }

    @Test
    void benchmarksExcludeWarmUpRecords() {
        try (var node = DevNodeProcess.start(directory)) {
            node.run("topic", "create", "t", "--partitions", "2").assertSucceeded();

            var produced =
                    node.run(bench("produce", "--warm-up-records", "3000", "--records", "2000"))
                            .assertSucceeded()
                            .lastLineAsJson();
            var stored = storedRecords(node);
            var discarded =
                    node.run(bench("consume", "--records", "5000", "--discard"))
                            .assertSucceeded()
                            .lastLineAsJson();
            var decoded =
                    node.run(bench("consume", "--warm-up-records", "1", "--records", "4999"))
                            .assertSucceeded()
                            .lastLineAsJson();

            assertThat(produced.get("records").getAsLong()).isEqualTo(2000);
            assertThat(stored).isEqualTo(5000);
            assertThat(discarded.get("records").getAsLong()).isEqualTo(5000);
            assertThat(decoded.get("records").getAsLong()).isPositive().isLessThan(5000);
        }
    }

    @Test
    void latencyBenchmarkRunsForDurationWithOneRecordInFlight() {
        try (var node = DevNodeProcess.start(directory)) {
            node.run("topic", "create", "t", "--partitions", "2").assertSucceeded();

            var json =
                    node.run(
                                    bench(
                                            "latency",
                                            "--one-in-flight",
                                            "--warm-up-seconds",
                                            "1",
                                            "--seconds",
                                            "1"))
                            .assertSucceeded()
                            .lastLineAsJson();
            var stored = storedRecords(node);

            assertThat(json.get("records").getAsLong()).isBetween(1L, stored - 1);
        }
    }

    private static long storedRecords(DevNodeProcess node) {
        var topic =
                node.run("topic", "describe", "t", "--output", "json")
                        .assertSucceeded()
                        .lastLineAsJson();
        var records = 0L;
        for (var partition : topic.getAsJsonArray("partitions")) {
            records += partition.getAsJsonObject().get("highWatermark").getAsLong();
        }
        return records;
    }

    private static String[] bench(String... arguments) {
        var all = new ArrayList<>(List.of("bench"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--topic", "t", "--record-size", "100"));
        return all.toArray(String[]::new);
    }

    @Test
    void failoverBenchmarkReportsTimeAndNoLoss() {
        var json =
                CliRunner.run("bench", "failover", "--runs", "1", "--victim", "leader", "--verbose")
                        .assertSucceeded()
                        .lastLineAsJson();

        assertThat(json.get("runs").getAsInt()).isEqualTo(1);
        assertThat(json.getAsJsonObject("failoverMs").get("max").getAsDouble()).isPositive();
        for (var count : new String[] {"lost", "duplicates", "outOfOrder"}) {
            assertThat(json.get(count).getAsInt()).as(count).isZero();
        }
        assertThat(json.getAsJsonArray("perRun")).hasSize(1);
    }

    @Test
    void dumpsAndVerifiesLogsOfStoppedNode() throws Exception {
        try (var node = DevNodeProcess.start(directory)) {
            node.run("topic", "create", "t", "--partitions", "1").assertSucceeded();
            node.runWithInput("a\nb\nc\n".getBytes(), "produce", "t").assertSucceeded();
            assertThat(node.stop()).isZero();
        }
        var data = directory.toString();

        var dump = CliRunner.run("log", "dump", data, "--output", "json").assertSucceeded();
        var verified = CliRunner.run("log", "verify", data, "--output", "json").assertSucceeded();

        assertThat(dump.lastLineAsJson().get("lastOffset").getAsLong()).isEqualTo(2);
        assertThat(verified.lastLineAsJson().get("records").getAsLong()).isEqualTo(3);

        flipBit(segment());
        var broken = CliRunner.run("log", "verify", data, "--output", "json");
        assertThat(broken.exitCode()).isEqualTo(1);
        assertThat(broken.lastLineAsJson().getAsJsonArray("problems")).hasSize(1);
    }

    private Path segment() {
        return FileTrees.files(directory).stream()
                .filter(file -> file.getFileName().toString().matches("\\d{20}\\.log"))
                .findFirst()
                .orElseThrow();
    }

    private static void flipBit(Path segment) throws IOException {
        var bytes = Files.readAllBytes(segment);
        bytes[65] ^= 1;
        Files.write(segment, bytes);
    }
}
