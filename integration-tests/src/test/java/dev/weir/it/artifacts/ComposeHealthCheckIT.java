// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.it.ShellCommand;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/// Runs the health check of the Compose file in the image, with the environment of the file's first
/// service. That node forms a cluster alone.
@Tag("artifacts")
class ComposeHealthCheckIT {

    private static final String STOP_CONSUMER =
            """
            weir topic create orders --partitions 1
            echo first | weir produce orders
            weir consume orders --group billing --from-beginning --max-records 1
            echo second | weir produce orders
            """;

    /// A health check starts a second JVM with the broker's heap options, and the container runs
    /// out of memory: <https://github.com/bitnami/containers/issues/56544>
    @Test
    void checkNeedsLittleMemoryAndPassesWhileAConsumerIsStopped(@TempDir Path directory)
            throws IOException {
        var service = firstService();
        var command = service.getAsJsonObject("healthcheck").getAsJsonArray("test");
        assertThat(command).hasSize(2);
        var check = "ulimit -v 16384; " + command.get(1).getAsString();
        var image = UnpackedImage.unpack(directory);
        var spec = image.container().memoryLimitMib(1024);
        service.getAsJsonObject("environment")
                .asMap()
                .forEach((name, value) -> spec.env(name, value.getAsString()));
        spec.env("WEIR_NODE_ID", "1")
                .env("WEIR_CLUSTER_INITIAL_NODES", "1@127.0.0.1")
                .env("WEIR_ADVERTISED_ADDRESS", "127.0.0.1:9400");

        try (var node = spec.start()) {
            node.awaitReady();
            awaitCluster("the check passes")
                    .until(() -> node.exec(check + " || true").equals("ready\n"));

            node.exec(STOP_CONSUMER);
            awaitCluster("the stopped consumer is reported")
                    .atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofSeconds(5))
                    .until(
                            () ->
                                    node.exec("weir cluster health --output json || true")
                                            .contains("GROUP_WITHOUT_MEMBERS"));

            assertThat(node.exec(check)).isEqualTo("ready\n");
            assertThat(node.logs()).doesNotContain("is ignored");
        } finally {
            image.delete();
        }
    }

    private static JsonObject firstService() {
        var json =
                ShellCommand.run(
                        "docker-compose",
                        "-f",
                        "../packaging/compose.yaml",
                        "config",
                        "--format=json");
        return JsonParser.parseString(json)
                .getAsJsonObject()
                .getAsJsonObject("services")
                .getAsJsonObject("weir-1");
    }
}
