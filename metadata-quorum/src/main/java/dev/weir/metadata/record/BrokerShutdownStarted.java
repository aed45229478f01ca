// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that marks a broker as being in controlled shutdown. Until it registers again,
/// the broker gives up its leaderships where possible and cannot join an ISR.
///
/// @param registrationNumber must be that of the broker's current registration
public record BrokerShutdownStarted(int nodeId, long registrationNumber) implements MetadataRecord {

    public BrokerShutdownStarted {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
    }
}
