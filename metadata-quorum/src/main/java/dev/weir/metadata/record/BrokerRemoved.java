// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that removes the registration of a broker that an operator has decommissioned.
///
/// @param registrationNumber must be that of the broker's current registration
public record BrokerRemoved(int nodeId, long registrationNumber) implements MetadataRecord {

    public BrokerRemoved {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
    }
}
