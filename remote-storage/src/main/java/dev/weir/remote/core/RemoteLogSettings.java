// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;

import java.util.TreeMap;

/// The settings of a tiered topic that its leaders need.
///
/// @param topic is stored in each manifest. Its configuration includes the total retention even if
///   that is inherited, because a cluster that adopts or restores the manifest may have other
///   defaults.
/// @param isUploading false if `remote.log.copy.disable` is set
/// @param tombstoneVersion objects up to this version are left to the topic's tombstone; 0 if it
///   has none
/// @param deleteDelayMs how long garbage is kept, or -1 if it is never deleted
public record RemoteLogSettings(
        ManifestTopic topic,
        boolean isUploading,
        RetentionLimit totalRetention,
        RetentionLimit localRetention,
        long uploadIntervalMs,
        long tombstoneVersion,
        long deleteDelayMs) {

    public RemoteLogSettings {
        var configs = new TreeMap<>(topic.configs());
        configs.put(ConfigKeys.RETENTION_MS.name(), Long.toString(totalRetention.ageMs()));
        configs.put(ConfigKeys.RETENTION_BYTES.name(), Long.toString(totalRetention.bytes()));
        topic = new ManifestTopic(topic.name(), topic.partitionCount(), configs);
    }

    /// Returns the total retention with which a manifest was written. A missing limit counts as 0.
    public static RetentionLimit retentionOf(Manifest manifest) {
        var configs = manifest.topic().configs();
        return new RetentionLimit(
                Long.parseLong(configs.getOrDefault(ConfigKeys.RETENTION_MS.name(), "0")),
                Long.parseLong(configs.getOrDefault(ConfigKeys.RETENTION_BYTES.name(), "0")));
    }
}
