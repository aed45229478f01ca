// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that unfences a broker whose heartbeat stream is open, so that it can lead
/// partitions and join ISRs.
///
/// @param registrationNumber must be that of the broker's current registration
public record BrokerUnfenced(int nodeId, long registrationNumber) implements MetadataRecord {

    public BrokerUnfenced {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
    }
}
