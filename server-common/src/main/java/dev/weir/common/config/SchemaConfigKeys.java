// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.List;
import java.util.Set;

/// Defines the dynamic configuration keys of the schema registry and of schema validation.
/// [ConfigKeys] includes them.
public final class SchemaConfigKeys {

    /// The number of ids in one reservation, and so the smallest increase of [#RESERVED_ID].
    public static final int ID_BLOCK_SIZE = 100;

    /// A restarted registry skips only a fraction of the ids that are left below this one, so that
    /// no sequence of restarts or wrong clocks can exhaust the ids.
    public static final int MAX_SKIPPED_ID = 1_900_000_000;

    /// The highest id that a user may choose. The ids above it remain for the registry to assign.
    public static final int MAX_EXPLICIT_ID = 2_000_000_000;

    /// The highest id that the restore of a backup may set. It exceeds [#MAX_EXPLICIT_ID], because
    /// a backup also has the ids that the registry has assigned above that one.
    public static final int MAX_RESTORED_ID = 2_140_000_000;

    private static final String STRATEGY_PACKAGE = "io.confluent.kafka.serializers.subject.";

    /// How the keys of produced records are validated.
    public static final ConfigKey KEY_VALIDATION = validation("key");

    /// The subject that must contain the schema of a key.
    public static final ConfigKey KEY_STRATEGY = strategy("key");

    /// Confluent's form of [#KEY_VALIDATION].
    public static final ConfigKey CONFLUENT_KEY_VALIDATION = confluentValidation("key");

    /// Confluent's form of [#KEY_STRATEGY].
    public static final ConfigKey CONFLUENT_KEY_STRATEGY = confluentStrategy("key");

    /// How the values of produced records are validated.
    public static final ConfigKey VALUE_VALIDATION = validation("value");

    /// The subject that must contain the schema of a value.
    public static final ConfigKey VALUE_STRATEGY = strategy("value");

    /// Confluent's form of [#VALUE_VALIDATION].
    public static final ConfigKey CONFLUENT_VALUE_VALIDATION = confluentValidation("value");

    /// Confluent's form of [#VALUE_STRATEGY].
    public static final ConfigKey CONFLUENT_VALUE_STRATEGY = confluentStrategy("value");

    /// The size limit of the registry.
    public static final ConfigKey MAX_BYTES =
            new ConfigKey(
                    "schema.registry.max.bytes",
                    new ConfigKey.Type.WholeNumber(1L << 20, 1L << 30),
                    "bytes",
                    "67108864",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The maximum size of all schemas, versions and settings in the"
                            + " schema registry. Its coordinator keeps them in memory.");

    /// The end of the last block of schema ids that a coordinator has reserved.
    public static final ConfigKey RESERVED_ID =
            new ConfigKey(
                    "schema.registry.reserved.id",
                    new ConfigKey.Type.WholeNumber(0, Integer.MAX_VALUE),
                    "",
                    "0",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The highest schema id that may be in use. The registry maintains"
                            + " this value, so that it reuses no id even if its topic loses"
                            + " records. Clients cannot change it.");

    /// The time from which the registry counts one id per second, to skip ids after a restart.
    public static final ConfigKey ID_ORIGIN =
            new ConfigKey(
                    "schema.registry.id.origin.seconds",
                    new ConfigKey.Type.WholeNumber(Integer.MIN_VALUE, Long.MAX_VALUE),
                    "",
                    "0",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The Unix time from which the registry counts one schema id per second. It"
                            + " maintains this value, so that it can skip the ids that restored"
                            + " disks lack. Clients cannot change it.");

    static final List<ConfigKey> ALL =
            List.of(
                    KEY_VALIDATION,
                    KEY_STRATEGY,
                    CONFLUENT_KEY_VALIDATION,
                    CONFLUENT_KEY_STRATEGY,
                    VALUE_VALIDATION,
                    VALUE_STRATEGY,
                    CONFLUENT_VALUE_VALIDATION,
                    CONFLUENT_VALUE_STRATEGY,
                    MAX_BYTES,
                    RESERVED_ID,
                    ID_ORIGIN);

    private SchemaConfigKeys() {}

    /// Returns whether `name` is one of these keys.
    public static boolean contains(String name) {
        return ALL.stream().anyMatch(key -> key.name().equals(name));
    }

    /// Returns whether only the registry itself may change the key `name`.
    public static boolean isMaintainedByRegistry(String name) {
        return name.equals(RESERVED_ID.name()) || name.equals(ID_ORIGIN.name());
    }

    private static ConfigKey validation(String part) {
        return topicChoice(
                part + ".schema.validation",
                List.of("none", "id", "payload"),
                "With `id`, this part of a produced record must be null or name a"
                        + " schema of its subject. With `payload`, its content must also match"
                        + " that schema.");
    }

    private static ConfigKey strategy(String part) {
        return topicChoice(
                part + ".subject.name.strategy",
                List.of("topic", "record", "topic_record"),
                "The subject for validation: the topic's name with `-key` or"
                        + " `-value`, the full name of the record type, or both names joined by"
                        + " `-`.");
    }

    private static ConfigKey confluentValidation(String part) {
        return topicChoice(
                "confluent." + part + ".schema.validation",
                List.of("false", "true"),
                "If `" + part + ".schema.validation` is not set, `true` selects `id`.");
    }

    private static ConfigKey confluentStrategy(String part) {
        return topicChoice(
                "confluent." + part + ".subject.name.strategy",
                List.of(
                        STRATEGY_PACKAGE + "TopicNameStrategy",
                        STRATEGY_PACKAGE + "RecordNameStrategy",
                        STRATEGY_PACKAGE + "TopicRecordNameStrategy"),
                "Applies if `" + part + ".subject.name.strategy` is not set.");
    }

    /// Creates a topic key whose default is the first of `values`.
    private static ConfigKey topicChoice(String name, List<String> values, String doc) {
        return new ConfigKey(
                name,
                new ConfigKey.Type.Choice(values),
                "",
                values.getFirst(),
                false,
                Set.of(ConfigKey.Level.TOPIC),
                doc);
    }
}
