// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;

import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;

/// Tests that a node with an unusable directory or address fails to start with a one-line error,
/// and that it starts with every numeric key at its minimum.
@Tag("long")
class BrokerNodeStartTest {

    @TempDir private Path directory;

    @Test
    void rejectsDirectoryInUseByAnotherNode() {
        try (var first = TestCluster.singleNode(directory)) {
            var settings = TestNodeSettings.ofSingleNode(directory, first.config().clusterId());

            assertStartFails(settings).hasMessageContaining("another process");
        }
    }

    @Test
    void rejectsUnformattedDirectory() {
        assertStartFails(TestNodeSettings.ofSingleNode(directory, UUID.randomUUID()))
                .hasMessageContaining("weir format");
    }

    @Test
    void rejectsDirectoryOfAnotherCluster() {
        TestNodeSettings.format(
                BrokerConfig.of(TestNodeSettings.ofSingleNode(directory, UUID.randomUUID())));
        var other = UUID.randomUUID();

        assertStartFails(TestNodeSettings.ofSingleNode(directory, other))
                .hasMessageContaining(other.toString());
    }

    @Test
    void rejectsWipedQuorumDirectory() throws IOException {
        var settings = TestNodeSettings.ofSingleNode(directory, UUID.randomUUID());
        TestNodeSettings.format(BrokerConfig.of(settings));
        try (var files = Files.walk(BrokerConfig.of(settings).metadataDir())) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }

        assertStartFails(settings).hasMessageContaining("format");
    }

    /// A listener has an address of another host (etcd #9070).
    @ParameterizedTest
    @ValueSource(strings = {"listen", "internal.listen", "quorum.listen", "metrics"})
    void reportsListenAddressOfAnotherHost(String listener) {
        var settings = TestNodeSettings.ofSingleNode(directory, UUID.randomUUID());
        TestNodeSettings.format(BrokerConfig.of(settings));
        settings.put("insecure.listeners", "true");
        settings.put(listener + ".address", "203.0.113.7:9400");

        assertStartFails(settings)
                .hasMessageContainingAll(
                        "(" + listener + ".address)", "203.0.113.7 is not an address of this host")
                .hasMessageNotContaining("stop the process that uses the port");
    }

    @Test
    void failsIfPortIsInUse() throws IOException {
        var settings = TestNodeSettings.ofSingleNode(directory, UUID.randomUUID());
        var config = BrokerConfig.of(settings);
        TestNodeSettings.format(config);
        int port = config.listenAddress().port();
        try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertStartFails(settings)
                    .hasMessageContaining("cannot listen on 127.0.0.1:" + port)
                    .hasMessageContaining("listen.address");
        }
        // The failed start released its resources, so the node starts once the port is free.
        BrokerNode.start(config, (_, _) -> {}).close();
    }

    @Test
    void startsWithEveryNumericKeyAtItsMinimum() {
        var minimums = new TreeMap<String, String>();
        for (var key : BrokerConfigKey.all()) {
            minimumOf(key.type().range()).ifPresent(min -> minimums.put(key.name(), min));
        }
        for (var key : ConfigKeys.all()) {
            if (key.levels().contains(ConfigKey.Level.FILE)
                    && key.type() instanceof ConfigKey.Type.WholeNumber(var min, _)) {
                minimums.put(key.name(), String.valueOf(min));
            }
        }
        assertThat(minimums)
                .containsEntry("metadata.history.ms", "1")
                .containsEntry("shutdown.drain.ms", "0")
                .containsEntry("message.timestamp.after.max.ms", "0");
        minimums.remove("node.id");

        try (var node = TestCluster.singleNode(directory, minimums)) {
            assertThat(node.halts()).isEmpty();
        }
    }

    /// Returns the lower bound of a range `MIN..MAX`, or empty if the range is not numeric.
    private static Optional<String> minimumOf(String range) {
        var numbers = Pattern.compile("(-?\\d+)\\.\\..+").matcher(range);
        return numbers.matches() ? Optional.of(numbers.group(1)) : Optional.empty();
    }

    private static AbstractThrowableAssert<?, ?> assertStartFails(Map<String, String> settings) {
        var config = BrokerConfig.of(settings);
        return assertThatThrownBy(() -> BrokerNode.start(config, (_, _) -> {}))
                .isInstanceOf(BrokerStartException.class)
                .satisfies(e -> assertThat(e.getMessage()).doesNotContain("\n"));
    }
}
