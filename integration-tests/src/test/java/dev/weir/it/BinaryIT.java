// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests the single-file `weir` binary that `./mvnw package` builds: how it unpacks itself,
/// restores missing files, and uses its AOT cache and native libraries.
@Order(1)
class BinaryIT {

    private static final int CONCURRENT_STARTS = 3;
    private static final int TRUNCATED_SIZE_BYTES = 30_000_000;
    private static final double MIN_CACHED_CLASS_RATIO = 0.75;

    /// Within this limit, a maintained library is preferred to code of our own that would only save
    /// space.
    private static final int MAX_SIZE_BYTES = 150_000_000;

    @TempDir static Path shared;
    private static WeirBinary weir;
    private static Map<String, String> home;

    @TempDir Path directory;

    @BeforeAll
    static void unpackOnce() throws IOException {
        assertThat(WeirBinary.FILE).as("the binary that ./mvnw package builds").isExecutable();
        weir = WeirBinary.withBarePath(Path.of("target/bare-path").toAbsolutePath());
        home = createUserHome(shared);
        assertPrintsVersion(weir.run(home, "--version"));
    }

    @Test
    void binaryIsUnder150MegabytesAndUnpacksIntoOneDirectory() throws IOException {
        assertThat(WeirBinary.FILE)
                .satisfies(file -> assertThat(Files.size(file)).isLessThan(MAX_SIZE_BYTES));
        assertThat(list(cacheIn(home)))
                .singleElement()
                .satisfies(unpacked -> assertThat(unpacked.resolve("LICENSE")).isNotEmptyFile());
    }

    @Test
    void bundlesLicensesFromJarsAndForJarsWithoutOne() throws IOException {
        var unpacked = list(cacheIn(home)).getFirst();

        assertThat(unpacked.resolve("THIRD-PARTY-NOTICES"))
                .content()
                .contains("kafka-clients-", "Apache Kafka")
                .contains("logback-core-", "Eclipse Public License - v 2.0")
                .contains("sdk-core-", "AWS SDK for Java")
                .contains("zstd-jni-", "For Zstandard software");
    }

    @Test
    void bundlesSbomIfBuildProducedOne() throws IOException {
        var written = WeirBinary.FILE.resolveSibling("weir.sbom.json");

        var unpacked = list(cacheIn(home)).getFirst();

        var bundled = unpacked.resolve("sbom.json");
        assertThat(Files.exists(bundled)).isEqualTo(Files.exists(written));
        if (Files.exists(written)) {
            assertThat(bundled).hasSameBinaryContentAs(written);
            assertThat(bundled)
                    .content()
                    .contains("CycloneDX", "ratis-server", "grpc-netty")
                    .contains(
                            "org.mvnpm/htm", "org.webjars.npm/uplot", "proto-google-common-protos");
        }
    }

    @Test
    void secondStartDoesNotUnpackAgain() throws IOException {
        var cache = cacheIn(home);
        var before = Files.getLastModifiedTime(cache);

        assertPrintsVersion(weir.run(home, "--version"));

        assertThat(Files.getLastModifiedTime(cache)).isEqualTo(before);
    }

    @Test
    @Tag("tools")
    void concurrentFirstStartsSucceedAndLeaveOneDirectory() throws IOException {
        var empty = createUserHome(directory);

        var starts = new ArrayList<Process>();
        for (var i = 0; i < CONCURRENT_STARTS; i++) {
            starts.add(weir.start(empty, "--version"));
        }

        starts.forEach(start -> assertPrintsVersion(WeirBinary.await(start)));
        assertThat(list(cacheIn(empty))).hasSize(1);
    }

    @Test
    @Tag("tools")
    void unwritableHomeWarnsOnceAndUsesFallbackDirectory() throws IOException {
        // Given a `.cache` that is a file, so that not even root can create a directory in it
        Files.writeString(directory.resolve(".cache"), "");
        var temporary = Files.createDirectory(directory.resolve("tmp"));
        var environment = Map.of("HOME", directory.toString(), "TMPDIR", temporary.toString());

        var first = weir.run(environment, "--version").assertSucceeded();
        var second = weir.run(environment, "--version");

        assertThat(first.err().lines()).hasSize(1);
        assertThat(first.err())
                .contains(directory + "/.cache/weir", temporary.toString(), "WEIR_CACHE_DIR");
        assertPrintsVersion(second);
    }

    @Test
    void rejectsFallbackDirectoryThatIsSymlink() throws IOException {
        var temporary = Files.createDirectory(directory.resolve("tmp"));
        var elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        var user = ShellCommand.run("id", "-u").strip();
        Files.createSymbolicLink(temporary.resolve("weir-" + user), elsewhere);

        var result = weir.run(Map.of("TMPDIR", temporary.toString()), "--version");

        assertThat(result.assertFailedWithOneLine())
                .contains(
                        "HOME is not set", "not a directory owned by this user", "WEIR_CACHE_DIR");
        assertThat(list(elsewhere)).isEmpty();
    }

    @Test
    void truncatedBinaryFailsAndLeavesNoFiles() throws IOException {
        var truncated = directory.resolve("weir");
        try (var in = Files.newInputStream(WeirBinary.FILE)) {
            Files.write(truncated, in.readNBytes(TRUNCATED_SIZE_BYTES));
        }
        assertThat(truncated.toFile().setExecutable(true)).isTrue();
        var cache = directory.resolve("cache");

        var result =
                weir.withFile(truncated)
                        .run(Map.of("WEIR_CACHE_DIR", cache.toString()), "--version");

        assertThat(result.assertFailedWithOneLine()).contains("is corrupt");
        assertThat(list(cache)).isEmpty();
    }

    @Test
    @Tag("tools")
    void unpacksAgainAfterPartialDeletion() throws IOException {
        var environment = createUserHome(directory);
        weir.run(environment, "--version").assertSucceeded();
        var unpacked = list(cacheIn(environment)).getFirst();
        Files.delete(unpacked.resolve("runtime/bin/java"));
        Files.delete(unpacked.resolve("app.jar"));

        assertPrintsVersion(weir.run(environment, "--version"));

        assertThat(list(cacheIn(environment))).containsExactly(unpacked);
    }

    @Test
    @Tag("tools")
    void missingAndTruncatedFilesAreRestoredAndIntactOnesKept() throws IOException {
        var environment = createUserHome(directory);
        weir.run(environment, "--version").assertSucceeded();
        var unpacked = list(cacheIn(environment)).getFirst();
        var intact = unpacked.resolve("runtime/lib/modules");
        var inode = Files.getAttribute(intact, "unix:ino");
        Files.delete(unpacked.resolve("server.jvm"));
        ShellCommand.run("rm", "-r", unpacked.resolve("native").toString());
        Files.writeString(unpacked.resolve("lib/weir.jar"), "PK");

        assertPrintsVersion(weir.run(environment, "--version"));

        var original = list(cacheIn(home)).getFirst();
        for (var file : List.of("server.jvm", "native/libsnappyjava.so", "lib/weir.jar")) {
            assertThat(unpacked.resolve(file)).hasSameBinaryContentAs(original.resolve(file));
        }
        assertThat(Files.getAttribute(intact, "unix:ino")).isEqualTo(inode);
        assertThat(list(cacheIn(environment))).containsExactly(unpacked);
    }

    /// A cache cleaner deletes the unpacked files under a running node (dotnet/runtime 39515).
    @Test
    @Tag("tools")
    void runningNodeSurvivesTheDeletionOfAllUnpackedFiles() throws Exception {
        var cache = directory.resolve("cache").toString();
        var data = directory.resolve("cluster");
        try (var node = DevNodeProcess.start(data, Map.of("WEIR_CACHE_DIR", cache))) {
            ShellCommand.run("rm", "-r", cache);

            node.run("topic", "create", "t", "--partitions", "1").assertSucceeded();
            for (var codec : List.of("gzip", "snappy", "lz4", "zstd")) {
                var input = (codec.repeat(50) + "\n").getBytes(UTF_8);
                node.runWithInput(input, "produce", "t", "--compression", codec).assertSucceeded();
            }
            var console =
                    node.ready().getAsJsonArray("nodes").get(0).getAsJsonObject().get("console");
            try (var page = URI.create(console.getAsString()).toURL().openStream()) {
                assertThat(new String(page.readAllBytes(), UTF_8)).contains("<html");
            }
            assertServesEverySchemaType(node);

            assertThat(node.stop()).isZero();
            assertThat(node.config().resolveSibling("server.log"))
                    .content()
                    .doesNotContain(" ERROR ", "Cannot preload");
        }
    }

    /// The binary omits parts of the JDK and of the libraries that other tests have available.
    private void assertServesEverySchemaType(DevNodeProcess node) throws IOException {
        var schemas =
                Map.of(
                        "avro",
                        """
                        {"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}
                        """,
                        "protobuf",
                        """
                        syntax = "proto3";
                        import "google/type/money.proto";
                        message Order { int32 id = 1; google.type.Money price = 2; }
                        """,
                        "json",
                        """
                        {"type":"object","properties":{"id":{"type":"integer"}}}
                        """);
        var order = "{\"id\":7}\n".getBytes(UTF_8);
        for (var schema : schemas.entrySet()) {
            var type = schema.getKey();
            var subject = type + "-value";
            var file = Files.writeString(directory.resolve(type), schema.getValue()).toString();
            node.run("schema", "register", subject, file, "--type", type).assertSucceeded();
            node.run("topic", "create", type, "--partitions", "1").assertSucceeded();
            node.runWithInput(order, "produce", type, "--schema", subject).assertSucceeded();

            var read = node.run("consume", type, "--from-beginning", "--until-end", "--decode");

            assertThat(read.assertSucceeded().outText()).startsWith("{\"id\":7");
        }
    }

    @Test
    @Tag("tools")
    void sharedUnpackDirectoryIsReusedByAnotherUser() throws IOException {
        // Given the steps of docs/guides/deploy.md, all run by the same user
        var sharedDirectory = Files.createDirectory(directory.resolve("lib")).toString();
        var data = Files.createDirectory(directory.resolve("data"));
        var environment = Map.of("WEIR_SHARED_DIR", sharedDirectory, "HOME", data.toString());
        assertPrintsVersion(
                weir.run(
                        Map.of("WEIR_SHARED_DIR", sharedDirectory, "HOME", "/nowhere"),
                        "--version"));
        var config = directory.resolve("weir.properties");
        Files.writeString(config, "node.id=1\ndata.dir=" + data + "\n");

        // When
        var format = weir.run(environment, "format", "--config", config + "", "--new-cluster");

        // Then
        format.assertSucceeded();
        assertThat(list(data)).extracting(Path::getFileName).asString().doesNotContain(".cache");
        assertThat(list(Path.of(sharedDirectory))).hasSize(1);
    }

    @Test
    @Tag("tools")
    void doesNotUnpackIntoHomeThatMayBecomeDataDirectory() throws IOException {
        var data = Files.createDirectory(directory.resolve("data"));
        Files.createDirectory(data.resolve("lost+found"));
        var temporary = Files.createDirectory(directory.resolve("tmp")).toString();

        var result = weir.run(Map.of("HOME", data.toString(), "TMPDIR", temporary), "--version");

        assertThat(result.assertSucceeded().err().lines()).hasSize(1);
        assertThat(result.err()).contains(data + " is a data directory, or empty", temporary);
        assertThat(list(data)).hasSize(1);
    }

    /// `cp -r`, a restored backup and a container image layer all change modification times.
    @Test
    void copyWithDifferentFileTimesUsesAotCache() throws IOException {
        var copy = directory.resolve("copy");
        ShellCommand.run("cp", "-r", list(cacheIn(home)).getFirst().toString(), copy.toString());

        var started =
                weir.withFile(copy.resolve("weir"))
                        .run(Map.of("WEIR_JVM_OPTS", "-Xshare:on"), "--version");

        assertPrintsVersion(started);
    }

    @Test
    void jvmOptionsIncompatibleWithAotCachePrintNoWarning() {
        var environment =
                Map.of("HOME", home.get("HOME"), "WEIR_JVM_OPTS", "-XX:-UseCompactObjectHeaders");

        assertPrintsVersion(weir.run(environment, "--version"));
    }

    @Test
    void nodeServesAllCodecsAndLoadsClassesFromAotCache() throws Exception {
        // Given a cluster that logs class loading
        var loaded = directory.resolve("loaded");
        var data = directory.resolve("cluster").toString();
        var logged =
                Map.of(
                        "HOME",
                        home.get("HOME"),
                        "WEIR_JVM_OPTS",
                        "-Xlog:class+load:file=" + loaded + "-%p");
        var dev = weir.start(logged, "dev", "--nodes", "1", "--dir", data, "--base-port", "0");
        var err = CliRunner.read(dev.getErrorStream());
        try {
            var ready = readyLine(dev);
            var client =
                    Map.of(
                            "HOME",
                            home.get("HOME"),
                            "WEIR_BOOTSTRAP",
                            ready.get("bootstrap").getAsString());

            // When records are produced with every codec, using the bundled native libraries
            assertQuiet(weir.run(client, "topic", "create", "t", "--partitions", "1"));
            for (var codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
                var produce = weir.start(client, "produce", "t", "--compression", codec);
                produce.getOutputStream().write((codec.repeat(50) + "\n").getBytes(UTF_8));
                WeirBinary.await(produce).assertSucceeded();
            }

            // Then they are read back
            var consumed = weir.run(client, "consume", "t", "--from-beginning", "--until-end");
            assertThat(consumed.assertSucceeded().outText())
                    .isEqualTo(
                            Stream.of("none", "gzip", "snappy", "lz4", "zstd")
                                    .map(codec -> codec.repeat(50) + "\n")
                                    .collect(Collectors.joining()));
            var node = ready.getAsJsonArray("nodes").get(0).getAsJsonObject();
            assertThat(cachedClassRatio(Path.of(loaded + "-" + node.get("pid").getAsLong())))
                    .as(
                            "share of classes loaded from the AOT cache; to raise it, run: sh"
                                    + " src/main/sh/train.sh .")
                    .isGreaterThan(MIN_CACHED_CLASS_RATIO);
        } finally {
            dev.toHandle().destroy();
            assertThat(dev.waitFor()).as(() -> new String(err.join(), UTF_8)).isZero();
        }
    }

    /// Simulates a host on which `/tmp` is mounted `noexec`.
    @Test
    @Tag("tools")
    void nativeCodecsWorkWithoutUsableTempDirectory() throws Exception {
        // Given a cluster that has no temporary directory to extract a native library to
        var options = "-Djava.io.tmpdir=" + directory.resolve("missing");
        var environment = Map.of("HOME", home.get("HOME"), "WEIR_JVM_OPTS", options);
        var data = directory.resolve("cluster").toString();
        var dev = weir.start(environment, "dev", "--nodes", "1", "--dir", data, "--base-port", "0");
        var err = CliRunner.read(dev.getErrorStream());
        try {
            var address = readyLine(dev).get("bootstrap").getAsString();
            var client =
                    Map.of(
                            "HOME",
                            home.get("HOME"),
                            "WEIR_JVM_OPTS",
                            options,
                            "WEIR_BOOTSTRAP",
                            address);
            assertQuiet(weir.run(client, "topic", "create", "t", "--partitions", "1"));
            for (var codec : List.of("snappy", "zstd")) {
                var produce = weir.start(client, "produce", "t", "--compression", codec);
                produce.getOutputStream().write((codec.repeat(50) + "\n").getBytes(UTF_8));
                WeirBinary.await(produce).assertSucceeded();
            }

            var consumed = weir.run(client, "consume", "t", "--from-beginning", "--until-end");

            assertThat(consumed.assertSucceeded().outText())
                    .isEqualTo("snappy".repeat(50) + "\n" + "zstd".repeat(50) + "\n");
        } finally {
            dev.toHandle().destroy();
            assertThat(dev.waitFor()).as(() -> new String(err.join(), UTF_8)).isZero();
        }
    }

    private static double cachedClassRatio(Path log) throws IOException {
        List<String> weirClasses;
        try (var lines = Files.lines(log)) {
            weirClasses =
                    lines.filter(line -> line.contains(" dev.weir.") && !line.contains("$$"))
                            .toList();
        }
        assertThat(weirClasses).isNotEmpty();
        var cached =
                weirClasses.stream().filter(line -> line.contains("shared objects file")).count();
        return (double) cached / weirClasses.size();
    }

    private static JsonObject readyLine(Process dev) throws IOException {
        var line = new BufferedReader(dev.inputReader(UTF_8)).readLine();
        assertThat(line).isNotNull();
        return JsonParser.parseString(line).getAsJsonObject();
    }

    private static void assertPrintsVersion(CliRunner.Result result) {
        assertQuiet(result);
        assertThat(result.outText())
                .matches("(?s)weir \\d\\S+\\+(\\p{XDigit}{12}(-dirty)?|unknown)\\R.*")
                .contains("Java 25");
    }

    /// Creates a home directory and returns an environment that points to it. The directory is not
    /// empty, because the binary does not unpack into a home that could be a data directory.
    private static Map<String, String> createUserHome(Path directory) throws IOException {
        var home = Files.createDirectory(directory.resolve("home"));
        Files.writeString(home.resolve(".profile"), "");
        return Map.of("HOME", home.toString());
    }

    private static Path cacheIn(Map<String, String> home) {
        return Path.of(home.get("HOME"), ".cache", "weir");
    }

    private static void assertQuiet(CliRunner.Result result) {
        assertThat(result.assertSucceeded().err()).isEmpty();
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        }
    }
}
