// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// Tests setting the broker configuration through environment variables. A variable takes
/// precedence over the configuration file, and an explicit override takes precedence over both.
class ConfigEnvironmentTest {

    private static BrokerConfig loadWith(String variable, String value) {
        return BrokerConfig.load(
                null, Map.of(variable, value), Map.of("node.id", "1", "data.dir", "/data"));
    }

    @Test
    void overridesPrecedeVariablesWhichPrecedeTheFile(@TempDir Path directory) throws IOException {
        var file =
                Files.writeString(
                        directory.resolve("weir.properties"),
                        "node.id=1\ndata.dir=data\nbroker.rack=file\nlogging.level=warn\n");

        var config =
                BrokerConfig.load(
                        file,
                        Map.of(
                                "WEIR_NODE_ID", "2",
                                "WEIR_BROKER_RACK", "variable",
                                "WEIR_METADATA_DIR", "metadata",
                                "WEIR_LOGGING_LEVEL", "debug",
                                "WEIR_RETENTION_MS", "1s"),
                        Map.of("node.id", "3"));

        assertThat(config.nodeId()).isEqualTo(3);
        assertThat(config.find(BrokerConfigKey.BROKER_RACK)).isEqualTo("variable");
        assertThat(config.dataDir()).isEqualTo(directory.resolve("data"));
        assertThat(config.metadataDir()).isEqualTo(Path.of("metadata").toAbsolutePath());
        assertThat(config.dynamicDefaults()).containsEntry("retention.ms", "1000");
    }

    @Test
    void everyKeyHasItsOwnVariable() {
        assertThat(BrokerConfig.keyNames().stream().distinct().map(ConfigEnvironment::variableOf))
                .doesNotHaveDuplicates()
                .allMatch(variable -> variable.matches("[A-Z0-9_]+"))
                .allMatch(variable -> ConfigEnvironment.isSetting(variable, "1"));
    }

    @ParameterizedTest
    @CsvSource({
        "WEIR_SERVICE_HOST, 10.0.0.11",
        "WEIR_SERVICE_PORT, 9400",
        "WEIR_SERVICE_PORT_METRICS, 9403",
        "WEIR_PORT, tcp://10.0.0.11:9400",
        "WEIR_PORT_9400_TCP, tcp://10.0.0.11:9400",
        "WEIR_PORT_9400_TCP_ADDR, 10.0.0.11",
        "WEIR_CONSOLE_PORT, tcp://10.0.0.12:9404",
        "WEIR_CONSOLE_PORT_9404_TCP_PROTO, tcp",
        "WEIR_HEAP, 1g",
        "WEIR_LISTEN_ADDRESS, ''",
        "NODE_ID, x"
    })
    void ignoresVariablesThatAreNotSettings(String variable, String value) {
        assertThat(loadWith(variable, value).listenAddress()).hasToString("127.0.0.1:9400");
    }

    @ParameterizedTest
    @CsvSource({
        "WEIR_NODEID, 1, did you mean WEIR_NODE_ID?",
        "WEIR_HAEP, 1g, did you mean WEIR_HEAP?",
        "WEIR_PORT, 9400, unset it",
        "WEIR_LISTEN_ADDRESS, nowhere, WEIR_LISTEN_ADDRESS: listen.address="
    })
    void errorNamesTheVariable(String variable, String value, String expected) {
        assertThatThrownBy(() -> loadWith(variable, value))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll(variable, expected);
    }

    @Test
    void missingKeyNamesItsVariable() {
        assertThatThrownBy(() -> BrokerConfig.load(null, Map.of("WEIR_NODE_ID", "1"), Map.of()))
                .hasMessageContaining("set WEIR_DATA_DIR");
    }
}
