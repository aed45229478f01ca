// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that marks a broker as joining, active, decommissioning or decommissioned
/// ([BrokerMembership]). This state stays in the metadata after the broker is unregistered.
///
/// @param directoryId the id of the broker's first log directory, which distinguishes a
///   decommissioned node from a new node that reuses its node id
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
