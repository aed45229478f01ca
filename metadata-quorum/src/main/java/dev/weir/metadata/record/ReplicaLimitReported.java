// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that adds to a broker's registration the number of replicas that the broker
/// can host. The controller does not write it, but stored metadata logs may contain it.
///
/// @param maxReplicas the number of replicas that fit the process's heap; at least 1
public record ReplicaLimitReported(int nodeId, long registrationNumber, int maxReplicas)
        implements MetadataRecord {

    public ReplicaLimitReported {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
        ArgumentChecks.atLeast(1, registrationNumber, "registrationNumber");
        ArgumentChecks.atLeast(1, maxReplicas, "maxReplicas");
    }
}
