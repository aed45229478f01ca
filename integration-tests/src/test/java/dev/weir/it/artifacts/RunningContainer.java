// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.it.ShellCommand;
import dev.weir.it.TestTools;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// A container that `runc` runs. Closing it kills its processes.
public final class RunningContainer implements AutoCloseable {

    private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(2);

    private final String id;
    private final Path log;
    private final Path pidFile;
    private final Process runc;

    RunningContainer(Path bundle) throws IOException {
        id = bundle.getFileName().toString();
        log = bundle.resolve("log");
        pidFile = bundle.resolve("pid");
        var program = TestTools.find("runc");
        runc =
                new ProcessBuilder(program, "run", "--pid-file", pidFile.toString(), id)
                        .directory(bundle.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        runc.getOutputStream().close();
    }

    /// Returns the standard output and error so far.
    public String logs() {
        return read(log);
    }

    public boolean isRunning() {
        return runc.isAlive();
    }

    /// Waits until the container's process exists, so that [#exec] can be used.
    public void awaitStarted() {
        awaitCluster(id + " has started").until(() -> Files.exists(pidFile) || !isRunning());
        assertThat(isRunning()).as(this::logs).isTrue();
    }

    /// Waits for the line that `weir server` and `weir dev` print when they are ready.
    public void awaitReady() {
        var ready = "\"ready\":true";
        awaitCluster(id + " is ready").until(() -> logs().contains(ready) || !isRunning());
        assertThat(logs()).contains(ready);
    }

    /// Returns the network namespace of the container, which must be ready.
    public Path networkNamespace() {
        return Path.of("/proc", read(pidFile).strip(), "ns/net");
    }

    /// Runs a shell script in the container, asserts that it succeeds, and returns its output.
    public String exec(String script) {
        return ShellCommand.run("runc", "exec", id, "timeout", "120", "sh", "-ec", script);
    }

    /// Sends SIGTERM to pid 1, and returns the exit code.
    public int stop() {
        assertThat(isRunning()).as(this::logs).isTrue();
        ShellCommand.run("runc", "kill", id, "TERM");
        return awaitExit();
    }

    /// Waits for up to two minutes, and returns the exit code, which is 137 after SIGKILL.
    public int awaitExit() {
        awaitCluster(id + " exits").atMost(EXIT_TIMEOUT).until(() -> !isRunning());
        return runc.exitValue();
    }

    /// Asserts that the container exits with code 0, and returns its output.
    public String awaitSuccess() {
        assertThat(awaitExit()).as(this::logs).isZero();
        return logs();
    }

    @Override
    public void close() {
        // The signal is repeated, because runc may not have created the container yet.
        awaitCluster(id + " is killed")
                .until(
                        () -> {
                            ShellCommand.output("runc", "kill", id, "KILL");
                            return !isRunning();
                        });
    }

    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
