// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.metadata.record.MetadataBatch;

/// One batch that was applied. Immutable.
///
/// @param offset of the image after it
/// @param timeMs wall time at which this node applied it
/// @param before the image that it changed
/// @param after the image that it led to
public record MetadataHistoryEntry(
        long offset, long timeMs, MetadataBatch batch, ClusterImage before, ClusterImage after) {}
