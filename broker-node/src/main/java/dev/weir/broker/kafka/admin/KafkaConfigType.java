// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// The data type of a configuration value, with the id that Kafka uses in `DescribeConfigs`
/// responses.
enum KafkaConfigType {
    UNKNOWN(0),
    BOOLEAN(1),
    STRING(2),
    INT(3),
    SHORT(4),
    LONG(5),
    DOUBLE(6),
    LIST(7),
    PASSWORD(9);

    private final int id;

    KafkaConfigType(int id) {
        this.id = id;
    }

    byte id() {
        return (byte) id;
    }

    /// Returns the type of a topic or group key, or `UNKNOWN` if there is no such key.
    static KafkaConfigType ofTopicKey(String name) {
        if (isList(name)) {
            return LIST;
        }
        return ConfigKeys.key(name)
                .or(() -> GroupConfigKeys.key(name))
                .map(
                        key ->
                                switch (key.type()) {
                                    case ConfigKey.Type.WholeNumber(_, var max) ->
                                            max <= Integer.MAX_VALUE ? INT : LONG;
                                    case ConfigKey.Type.Choice(var choices) ->
                                            choices.contains("false") ? BOOLEAN : STRING;
                                    case ConfigKey.Type.Regex _ ->
                                            name.endsWith("ratio") ? DOUBLE : STRING;
                                })
                .orElse(UNKNOWN);
    }

    /// Returns a value of a key as Kafka would report it after parsing: without surrounding blanks,
    /// a plus sign, upper-case booleans or repeated list elements. An invalid value stays invalid.
    static String canonical(String name, String value) {
        var text = value.strip();
        try {
            return switch (ofTopicKey(name)) {
                case BOOLEAN -> text.toLowerCase(Locale.ROOT);
                case INT, SHORT, LONG -> Long.toString(Long.parseLong(text));
                case DOUBLE -> BigDecimal.valueOf(Double.parseDouble(text)).toPlainString();
                case LIST -> String.join(",", elements(text));
                case STRING -> text;
                case UNKNOWN, PASSWORD -> value;
            };
        } catch (NumberFormatException _) {
            return value;
        }
    }

    /// Splits a comma-separated list.
    static List<String> elements(String list) {
        return list.isBlank()
                ? List.of()
                : Stream.of(list.split(",")).map(String::strip).distinct().toList();
    }

    /// Returns whether a topic or group key is a list, and so supports `APPEND` and `SUBTRACT`.
    static boolean isList(String name) {
        return name.equals(ConfigKeys.CLEANUP_POLICY.name())
                || name.endsWith("throttled.replicas")
                || name.endsWith("assignment.tags");
    }
}
