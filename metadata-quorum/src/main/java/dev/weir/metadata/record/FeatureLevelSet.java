// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that sets the cluster-wide level of a feature, like Kafka's
/// `metadata.version`. A level can only be raised, and only if all brokers support it.
///
/// @param feature the feature name; currently only [#WEIR_VERSION] exists
/// @param level the new level; at least 1
public record FeatureLevelSet(String feature, int level) implements MetadataRecord {

    /// The feature that versions the cluster's formats and protocols.
    public static final String WEIR_VERSION = "weir.version";

    public FeatureLevelSet {
        ArgumentChecks.notEmpty(feature, "feature");
        ArgumentChecks.atLeast(1, level, "level");
    }
}
