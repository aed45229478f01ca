// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Runs the documentation's commands for `protoc` and `grpcurl`.
@Tag("clients")
class GrpcToolsIT {

    /// Follows the quickstart's commands. The watch ends at its time limit, and the last command
    /// shows an error.
    private static final String INSPECTION =
            """
            metadata="127.0.0.1:9400 weir.v1.MetadataService"
            grpcurl -plaintext -d '{"topic":{"name":"orders"}}' $metadata/DescribeTopic
            grpcurl -plaintext $metadata/DescribeQuorum
            grpcurl -plaintext -d '{"at_offset":5}' $metadata/GetMetadata
            grpcurl -plaintext -max-time 5 $metadata/WatchMetadata
            weir proto protos
            grpcurl -import-path protos -proto weir/v1/produce.proto describe weir.v1.ProduceService
            grpcurl -plaintext -d '{"topic":{"name":"missing"}}' $metadata/DescribeTopic
            """;

    @TempDir Path directory;

    @Test
    void goRecipeGeneratesStubsThatCompileUnderAnyImportPath() throws IOException {
        var project = Files.createDirectories(directory.resolve("src/example.com/shop"));

        assertThat(shell(project, codeBlocks("reference/protocol.md", "--go_out")))
                .doesNotContain("warning");

        assertThat(project.resolve("weir/v1/group_grpc.pb.go"))
                .content()
                .contains("package weirv1");
        shell(
                directory,
                "CGO_ENABLED=0 GO111MODULE=off GOPATH=$PWD:/usr/share/gocode go build"
                        + " example.com/shop/weir/v1");
    }

    @Test
    void everyFileHasTheOptionsOfOtherLanguagesAndGeneratesWithoutWarnings() {
        var files =
                shell(directory, "weir proto protos")
                        .lines()
                        .filter(file -> file.contains("weir/"))
                        .toList();

        assertThat(files).isNotEmpty();
        for (var file : files) {
            assertThat(directory.resolve(file))
                    .content()
                    .contains(
                            "csharp_namespace",
                            "objc_class_prefix",
                            "php_namespace",
                            "ruby_package");
        }
        assertThat(
                        shell(
                                directory,
                                "protoc -I protos --{cpp,csharp,objc,php,ruby}_out=."
                                        + " protos/weir/v1/*"))
                .isEmpty();
    }

    @Test
    void grpcurlRunsQuickstartAndInspectsMetadataAndErrors() throws IOException {
        try (var node = TestCluster.singleNode(directory, Map.of());
                var client = WeirClient.connect(node.address())) {
            client.admin().createTopic(NewTopic.of("orders", 1), false);
            var commands =
                    (codeBlocks("getting-started/quickstart.md", "grpcurl") + INSPECTION)
                            .replace("127.0.0.1:9400", node.address());

            var output = shell(directory, "set +e\n" + commands + "true");

            assertThat(output.lines().map(String::strip).filter(line -> line.startsWith("Code:")))
                    .containsExactly("Code: DeadlineExceeded", "Code: NotFound");
            assertThat(output)
                    .contains("aGVsbG8=", "\"isr\"", "\"voters\"", "\"image\"", "\"snapshot\"")
                    .contains("// Writes records in a single unary call")
                    .containsPattern("\"reason\": *\"UNKNOWN_TOPIC_OR_PARTITION\"")
                    .doesNotContain("is not recognized", "Error invoking", "Failed to");
            ShellCommand.run("grpcurl", "-plaintext", node.address(), "describe");
        }
    }

    /// Returns the code of all blocks of a page below `docs` that contain `text`.
    private static String codeBlocks(String page, String text) throws IOException {
        return Pattern.compile("(?ms)^```[\\w -]*\n(.*?)^```")
                .matcher(Files.readString(Path.of("../docs", page)))
                .results()
                .map(block -> block.group(1))
                .filter(code -> code.contains(text))
                .collect(Collectors.joining());
    }

    private static String shell(Path workingDirectory, String commands) {
        var setup =
                "PATH=$PWD/../broker-node/target:$PWD/../target/ci-tools/bin:$PATH; cd \"$0\"\n";
        return ShellCommand.run(
                "bash",
                "-ec",
                setup + commands.replace("./weir ", "weir "),
                workingDirectory.toString());
    }
}
