// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The child process that runs a node. `dev.weir.cli.TestServerMain` documents the protocol between
/// the two processes. Thread-safe.
final class ServerProcess {

    private static final System.Logger LOG = System.getLogger(WeirTestServer.class.getName());
    private static final int MAX_LOG_LINES = 1_000;
    private static final String READY = "ready ";
    private static final String ERROR = "error: ";

    private final Process process;
    private final Path directory;
    private final ClassArchive archive;
    private final Deque<String> log = new ArrayDeque<>();

    /// The node's address, or empty if it exited before it was ready.
    private final CompletableFuture<Optional<String>> address = new CompletableFuture<>();

    private ServerProcess(Process process, Path directory, ClassArchive archive) {
        this.process = process;
        this.directory = directory;
        this.archive = archive;
    }

    /// Starts a node without waiting for it.
    static ServerProcess start(
            JavaInstallation java, ServerFiles files, List<String> jvmOptions, Properties request)
            throws IOException {
        var directory =
                ServerDirectory.create(Path.of(System.getProperty("java.io.tmpdir")), request);
        var archive = new ClassArchive(java, files, directory);
        var arguments = new ArrayList<>(files.jvmOptions());
        arguments.add(archive.jvmOption());
        // The compression codecs unpack native libraries there.
        arguments.add("-Djava.io.tmpdir=" + directory);
        arguments.addAll(jvmOptions);
        arguments.addAll(List.of("dev.weir.cli.TestServerMain", directory.toString()));
        try {
            var server = new ServerProcess(java.process(arguments).start(), directory, archive);
            server.readOutput();
            return server;
        } catch (IOException e) {
            Directories.delete(directory);
            throw new IllegalStateException(
                    "cannot start the Weir test server: "
                            + e.getMessage()
                            + ": set JDK25_HOME to a JDK 25 for this platform",
                    e);
        }
    }

    /// Runs a blocking task, which must not occupy a thread of the application's common pool.
    static void startDaemon(Runnable task) {
        var thread = new Thread(task, "weir-test-server");
        thread.setDaemon(true);
        thread.start();
    }

    /// Returns the node's address once it is ready, or throws [IllegalStateException].
    String awaitReady(Duration timeout) {
        try {
            var ready =
                    address.get(timeout.toMillis(), TimeUnit.MILLISECONDS)
                            .orElseThrow(() -> startFailure(exitReason(), null));
            var archiver = archive.createIfMissing();
            if (archiver.isPresent()) {
                process.getOutputStream().write((archiver.get().pid() + "\n").getBytes(UTF_8));
                process.getOutputStream().flush();
            }
            return ready;
        } catch (TimeoutException e) {
            throw startFailure(
                    "it was not ready after " + timeout.toMillis() + " ms: increase startTimeout",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw startFailure("the thread was interrupted", e);
        } catch (ExecutionException | IOException e) {
            throw startFailure(e.toString(), e);
        }
    }

    synchronized String log() {
        return String.join("\n", log);
    }

    /// Kills the node, because its data is discarded anyway. Ignores interrupts.
    void close() {
        archive.awaitCreation();
        process.destroyForcibly().onExit().join();
        Directories.delete(directory);
    }

    private synchronized String exitReason() {
        return log.stream()
                .filter(line -> line.startsWith(ERROR))
                .map(line -> line.substring(ERROR.length()))
                .findFirst()
                .orElse("the node exited");
    }

    private IllegalStateException startFailure(String reason, @Nullable Exception cause) {
        return new IllegalStateException(
                "the Weir test server did not start: " + reason + "\n" + log(), cause);
    }

    private void readOutput() {
        // The log must be complete before a failure is reported.
        var unused =
                CompletableFuture.allOf(
                                read(process.inputReader(UTF_8)), read(process.errorReader(UTF_8)))
                        .handle((result, failure) -> address.complete(Optional.empty()));
    }

    private CompletableFuture<Void> read(BufferedReader reader) {
        return CompletableFuture.runAsync(
                () -> reader.lines().forEach(this::onLine), ServerProcess::startDaemon);
    }

    private synchronized void onLine(String line) {
        if (line.startsWith(READY)) {
            address.complete(Optional.of(line.substring(READY.length())));
        }
        if (log.size() == MAX_LOG_LINES) {
            log.removeFirst();
        }
        log.addLast(line);
        LOG.log(System.Logger.Level.DEBUG, line);
    }
}
