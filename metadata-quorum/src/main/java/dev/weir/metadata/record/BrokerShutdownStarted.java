// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.metadata.common.ArgumentChecks;

/// A broker is about to stop: it leads nothing more and joins no ISR until it registers again.
///
/// @param nodeId the broker's node id
/// @param registrationNumber the registration that is meant; must be the current one
public record BrokerShutdownStarted(int nodeId, long registrationNumber) implements MetadataRecord {

    /// Refuses numbers that no broker has.
    public BrokerShutdownStarted {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
    }
}
