// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Validates the configuration of a coordinator's internal topic, such as `__consumer_offsets`. It
/// refuses settings that would make the topic lose the coordinator's state or reject the
/// coordinator's writes.
final class CoordinatorTopicConfigValidator {
    /// The limits on records, which may be raised but not lowered.
    private static final List<ConfigKey> LIMITS =
            List.of(
                    ConfigKeys.MAX_MESSAGE_BYTES,
                    ConfigKeys.TIMESTAMP_AFTER_MAX_MS,
                    ConfigKeys.TIMESTAMP_BEFORE_MAX_MS);

    private CoordinatorTopicConfigValidator() {}

    /// Returns why the changes are refused, or empty if they are not.
    ///
    /// @param changes values that are each valid on their own; an empty value removes the key
    static Optional<String> validate(
            ConfigScope scope, Map<String, Optional<String>> changes, ClusterImage image) {
        if (!(scope instanceof ConfigScope.Topic(var topicId))) {
            return Optional.empty();
        }
        return image.topics()
                .topic(topicId)
                .map(TopicImage::name)
                .filter(TopicNameValidator::isInternal)
                .filter(topic -> !topic.equals(TopicNameValidator.AUDIT_TOPIC))
                .flatMap(topic -> validate(topic, changes));
    }

    private static Optional<String> validate(String topic, Map<String, Optional<String>> changes) {
        if (departsFrom(ConfigKeys.COMPACT, ConfigKeys.CLEANUP_POLICY, changes)) {
            return Optional.of(
                    "cleanup.policy of "
                            + topic
                            + " cannot be changed from compact, because the topic holds the only"
                            + " copy of a coordinator's state");
        }
        if (topic.equals(TopicNameValidator.TRANSACTION_STATE_TOPIC)
                && departsFrom(ConfigKeys.FSYNC, ConfigKeys.DURABILITY, changes)) {
            return Optional.of(
                    "durability of "
                            + topic
                            + " cannot be changed from fsync, because transactions could then be"
                            + " committed in part");
        }
        if (topic.equals(TopicNameValidator.SCHEMAS_TOPIC)
                && departsFrom(ConfigKeys.FSYNC, ConfigKeys.DURABILITY, changes)) {
            return Optional.of(
                    "durability of "
                            + topic
                            + " cannot be changed from fsync, because records could then outlive"
                            + " their schemas");
        }
        for (var key : LIMITS) {
            var value = changes.getOrDefault(key.name(), Optional.empty());
            if (value.isPresent()
                    && Long.parseLong(value.get()) < Long.parseLong(key.defaultText())) {
                return Optional.of(
                        "%s of %s cannot be lower than its default, %s, because the coordinator's writes could then fail"
                                .formatted(key.name(), topic, key.defaultText()));
            }
        }
        return Optional.empty();
    }

    private static boolean departsFrom(
            String required, ConfigKey key, Map<String, Optional<String>> changes) {
        return !changes.getOrDefault(key.name(), Optional.of(required))
                .equals(Optional.of(required));
    }
}
