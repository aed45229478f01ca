// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// A stub [PartitionRegistry] for a node without replicas.
public record EmptyPartitionRegistry() implements PartitionRegistry {

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        return Optional.empty();
    }

    @Override
    public Collection<Partition> all() {
        return List.of();
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
        throw new UnsupportedOperationException();
    }
}
