// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.cluster.lifecycle.DuplicateNodeMarker;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.node.BrokerStartException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Tests that a broker is rejected if it uses the node ID or an address of a running node.
@Tag("long")
class DuplicateNodeTest {

    @TempDir private Path directory;
    private TestNode controller;

    @BeforeEach
    void startController() {
        controller = TestCluster.singleNode(directory.resolve("controller"));
    }

    @AfterEach
    void stopController() {
        controller.close();
        assertThat(controller.halts()).isEmpty();
    }

    /// A second broker has the `node.id` of a running node, even the controller's (bitnami/charts
    /// #2746).
    @Test
    void rejectsBrokerWithTheIdOfTheController() {
        var duplicate = formatted(1, "duplicate", Map.of());

        assertThatThrownBy(() -> start(duplicate))
                .isInstanceOf(BrokerStartException.class)
                .hasMessageContainingAll(
                        "node.id=1 is in use",
                        controller.config().internalAdvertisedAddress().toString(),
                        "set an unused node.id");

        assertThat(problems()).contains(HealthCode.REGISTRATION_REJECTED);
    }

    @Test
    void rejectedCloneStaysOutWhileTheOriginalIsDownUntilTheMarkerIsDeleted() throws IOException {
        var original = formatted(2, "original", Map.of());
        start(original).close();
        var clone = broker(2, "clone", Map.of());
        copy(original.dataDir(), clone.dataDir());
        var marker = clone.dataDir().resolve(DuplicateNodeMarker.FILE);

        try (var _ = start(original)) {
            assertThatThrownBy(() -> start(clone))
                    .hasMessageContainingAll("a copy of that node's", marker.toString());
        }
        assertThatThrownBy(() -> start(clone))
                .isInstanceOf(BrokerStartException.class)
                .hasMessageContainingAll("rejected as a duplicate", "node.id=2", marker.toString());

        Files.delete(marker);
        start(clone).close();
    }

    /// Two nodes have the same `advertised.address` (KAFKA-6394).
    @Test
    void rejectsAdvertisedAddressOfARunningNode() {
        var taken = controller.config().advertisedAddress().toString();
        var config = formatted(2, "second", Map.of("advertised.address", taken));

        assertThatThrownBy(() -> start(config))
                .isInstanceOf(BrokerStartException.class)
                .hasMessageContainingAll("advertised.address=" + taken, "used by node 1");

        assertThat(problems()).contains(HealthCode.REGISTRATION_REJECTED);

        try (var _ = start(broker(2, "second", Map.of()))) {
            assertThat(problems()).doesNotContain(HealthCode.REGISTRATION_REJECTED);
        }
    }

    /// A node gets the address of a stopped node, as happens with Kubernetes pods (Redpanda #9602,
    /// Strimzi #3984).
    @Test
    void admitsBrokersThatSwapAddressesWhenTheyRestart() {
        var second = formatted(2, "second", Map.of());
        var third = formatted(3, "third", Map.of());
        start(second).close();
        start(third).close();

        try (var _ = start(broker(2, "second", addressesOf(third)))) {
            start(broker(3, "third", addressesOf(second))).close();
        }
    }

    private List<HealthCode> problems() {
        return controller.node().problems().current().stream().map(NodeProblem::code).toList();
    }

    private static Map<String, String> addressesOf(BrokerConfig config) {
        return Map.of(
                "listen.address", config.listenAddress().toString(),
                "internal.listen.address", config.internalListenAddress().toString());
    }

    private static BrokerNode start(BrokerConfig config) {
        return BrokerNode.start(config, (_, _) -> {});
    }

    private BrokerConfig formatted(int nodeId, String name, Map<String, String> overrides) {
        var config = broker(nodeId, name, overrides);
        TestNodeSettings.format(config);
        return config;
    }

    private BrokerConfig broker(int nodeId, String name, Map<String, String> overrides) {
        UUID clusterId = controller.config().clusterId();
        var settings = TestNodeSettings.ofSingleNode(directory.resolve(name), clusterId);
        settings.remove("quorum.voters");
        settings.put("node.id", String.valueOf(nodeId));
        settings.put("cluster.bootstrap", controller.config().internalListenAddress().toString());
        settings.putAll(overrides);
        return BrokerConfig.of(settings);
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        try (var paths = Files.walk(from)) {
            for (var path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }
}
