// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.NodeSupervisor;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.ClusterOperator;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;
import dev.weir.replica.storage.DataDirectory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;

/// Tests static configurations without `cluster.id`, such as that of the Helm chart.
@Tag("commands")
class GeneratedClusterIdTest {
    private final Map<Integer, NodeSupervisor> nodes = new HashMap<>();
    private ClusterOperator operator;

    @TempDir private Path directory;

    @AfterEach
    void stopAll() {
        nodes.values().parallelStream().forEach(NodeSupervisor::close);
        nodes.clear();
    }

    @Test
    void nodesAgreeOnAnIdThatANodeWithALostVolumeAdopts() throws Exception {
        configure(3);
        removeClusterId(1, 2, 3);
        start(1, 2, 3);
        var clusterId = storedId(1);
        assertThat(storedId(2)).isEqualTo(storedId(3)).isEqualTo(clusterId);
        run(2, "topic create orders");

        loseVolume(1);
        start(1);

        assertThat(storedId(1)).isEqualTo(clusterId);
        assertThat(run(1, "topic list")).contains("orders");
    }

    @Test
    void clientThatConnectsBeforeTheNodesAgreeOnAnIdReachesTheCluster() throws Exception {
        configure(3);
        removeClusterId(1, 2, 3);
        nodes.put(3, new NodeSupervisor(() -> BrokerNode.launch(config(3))));
        var provisionalId = storedId(3);
        var connection =
                ConnectionConfig.of(config(3).advertisedAddress().toString())
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        try (var client = WeirClient.connect(connection)) {
            var topics = CompletableFuture.supplyAsync(() -> client.admin().listTopics());
            await("the node's refusal").until(() -> client.lastFailure().isPresent());

            start(1, 2, 3);

            assertThat(storedId(3)).isNotEqualTo(provisionalId);
            assertThat(topics.get().getTopicsList()).isEmpty();
        }
    }

    /// A reinstallation must accept the old volumes, unlike in
    /// <https://github.com/stackabletech/kafka-operator/issues/609>.
    @Test
    void existingClusterKeepsItsIdAndANewOneGetsAnother() throws Exception {
        configure(1);
        var configured = UUID.fromString(operator.get(1, "cluster.id"));
        start(1);
        run(1, "topic create orders");
        stopAll();

        removeClusterId(1);
        start(1);
        assertThat(storedId(1)).isEqualTo(configured);
        assertThat(run(1, "topic list")).contains("orders");

        loseVolume(1);
        start(1);
        var generated = storedId(1);
        loseVolume(1);
        start(1);
        assertThat(storedId(1)).isNotIn(configured, generated);
    }

    private void configure(int count) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        operator.configureStatically(count, count);
    }

    private void removeClusterId(int... ids) throws IOException {
        for (int id : ids) {
            var lines = Files.readAllLines(operator.file(id));
            Files.write(
                    operator.file(id),
                    lines.stream().filter(line -> !line.startsWith("cluster.id=")).toList());
        }
    }

    private void start(int... ids) throws Exception {
        for (int id : ids) {
            nodes.computeIfAbsent(id, _ -> new NodeSupervisor(() -> BrokerNode.launch(config(id))));
        }
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var starts =
                    Arrays.stream(ids)
                            .mapToObj(
                                    id ->
                                            threads.submit(
                                                    () -> {
                                                        nodes.get(id).awaitReady();
                                                        return id;
                                                    }))
                            .toList();
            try {
                for (var start : starts) {
                    start.get();
                }
            } catch (Exception e) {
                stopAll();
                throw e;
            }
        }
    }

    private void loseVolume(int id) throws IOException {
        nodes.remove(id).close();
        Files.move(operator.dataDir(id), directory.resolve("lost-" + UUID.randomUUID()));
    }

    private String run(int id, String line) {
        return CliRunResult.of(
                        line + " --via-bootstrap --bootstrap " + config(id).advertisedAddress())
                .succeeded();
    }

    private BrokerConfig config(int id) {
        return BrokerConfig.load(operator.file(id));
    }

    private UUID storedId(int id) {
        return DataDirectory.identityOf(operator.dataDir(id)).orElseThrow().clusterId();
    }
}
