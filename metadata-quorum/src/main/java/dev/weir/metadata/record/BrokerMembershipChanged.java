// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that sets the [BrokerMembership] of a node id. The membership outlives the
/// broker's registration. Requires [dev.weir.common.feature.FeatureLevels#REASSIGNMENT_LEVEL].
///
/// @param directoryId the broker's main log directory, which distinguishes a decommissioned node
///   from a new node with the same id
public record BrokerMembershipChanged(int nodeId, UUID directoryId, BrokerMembership membership)
        implements MetadataRecord {

    public BrokerMembershipChanged {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
    }

    /// Returns the record that sets the membership of a registered broker.
    public static BrokerMembershipChanged of(
            BrokerRegistration broker, BrokerMembership membership) {
        return new BrokerMembershipChanged(
                broker.nodeId(), broker.directories().getFirst(), membership);
    }
}
