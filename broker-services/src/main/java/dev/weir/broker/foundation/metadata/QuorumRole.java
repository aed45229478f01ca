// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.CommittedVoters;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// One node's report of its role in the metadata quorum.
///
/// @param directoryId the id of its metadata directory; empty if it runs no quorum member
/// @param quorumAddress the address that it advertises to voters
/// @param voterAddresses the internal addresses of the voters in its view
/// @param committed the committed set of voters; present only if the node leads the quorum and no
///   voter change is in progress
/// @param metadataId distinguishes the cluster's metadata from metadata that was created by
///   formatting a node again
/// @param startsOwnQuorum whether its configuration file would start a new quorum if the node were
///   formatted again
/// @param isSuspended whether it has stopped its quorum member because its metadata disk is full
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
