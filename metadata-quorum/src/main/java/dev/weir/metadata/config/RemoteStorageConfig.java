// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.metadata.image.ConfigsImage;

import java.util.Optional;

/// The location of the cluster's object store. The static methods read the other cluster settings
/// of tiered storage.
///
/// @param url the value of `remote.storage.url`; never empty
/// @param endpoint the address of an S3-compatible store, or empty for Amazon S3
/// @param region the bucket's region, or empty for that of the node's environment
/// @param addressingStyle the value of `remote.storage.addressing.style`
/// @param sse the value of `remote.storage.sse`
/// @param kmsKeyId the value of `remote.storage.sse.kms.key.id`
public record RemoteStorageConfig(
        String url,
        Optional<String> endpoint,
        Optional<String> region,
        Optional<String> addressingStyle,
        Optional<String> sse,
        Optional<String> kmsKeyId) {

    /// Returns the location, or empty if the cluster has none.
    public static Optional<RemoteStorageConfig> of(ConfigsImage configs) {
        return value(configs, TieringConfigKeys.URL)
                .map(
                        url ->
                                new RemoteStorageConfig(
                                        url,
                                        value(configs, TieringConfigKeys.ENDPOINT),
                                        value(configs, TieringConfigKeys.REGION),
                                        value(configs, TieringConfigKeys.ADDRESSING_STYLE),
                                        value(configs, TieringConfigKeys.SSE),
                                        value(configs, TieringConfigKeys.SSE_KMS_KEY_ID)));
    }

    /// Returns `remote.log.upload.interval.ms`.
    public static long uploadIntervalMs(ConfigsImage configs) {
        return number(configs, TieringConfigKeys.UPLOAD_INTERVAL_MS);
    }

    /// Returns `remote.log.delete.delay.ms`. If it is -1, the image has no tombstones.
    public static long deleteDelayMs(ConfigsImage configs) {
        return number(configs, TieringConfigKeys.DELETE_DELAY_MS);
    }

    private static long number(ConfigsImage configs, ConfigKey key) {
        return Long.parseLong(value(configs, key).orElse(key.defaultText()));
    }

    private static Optional<String> value(ConfigsImage configs, ConfigKey key) {
        return configs.explicitValue(new ConfigScope.Cluster(), key.name())
                .filter(value -> !value.isEmpty());
    }
}
