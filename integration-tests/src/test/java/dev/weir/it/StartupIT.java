// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.UUID;
import java.util.regex.Pattern;

/// Tests how `weir dev`, `weir server` and `weir format` start and stop, and the errors that
/// commands print for invalid configurations, directories and arguments.
@Tag("commands")
class StartupIT {

    /// The warnings that a correctly configured node logs on a busy machine.
    private static final Pattern SLOW_MACHINE =
            Pattern.compile(
                    "was paused for|task has been waiting for|not ready after|is not making"
                            + " progress");

    @TempDir Path directory;

    private final int port = FreePorts.next();
    private final int quorumPort = FreePorts.next();
    private final int internalPort = FreePorts.next();

    @Test
    void devPrintsReadyJsonStopsCleanlyAndKeepsData() throws Exception {
        try (var node = DevNodeProcess.start(directory)) {
            var ready = node.ready();
            assertThat(ready.get("ready").getAsBoolean()).isTrue();
            assertThat(ready.getAsJsonArray("nodes")).hasSize(1);
            assertThat(node.config()).isRegularFile();
            assertThat(node.dataDir()).isDirectory();
            assertThat(ProcessHandle.of(node.nodePid())).isPresent();
            node.run("topic", "create", "kept", "--partitions", "1").assertSucceeded();
            node.runWithInput("one\n".getBytes(), "produce", "kept").assertSucceeded();

            assertThat(node.stop()).isZero();
            assertThat(ProcessHandle.of(node.nodePid())).isEmpty();
        }
        try (var node = DevNodeProcess.start(directory)) {
            var consumed =
                    node.run("consume", "kept", "--from-beginning", "--until-end")
                            .assertSucceeded();
            assertThat(consumed.outText()).isEqualTo("one\n");
        }
    }

    @Test
    void devReportsADeadNodeAndDoesNotRestartIt() throws Exception {
        try (var node = DevNodeProcess.start(directory)) {
            node.killNode();

            assertThat(node.stop()).isZero();
            assertThat(node.devErr()).contains("exited", "weir server --config " + node.config());
        }
    }

    @Test
    void rejectsSecondProcessOnSameDirectory() {
        try (var node = DevNodeProcess.start(directory)) {
            var line =
                    CliRunner.run("server", "--config", node.config().toString())
                            .assertFailedWithOneLine();

            assertThat(line).contains("in use by another process", "data.dir");
        }
    }

    @Test
    void rejectsDirectoryOfAnotherCluster() throws Exception {
        var config = formattedConfig();
        var id = UUID.randomUUID();
        replace(config, "cluster.id=.*", "cluster.id=" + id);

        var line = configurationError(config);

        assertThat(line).contains("cluster", id.toString(), "correct cluster.id");
    }

    @Test
    void rejectsWipedDirectory() throws Exception {
        var config = formattedConfig();
        wipe(config.resolveSibling("data"));

        var line = configurationError(config);

        assertThat(line).contains("weir format");
    }

    @Test
    void formatRejectsFormattedDirectory() throws Exception {
        var config = formattedConfig();

        var line = CliRunner.run("format", "--config", config.toString()).assertFailedWithOneLine();

        assertThat(line).contains("already formatted", "weir server").doesNotContain("unexpected");
    }

    @Test
    void rejectsUnknownKeyWithLocationAndSuggestion() throws Exception {
        var config = formattedConfig();
        Files.writeString(config, Files.readString(config) + "listen.adress=127.0.0.1:1\n");

        var line = configurationError(config);

        assertThat(line).contains(config + ":", "'listen.adress'", "did you mean listen.address");
    }

    @Test
    void rejectsMissingKeyAndShowsLineToAdd() throws Exception {
        var config = formattedConfig();
        replace(config, "node.id=.*", "");

        var line = configurationError(config);

        assertThat(line).contains(config.toString(), "node.id is missing", "node.id=");
    }

    @Test
    void rejectsNonLoopbackListener() throws Exception {
        var config = formattedConfig();
        replace(config, "listen.address=127.0.0.1:", "listen.address=0.0.0.0:");

        var line = configurationError(config);

        assertThat(line).contains("weir cluster init", "add client to insecure.listeners");
    }

    @Test
    void warnsOnceAboutAllowedNonLoopbackListener() throws Exception {
        var config = formattedConfig();
        replace(config, "listen.address=127.0.0.1:" + port, "listen.address=0.0.0.0:" + port);
        Files.writeString(
                config,
                Files.readString(config)
                        + "insecure.listeners=true\nadvertised.address=127.0.0.1:%d\n"
                                .formatted(port));
        var server = CliRunner.start("server", "--config", config.toString());
        var err = CliRunner.read(server.getErrorStream());
        try (var out = new BufferedReader(server.inputReader(UTF_8))) {
            assertThat(out.readLine()).contains("\"ready\":true");
            // Process.destroy would also close the process's streams.
            server.toHandle().destroy();
            assertThat(server.waitFor(CliRunner.TIMEOUT)).isTrue();
        } finally {
            server.toHandle().destroyForcibly();
        }

        var log = new String(err.join(), UTF_8);
        assertThat(server.exitValue()).isZero();
        assertThat(
                        log.lines()
                                .filter(
                                        line ->
                                                line.contains(" WARN ")
                                                        && !SLOW_MACHINE.matcher(line).find()))
                .singleElement()
                .asString()
                .contains("listen.address=0.0.0.0:%d is not a loopback address".formatted(port));
    }

    /// Start-up fails at a late stage, and `Restart=on-failure` relies on the exit code
    /// (arangodb-helper #111).
    @Test
    void startThatFailsAtRegistrationExitsWithCode78() throws Exception {
        try (var node = DevNodeProcess.start(directory.resolve("dev"))) {
            var original = BrokerConfig.load(node.config());
            var config = directory.resolve("duplicate.properties");
            Files.writeString(
                    config,
                    """
                    cluster.id=%s
                    node.id=1
                    data.dir=data
                    console.enable=false
                    listen.address=127.0.0.1:%d
                    internal.listen.address=127.0.0.1:%d
                    cluster.bootstrap=%s
                    """
                            .formatted(
                                    DataDirectory.identityOf(node.dataDir())
                                            .orElseThrow()
                                            .clusterId(),
                                    port,
                                    internalPort,
                                    original.internalListenAddress()));
            CliRunner.run("format", "--config", config.toString()).assertSucceeded();

            var result = CliRunner.run("server", "--config", config.toString());

            assertThat(result.err()).contains("error: ", "node.id=1 is in use");
            assertThat(result.exitCode()).isEqualTo(78);
        }
    }

    @Test
    void waitForAMajorityNamesEachVotersErrorAndSigtermExitsWithCode0() throws Exception {
        var config = formattedConfig();
        var metadata = BrokerConfig.load(config).metadataDir();
        var own = MetadataQuorum.identityOf(metadata).orElseThrow().directoryId();
        replace(
                config,
                "quorum.voters=.*",
                "$0:%s,2@127.0.0.1:1:%s,3@127.0.0.1:2:%s"
                        .formatted(own, UUID.randomUUID(), UUID.randomUUID()));

        var server = CliRunner.start("server", "--config", config.toString());
        try (var err = new BufferedReader(server.errorReader(UTF_8))) {
            assertThat(
                            err.lines()
                                    .filter(line -> line.contains("waiting for a majority"))
                                    .findFirst()
                                    .orElseThrow())
                    .contains(
                            "(this node)",
                            "2@127.0.0.1:1 (Connection refused",
                            "3@127.0.0.1:2 (Connection refused");
            server.toHandle().destroy();
            assertThat(err.lines()).noneMatch(line -> line.startsWith("error: "));
            assertThat(server.waitFor(CliRunner.TIMEOUT)).isTrue();
        } finally {
            server.toHandle().destroyForcibly();
        }
        assertThat(server.exitValue()).isZero();
    }

    @Test
    void unreachableBootstrapPrintsOneLineWithHint() {
        var line =
                CliRunner.run("topic", "list", "--bootstrap", "127.0.0.1:1")
                        .assertFailedWithOneLine();

        assertThat(line).contains("127.0.0.1:1", "weir dev");
    }

    @Test
    void mistypedOptionPrintsOneLineWithSuggestion() {
        var result = CliRunner.run("topic", "create", "t", "--partition", "3");

        assertThat(result.assertFailedWithOneLine()).contains("--partitions", "--help");
        assertThat(result.exitCode()).isEqualTo(2);
    }

    private static String configurationError(Path config) {
        var result = CliRunner.run("server", "--config", config.toString());
        assertThat(result.exitCode()).isEqualTo(78);
        return result.assertFailedWithOneLine();
    }

    private Path formattedConfig() throws IOException {
        var config = directory.resolve("weir.properties");
        Files.writeString(
                config,
                """
                cluster.id=%s
                node.id=1
                data.dir=data
                listen.address=127.0.0.1:%d
                internal.listen.address=127.0.0.1:%d
                quorum.listen.address=127.0.0.1:%d
                quorum.voters=1@127.0.0.1:%d
                """
                        .formatted(UUID.randomUUID(), port, internalPort, quorumPort, quorumPort));
        CliRunner.run("format", "--config", config.toString()).assertSucceeded();
        return config;
    }

    private static void replace(Path file, String regex, String replacement) throws IOException {
        var text = Files.readString(file);
        Files.writeString(file, text.replaceAll(regex, replacement));
        assertThat(Files.readString(file)).isNotEqualTo(text);
    }

    private static void wipe(Path data) throws IOException {
        try (var paths = Files.walk(data)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
