// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import java.util.List;
import java.util.Optional;

/// The stored records that a configuration change deletes.
///
/// @param partitions those that lose records or might, sorted by topic and partition
public record DeletionPlan(List<Entry> partitions) {

    static final DeletionPlan EMPTY = new DeletionPlan(List.of());

    /// One partition.
    ///
    /// @param estimate empty if the partition has no leader or the leader did not respond
    public record Entry(String topic, int partition, Optional<DeletionEstimate> estimate) {}

    /// Returns the sum of all estimates.
    public DeletionEstimate total() {
        return partitions.stream()
                .flatMap(entry -> entry.estimate().stream())
                .reduce(DeletionEstimate.NONE, DeletionEstimate::plus);
    }

    /// Returns the number of partitions without an estimate.
    public int unknownPartitions() {
        return (int) partitions.stream().filter(entry -> entry.estimate().isEmpty()).count();
    }
}
