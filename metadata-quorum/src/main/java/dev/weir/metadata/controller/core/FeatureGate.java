// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;

/// Rejects a metadata change if it uses a feature that the cluster has not enabled yet. Features
/// are enabled by raising the cluster's *feature level*, the counterpart of Kafka's
/// `metadata.version`.
public final class FeatureGate {

    private FeatureGate() {}

    /// Returns a rejection if the cluster's feature level is below `level`.
    ///
    /// @param feature what needs the level, as the subject of the message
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

    /// Returns a rejection if some nodes may ignore a setting.
    static Optional<CommandRejection> requireForConfig(ClusterImage image, String key) {
        return TieringConfigKeys.isBucketOption(key)
                ? require(image, FeatureLevels.LEVEL_14, "the setting " + key)
                : Optional.empty();
    }

    /// Returns a rejection if a registered broker, running or down, does not support `level`.
    static Optional<CommandRejection> requireSupport(ClusterImage image, int level) {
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
