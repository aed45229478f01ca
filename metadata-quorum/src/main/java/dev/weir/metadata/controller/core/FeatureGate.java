// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.QuotaChange;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;

/// Rejects a metadata change if it uses a feature that the cluster has not enabled yet. Features
/// are enabled by raising the cluster's *feature level*, the counterpart of Kafka's
/// `metadata.version`.
public final class FeatureGate {

    private FeatureGate() {}

    /// Returns a rejection if the cluster's feature level is below `level`.
    ///
    /// @param feature the subject of the message, such as "partition reassignment"
    public static Optional<CommandRejection> require(
            ClusterImage image, int level, String feature) {
        return image.featureLevel() >= level
                ? Optional.empty()
                : Optional.of(
                        new CommandRejection(
                                CommandRejection.Code.FEATURE_LEVEL_TOO_LOW,
                                "%s needs feature level %d, but the cluster is at level %d; upgrade all nodes and run 'weir cluster upgrade --finalize'"
                                        .formatted(feature, level, image.featureLevel())));
    }

    /// Returns a rejection if the cluster cannot store blocked users yet.
    public static Optional<CommandRejection> requireForBlocks(ClusterImage image) {
        return require(image, FeatureLevels.CLIENT_ISOLATION_LEVEL, "blocking users");
    }

    /// Returns a rejection if the cluster cannot store the acknowledgement of a loss yet.
    public static Optional<CommandRejection> requireForLossAcknowledgement(ClusterImage image) {
        return require(image, FeatureLevels.RECOVERY_LEVEL, "acknowledging a loss");
    }

    /// Returns a rejection if the change sets a quota that the cluster cannot enforce yet.
    public static Optional<CommandRejection> requireForQuota(
            ClusterImage image, QuotaChange change) {
        return change.setsOtherThanByteRate()
                ? require(
                        image,
                        FeatureLevels.CLIENT_ISOLATION_LEVEL,
                        "a quota for requests, partition changes or connections")
                : Optional.empty();
    }

    /// Returns a rejection if some nodes may be unable to read an ACL with this operation.
    public static Optional<CommandRejection> requireForAcl(
            ClusterImage image, AclOperation operation) {
        return operation.isExtension()
                ? require(image, FeatureLevels.CLIENT_ISOLATION_LEVEL, "the operation " + operation)
                : Optional.empty();
    }

    /// Returns a rejection if some nodes may ignore a setting, or apply it without limiting it.
    static Optional<CommandRejection> requireForConfig(
            ClusterImage image, String key, String value) {
        if (key.equals(GroupConfigKeys.FILTER.name())) {
            return require(image, FeatureLevels.GROUP_FILTERS_LEVEL, "a group filter");
        }
        if (GroupConfigKeys.requiresShareGroups(key) && !isKafkaKeyWithDefault(key, value)) {
            return require(image, FeatureLevels.SHARE_GROUPS_LEVEL, "the setting " + key);
        }
        if (SchemaConfigKeys.contains(key)) {
            return require(image, FeatureLevels.SCHEMA_REGISTRY_LEVEL, "the setting " + key);
        }
        if (TieringConfigKeys.isBucketOption(key)) {
            return require(image, FeatureLevels.LEVEL_14, "the setting " + key);
        }
        if (TieringConfigKeys.requiresTiering(key, value)) {
            return require(image, FeatureLevels.TIERED_STORAGE_LEVEL, "the setting " + key);
        }
        return ConfigKeys.isClamped(key, value)
                ? require(image, FeatureLevels.KAFKA_COMPATIBILITY_LEVEL, key + "=" + value)
                : Optional.empty();
    }

    /// Some of Kafka's tools write back every setting that was described to them.
    private static boolean isKafkaKeyWithDefault(String name, String value) {
        return !GroupConfigKeys.isExtension(name)
                && ConfigKeys.key(name)
                        .or(() -> GroupConfigKeys.key(name))
                        .filter(key -> key.defaultText().equals(value))
                        .isPresent();
    }

    /// Returns a rejection if a registered broker, running or down, does not support `level`.
    public static Optional<CommandRejection> requireSupport(ClusterImage image, int level) {
        var outdated =
                image.brokers().all().stream()
                        .filter(broker -> broker.registration().weirVersionMax() < level)
                        .map(
                                broker ->
                                        "node "
                                                + broker.nodeId()
                                                + (broker.isFenced() ? " (down)" : ""))
                        .toList();
        return outdated.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new CommandRejection(
                                CommandRejection.Code.UPGRADE_INCOMPLETE,
                                "feature level %d is not supported by %s; start every node with the new version first"
                                        .formatted(level, String.join(", ", outdated))));
    }
}
