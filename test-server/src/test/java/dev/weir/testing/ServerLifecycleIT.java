// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/// Tests that the Weir server for application tests leaves no processes or temporary files behind,
/// even if it fails to start or the JVM that launched it is killed.
@Tag("long")
@Timeout(180)
class ServerLifecycleIT {

    @TempDir Path directory;

    /// A test JVM that never closes its server.
    static final class Parent {
        public static void main(String[] args) throws IOException {
            System.out.println(
                    WeirTestServer.builder().topic("orders", 3).start().bootstrapServers());
            System.in.read();
        }
    }

    /// CI kills the test JVM, and the server keeps running
    /// (flapdoodle-oss/de.flapdoodle.embed.mongo 282, kstyrc/embedded-redis 74).
    @Test
    void leavesNothingFiveSecondsAfterParentIsKilled() throws Exception {
        // The third start also has a process that creates the class archive.
        Files.write(
                ServerFiles.unpack(directory.resolve("the cache")).directory().resolve("starts"),
                new byte[2]);
        var parent = startParent();
        try {
            assertThat(parent.inputReader().readLine()).matches(ClientChecks::isListening);
            assertThat(parent.children()).hasSize(2);
            killAndAssertNothingIsLeft(parent);
        } finally {
            parent.destroyForcibly();
        }
    }

    @Test
    void leavesNothingIfParentIsKilledDuringStart() throws Exception {
        var parent = startParent();
        try {
            await().until(
                            () ->
                                    serverDirectories().stream()
                                            .anyMatch(
                                                    each -> Files.exists(each.resolve("node-1"))));
            killAndAssertNothingIsLeft(parent);
        } finally {
            parent.destroyForcibly();
        }
    }

    /// A failed start refers to a log that cannot be found (kstyrc/embedded-redis 51).
    @Test
    void failedStartReportsCauseAndLeavesNoProcess() throws IOException {
        assertThatThrownBy(WeirTestServer.builder().setting("num.partition", "3")::start)
                .hasMessageContaining("num.partitions")
                .hasMessageNotContaining("weir.properties");
        assertThatThrownBy(WeirTestServer.builder().jvmOptions("-XX:+Unknown")::start)
                .hasMessageContaining("Unrecognized VM option");
        assertThatThrownBy(WeirTestServer.builder().startTimeout(Duration.ofMillis(1))::start)
                .hasMessageContaining("not ready after 1 ms");
        Files.writeString(directory.resolve("release"), "JAVA_VERSION=\"21.0.4\"\n");
        assertThatThrownBy(WeirTestServer.builder().javaHome(directory)::start)
                .hasMessageContainingAll("needs Java 25", directory.toString(), "JDK25_HOME");
        assertThat(ProcessHandle.current().children()).isEmpty();
    }

    /// Parallel tests unpack the server at once, or a cleaner deletes one of its files
    /// (fergusstrange/embedded-postgres 45, opentable/otj-pg-embedded 108).
    @Test
    void unpacksConcurrentlyAndRestoresDamagedCache() throws Exception {
        Callable<ServerFiles> unpack = () -> ServerFiles.unpack(directory);
        try (var threads = Executors.newCachedThreadPool()) {
            for (var result : threads.invokeAll(List.of(unpack, unpack, unpack))) {
                assertThat(result.get().files()).allMatch(Files::exists);
            }
        }
        var files = unpack.call().files();
        var content = Files.readAllBytes(files.getLast());
        Files.write(files.getLast(), new byte[1]);
        Files.delete(files.getFirst());
        var unused = age(Files.createDirectory(directory.resolve("weir-server-0")));

        unpack.call();

        assertThat(Files.readAllBytes(files.getLast())).isEqualTo(content);
        assertThat(files.getFirst()).exists();
        assertThat(unused).doesNotExist();
    }

    /// Starts a parent with its own cache, in an environment that would break the node.
    private Process startParent() throws IOException {
        var builder =
                new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:-UsePerfData",
                        "-Djava.io.tmpdir=" + Files.createDirectory(temporary()),
                        "-Dweir.test.cache.dir=" + directory.resolve("the cache"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Parent.class.getName());
        builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:+UseSerialGC");
        return builder.redirectError(Redirect.INHERIT).start();
    }

    private void killAndAssertNothingIsLeft(Process parent) throws IOException {
        // A later server deletes abandoned directories, but not that of a running node.
        var running = age(serverDirectories().getFirst());
        age(ServerDirectory.create(temporary(), new Properties()));
        Directories.delete(ServerDirectory.create(temporary(), new Properties()));
        assertThat(serverDirectories()).containsExactly(running);
        var children = parent.descendants().toList();
        assertThat(children).isNotEmpty();

        try {
            parent.toHandle().destroyForcibly();
            long killedNs = System.nanoTime();

            // An orphan that init has not yet waited for counts as alive, but has no command.
            await().until(
                            () ->
                                    children.stream()
                                            .allMatch(child -> child.info().command().isEmpty()));
            Latency.reportSince("exit of the server after its parent", killedNs);
            assertThat(temporary()).isEmptyDirectory();
        } finally {
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private Path temporary() {
        return directory.resolve("temporary files");
    }

    private List<Path> serverDirectories() {
        return Directories.list(temporary(), "*");
    }

    private static Path age(Path path) throws IOException {
        return Files.setLastModifiedTime(path, FileTime.fromMillis(0));
    }
}
