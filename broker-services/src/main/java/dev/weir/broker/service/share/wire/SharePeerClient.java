// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.wire;

import dev.weir.api.internal.v1.SharePeerServiceGrpc;
import dev.weir.api.internal.v1.ShareReadRequest;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;

import java.util.concurrent.CompletableFuture;

/// Calls the coordinators of share groups and the partition leaders on other nodes.
///
/// Thread-safe; never blocks. Results fail and can be cancelled as for [PeerClient#call].
public record SharePeerClient(PeerClient peers) {

    /// Sends a member's heartbeat to the coordinator.
    public CompletableFuture<ShareResult.Membership> heartbeat(
            int nodeId, RequestContext caller, String group, ShareEvent.Heartbeat event) {
        return peers.call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareHeartbeatMethod(),
                ShareEventMessages.encode(group, event),
                ShareEventMessages::decode);
    }

    /// Sends a poll to the coordinator.
    public CompletableFuture<ShareResult> poll(
            int nodeId, RequestContext caller, String group, ShareEvent.Poll event) {
        return peers.call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getSharePollMethod(),
                ShareEventMessages.encode(group, event),
                ShareEventMessages::decode);
    }

    /// Waits at the coordinator for records.
    public CompletableFuture<ShareResult> await(
            int nodeId, RequestContext caller, String group, ShareEvent.Await event) {
        return peers.call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareAwaitMethod(),
                ShareEventMessages.encode(group, event),
                response -> new ShareResult.Awaited(response.getHasRecords()));
    }

    /// Stores the progress of resending at the coordinator.
    public CompletableFuture<ShareResult> saveResendOffset(
            int nodeId, RequestContext caller, String group, ShareEvent.SaveResendOffset event) {
        return peers.call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getSaveResendOffsetMethod(),
                ShareEventMessages.encode(group, event),
                ShareEventMessages::decodeSaved);
    }

    /// Scans at a partition's leader.
    public CompletableFuture<ScanOutcome> scan(
            int nodeId, RequestContext caller, ScanQuery query, ResourceOwner owner) {
        return peers.call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareScanMethod(),
                ShareLogMessages.encode(query, owner),
                ShareLogMessages::decode);
    }

    /// Reads batches at a partition's leader. The first one may exceed `maxBytes`.
    public CompletableFuture<PartitionBatches> read(
            int nodeId,
            RequestContext caller,
            TopicIdPartition partition,
            long offset,
            int maxBytes) {
        var request =
                ShareReadRequest.newBuilder()
                        .setPartition(ShareLogMessages.encode(partition))
                        .setOffset(offset)
                        .setMaxBytes(maxBytes)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareReadMethod(),
                request,
                ShareLogMessages::decode);
    }
}
