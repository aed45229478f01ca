// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.service.remote.RecoveryHold;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.remote.core.LocalLogView;
import dev.weir.remote.core.RemoteLogSettings;
import dev.weir.remote.core.RetentionLimit;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.replica.TierStatus;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Converts the metadata and a replica's state to the parts of [RemoteLogFacts]. Stateless.
public final class ReplicaFacts {

    private ReplicaFacts() {}

    /// Includes inherited retention, because another cluster's default could delete restored
    /// records.
    private static Map<String, String> configsToRestore(ConfigResolver resolver, UUID topicId) {
        var configs = new HashMap<>(resolver.configs().of(new ConfigScope.Topic(topicId)));
        configs.keySet().removeIf(TopicDefaults::isReserved);
        for (var key : List.of(ConfigKeys.RETENTION_MS, ConfigKeys.RETENTION_BYTES)) {
            configs.putIfAbsent(key.name(), resolver.inherited(key).value());
        }
        return configs;
    }

    /// Returns the settings of a topic, or empty if it is not tiered.
    public static Optional<RemoteLogSettings> settings(ConfigResolver resolver, UUID topicId) {
        var topics = resolver.image().topics();
        var topic = topics.topic(topicId).orElse(null);
        if (topic == null || !TopicTieringConfig.isEnabled(resolver.configs(), topicId)) {
            return Optional.empty();
        }
        var config = TopicTieringConfig.of(resolver, topicId);
        var tombstone = topics.tombstones().get(topicId);
        return Optional.of(
                new RemoteLogSettings(
                        new ManifestTopic(
                                topic.name(),
                                topic.partitions().size(),
                                configsToRestore(resolver, topicId)),
                        config.isUploading(),
                        new RetentionLimit(config.retentionMs(), config.retentionBytes()),
                        new RetentionLimit(config.localRetentionMs(), config.localRetentionBytes()),
                        RemoteStorageConfig.uploadIntervalMs(resolver.configs()),
                        tombstone == null ? 0 : tombstone.maxVersion(),
                        RecoveryHold.deleteDelayMs(resolver.image())));
    }

    public static LocalLogView localLog(TierStatus status) {
        var segments =
                status.segments().stream()
                        .filter(each -> each.baseOffset() < each.endOffset())
                        .map(
                                each ->
                                        new LocalLogView.Segment(
                                                each.baseOffset(),
                                                each.endOffset(),
                                                each.sizeBytes(),
                                                each.maxTimestampMs()))
                        .toList();
        return new LocalLogView(
                status.localStartOffset(),
                status.deletedEndOffset(),
                status.lastStableOffset(),
                status.logEndOffset(),
                status.divergesFromRemote(),
                status.uncleanEpoch(),
                segments);
    }
}
