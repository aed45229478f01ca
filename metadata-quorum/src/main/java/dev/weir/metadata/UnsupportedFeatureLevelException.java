// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

/// Thrown when the metadata has a higher feature level than this build supports.
///
/// The record that sets a level precedes all records of that level, both in the log and in a
/// snapshot. This exception is therefore thrown before any [UnknownRecordException].
public final class UnsupportedFeatureLevelException extends MetadataException {
    private static final long serialVersionUID = 1L;

    /// @param level the cluster's level
    /// @param maxLevel the highest level that this build supports
    public UnsupportedFeatureLevelException(int level, int maxLevel) {
        super(
                "the cluster is at feature level %d, but this version of Weir supports at most level %d; install a version that supports level %d"
                        .formatted(level, maxLevel, level));
    }
}
