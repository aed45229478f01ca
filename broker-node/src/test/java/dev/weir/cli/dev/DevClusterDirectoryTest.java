// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.cli.command.CommandFailedException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Tests how the directory and node configurations of a `weir dev` cluster are created and reused.
class DevClusterDirectoryTest {

    private static final int BASE = 9400;

    @TempDir Path directory;

    @Test
    void dividesTheCoresAmongTheEventLoopsOfAllNodes() {
        assertThat(DevClusterDirectory.threadSettings(2, 3)).containsEntry("event.loop.threads", 1);
        assertThat(DevClusterDirectory.threadSettings(8, 3)).containsEntry("event.loop.threads", 3);
        assertThat(DevClusterDirectory.threadSettings(8, 1)).isEmpty();
    }

    @Test
    void restartsWithTheSameOptionsButRejectsOthers(@TempDir Path root) {
        var options = new DevClusterDirectory.Options(0, "0.0.0.0", Map.of("num.partitions", "3"));
        var created = DevClusterDirectory.prepare(root, 1, 1, options);

        assertThat(DevClusterDirectory.prepare(root, 1, 1, options)).isEqualTo(created);
        for (var other :
                List.of(
                        new DevClusterDirectory.Options(0, "127.0.0.2", Map.of()),
                        new DevClusterDirectory.Options(0, null, Map.of("num.partitions", "4")))) {
            assertThatThrownBy(() -> DevClusterDirectory.prepare(root, 1, 1, other))
                    .hasMessageContaining("is already configured");
        }
    }

    @Test
    void allNodesListSameVoters() {
        var configs = load(DevClusterDirectory.prepare(directory, null, 3, BASE));

        assertThat(configs).extracting(BrokerConfig::nodeId).containsExactly(1, 2, 3);
        assertThat(configs.stream().map(BrokerConfig::quorumVoters).distinct())
                .singleElement()
                .satisfies(
                        voters ->
                                assertThat(voters)
                                        .extracting(voter -> voter.nodeId() + "@" + voter.address())
                                        .containsExactly(
                                                "1@127.0.0.1:9501",
                                                "2@127.0.0.1:9502",
                                                "3@127.0.0.1:9503"));
        assertThat(configs.getFirst().quorumVoters())
                .allSatisfy(voter -> assertThat(voter.directoryId()).isNotNull());
    }

    @Test
    void assignsFourPortsPerNode() {
        var second = load(DevClusterDirectory.prepare(directory, null, 3, BASE)).get(1);

        assertThat(second.listenAddress()).hasToString("127.0.0.1:9401");
        assertThat(second.quorumListenAddress()).hasToString("127.0.0.1:9502");
        assertThat(second.internalListenAddress()).hasToString("127.0.0.1:9602");
        assertThat(second.metricsAddress()).hasToString("127.0.0.1:9702");
    }

    @Test
    void freePortsAreAllDifferent() {
        var configs = load(DevClusterDirectory.prepare(directory, 3, 1, 0));

        var ports = new HashSet<String>();
        for (var config : configs) {
            ports.add(config.listenAddress().toString());
            ports.add(config.quorumListenAddress().toString());
            ports.add(config.internalListenAddress().toString());
            ports.add(String.valueOf(config.metricsAddress()));
        }
        assertThat(ports).hasSize(12);
    }

    @Test
    void existingDirectoryKeepsNodesAndPorts() throws IOException {
        var before = DevClusterDirectory.prepare(directory, 2, 3, BASE);
        var text = Files.readString(before.get(1));

        var after = DevClusterDirectory.prepare(directory, null, 3, 10_000);

        assertThat(after).isEqualTo(before);
        assertThat(Files.readString(after.get(1))).isEqualTo(text);
    }

    @Test
    void rejectsResizingExistingCluster() {
        DevClusterDirectory.prepare(directory, 2, 3, BASE);

        assertThatThrownBy(() -> DevClusterDirectory.prepare(directory, 3, 3, BASE))
                .isInstanceOf(CommandFailedException.class)
                .hasMessageContaining("a cluster of 2 node(s)");
    }

    @Test
    void redoesInterruptedInitialization() throws IOException {
        DevClusterDirectory.prepare(directory, 3, 3, BASE);
        for (var id = 1; id <= 3; id++) {
            var home = directory.resolve("node-" + id);
            Files.move(home.resolve("weir.properties"), home.resolve("weir.properties.new"));
        }

        assertThat(load(DevClusterDirectory.prepare(directory, 3, 3, BASE))).hasSize(3);
    }

    @Test
    void rejectsDirectoryWithMissingNodeConfig() throws IOException {
        DevClusterDirectory.prepare(directory, 3, 3, BASE);
        Files.delete(directory.resolve("node-1/weir.properties"));

        assertThatThrownBy(() -> DevClusterDirectory.prepare(directory, null, 3, BASE))
                .isInstanceOf(CommandFailedException.class)
                .hasMessageContaining("contains node 2 but not node 1");
    }

    private static List<BrokerConfig> load(List<Path> files) {
        return files.stream().map(BrokerConfig::load).collect(Collectors.toList());
    }

    @Test
    void wildcardHostExposesOnlyTheClientPort() {
        var options = new DevClusterDirectory.Options(BASE, "0.0.0.0", Map.of());

        var config = load(DevClusterDirectory.prepare(directory, 1, 1, options)).getFirst();

        assertThat(config.listenAddress()).hasToString("0.0.0.0:" + BASE);
        assertThat(config.advertisedAddress()).hasToString("127.0.0.1:" + BASE);
        assertThat(config.exposedListeners()).containsExactly(Listener.CLIENT);
    }

    @Test
    void eachNodeAdvertisesTheNextPort() {
        var options =
                new DevClusterDirectory.Options(
                        BASE, null, Map.of("advertised.address", "weir:7000"));

        var files = DevClusterDirectory.prepare(directory, 2, 2, options);

        assertThat(load(files))
                .extracting(config -> config.advertisedAddress().toString())
                .containsExactly("weir:7000", "weir:7001");
        assertThat(DevClusterDirectory.prepare(directory, 2, 2, options)).isEqualTo(files);
    }

    @Test
    void settingReplacesAGeneratedKey() {
        var options =
                new DevClusterDirectory.Options(
                        BASE, null, Map.of("listen.address", "127.0.0.1:7"));

        var config = load(DevClusterDirectory.prepare(directory, 1, 1, options)).getFirst();

        assertThat(config.listenAddress()).hasToString("127.0.0.1:7");
    }
}
