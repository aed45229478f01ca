// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.feature;

/// The levels of the feature `weir.version`, which determines the formats and protocols that a
/// cluster may use, like Kafka's `metadata.version`.
public final class FeatureLevels {

    /// The lowest level at which a cluster runs, which is that of release 0.1.0. The controller
    /// raises the level of older metadata before it makes any other decision.
    public static final int MIN_WEIR_VERSION_LEVEL = 13;

    /// The level of every format and protocol that release 0.1.0, which ends at level 13, cannot
    /// read: manual placements, the acknowledgement of records that a group has missed, the
    /// bucket's addressing style and encryption, and inferred drafts of JSON schemas. A release
    /// adds at most one level.
    public static final int LEVEL_14 = 14;

    /// The highest level that this build supports, and the level of a new cluster.
    public static final int MAX_WEIR_VERSION_LEVEL = LEVEL_14;

    private FeatureLevels() {}
}
