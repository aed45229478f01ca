// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.StableConstants;

/// A broker's stage in its life as a cluster member, from joining to being decommissioned.
/// Restarting the broker does not change the stage, whereas it can change whether the broker is
/// fenced.
///
/// [#JOINING] is stored, and not inferred from a lack of replicas, because an operator may have
/// emptied a node on purpose.
@StableConstants
public enum BrokerMembership {
    /// The broker joined a cluster that already had partitions, and has not received its share yet.
    JOINING,

    /// The normal stage.
    ACTIVE,

    /// The broker receives no new replicas and gives up its leaderships. Its replicas are being
    /// reassigned.
    DECOMMISSIONING,

    /// The broker has neither replicas nor a vote. It is unregistered as soon as it stops, and
    /// cannot register again with the same data directory.
    DECOMMISSIONED;

    /// Returns whether the broker is decommissioning or decommissioned.
    public boolean isLeaving() {
        return this == DECOMMISSIONING || this == DECOMMISSIONED;
    }
}
