// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.metadata.record.MetadataBatch;

/// An applied metadata batch, together with the cluster metadata before and after it. Immutable.
///
/// @param offset the metadata offset of `after`
/// @param timeMs when this node applied the batch, in milliseconds since the epoch
public record MetadataHistoryEntry(
        long offset, long timeMs, MetadataBatch batch, ClusterImage before, ClusterImage after) {}
