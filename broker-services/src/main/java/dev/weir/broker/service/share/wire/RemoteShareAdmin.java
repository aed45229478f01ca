// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.wire;

import dev.weir.api.v1.DeleteShareOffsetsRequest;
import dev.weir.api.v1.DescribeShareGroupRequest;
import dev.weir.api.v1.GiveUpRecordRequest;
import dev.weir.api.v1.GiveUpRecordResponse;
import dev.weir.api.v1.ListShareGroupsRequest;
import dev.weir.api.v1.ResetShareOffsetsRequest;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;

import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/// Forwards the requests of [ShareAdminService] to another node, using the same gRPC API as
/// clients. Results fail as described for [PeerClient#call]. Thread-safe; never blocks.
public record RemoteShareAdmin(PeerClient peers) {

    /// Lists the groups that a node coordinates.
    public CompletableFuture<List<ShareAdminService.Listing>> list(
            int nodeId, RequestContext caller) {
        var request = ListShareGroupsRequest.getDefaultInstance();
        var method = ShareGroupServiceGrpc.getListShareGroupsMethod();
        return peers.call(nodeId, caller, method, request, ShareAdminMessages::decodeListings);
    }

    /// See [ShareAdminService#describe].
    public CompletableFuture<ShareGroupDetails> describe(
            int nodeId, String group, boolean includesBacklog, RequestContext caller) {
        var request =
                DescribeShareGroupRequest.newBuilder()
                        .setGroup(group)
                        .setSkipBacklog(!includesBacklog)
                        .build();
        var method = ShareGroupServiceGrpc.getDescribeShareGroupMethod();
        return peers.call(nodeId, caller, method, request, ShareAdminMessages::decodeDetails);
    }

    /// See [ShareAdminService#resetOffsets].
    public CompletableFuture<ShareAdminService.ResetResult> resetOffsets(
            int nodeId,
            String group,
            List<ShareAdminService.StartOffset> offsets,
            RequestContext caller) {
        var request = ResetShareOffsetsRequest.newBuilder().setGroup(group);
        offsets.forEach(each -> request.addOffsets(ShareAdminMessages.encodeOffset(each)));
        return peers.call(
                nodeId,
                caller,
                ShareGroupServiceGrpc.getResetShareOffsetsMethod(),
                request.build(),
                ShareAdminMessages::decodeReset);
    }

    /// See [ShareAdminService#giveUp].
    public CompletableFuture<Boolean> giveUp(
            int nodeId,
            String group,
            String topic,
            int partition,
            long offset,
            RequestContext caller) {
        var request =
                GiveUpRecordRequest.newBuilder()
                        .setGroup(group)
                        .setTopic(topic)
                        .setPartition(partition)
                        .setOffset(offset)
                        .build();
        var method = ShareGroupServiceGrpc.getGiveUpRecordMethod();
        return peers.call(nodeId, caller, method, request, GiveUpRecordResponse::getGivenUp);
    }

    /// See [ShareAdminService#deleteOffsets].
    public CompletableFuture<SortedMap<Integer, ApiError>> deleteOffsets(
            int nodeId, String group, List<String> topics, RequestContext caller) {
        return peers.call(
                nodeId,
                caller,
                ShareGroupServiceGrpc.getDeleteShareOffsetsMethod(),
                DeleteShareOffsetsRequest.newBuilder().setGroup(group).addAllTopics(topics).build(),
                response -> ShareAdminMessages.decodeFailures(response.getFailuresList()));
    }
}
