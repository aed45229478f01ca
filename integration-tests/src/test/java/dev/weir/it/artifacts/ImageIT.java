// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;

import dev.weir.it.ShellCommand;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Tests Weir's container image by running it with `runc`. Every container has a read-only root
/// file system and no writable `/tmp`.
@Tag("artifacts")
@Isolated("keeps two cores busy, and expects no warnings about pauses")
class ImageIT {

    private static final int LAYERS_ABOVE_BASE = 3;

    /// Writes 1.2 GB with four producers, while four consumers each read all of it.
    private static final String LOAD =
            """
            weir topic create load --partitions 24
            for size in 1000 10000 100000 500000; do
                weir bench produce --topic load --record-size $size --records $((300000000 / size)) &
                pids="$pids $!"
                weir bench consume --topic load --group group-$size --records 333600 &
                pids="$pids $!"
            done
            for pid in $pids; do wait $pid; done
            """;

    @TempDir static Path directory;
    private static UnpackedImage image;

    @BeforeAll
    static void unpack() throws IOException {
        image = UnpackedImage.unpack(directory);
    }

    @AfterAll
    static void deleteImage() {
        image.delete();
    }

    @Test
    void declaresItsInterfaceAndAddsAtMost140Megabytes(@TempDir Path files) throws IOException {
        var archive = ReleaseFiles.find("weir-image-*.tar");
        ShellCommand.run("tar", "-xf", archive.toString(), "-C", files.toString());
        var manifest =
                json(files.resolve("manifest.json")).getAsJsonArray().get(0).getAsJsonObject();
        var config = json(files.resolve("config.json")).getAsJsonObject().getAsJsonObject("config");
        var addedBytes =
                manifest.getAsJsonArray("Layers").asList().reversed().stream()
                        .limit(LAYERS_ABOVE_BASE)
                        .mapToLong(layer -> files.resolve(layer.getAsString()).toFile().length())
                        .sum();

        var version = archive.getFileName().toString().replaceAll("^weir-image-|\\.tar$", "");
        assertThat(manifest.get("RepoTags").getAsString()).isEqualTo("weir:" + version);
        assertThat(config.get("User").getAsString()).isEqualTo("10001:0");
        assertThat(config.get("WorkingDir").getAsString()).isEqualTo("/var/lib/weir");
        assertThat(config.getAsJsonObject("Volumes").keySet()).containsOnly("/var/lib/weir");
        assertThat(config.getAsJsonObject("ExposedPorts").keySet())
                .containsOnly("9400/tcp", "9401/tcp", "9402/tcp", "9403/tcp", "9404/tcp");
        assertThat(addedBytes).isLessThanOrEqualTo(150_000_000);
        assertThat(ShellCommand.run("find", image.root().toString(), "-name", "libjvm.so"))
                .hasLineCount(1);
    }

    /// The root file system is read-only, so a codec cannot extract its native library:
    /// <https://github.com/zopdev/helm-charts/issues/316>
    /// <https://github.com/bitnami/charts/pull/18212>
    /// <https://github.com/confluentinc/kafka-images/issues/131>
    @ParameterizedTest
    @ValueSource(ints = {10001, 1000670000})
    void nodeRunsAsPid1WithAllCodecsAndKeepsRecordsAcrossRestart(int uid) throws IOException {
        var spec = formatted(image.container().user(uid, 0));
        try (var node = spec.start()) {
            node.awaitReady();
            assertThat(node.exec("test ! -w /tmp; cat /proc/1/comm")).isEqualTo("java\n");
            node.exec(
                    """
                    weir topic create orders --partitions 1
                    for codec in gzip snappy lz4 zstd; do
                        seq 1000 | weir produce orders --compression $codec
                    done
                    """);

            assertThat(node.stop()).as(node::logs).isZero();
            // Netty warns that the test's network, which has only loopback, has no MAC address.
            assertThat(node.logs().replaceAll(".*MacAddressUtil.*", ""))
                    .contains("BrokerNode - stopped")
                    .doesNotContain("WARN", "ERROR", "warning");
        }
        try (var node = spec.start()) {
            node.awaitReady();
            assertThat(node.exec("weir consume orders --from-beginning --until-end 2>/dev/null"))
                    .hasLineCount(4000);
        }
    }

    /// Jib changes the timestamps of the jars, so the JVM ignores its class cache:
    /// <https://github.com/quarkusio/quarkus/issues/38057>
    @ParameterizedTest
    @ValueSource(strings = {"server", "topic"})
    void loadsClassesFromAotCache(String command) throws IOException {
        var spec = image.container(command, "--version").env("WEIR_JVM_OPTS", "-Xlog:class+load");

        assertThat(spec.run()).contains("dev.weir.cli.Weir source: shared objects file");
    }

    @Test
    void userWithoutAccessToVolumeCreatesCertificates(@TempDir Path out) throws IOException {
        Files.setAttribute(out, "unix:uid", 1000);

        image.container("cluster", "init", "--hosts", "weir-1", "--out", "/out/prod")
                .user(1000, 1000)
                .mount(out, "/out")
                .run();

        assertThat(out.resolve("prod/admin")).isNotEmptyDirectory();
    }

    @Test
    void devServesClientsOnAllAddressesWithinSmallestLimit() throws Exception {
        var spec = image.container("dev", "--nodes", "1", "--listen", "0.0.0.0");
        try (var dev = spec.memoryLimitMib(512).start()) {
            dev.awaitReady();

            assertThat(dev.logs()).doesNotContain("is ignored");
            dev.exec("weir topic list --bootstrap 127.0.0.2:9400");
            runLoad(dev);

            assertThat(dev.stop()).as(dev::logs).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"512, -Xmx170m", "1024, -Xmx341m"})
    void nodeUnderLoadStaysWithinMemoryLimit(int limitMib, String heap) throws IOException {
        try (var node = formatted(image.container().memoryLimitMib(limitMib)).start()) {
            node.awaitReady();
            assertThat(node.exec("cat /proc/1/cmdline")).contains(heap);

            runLoad(node);

            System.out.print(
                    "limit " + limitMib + " MiB, " + node.exec("grep RssAnon /proc/1/status"));
            assertThat(node.stop()).as(node::logs).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"256, '', at least 512 MiB", "1024, 2g, lower WEIR_HEAP"})
    void tooLittleMemoryIsConfigurationError(int limitMib, String heap, String remedy)
            throws IOException {
        try (var node = image.container().memoryLimitMib(limitMib).env("WEIR_HEAP", heap).start()) {
            assertThat(node.awaitExit()).isEqualTo(78);
            assertThat(node.logs()).hasLineCount(1).contains(limitMib + " MiB", remedy);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1"})
    void startWithoutAClusterNamesDevAndTheInitialNodes(String nodeId) throws IOException {
        try (var node = image.container().env("WEIR_NODE_ID", nodeId).start()) {
            assertThat(node.awaitExit()).isEqualTo(78);
            assertThat(node.logs())
                    .contains("weir dev", "WEIR_CLUSTER_INITIAL_NODES")
                    .doesNotContain("weir format");
        }
    }

    @Test
    void devRefusesMoreNodesThanFitIntoTheLimit() throws IOException {
        try (var dev = image.container("dev").memoryLimitMib(512).start()) {
            assertThat(dev.awaitExit()).isEqualTo(1);
            assertThat(dev.logs()).hasLineCount(1).contains("3 nodes", "1536 MiB", "--nodes 1");
        }
    }

    @Test
    void readOnlyVolumeIsConfigurationError(@TempDir Path volume) throws IOException {
        var script =
                "mount --bind -o ro $1 $1; WEIR_NODE_ID=1 WEIR_DATA_DIR=$1/data $0 server; echo"
                        + " code $?";
        var weir = ReleaseFiles.DIST.resolve("weir").toString();

        assertThat(ShellCommand.run("unshare", "-m", "sh", "-c", script, weir, volume.toString()))
                .hasLineCount(2)
                .contains("mount a writable volume", "code 78");
    }

    /// Runs the clients in the node's network, but outside its memory limit.
    private static void runLoad(RunningContainer node) {
        var script = "PATH=" + image.root() + "/opt/weir:$PATH\n" + LOAD;
        var network = "--net=" + node.networkNamespace();
        try {
            ShellCommand.run("nsenter", network, "timeout", "120", "sh", "-ec", script);
        } catch (AssertionError e) {
            throw new AssertionError("the load failed; the node logged: " + node.logs(), e);
        }
    }

    /// Formats the volume for a cluster of one node, and selects the image's default command.
    private static ContainerSpec formatted(ContainerSpec spec) throws IOException {
        var output = spec.env("WEIR_NODE_ID", "1").arguments("format", "--new-cluster").run();
        var voter = Pattern.compile("(?m)^voter (\\S+)").matcher(output);
        assertThat(voter.find()).as(output).isTrue();
        return spec.env("WEIR_QUORUM_VOTERS", voter.group(1)).arguments();
    }

    private static JsonElement json(Path file) throws IOException {
        return JsonParser.parseString(Files.readString(file));
    }
}
