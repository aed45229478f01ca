// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.config.BrokerConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.Map;

/// Tests how `weir dev` and `weir server` apply and report the variables of a container.
@Tag("commands")
class EnvironmentIT {
    @TempDir Path directory;

    @Test
    void devAdvertisesAnAddressThatItCannotReachAndWarnsAboutOtherVariables() throws Exception {
        var environment =
                Map.of(
                        "WEIR_ADVERTISED_ADDRESS",
                        "weir.invalid:19400",
                        "WEIR_NUM_PARTITIONS",
                        "7",
                        "WEIR_LOG_LEVEL",
                        "error");
        try (var dev = DevNodeProcess.start(directory, environment)) {
            var local = BrokerConfig.load(dev.config()).listenAddress().toString();

            assertThat(
                            CliRunner.run("cluster", "describe", "--bootstrap", local)
                                    .assertSucceeded()
                                    .outText())
                    .contains("weir.invalid:19400");
            assertThat(dev.stop()).isZero();
            assertThat(dev.devErr()).containsOnlyOnce("is ignored").contains("WEIR_NUM_PARTITIONS");
            assertThat(dev.config().resolveSibling("server.log"))
                    .content(UTF_8)
                    .containsOnlyOnce("is ignored")
                    .contains("WEIR_LOG_LEVEL");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', WEIR_CLUSTER_INITIAL_NODES",
        "1, '', WEIR_CLUSTER_INITIAL_NODES",
        "1, 1@127.0.0.1:9401, mount the disk"
    })
    void emptyNodeIsAdvisedToFormAClusterOnlyIfItNamesNone(String id, String voters, String remedy)
            throws Exception {
        var builder = CliRunner.builder("server");
        builder.environment()
                .putAll(
                        Map.of(
                                "WEIR_DATA_DIR",
                                directory.resolve("data").toString(),
                                "WEIR_NODE_ID",
                                id,
                                "WEIR_QUORUM_VOTERS",
                                voters));
        var server = CliRunner.start(builder);
        try {
            assertThat(server.getErrorStream()).asString(UTF_8).contains(remedy);
            assertThat(server.waitFor()).isEqualTo(78);
        } finally {
            server.destroyForcibly();
        }
    }
}
