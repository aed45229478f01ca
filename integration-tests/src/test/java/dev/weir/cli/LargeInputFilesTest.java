// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParseException;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests that a command with the smallest default heap reads a large file or names a limit.
@Timeout(120)
class LargeInputFilesTest {

    @SharedCluster private static TestNode node;

    @TempDir private Path directory;

    @Test
    @Tag("long")
    void reassignmentFileWithinTheLimitIsRead() throws Exception {
        var entry = "{\"topic\": \"large-plan\", \"partition\": %d, \"replicas\": [1, 2, 3]}";
        var entries =
                IntStream.range(0, 200_000)
                        .mapToObj(entry::formatted)
                        .collect(Collectors.joining(", "));

        assertThat(reassign("{\"partitions\": [" + entries + ", " + entry.formatted(7) + "]}"))
                .contains("large-plan-7 is listed twice");
        assertThat(reassign("{\"partitions\":[{\"replicas\":[" + "1,".repeat(8_000_000) + "1]}]}"))
                .contains("more than 32767 replicas");
        assertThat(reassign("[".repeat(5_000_000))).contains("not valid JSON");
    }

    @Test
    void wrappedLackOfMemoryIsReportedAsSuch() {
        var wrapped = new JsonParseException(new OutOfMemoryError("Java heap space"));

        assertThat(CliErrorHandler.describe(new CommandFailedException("invalid JSON", wrapped)))
                .contains("out of memory", "WEIR_HEAP");
    }

    /// Returns the output of `weir cluster reassign` in a process of its own.
    private String reassign(String plan) throws IOException, InterruptedException {
        var file = Files.writeString(directory.resolve("plan.json"), plan);
        var process =
                new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/java",
                                "-Xmx128m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Weir.class.getName(),
                                "cluster",
                                "reassign",
                                "--file=" + file,
                                "--bootstrap=" + node.address())
                        .redirectErrorStream(true)
                        .start();
        try {
            var output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as(output).isOne();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
