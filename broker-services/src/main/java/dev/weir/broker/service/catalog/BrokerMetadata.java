// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerRegistration;

/// A registered broker. As in Kafka, every caller may see the brokers.
///
/// @param isFenced whether the broker has no live session
/// @param isShuttingDown whether the broker has begun a controlled shutdown, during which it
///   accepts no new connections
public record BrokerMetadata(
        BrokerRegistration registration,
        boolean isFenced,
        boolean isShuttingDown,
        BrokerMembership membership) {

    public int nodeId() {
        return registration.nodeId();
    }

    /// Returns whether clients should connect to it: it is neither fenced nor decommissioned.
    public boolean isServing() {
        return !isFenced && membership != BrokerMembership.DECOMMISSIONED;
    }
}
