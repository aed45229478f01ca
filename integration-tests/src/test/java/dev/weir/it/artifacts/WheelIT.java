// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.ShellCommand;
import dev.weir.it.TestTools;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Installs the Python wheel, and runs a producer and a consumer against the container image.
@Tag("artifacts")
class WheelIT {

    private static final String OLDEST = "python-oldest";

    private static final String PRINT_VERSION =
            """
            import importlib.metadata, platform, sys
            name = sys.argv[1]
            print(platform.python_version() if name == "python" else importlib.metadata.version(name))
            """;

    private static final String IMPORT_ALL =
            """
            import importlib, pkgutil, weir.v1
            for module in pkgutil.iter_modules(weir.v1.__path__, "weir.v1."):
                importlib.import_module(module.name)
            """;

    private static final String APPLICATION =
            """
            import grpc, queue
            from weir.v1 import group_pb2, group_pb2_grpc, produce_pb2, produce_pb2_grpc

            channel = grpc.insecure_channel("127.0.0.1:9400")
            orders = [{"key": b"customer-7", "value": item} for item in (b"tea", b"milk", b"bread")]
            produce_pb2_grpc.ProduceServiceStub(channel).Append(
                produce_pb2.AppendRequest(topic={"name": "orders"}, records={"records": orders}))

            requests = queue.SimpleQueue()
            start = {"group": "billing", "subscription": {"topics": ["orders"]}}
            requests.put(group_pb2.ConsumeRequest(start=start))
            groups = group_pb2_grpc.GroupServiceStub(channel)
            for delivery in groups.Consume(iter(requests.get, None)):
                for record in delivery.records:
                    print(record.offset, record.value.decode())
                requests.put(group_pb2.ConsumeRequest(processed=delivery.delivery_id))
            """;

    @TempDir static Path imageDirectory;
    private static UnpackedImage image;
    @TempDir Path directory;

    @BeforeAll
    static void unpack() throws IOException {
        image = UnpackedImage.unpack(imageDirectory);
    }

    @AfterAll
    static void deleteImage() {
        image.delete();
    }

    @Test
    void oldestPythonHasTheLowerBoundsOfTheWheel() throws IOException {
        var requirements = requirements(ReleaseFiles.find("*.whl"));

        assertThat(requirements).hasSizeGreaterThan(1);
        for (var requirement : requirements) {
            var parts = requirement.split(">=", -1);
            var version = ShellCommand.run(OLDEST, "-I", "-c", PRINT_VERSION, parts[0]).strip();
            assertThat(version + ".")
                    .as("version of %s in %s, which .ci/install selects", parts[0], OLDEST)
                    .startsWith(parts[1] + ".");
        }
    }

    /// @param interpreter a Python with the oldest or the newest libraries that the wheel accepts
    @ParameterizedTest
    @ValueSource(strings = {OLDEST, "python-newest"})
    void installsIntoFreshEnvironmentAndRunsApplication(String interpreter) throws Exception {
        var wheel = ReleaseFiles.find("*.whl");
        var python = createEnvironment(interpreter);

        ShellCommand.run(python, "-I", "-m", "pip", "install", "--no-index", wheel.toString());
        ShellCommand.run(
                python,
                "-I",
                "-W",
                "error::UserWarning:google.protobuf.runtime_version",
                "-c",
                IMPORT_ALL);

        try (var dev = image.container("dev", "--nodes", "1").start()) {
            dev.awaitReady();
            dev.exec("weir topic create orders --partitions 3");
            var network = "--net=" + dev.networkNamespace();
            var errors = directory.resolve("errors");
            var example =
                    new ProcessBuilder(
                                    "nsenter",
                                    network,
                                    "timeout",
                                    "60",
                                    python,
                                    "-Iuc",
                                    APPLICATION)
                            .redirectError(errors.toFile())
                            .start();
            try {
                assertThat(example.inputReader().lines().limit(3).toList())
                        .as("standard error: %s", Files.readString(errors))
                        .containsExactly("0 tea", "1 milk", "2 bread");
            } finally {
                example.destroy();
                example.waitFor();
            }
        }
    }

    /// Creates a virtual environment that inherits the libraries of `interpreter`, and returns the
    /// path of its Python.
    private String createEnvironment(String interpreter) throws IOException {
        var base = Path.of(TestTools.find(interpreter)).toRealPath().toString();
        var prefix = directory.resolve("environment").toString();
        ShellCommand.run(base, "-Im", "venv", "--without-pip", "--system-site-packages", prefix);
        return prefix + "/bin/python";
    }

    /// Returns the wheel's requirements in the form `NAME>=VERSION`.
    private static List<String> requirements(Path wheel) throws IOException {
        var name = wheel.getFileName().toString().replace("-py3-none-any.whl", ".dist-info");
        try (var zip = FileSystems.newFileSystem(wheel)) {
            return Files.readAllLines(zip.getPath(name, "METADATA")).stream()
                    .filter(line -> line.startsWith("Requires-"))
                    .map(line -> line.replace("Requires-Python: ", "python"))
                    .map(line -> line.replace("Requires-Dist: ", ""))
                    .toList();
        }
    }
}
