// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.NodeProbes;
import dev.weir.it.ShellCommand;
import dev.weir.testkit.FreePorts;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests a node's startup, liveness and readiness probes ([NodeProbes]) over HTTP and gRPC.
class NodeProbesTest {

    private final List<Integer> ports =
            List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());

    @Test
    void nodeThatWaitsForAMajorityIsLiveButNotReady(@TempDir Path directory) throws IOException {
        try (var cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(id -> Map.of("metrics.address", "127.0.0.1:" + ports.get(id - 1)))
                        .format()) {
            cluster.startWithoutWaiting(1);

            assertProbe(cluster, "startup", true);
            assertProbe(cluster, "liveness", true);
            assertProbe(cluster, "readiness", false);

            cluster.start(2);
            awaitReadiness(cluster);

            assertProbe(cluster, "readiness", true);
        }
    }

    /// A container has `http_proxy` set, and its health check goes to that proxy:
    /// <https://github.com/DependencyTrack/dependency-track/pull/826>
    @Test
    @Tag("long")
    void imageCheckFollowsTheQuorumAndIgnoresProxyVariables(@TempDir Path directory)
            throws IOException {
        assertThat(imageCheck()).contains("cannot connect").endsWith("exit 1\n");
        try (var cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(id -> Map.of("metrics.address", "127.0.0.1:" + ports.get(id - 1)))
                        .format()) {
            cluster.start(1, 2);
            await("readiness").until(() -> imageCheck().equals("ready\nexit 0\n"));

            cluster.stopWithoutTransfers(2);

            await("no readiness")
                    .until(
                            () ->
                                    imageCheck()
                                            .equals(
                                                    "not ready: the metadata quorum has no leader\n"
                                                            + "exit 1\n"));
            assertProbe(cluster, "liveness", true);
        }
    }

    @Test
    @Tag("long")
    void imageCheckNamesTheSettingThatItNeedsWithTls(@TempDir Path directory) {
        try (var _ =
                TestCluster.builder(directory)
                        .tls(new TestCertificates())
                        .settings(Map.of("metrics.address", "127.0.0.1:" + ports.getFirst()))
                        .start()) {
            assertThat(imageCheck()).contains("insecure.listeners").endsWith("exit 1\n");
        }
    }

    /// Runs the health check of the container image, without access to other programs.
    private String imageCheck() {
        return ShellCommand.run(
                "env",
                "WEIR_METRICS_ADDRESS=0.0.0.0:" + ports.getFirst(),
                "http_proxy=http://127.0.0.1:1",
                "no_proxy=",
                "PATH=/nonexistent",
                "/bin/sh",
                "-c",
                "../packaging/image/weir-ready; echo exit $?");
    }

    private static void awaitReadiness(TestCluster cluster) {
        await("readiness").until(() -> check(cluster, "readiness") == ServingStatus.SERVING);
    }

    private static ServingStatus check(TestCluster cluster, String name) {
        var request = HealthCheckRequest.newBuilder().setService(name).build();
        return HealthGrpc.newBlockingStub(cluster.channel(1)).check(request).getStatus();
    }

    private void assertProbe(TestCluster cluster, String name, boolean succeeds)
            throws IOException {
        var url = URI.create("http://127.0.0.1:" + ports.getFirst() + "/health/" + name).toURL();
        var connection = (HttpURLConnection) url.openConnection();
        try {
            assertThat(connection.getResponseCode()).as(name).isEqualTo(succeeds ? 200 : 503);
        } finally {
            connection.disconnect();
        }
        assertThat(check(cluster, name))
                .as(name)
                .isEqualTo(succeeds ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
    }
}
