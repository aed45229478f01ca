// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.wire;

import dev.weir.api.internal.v1.SharePeerServiceGrpc;
import dev.weir.api.internal.v1.ShareReadRequest;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;

import io.grpc.MethodDescriptor;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Calls the coordinators of share groups and the partition leaders on other nodes.
///
/// Thread-safe; never blocks. Results fail and can be cancelled as for [PeerClient#call].
public record SharePeerClient(PeerClient peers) {

    /// Sends a member's heartbeat to the coordinator.
    public CompletableFuture<ShareResult.Membership> heartbeat(
            int nodeId, RequestContext caller, String group, ShareEvent.Heartbeat event) {
        return call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareHeartbeatMethod(),
                ShareEventMessages.encode(group, event),
                ShareEventMessages::decode);
    }

    /// Sends a poll to the coordinator.
    public CompletableFuture<ShareResult> poll(
            int nodeId, RequestContext caller, String group, ShareEvent.Poll event) {
        return call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getSharePollMethod(),
                ShareEventMessages.encode(group, event),
                ShareEventMessages::decode);
    }

    /// Waits at the coordinator for records.
    public CompletableFuture<ShareResult> await(
            int nodeId, RequestContext caller, String group, ShareEvent.Await event) {
        return call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareAwaitMethod(),
                ShareEventMessages.encode(group, event),
                response -> new ShareResult.Awaited(response.getHasRecords()));
    }

    /// Stores the progress of resending at the coordinator.
    public CompletableFuture<ShareResult> saveResendOffset(
            int nodeId, RequestContext caller, String group, ShareEvent.SaveResendOffset event) {
        return call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getSaveResendOffsetMethod(),
                ShareEventMessages.encode(group, event),
                response -> {
                    // Without the epoch, every step of resending would start at the first letter
                    // again.
                    if (!response.getStoresLeaderEpoch()) {
                        throw new ApiException(
                                ApiError.of(
                                        ErrorReason.UNSUPPORTED,
                                        "node %d is too old to store the progress of resending; upgrade it"
                                                .formatted(nodeId)));
                    }
                    return new ShareResult.Done();
                });
    }

    /// Scans at a partition's leader.
    public CompletableFuture<ScanOutcome> scan(
            int nodeId, RequestContext caller, ScanQuery query, ResourceOwner owner) {
        return call(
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
        return call(
                nodeId,
                caller,
                SharePeerServiceGrpc.getShareReadMethod(),
                request,
                ShareLogMessages::decode);
    }

    /// A node of an earlier version may not offer these methods. The error for that is retriable,
    /// because it ends with the rolling upgrade.
    private <Q, R, A> CompletableFuture<A> call(
            int nodeId,
            RequestContext caller,
            MethodDescriptor<Q, R> method,
            Q request,
            Function<R, A> decoder) {
        var call = peers.call(nodeId, caller, method, request, decoder);
        var result =
                call.exceptionallyCompose(
                        failure -> {
                            if (failure instanceof PeerUnavailableException e
                                    && e.isUnimplemented()) {
                                throw new ApiException(
                                        ApiError.of(
                                                ErrorReason.NOT_COORDINATOR,
                                                "node "
                                                        + nodeId
                                                        + " does not serve share groups; upgrade"
                                                        + " it"));
                            }
                            return call;
                        });
        var _ = result.whenComplete((_, _) -> call.cancel(false));
        return result;
    }
}
