// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.time.Clock;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// Reads batches from a replica outside the ISR, to repair corrupt data in the local log. Such a
/// replica serves no fetches, so the read uses the internal salvage service.
///
/// Thread-safe; never blocks.
public final class StoredBatchFetcher {

    private final PeerClient peers;
    private final RequestContext self;
    private final FailedReadBackoff backoff = new FailedReadBackoff(Clock.SYSTEM);

    /// @param nodeId the id of this node
    public StoredBatchFetcher(PeerClient peers, int nodeId) {
        this.peers = peers;
        this.self = RequestContext.ofNode(nodeId);
    }

    /// See [dev.weir.replica.ReplicaLinks#readStoredBatches].
    public CompletableFuture<ByteBuffer> read(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        var replica = new RemoteReplicaSalvage(peers, fromNode, partition, self);
        return backoff.attempt(fromNode, () -> replica.readStored(offset, maxBytes));
    }
}
