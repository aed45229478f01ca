// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that assigns a replica to another log directory of the same node.
///
/// It does not change the epochs. A replica whose directory was lost has already left the ISR and
/// ELR through a [PartitionChanged], written when the node registered.
///
/// @param nodeId the node that hosts the replica
/// @param directoryId the new log directory
public record ReplicaDirectoryChanged(UUID topicId, int partition, int nodeId, UUID directoryId)
        implements MetadataRecord {

    public ReplicaDirectoryChanged {
        ArgumentChecks.atLeast(0, partition, "partition");
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
    }
}
