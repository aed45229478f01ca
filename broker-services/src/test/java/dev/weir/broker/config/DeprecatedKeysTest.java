// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.config.Secret;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that configuration files that use the former names of keys still load, with a warning.
class DeprecatedKeysTest {

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "batch.max.bytes, message.max.bytes, 2MiB",
        "connections.max, max.connections, 7",
        "console, console.enable, false",
        "console.hosts, console.allowed.hosts, ops.example",
        "kafka.protocol, kafka.protocol.enable, false",
        "log.dirs, data.extra.dirs, more",
        "log.format, logging.format, json",
        "log.level, logging.level, debug",
        "log.levels, logging.levels, dev.weir=debug",
        "schema.registry, schema.registry.url, https://user:hunter2@host/"
    })
    void readsFormerNameWithWarning(String former, String current, String value)
            throws IOException {
        var expected = load(current + "=" + value);

        var config = load(former + "=" + value);

        assertThat(value(config, current))
                .isEqualTo(value(expected, current))
                .isNotEqualTo(value(load(), current));
        assertThat(config.dynamicDefaults()).isEqualTo(expected.dynamicDefaults());
        assertThat(config.warnings())
                .containsExactly(
                        "%s:3: %s is deprecated for this setting: rename it to %s"
                                .formatted(file(), former, current));
    }

    /// The columns are the lines of the file, and the expected batch limit, topic default, gRPC
    /// limit and number of warnings.
    @ParameterizedTest
    @CsvSource({
        "'', 1048588, , 4194304, 0",
        "batch.max.bytes=8MiB, 8388608, 8388608, 4194304, 1",
        "batch.max.bytes=8MiB message.max.bytes=9MiB, 8388608, 8388608, 9437184, 2",
        "message.max.bytes=2MiB batch.max.bytes=1MiB, 1048576, 1048576, 2097152, 2",
        "message.max.bytes=33MiB, 1048588, , 34603008, 1",
        "message.max.bytes=32MiB, 33554432, 33554432, 33554432, 1",
        "message.max.bytes=2MiB, 2097152, 2097152, 4194304, 1",
        "message.max.bytes=8MiB grpc.max.message.bytes=5MiB, 8388608, 8388608, 5242880, 0",
        "batch.max.bytes=8MiB grpc.max.message.bytes=9MiB, 8388608, 8388608, 9437184, 1"
    })
    void resolvesOldAndNewMeaningOfMessageMaxBytes(
            String lines, int batchLimit, String topicDefault, int grpcLimit, int warnings)
            throws IOException {
        var config = load(lines.split(" "));

        assertThat(value(config, "message.max.bytes")).isEqualTo(batchLimit);
        assertThat(config.dynamicDefaults().get("max.message.bytes")).isEqualTo(topicDefault);
        assertThat(value(config, "grpc.max.message.bytes")).isEqualTo(grpcLimit);
        assertThat(config.warnings()).hasSize(warnings);
    }

    @Test
    void rejectsKeyThatIsSetUnderBothNames() {
        assertThatThrownBy(() -> load("data.extra.dirs=a", "log.dirs=b"))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(":4: log.dirs is the former name of data.extra.dirs");
        assertThatThrownBy(
                        () ->
                                load(
                                        "batch.max.bytes=1MiB",
                                        "message.max.bytes=2MiB",
                                        "grpc.max.message.bytes=3MiB"))
                .hasMessageContaining("batch.max.bytes is the former name of message.max.bytes");
    }

    @Test
    void hidesInvalidSecretUnderFormerName() {
        assertThatThrownBy(() -> load("schema.registry=ftp://user:hunter2@host/"))
                .isInstanceOf(ConfigException.class)
                .hasMessageNotContaining("hunter2");
    }

    private Path file() {
        return directory.resolve("node.properties");
    }

    private BrokerConfig load(String... lines) throws IOException {
        Files.writeString(file(), "node.id=1\ndata.dir=data\n" + String.join("\n", lines));
        return BrokerConfig.load(file());
    }

    private static Object value(BrokerConfig config, String key) {
        Object value = config.find(BrokerConfigKey.byName(key).orElseThrow());
        return value instanceof Secret<?> secret ? secret.reveal() : value;
    }
}
