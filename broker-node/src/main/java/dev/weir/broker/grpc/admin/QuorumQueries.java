// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.QuorumObserver;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.broker.admin.QuorumReplication;
import dev.weir.broker.admin.QuorumReplication.Description;
import dev.weir.broker.admin.QuorumReplication.Report;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.security.Principal;
import dev.weir.metadata.quorum.QuorumStatus.Progress;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Encodes `DescribeQuorum` responses, and uses the same RPC to query other nodes. Thread-safe.
public record QuorumQueries(NodeInquiry inquiry) implements QuorumReplication.Peers {

    @Override
    public CompletableFuture<Optional<Report>> query(int nodeId, Principal principal) {
        return inquiry.ask(
                nodeId,
                principal,
                (node, observer) ->
                        MetadataServiceGrpc.newStub(node)
                                .describeQuorum(
                                        DescribeQuorumRequest.getDefaultInstance(), observer),
                QuorumQueries::report);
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
            var view =
                    QuorumVoter.newBuilder()
                            .setNodeId(voter.nodeId())
                            .setPeerId(voter.nodeId() + "-" + voter.directoryId())
                            .setAddress(voter.address());
            quorum.progressOf(voter.nodeId())
                    .ifPresent(
                            known ->
                                    view.setMatchIndex(known.matchIndex())
                                            .setContactAgeMs(known.contactAgeMs()));
            response.addVoters(view);
        }
        for (int nodeId : quorum.observerIds()) {
            var view = QuorumObserver.newBuilder().setNodeId(nodeId);
            quorum.progressOf(nodeId).ifPresent(known -> view.setMatchIndex(known.matchIndex()));
            response.addObservers(view);
        }
        return response.build();
    }
}
