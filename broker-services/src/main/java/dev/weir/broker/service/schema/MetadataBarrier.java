// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.common.TopicIdPartition;

import java.util.concurrent.CompletableFuture;

/// Confirms with other nodes that this node's metadata is up to date, without writing anything. A
/// node that was paused or disconnected would otherwise report existing schemas as missing.
///
/// Thread-safe; never blocks.
public interface MetadataBarrier {

    /// Returns whether the local metadata now has every change from before this call.
    CompletableFuture<Boolean> confirmMetadata();

    /// Returns whether the partition still had this leader epoch at the time of this call.
    CompletableFuture<Boolean> confirmLeadership(TopicIdPartition partition, int leaderEpoch);
}
