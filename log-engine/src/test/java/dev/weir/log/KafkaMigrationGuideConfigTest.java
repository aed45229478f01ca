// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the Kafka settings and defaults listed in `docs/guides/kafka.md` against Kafka's own
/// definitions, which are available only to this module's tests. The page's statements about Weir
/// are tested in `integration-tests`.
class KafkaMigrationGuideConfigTest {

    private static final Path PAGE = Path.of("..", "docs", "guides", "kafka.md");
    private static final Pattern SETTING = Pattern.compile("`([a-z]+(?:\\.[a-z]+)*)`");

    private static final List<ConfigDef> DEFINITIONS =
            List.of(
                    AbstractKafkaConfig.CONFIG_DEF,
                    LogConfig.configDefCopy(),
                    ProducerConfig.configDef(),
                    ConsumerConfig.configDef(),
                    AdminClientConfig.configDef());

    /// A table row: its first cell, which names the Kafka settings, and all of its cells.
    private record Row(String kafka, List<String> cells) {

        List<String> settings() {
            return SETTING.matcher(kafka).results().map(found -> found.group(1)).toList();
        }
    }

    private static List<Row> rows() throws IOException {
        return Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("| `"))
                .map(line -> List.of(line.substring(1).split("\\|", -1)))
                .map(cells -> new Row(cells.getFirst(), cells))
                .toList();
    }

    @Test
    void documentedSettingsExistInKafkaUnlessMarkedRemoved() throws IOException {
        var rows = rows().stream().filter(row -> !row.settings().isEmpty()).toList();

        assertThat(rows).hasSizeGreaterThan(10);
        for (var row : rows) {
            boolean isRemoved = row.cells().toString().contains("Removed from Kafka");
            assertThat(row.settings())
                    .allSatisfy(
                            name ->
                                    assertThat(defaults(name).isEmpty())
                                            .as(name)
                                            .isEqualTo(isRemoved));
        }
    }

    @Test
    void documentedDefaultsMatchKafka() throws IOException {
        var rows =
                rows().stream()
                        .filter(row -> row.cells().size() == 6 && row.cells().get(1).contains("`"))
                        .toList();

        assertThat(rows).hasSizeGreaterThan(5);
        assertThat(rows)
                .allSatisfy(
                        row ->
                                assertThat(defaults(row.settings().getFirst()))
                                        .as(row.kafka())
                                        .contains(row.cells().get(1).replace("`", "").strip()));
    }

    /// Returns all defaults of `name`. Brokers, topics and clients can each define a setting of
    /// that name.
    private static List<String> defaults(String name) {
        return DEFINITIONS.stream()
                .flatMap(definition -> Stream.ofNullable(definition.configKeys().get(name)))
                .map(key -> text(key.defaultValue))
                .toList();
    }

    private static String text(Object value) {
        return value instanceof List<?> list
                ? String.join(",", list.stream().map(String::valueOf).toList())
                : String.valueOf(value);
    }
}
