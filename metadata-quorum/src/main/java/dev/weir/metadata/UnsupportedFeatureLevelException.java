// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

/// Thrown when the cluster's feature level (comparable to Kafka's `metadata.version`) is higher
/// than this build supports.
///
/// In the metadata log and in snapshots, the record that raises the level comes before any record
/// that needs the new level. An outdated build therefore fails with this exception, not with an
/// [UnknownRecordException].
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
