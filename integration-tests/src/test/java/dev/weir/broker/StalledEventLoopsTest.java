// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.DescribeClusterRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// Blocks the event loops of the controller's node while its Raft threads keep running.
@Tag("services")
class StalledEventLoopsTest {

    @Test
    void controllerStepsDownAndFailsItsHealthCheck(@TempDir Path directory) {
        var ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
        try (var cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(id -> Map.of("metrics.address", "127.0.0.1:" + ports.get(id - 1)))
                        .start()) {
            await("a controller", () -> controller(cluster, 1) > 0);
            int stalled = Math.max(1, controller(cluster, 1));
            int other = stalled % 3 + 1;
            int port = ports.get(stalled - 1);
            await("a healthy node", () -> healthStatus(port) == 200);

            var release = new CompletableFuture<Boolean>();
            try {
                cluster.node(stalled)
                        .eventLoops()
                        .workerLoops()
                        .forEach(loop -> loop.execute(release::join));

                await("a failed health check", () -> healthStatus(port) == 503);
                await(
                        "another controller",
                        () -> {
                            int controller = controller(cluster, other);
                            return controller > 0 && controller != stalled;
                        });
            } finally {
                release.complete(true);
            }

            await("a recovered node", () -> healthStatus(port) == 200);
            assertThat(cluster.halts()).isEmpty();
        }
    }

    /// Returns the id of the controller as one node sees it, or 0.
    private static int controller(TestCluster cluster, int nodeId) {
        return MetadataServiceGrpc.newBlockingStub(cluster.channel(nodeId))
                .describeCluster(DescribeClusterRequest.getDefaultInstance())
                .getControllerId();
    }

    private static int healthStatus(int port) {
        try {
            var connection =
                    (HttpURLConnection)
                            URI.create("http://127.0.0.1:" + port + "/health")
                                    .toURL()
                                    .openConnection();
            try {
                return connection.getResponseCode();
            } finally {
                connection.disconnect();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void await(String description, BooleanSupplier condition) {
        Await.await(description)
                .atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(100))
                .until(condition::getAsBoolean);
    }
}
