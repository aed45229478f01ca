// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Creates and locates the class data sharing (CDS) archive that makes the test server start
/// faster. An archive works with only one build of the JVM, so it cannot be shipped with Weir.
/// Instead, a server that starts without an archive lists the classes that it loads. A background
/// JVM builds the archive from that list, for later starts. If the build fails, servers still
/// start, but without the speedup.
final class ClassArchive {

    private static final System.Logger LOG = System.getLogger(ClassArchive.class.getName());
    private static final long TIMEOUT_SECONDS = 60;

    /// Creating an archive takes as long as three starts without one, which a CI job that starts
    /// one server with an empty cache would never regain.
    private static final int MIN_STARTS = 3;

    /// The archives that this JVM has begun to create. Each is attempted once.
    private static final Set<Path> ATTEMPTED = ConcurrentHashMap.newKeySet();

    private final JavaInstallation java;
    private final ServerFiles files;
    private final Path archive;
    private final Path classList;
    private final boolean exists;
    private volatile CompletableFuture<?> creation = CompletableFuture.completedFuture(true);

    /// @param directory the node's temporary directory, for intermediate files
    ClassArchive(JavaInstallation java, ServerFiles files, Path directory) {
        this.java = java;
        this.files = files;
        archive = files.classArchive(java);
        classList = directory.resolve("classes.txt");
        exists = Files.exists(archive);
    }

    /// Returns the option that makes the node use the archive, or list its classes if there is
    /// none.
    String jvmOption() {
        return exists ? "-XX:SharedArchiveFile=" + archive : "-XX:DumpLoadedClassList=" + classList;
    }

    /// Starts to create the archive if it is missing and worthwhile, and returns the process that
    /// does so.
    Optional<Process> createIfMissing() {
        try {
            if (exists || countStart() < MIN_STARTS || !ATTEMPTED.add(archive)) {
                return Optional.empty();
            }
            // The node keeps appending to its list, so the last line may be incomplete.
            var listed = Files.readString(classList);
            var input = classList.resolveSibling("archived.txt");
            Files.writeString(input, listed.substring(0, listed.lastIndexOf('\n') + 1));
            var output = classList.resolveSibling("classes.jsa");
            var options = new ArrayList<>(files.jvmOptions());
            options.addAll(
                    List.of(
                            "-Xshare:dump",
                            "-XX:+AOTClassLinking",
                            "-XX:SharedClassListFile=" + input,
                            "-XX:SharedArchiveFile=" + output));
            var process =
                    java.process(options)
                            .redirectErrorStream(true)
                            .redirectOutput(Redirect.DISCARD)
                            .start();
            creation =
                    CompletableFuture.runAsync(
                            () -> install(process, output), ServerProcess::startDaemon);
            // Otherwise short runs that never close their server would never get an archive.
            Runtime.getRuntime().addShutdownHook(new Thread(this::awaitCreation));
            return Optional.of(process);
        } catch (IOException e) {
            warn(e);
            return Optional.empty();
        }
    }

    /// Waits for at most a minute until the creation, if any, has ended.
    void awaitCreation() {
        creation.join();
    }

    /// Counts this start in a file with one byte per start, and returns the total.
    private long countStart() throws IOException {
        var counter = files.directory().resolve("starts");
        if (counter.toFile().length() < MIN_STARTS) {
            Files.write(counter, new byte[1], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        return Files.size(counter);
    }

    private void install(Process process, Path output) {
        process.onExit().completeOnTimeout(process, TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        var exitCode = process.destroyForcibly().onExit().join().exitValue();
        if (exitCode != 0) {
            warn("java -Xshare:dump exited with code " + exitCode);
            return;
        }
        try (var in = Files.newInputStream(output)) {
            ServerFiles.install(in, archive);
        } catch (IOException e) {
            warn(e);
        }
    }

    private void warn(Object cause) {
        LOG.log(
                System.Logger.Level.WARNING,
                "Cannot create {0}, so test servers will start more slowly: {1}",
                archive,
                cause);
    }
}
