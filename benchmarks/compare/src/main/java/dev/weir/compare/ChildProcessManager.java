// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/// Starts the child processes of a benchmark and stops any that are still running when it is
/// closed.
final class ChildProcessManager implements AutoCloseable {

    private static final long MAX_RUN_MINUTES = 60;
    private static final long MAX_STOP_SECONDS = 60;
    private static final int ERROR_LINES = 5;

    private final Path logDirectory;
    private final ConcurrentLinkedQueue<Process> running = new ConcurrentLinkedQueue<>();

    /// The result of a process that exited with code 0.
    ///
    /// @param lines its standard output
    /// @param cpuSeconds its total CPU time, including that of its own children
    record ProcessResult(List<String> lines, double cpuSeconds) {

        /// Returns the last line of output.
        ///
        /// @throws ComparisonException if there was no output
        String lastLine() {
            if (lines.isEmpty()) {
                throw new ComparisonException("a benchmark client produced no output: see its log");
            }
            return lines.getLast();
        }
    }

    /// Creates a manager.
    ///
    /// @param logDirectory an existing directory for the processes' output files
    ChildProcessManager(Path logDirectory) {
        this.logDirectory = logDirectory;
    }

    /// Starts a long-running process.
    ///
    /// @param log receives its standard output and standard error
    Process start(List<String> command, Path log) {
        return start(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile())));
    }

    /// Starts a long-running process with additional environment variables.
    Process start(List<String> command, Map<String, String> environment, Path log) {
        var builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        return start(builder);
    }

    /// Starts a long-running process whose standard output the caller reads.
    ///
    /// @param environment additional environment variables
    /// @param log receives its standard error
    Process startPiped(List<String> command, Map<String, String> environment, Path log) {
        var builder =
                new ProcessBuilder(command)
                        .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        return start(builder);
    }

    /// Runs a process to completion. No other child may exit meanwhile, because its CPU time would
    /// be included.
    ///
    /// @param name the base name of its log files
    /// @param environment additional environment variables
    /// @throws ComparisonException if it times out or its exit code is not 0
    ProcessResult run(String name, List<String> command, Map<String, String> environment) {
        var out = logDirectory.resolve(name + ".out").toFile();
        var err = logDirectory.resolve(name + ".err").toFile();
        var builder = new ProcessBuilder(command).redirectOutput(out).redirectError(err);
        builder.environment().putAll(environment);
        var cpuSecondsBefore = CpuTime.exitedChildrenSeconds();
        var process = start(builder);
        try {
            if (!process.waitFor(MAX_RUN_MINUTES, TimeUnit.MINUTES)) {
                throw new ComparisonException(
                        "%s did not finish within %d min: use fewer records"
                                .formatted(name, MAX_RUN_MINUTES));
            }
            running.remove(process);
            if (process.exitValue() != 0) {
                throw new ComparisonException(
                        "%s exited with code %d: %s"
                                .formatted(name, process.exitValue(), lastLines(err)));
            }
            return new ProcessResult(
                    Files.readAllLines(out.toPath(), UTF_8),
                    CpuTime.exitedChildrenSeconds() - cpuSecondsBefore);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ComparisonException(name + " was interrupted", e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends SIGTERM to all of the processes, and SIGKILL to any that has not exited after a
    /// minute.
    void stop(List<Process> processes) {
        processes.forEach(Process::destroy);
        for (var process : processes) {
            try {
                if (!process.waitFor(MAX_STOP_SECONDS, TimeUnit.SECONDS)) {
                    process.destroyForcibly().waitFor();
                }
            } catch (InterruptedException e) {
                process.destroyForcibly();
                Thread.currentThread().interrupt();
            }
            running.remove(process);
        }
    }

    /// Stops all processes that are still running.
    @Override
    public void close() {
        stop(new ArrayList<>(running));
    }

    private Process start(ProcessBuilder builder) {
        try {
            var process = builder.redirectInput(new File("/dev/null")).start();
            running.add(process);
            return process;
        } catch (IOException e) {
            throw new ComparisonException("cannot start " + builder.command().getFirst(), e);
        }
    }

    private static String lastLines(File err) throws IOException {
        var lines = Files.readAllLines(err.toPath(), UTF_8);
        return String.join(
                " | ", lines.subList(Math.max(0, lines.size() - ERROR_LINES), lines.size()));
    }
}
