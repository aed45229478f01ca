// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.metadata.common.ArgumentChecks;

/// A feature's level for the whole cluster. Only ever raised, and only when all brokers support it.
///
/// @param feature the feature's name; [#WEIR_VERSION] is the one that exists now
/// @param level the level that counts from this record on; at least 1
public record FeatureLevelSet(String feature, int level) implements MetadataRecord {

    /// The feature that stands for the formats and protocols of the cluster as a whole.
    public static final String WEIR_VERSION = "weir.version";

    /// The level of a new cluster, and the lowest that this build supports.
    public static final int WEIR_VERSION_LEVEL = 1;

    /// The level from which the metadata may contain group configurations.
    public static final int GROUP_CONFIGS_LEVEL = 2;

    /// The highest level that this build supports.
    public static final int MAX_WEIR_VERSION_LEVEL = GROUP_CONFIGS_LEVEL;

    /// Refuses an empty name and a level below 1.
    public FeatureLevelSet {
        ArgumentChecks.notEmpty(feature, "feature");
        ArgumentChecks.atLeast(1, level, "level");
    }
}
