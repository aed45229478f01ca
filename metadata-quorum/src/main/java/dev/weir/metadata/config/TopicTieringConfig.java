// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.metadata.image.ConfigsImage;

import java.util.UUID;
import java.util.function.Function;

/// The effective tiering settings of a topic, which are the same on every node.
///
/// A limit is -1 if there is none. Without the `cleanup.policy` `delete`, there are no total
/// limits. A local limit never exceeds the total one, and equals it unless the topic
/// [uploads][#isUploading].
///
/// @param isEnabled whether the topic may have remote logs
/// @param isCopyDisabled whether `remote.log.copy.disable` is set
/// @param retentionMs the time limit of both tiers together
/// @param retentionBytes the size limit of both tiers together, per partition
public record TopicTieringConfig(
        boolean isEnabled,
        boolean isCopyDisabled,
        long retentionMs,
        long retentionBytes,
        long localRetentionMs,
        long localRetentionBytes) {

    /// Resolves the settings of one topic.
    public static TopicTieringConfig of(ConfigResolver resolver, UUID topicId) {
        Function<ConfigKey, ConfigResolver.ResolvedValue> values =
                key -> resolver.forTopic(key, topicId, 1);
        boolean isEnabled = isEnabled(resolver.configs(), topicId);
        boolean isCopyDisabled =
                Boolean.parseBoolean(values.apply(TieringConfigKeys.COPY_DISABLE).value());
        boolean expires =
                values.apply(ConfigKeys.CLEANUP_POLICY).value().contains(ConfigKeys.DELETE);
        long totalMs = expires ? values.apply(ConfigKeys.RETENTION_MS).number() : -1;
        long totalBytes = expires ? values.apply(ConfigKeys.RETENTION_BYTES).number() : -1;
        if (!isEnabled || isCopyDisabled) {
            return new TopicTieringConfig(
                    isEnabled, isCopyDisabled, totalMs, totalBytes, totalMs, totalBytes);
        }
        return new TopicTieringConfig(
                true,
                false,
                totalMs,
                totalBytes,
                lower(totalMs, values.apply(TieringConfigKeys.LOCAL_RETENTION_MS).number()),
                lower(totalBytes, values.apply(TieringConfigKeys.LOCAL_RETENTION_BYTES).number()));
    }

    /// Returns whether the topic has `remote.storage.enable=true`.
    public static boolean isEnabled(ConfigsImage configs, UUID topicId) {
        return Boolean.parseBoolean(
                configs.of(new ConfigScope.Topic(topicId)).get(TieringConfigKeys.ENABLE.name()));
    }

    /// Returns whether the topic has `unclean.local.retention.enable=true`.
    public static boolean allowsUncleanLocalRetention(ConfigsImage configs, UUID topicId) {
        return Boolean.parseBoolean(
                configs.of(new ConfigScope.Topic(topicId))
                        .get(TieringConfigKeys.UNCLEAN_LOCAL_RETENTION.name()));
    }

    /// Returns whether leaders upload the topic's new records.
    public boolean isUploading() {
        return isEnabled && !isCopyDisabled;
    }

    private static long lower(long total, long local) {
        return local < 0 || (total >= 0 && total < local) ? total : local;
    }
}
