// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.common.validation.TopicNameValidator;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// A topic's settings for validating the keys or the values of produced records.
///
/// @param checksPayload false if only the schema id is checked
/// @param subject the subject that must contain the schema, or its prefix with `appendsRecordName`
/// @param appendsRecordName whether the subject ends with the full name of the record's type
record ValidationRule(
        RecordPart part, boolean checksPayload, String subject, boolean appendsRecordName) {

    /// The configuration keys of one part. Confluent's apply only if Weir's are not set.
    private record Keys(
            RecordPart part,
            ConfigKey level,
            ConfigKey confluentLevel,
            ConfigKey strategy,
            ConfigKey confluentStrategy) {

        Optional<ValidationRule> read(String topic, Map<String, String> configs) {
            var fallback = Boolean.parseBoolean(configs.get(confluentLevel.name())) ? "id" : "none";
            var selected = configs.getOrDefault(level.name(), fallback);
            if (selected.equals("none")) {
                return Optional.empty();
            }
            boolean checksPayload = selected.equals("payload");
            var className = configs.getOrDefault(confluentStrategy.name(), "");
            var simpleName = className.substring(className.lastIndexOf('.') + 1);
            return Optional.of(
                    switch (configs.getOrDefault(strategy.name(), simpleName)) {
                        case "record", "RecordNameStrategy" ->
                                new ValidationRule(part, checksPayload, "", true);
                        case "topic_record", "TopicRecordNameStrategy" ->
                                new ValidationRule(part, checksPayload, topic + "-", true);
                        default ->
                                new ValidationRule(part, checksPayload, topic + "-" + part, false);
                    });
        }
    }

    private static final List<Keys> KEYS =
            List.of(
                    new Keys(
                            RecordPart.KEY,
                            SchemaConfigKeys.KEY_VALIDATION,
                            SchemaConfigKeys.CONFLUENT_KEY_VALIDATION,
                            SchemaConfigKeys.KEY_STRATEGY,
                            SchemaConfigKeys.CONFLUENT_KEY_STRATEGY),
                    new Keys(
                            RecordPart.VALUE,
                            SchemaConfigKeys.VALUE_VALIDATION,
                            SchemaConfigKeys.CONFLUENT_VALUE_VALIDATION,
                            SchemaConfigKeys.VALUE_STRATEGY,
                            SchemaConfigKeys.CONFLUENT_VALUE_STRATEGY));

    /// Returns a rule for each part that a topic validates.
    ///
    /// @param configs the values that are set on the topic itself
    static List<ValidationRule> of(String topic, Map<String, String> configs) {
        if (configs.isEmpty() || TopicNameValidator.isInternal(topic)) {
            return List.of();
        }
        return KEYS.stream().flatMap(keys -> keys.read(topic, configs).stream()).toList();
    }

    /// Describes the subject for an error message. The record name is left out, because it is part
    /// of a schema that the producer may not be allowed to see.
    String describeSubject() {
        return "subject "
                + MessageSanitizer.quote(appendsRecordName ? subject + "<record name>" : subject);
    }
}
