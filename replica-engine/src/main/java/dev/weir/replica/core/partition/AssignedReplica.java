// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

import java.util.UUID;

/// One replica in a partition's assignment, as recorded in the cluster metadata.
///
/// @param incarnation the id of the node's registered process, or [#UNREGISTERED]
/// @param directoryId the data directory that holds the replica
/// @param eligible whether the replica may join the ISR: its node is neither fenced nor shutting
///   down, and its directory has not failed
public record AssignedReplica(int nodeId, UUID incarnation, UUID directoryId, boolean eligible) {

    /// The incarnation of a node that is not registered.
    public static final UUID UNREGISTERED = new UUID(0, 0);
}
