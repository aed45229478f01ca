// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.DescribeRoleResponse;
import dev.weir.api.internal.v1.QuorumPeer;
import dev.weir.broker.foundation.metadata.QuorumRole;
import dev.weir.common.Endpoint;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.core.CommittedVoters;
import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/// Converts between [QuorumRole] and the messages of `weir.internal.v1.QuorumRoleService`.
final class QuorumRoleMessages {
    private QuorumRoleMessages() {}

    static DescribeRoleResponse encode(QuorumRole role) {
        var message =
                DescribeRoleResponse.newBuilder()
                        .setNodeId(role.nodeId())
                        .setQuorumAddress(role.quorumAddress().toString())
                        .setStartsOwnQuorum(role.startsOwnQuorum())
                        .setSuspended(role.isSuspended());
        role.directoryId().map(MetadataProtoConverter::bytes).ifPresent(message::setDirectoryId);
        role.metadataId().map(MetadataProtoConverter::bytes).ifPresent(message::setMetadataId);
        role.voterAddresses().forEach(address -> message.addVoterAddresses(address.toString()));
        role.committed()
                .ifPresent(
                        committed ->
                                message.getCommittedBuilder()
                                        .setIndex(committed.index())
                                        .addAllVoters(encode(committed.voters()))
                                        .addAllLiveNodeIds(committed.liveNodeIds()));
        return message.build();
    }

    static List<QuorumPeer> encode(List<QuorumVoter> voters) {
        return voters.stream()
                .map(
                        voter ->
                                QuorumPeer.newBuilder()
                                        .setNodeId(voter.nodeId())
                                        .setDirectoryId(
                                                MetadataProtoConverter.bytes(voter.directoryId()))
                                        .setAddress(voter.endpoint().toString())
                                        .build())
                .toList();
    }

    static QuorumRole decode(DescribeRoleResponse message) {
        var committed = message.getCommitted();
        return new QuorumRole(
                message.getNodeId(),
                optionalId(message.getDirectoryId()),
                Endpoint.parse(message.getQuorumAddress()),
                message.getVoterAddressesList().stream().map(Endpoint::parse).toList(),
                message.hasCommitted()
                        ? Optional.of(
                                new CommittedVoters(
                                        committed.getIndex(),
                                        decode(committed.getVotersList()),
                                        Set.copyOf(committed.getLiveNodeIdsList())))
                        : Optional.empty(),
                optionalId(message.getMetadataId()),
                message.getStartsOwnQuorum(),
                message.getSuspended());
    }

    static List<QuorumVoter> decode(List<QuorumPeer> peers) {
        return peers.stream()
                .map(
                        peer ->
                                new QuorumVoter(
                                        peer.getNodeId(),
                                        MetadataProtoConverter.id(peer.getDirectoryId()),
                                        Endpoint.parse(peer.getAddress())))
                .toList();
    }

    private static Optional<UUID> optionalId(ByteString bytes) {
        return bytes.isEmpty() ? Optional.empty() : Optional.of(MetadataProtoConverter.id(bytes));
    }
}
