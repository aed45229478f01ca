// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.CommittedVoters;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// One node's report of its role in the metadata quorum, the Raft group that stores the cluster
/// metadata.
///
/// @param directoryId the id of the node's metadata directory; empty if the node runs no Raft
///   server
/// @param quorumAddress the address that the node advertises to voters
/// @param voterAddresses the internal addresses of the voters that the node knows of
/// @param committed the committed set of voters; present only if the node leads the quorum and no
///   voter change is in progress
/// @param metadataId identifies the metadata that the node has. Metadata that is created from
///   scratch after reformatting a node has a different id from the cluster's original metadata
/// @param startsOwnQuorum whether the node, if reformatted with its current configuration file,
///   would start a new quorum instead of joining the existing quorum
/// @param isSuspended whether the node has stopped its Raft server because its metadata disk is
///   full
public record QuorumRole(
        int nodeId,
        Optional<UUID> directoryId,
        Endpoint quorumAddress,
        List<Endpoint> voterAddresses,
        Optional<CommittedVoters> committed,
        Optional<UUID> metadataId,
        boolean startsOwnQuorum,
        boolean isSuspended) {
    public QuorumRole {
        voterAddresses = List.copyOf(voterAddresses);
    }
}
