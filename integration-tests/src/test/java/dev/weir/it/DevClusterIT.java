// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;

/// Tests a three-node `weir dev` cluster through a node failure and a restart.
class DevClusterIT {

    private static final int EXIT_TIMEOUT_SECONDS = 60;

    /// The ports of three nodes, from the first client port to the last console port.
    private static final int PORT_RANGE_SIZE = 404;

    @TempDir Path directory;

    /// Not 0, because another process could take an ephemeral port before the restart.
    private final String basePort = String.valueOf(FreePorts.consecutive(PORT_RANGE_SIZE));

    @Test
    @Tag("commands")
    void devClusterSurvivesNodeFailureAndKeepsDataAcrossRestart() throws Exception {
        // Given a cluster with a topic of three replicas
        var dev = start();
        var err = CliRunner.read(dev.getErrorStream());
        JsonObject ready;
        try {
            ready = readyLine(dev, err);
            assertThat(ready.getAsJsonArray("nodes")).hasSize(3);
            var bootstrap = ready.get("bootstrap").getAsString();
            CliRunner.run("topic", "create", "kept", "--partitions", "1", "--bootstrap", bootstrap)
                    .assertSucceeded();
            CliRunner.runWithInput(
                            "one\ntwo\n".getBytes(UTF_8),
                            "produce",
                            "kept",
                            "--bootstrap",
                            bootstrap)
                    .assertSucceeded();
            assertThat(replicas(bootstrap)).isEqualTo(3);

            // When a node is killed
            var victim = node(ready, 2);
            var process = ProcessHandle.of(victim.get("pid").getAsLong()).orElseThrow();
            process.destroyForcibly();
            process.onExit().get(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);

            // Then the other nodes keep serving, and `weir dev` prints how to restart the node
            assertThat(consume(bootstrap)).isEqualTo("one\ntwo\n");
            assertThat(stop(dev)).isZero();
            assertThat(new String(err.join(), UTF_8))
                    .contains(
                            "node 3",
                            "exited with code",
                            "weir server --config " + victim.get("config").getAsString());
        } finally {
            dev.toHandle().destroyForcibly();
        }

        // And a restart in the same directory keeps the ports and the data
        var restarted = start();
        var restartedErr = CliRunner.read(restarted.getErrorStream());
        try {
            var restartedReady = readyLine(restarted, restartedErr);
            assertThat(node(restartedReady, 2).get("address"))
                    .isEqualTo(node(ready, 2).get("address"));
            assertThat(consume(restartedReady.get("bootstrap").getAsString()))
                    .isEqualTo("one\ntwo\n");
            assertThat(stop(restarted)).as(() -> new String(restartedErr.join(), UTF_8)).isZero();
        } finally {
            restarted.toHandle().destroyForcibly();
        }
    }

    private Process start() {
        return CliRunner.start("dev", "--dir", directory.toString(), "--base-port", basePort);
    }

    private static JsonObject readyLine(Process dev, CompletableFuture<byte[]> err)
            throws IOException {
        var line = new BufferedReader(dev.inputReader(UTF_8)).readLine();
        if (line == null) {
            throw new AssertionError("weir dev did not start: " + new String(err.join(), UTF_8));
        }
        return JsonParser.parseString(line).getAsJsonObject();
    }

    private static JsonObject node(JsonObject ready, int index) {
        return ready.getAsJsonArray("nodes").get(index).getAsJsonObject();
    }

    private static String consume(String bootstrap) {
        return CliRunner.run(
                        "consume",
                        "kept",
                        "--from-beginning",
                        "--until-end",
                        "--bootstrap",
                        bootstrap)
                .assertSucceeded()
                .outText();
    }

    private static long replicas(String bootstrap) {
        var topic =
                CliRunner.run(
                                "topic",
                                "describe",
                                "kept",
                                "--output",
                                "json",
                                "--bootstrap",
                                bootstrap)
                        .assertSucceeded()
                        .lastLineAsJson();
        var partition = topic.getAsJsonArray("partitions").get(0).getAsJsonObject();
        return StreamSupport.stream(partition.getAsJsonArray("replicas").spliterator(), false)
                .distinct()
                .count();
    }

    private static int stop(Process dev) throws InterruptedException {
        // Process.destroy would also close the process's streams.
        dev.toHandle().destroy();
        assertThat(dev.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)).as("dev stops").isTrue();
        return dev.exitValue();
    }
}
