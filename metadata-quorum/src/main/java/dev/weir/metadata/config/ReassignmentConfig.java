// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ConfigsImage;

/// Reads the settings for planning reassignments from the cluster metadata. The results are the
/// same on every node.
public final class ReassignmentConfig {
    private static final int DEFAULT_MIN_FREE_PERCENT = 5;
    private static final long MAX_DEFAULT_MIN_FREE_BYTES = 10_000_000_000L;

    private ReassignmentConfig() {}

    /// Returns whether the cluster is balanced automatically when a node joins it.
    public static boolean isBalanceOnJoinEnabled(ConfigsImage configs) {
        return Boolean.parseBoolean(value(configs, ConfigKeys.REPLICA_BALANCE_ON_JOIN_ENABLE));
    }

    /// Returns the space that a reassignment must leave free on a file system of `totalBytes`.
    public static long minFreeBytes(ConfigsImage configs, long totalBytes) {
        long configured =
                Long.parseLong(value(configs, ConfigKeys.REPLICA_REASSIGNMENT_MIN_FREE_BYTES));
        return configured >= 0
                ? configured
                : Math.min(totalBytes / 100 * DEFAULT_MIN_FREE_PERCENT, MAX_DEFAULT_MIN_FREE_BYTES);
    }

    /// Returns the number of new replicas that may catch up on one node at a time.
    public static int maxConcurrent(ConfigsImage configs) {
        return Integer.parseInt(value(configs, ConfigKeys.REPLICA_REASSIGNMENT_MAX_CONCURRENT));
    }

    private static String value(ConfigsImage configs, ConfigKey key) {
        return configs.explicitValue(new ConfigScope.Cluster(), key.name())
                .orElse(key.defaultText());
    }
}
