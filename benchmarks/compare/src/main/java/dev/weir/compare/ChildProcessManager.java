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

/// Starts the processes of a comparison and sees to their end, whatever ends this one.
final class ChildProcessManager implements AutoCloseable {

    private static final long MAX_RUN_MINUTES = 60;
    private static final long MAX_STOP_SECONDS = 60;
    private static final int ERROR_LINES = 5;

    private final Path logDirectory;
    private final ConcurrentLinkedQueue<Process> running = new ConcurrentLinkedQueue<>();

    /// A program that ran to its end, with exit code 0.
    ///
    /// @param lines of its standard output
    /// @param cpuSeconds of its whole life, that of what it ran included
    record ProcessResult(List<String> lines, double cpuSeconds) {

        /// @throws ComparisonException it wrote nothing
        String lastLine() {
            if (lines.isEmpty()) {
                throw new ComparisonException("a client wrote nothing: see its log");
            }
            return lines.getLast();
        }
    }

    /// @param logDirectory an existing directory, for standard error
    ChildProcessManager(Path logDirectory) {
        this.logDirectory = logDirectory;
    }

    /// Starts a process that stays.
    ///
    /// @param log of both its outputs
    Process start(List<String> command, Path log) {
        return start(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile())));
    }

    /// The same, with variables besides this process's own.
    Process start(List<String> command, Map<String, String> environment, Path log) {
        var builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        return start(builder);
    }

    /// Starts a process that stays and whose standard output is read by the caller.
    ///
    /// @param environment added to this process's own
    /// @param log of its standard error
    Process startPiped(List<String> command, Map<String, String> environment, Path log) {
        var builder =
                new ProcessBuilder(command)
                        .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        return start(builder);
    }

    /// Runs a program to its end. Not while another child may end: their CPU could not be told
    /// apart.
    ///
    /// @param name of its logs
    /// @param environment added to this process's own
    /// @throws ComparisonException its exit code is not 0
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
                        "%s did not end in %d min: run fewer records"
                                .formatted(name, MAX_RUN_MINUTES));
            }
            running.remove(process);
            if (process.exitValue() != 0) {
                throw new ComparisonException(
                        "%s ended with code %d: %s"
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

    /// Stops processes with SIGTERM, all at once, and with SIGKILL after a minute.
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

    /// Stops what still runs.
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
