// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.model;

import java.util.List;
import java.util.Optional;

/// A preview of the stored records that a configuration change, such as a shorter retention, would
/// delete in each partition.
///
/// @param partitions the partitions that lose or might lose records, sorted by topic and partition
public record DeletionPlan(List<Entry> partitions) {

    public static final DeletionPlan EMPTY = new DeletionPlan(List.of());

    /// The estimate for one partition.
    ///
    /// @param topic empty if the topic is hidden from the caller
    /// @param estimate empty if the partition has no leader or the leader did not respond
    public record Entry(String topic, int partition, Optional<RetentionImpactEstimate> estimate) {}

    /// Returns the entries that the caller may see.
    public List<Entry> visiblePartitions() {
        return partitions.stream().filter(entry -> !entry.topic().isEmpty()).toList();
    }

    /// Returns the sum of all estimates.
    public RetentionImpactEstimate total() {
        return partitions.stream()
                .flatMap(entry -> entry.estimate().stream())
                .reduce(RetentionImpactEstimate.NONE, RetentionImpactEstimate::plus);
    }

    /// Returns the number of partitions without an estimate.
    public int unknownPartitions() {
        return (int) partitions.stream().filter(entry -> entry.estimate().isEmpty()).count();
    }
}
