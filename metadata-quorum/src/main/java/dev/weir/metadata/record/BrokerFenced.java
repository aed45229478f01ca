// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that fences a broker whose session has ended. The broker cannot lead
/// partitions or join an ISR until it is unfenced.
///
/// @param registrationNumber must be that of the broker's current registration
public record BrokerFenced(int nodeId, long registrationNumber) implements MetadataRecord {

    public BrokerFenced {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
    }
}
