// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.QuorumObserver;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.broker.admin.QuorumProgressService;
import dev.weir.broker.admin.QuorumProgressService.Description;
import dev.weir.broker.admin.QuorumProgressService.Report;
import dev.weir.broker.routing.NodeInfoClient;
import dev.weir.broker.security.RequestContext;
import dev.weir.metadata.quorum.QuorumStatus.Progress;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Queries other nodes for their metadata quorum status with the `DescribeQuorum` RPC, and builds
/// that RPC's responses. Thread-safe.
public record QuorumStatusClient(NodeInfoClient nodeClient) implements QuorumProgressService.Peers {

    @Override
    public CompletableFuture<Optional<Report>> query(int nodeId, RequestContext caller) {
        return nodeClient.query(
                nodeId,
                caller,
                (node, observer) ->
                        MetadataServiceGrpc.newStub(node)
                                .describeQuorum(
                                        DescribeQuorumRequest.getDefaultInstance(), observer),
                QuorumStatusClient::report);
    }

    private static Report report(DescribeQuorumResponse response) {
        return new Report(
                response.getTerm(),
                response.getCommittedIndex(),
                response.getAppliedIndex(),
                response.getMetadataOffset(),
                response.getVotersList().stream()
                        .filter(QuorumVoter::hasContactAgeMs)
                        .map(
                                voter ->
                                        new Progress(
                                                voter.getNodeId(),
                                                voter.getMatchIndex(),
                                                voter.getContactAgeMs()))
                        .toList());
    }

    static DescribeQuorumResponse response(Description quorum) {
        var status = quorum.status();
        var response =
                DescribeQuorumResponse.newBuilder()
                        .setTerm(status.term())
                        .setCommittedIndex(status.commitIndex())
                        .setAppliedIndex(status.appliedIndex())
                        .setMetadataOffset(status.metadataOffset());
        status.leaderId().ifPresent(response::setLeaderId);
        for (var voter : status.voters()) {
            var message =
                    QuorumVoter.newBuilder()
                            .setNodeId(voter.nodeId())
                            .setPeerId(voter.nodeId() + "-" + voter.directoryId())
                            .setAddress(voter.address());
            quorum.progressOf(voter.nodeId())
                    .ifPresent(
                            progress ->
                                    message.setMatchIndex(progress.matchIndex())
                                            .setContactAgeMs(progress.contactAgeMs()));
            response.addVoters(message);
        }
        for (int nodeId : quorum.observerIds()) {
            var message = QuorumObserver.newBuilder().setNodeId(nodeId);
            quorum.progressOf(nodeId)
                    .ifPresent(progress -> message.setMatchIndex(progress.matchIndex()));
            response.addObservers(message);
        }
        return response.build();
    }
}
