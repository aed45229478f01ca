// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.text.DisplayText;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;
import dev.weir.metadata.image.TopicImage;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Validates the settings of tiered storage against each other, with the rules of KIP-405 and
/// KIP-950.
///
/// A topic that is not tiered may have any values, which earlier versions stored and ignored. They
/// are validated together when tiering is enabled.
final class TieringConfigValidator {

    private final ConfigScope.Topic scope;
    private final Map<String, Optional<String>> changes;
    private final ConfigResolver after;
    private final boolean wasEnabled;

    private TieringConfigValidator(
            ConfigScope.Topic scope, Map<String, Optional<String>> changes, ClusterImage image) {
        this.scope = scope;
        this.changes = changes;
        after =
                new ConfigResolver(
                        image.withConfigs(image.configs().with(scope, changes)), 0, Map.of());
        wasEnabled = TopicTieringConfig.isEnabled(image.configs(), scope.topicId());
    }

    /// Returns why the changes are refused, or empty if they are not.
    ///
    /// @param changes values that are each valid on their own; an empty value removes the key
    static Optional<String> validate(
            ConfigScope scope, Map<String, Optional<String>> changes, ClusterImage image) {
        return switch (scope) {
            case ConfigScope.Topic topic ->
                    new TieringConfigValidator(topic, changes, image).validateTopic();
            case ConfigScope.Cluster _ -> validateUrl(image, image.configs().with(scope, changes));
            case ConfigScope.Broker _, ConfigScope.Group _ -> Optional.empty();
        };
    }

    private static Optional<String> validateUrl(ClusterImage image, ConfigsImage next) {
        if (url(image.configs()).equals(url(next))) {
            return Optional.empty();
        }
        var tiered =
                image.topics().all().stream()
                        .filter(topic -> TopicTieringConfig.isEnabled(next, topic.topicId()))
                        .map(TopicImage::name)
                        .sorted()
                        .toList();
        if (!tiered.isEmpty()) {
            return Optional.of(
                    "remote.storage.url cannot change while topics are tiered: "
                            + DisplayText.abbreviatedList(tiered)
                            + "; delete them or disable their tiering first");
        }
        if (!image.topics().tombstones().isEmpty() && RemoteLogRemoval.keepsTombstones(next)) {
            return Optional.of(
                    "remote.storage.url cannot change while objects of formerly tiered topics await"
                        + " deletion; wait for remote.log.delete.delay.ms and at least 10 minutes,"
                        + " or set it to -1 and delete the objects yourself");
        }
        return Optional.empty();
    }

    private static Optional<String> url(ConfigsImage configs) {
        return RemoteStorageConfig.of(configs).map(RemoteStorageConfig::url);
    }

    private Optional<String> validateTopic() {
        if (!TopicTieringConfig.isEnabled(after.configs(), scope.topicId())) {
            return wasEnabled && !isTrue(TieringConfigKeys.DELETE_ON_DISABLE)
                    ? Optional.of(
                            "turning remote.storage.enable off deletes the uploaded records; set"
                                + " remote.log.delete.on.disable=true to do so, or set only"
                                + " remote.log.copy.disable=true to stop uploading and keep them")
                    : Optional.empty();
        }
        if (url(after.configs()).isEmpty()) {
            return Optional.of(
                    "remote.storage.enable=true needs an object store; set remote.storage.url for"
                            + " the cluster first");
        }
        if (after.image()
                .topics()
                .topic(scope.topicId())
                .map(TopicImage::name)
                .filter(TopicNameValidator::isInternal)
                .isPresent()) {
            return Optional.of("remote.storage.enable cannot be true for an internal topic");
        }
        return validateCleanupPolicy()
                .or(
                        () ->
                                validateLimit(
                                        TieringConfigKeys.LOCAL_RETENTION_MS,
                                        ConfigKeys.RETENTION_MS))
                .or(
                        () ->
                                validateLimit(
                                        TieringConfigKeys.LOCAL_RETENTION_BYTES,
                                        ConfigKeys.RETENTION_BYTES));
    }

    private Optional<String> validateCleanupPolicy() {
        var policy = value(ConfigKeys.CLEANUP_POLICY);
        return isAffected(ConfigKeys.CLEANUP_POLICY) && policy.contains(ConfigKeys.COMPACT)
                ? Optional.of(
                        "a topic with remote.storage.enable=true cannot have cleanup.policy="
                                + policy
                                + ", because uploaded records cannot be compacted")
                : Optional.empty();
    }

    private Optional<String> validateLimit(ConfigKey localKey, ConfigKey totalKey) {
        long local = Long.parseLong(value(localKey));
        long total = Long.parseLong(value(totalKey));
        if (local == TieringConfigKeys.SAME_AS_TOTAL
                || local == total
                || !isAffected(localKey, totalKey, TieringConfigKeys.COPY_DISABLE)) {
            return Optional.empty();
        }
        if (total >= 0 && (local < 0 || local > total)) {
            return Optional.of(
                    "%s (%d) retains more than %s (%d); lower the first or raise the second"
                            .formatted(localKey.name(), local, totalKey.name(), total));
        }
        return isTrue(TieringConfigKeys.COPY_DISABLE)
                ? Optional.of(
                        "with remote.log.copy.disable=true, %s (%d) must be -2 or equal to %s (%d)"
                                .formatted(localKey.name(), local, totalKey.name(), total))
                : Optional.empty();
    }

    /// A conflict with a default that changed later must not prevent unrelated changes.
    private boolean isAffected(ConfigKey... keys) {
        return !wasEnabled || Stream.of(keys).anyMatch(key -> changes.containsKey(key.name()));
    }

    private boolean isTrue(ConfigKey key) {
        return Boolean.parseBoolean(value(key));
    }

    private String value(ConfigKey key) {
        return after.configs()
                .explicitValue(scope, key.name())
                .orElseGet(() -> after.inherited(key).value());
    }
}
