// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import org.jspecify.annotations.Nullable;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Runs a single-node `weir dev` cluster for a test. The node can be killed and then restarted with
/// `weir server`.
final class DevNodeProcess implements AutoCloseable {

    private static final int EXIT_TIMEOUT_SECONDS = 40;

    private final Process dev;
    private final JsonObject ready;
    private final CompletableFuture<byte[]> devErr;
    private @Nullable Process restarted;

    private DevNodeProcess(Process dev, JsonObject ready, CompletableFuture<byte[]> devErr) {
        this.dev = dev;
        this.ready = ready;
        this.devErr = devErr;
    }

    /// Starts a new cluster on free ports, or restarts the one that exists in `directory`.
    static DevNodeProcess start(Path directory) {
        return start(directory, Map.of());
    }

    /// Starts a cluster with additional environment variables.
    static DevNodeProcess start(Path directory, Map<String, String> environment) {
        var builder =
                CliRunner.builder(
                        "dev", "--nodes", "1", "--dir", directory.toString(), "--base-port", "0");
        builder.environment().putAll(environment);
        var dev = CliRunner.start(builder);
        var err = CliRunner.read(dev.getErrorStream());
        try {
            var line = new BufferedReader(dev.inputReader(UTF_8)).readLine();
            if (line == null) {
                throw new AssertionError("dev did not start: " + new String(err.join(), UTF_8));
            }
            return new DevNodeProcess(dev, JsonParser.parseString(line).getAsJsonObject(), err);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the JSON line that `weir dev` prints when the cluster is ready.
    JsonObject ready() {
        return ready;
    }

    String bootstrap() {
        return ready.get("bootstrap").getAsString();
    }

    Path config() {
        return Path.of(node().get("config").getAsString());
    }

    Path dataDir() {
        return Path.of(node().get("dataDir").getAsString());
    }

    long nodePid() {
        return node().get("pid").getAsLong();
    }

    private JsonObject node() {
        return ready.getAsJsonArray("nodes").get(0).getAsJsonObject();
    }

    /// Runs a client command against this cluster.
    CliRunner.Result run(String... arguments) {
        return runWithInput(new byte[0], arguments);
    }

    /// Runs a client command against this cluster, with `input` as its standard input.
    CliRunner.Result runWithInput(byte[] input, String... arguments) {
        return CliRunner.runWithInput(input, withBootstrap(arguments));
    }

    /// Returns `arguments` followed by `--bootstrap` and this cluster's address.
    String[] withBootstrap(String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.add("--bootstrap");
        all.add(bootstrap());
        return all.toArray(String[]::new);
    }

    /// Kills the node with SIGKILL. `weir dev` keeps running.
    void killNode() {
        kill(ProcessHandle.of(nodePid()).orElseThrow());
    }

    /// Starts the killed node as an operator would: `weir server --config FILE`.
    void restartNode() {
        var process = CliRunner.start("server", "--config", config().toString());
        restarted = process;
        var err = CliRunner.read(process.getErrorStream());
        try {
            var line = new BufferedReader(process.inputReader(UTF_8)).readLine();
            if (line == null) {
                throw new AssertionError(
                        "the node did not restart: " + new String(err.join(), UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends SIGTERM to the restarted node, if any, and to `weir dev`, and waits for them to exit.
    ///
    /// @return the exit code of `weir dev`
    int stop() throws InterruptedException {
        var process = restarted;
        if (process != null) {
            process.toHandle().destroy();
            if (!process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new AssertionError("the node did not stop");
            }
        }
        // Process.destroy would also close the process's streams.
        dev.toHandle().destroy();
        if (!dev.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("dev did not stop: " + new String(devErr.join(), UTF_8));
        }
        return dev.exitValue();
    }

    /// Returns the standard error of `weir dev`. Blocks until it has exited.
    String devErr() {
        return new String(devErr.join(), UTF_8);
    }

    @Override
    public void close() {
        var process = restarted;
        if (process != null) {
            kill(process.toHandle());
        }
        ProcessHandle.of(nodePid()).ifPresent(DevNodeProcess::kill);
        kill(dev.toHandle());
    }

    private static void kill(ProcessHandle process) {
        process.destroyForcibly();
        process.onExit().orTimeout(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
}
