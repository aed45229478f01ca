// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;

import java.util.Map;

/// The limits beyond which a topic's oldest records expire.
///
/// @param ms the value of `retention.ms`; -1 for no limit
/// @param bytes the value of `retention.bytes`, per partition; -1 for no limit
public record Retention(long ms, long bytes) {

    /// Returns the limits of a topic's effective configuration. A missing key is no limit.
    public static Retention of(Map<String, String> configs) {
        var policy = configs.getOrDefault(ConfigKeys.CLEANUP_POLICY.name(), ConfigKeys.DELETE);
        return policy.contains(ConfigKeys.DELETE)
                ? new Retention(
                        limit(configs, ConfigKeys.RETENTION_MS.name()),
                        limit(configs, ConfigKeys.RETENTION_BYTES.name()))
                : new Retention(-1, -1);
    }

    private static long limit(Map<String, String> configs, String key) {
        return Long.parseLong(ConfigUnit.normalize(key, configs.getOrDefault(key, "-1")));
    }

    /// Returns the higher of each limit.
    public Retention max(Retention other) {
        return new Retention(higher(ms, other.ms), higher(bytes, other.bytes));
    }

    private static long higher(long first, long second) {
        return first < 0 || second < 0 ? -1 : Math.max(first, second);
    }

    /// Returns whether a record is older than the time limit. Both times are in milliseconds since
    /// the Unix epoch.
    public boolean isExpired(long timestampMs, long nowMs) {
        return ms >= 0 && timestampMs < nowMs - ms;
    }
}
