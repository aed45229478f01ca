// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.ShardMemoryLimit;
import dev.weir.broker.service.group.share.core.RecordMemoryBudget;
import dev.weir.common.limits.ResourceUsage;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Limits and reports the memory that consumer groups use on a node. It holds one
/// [GroupMemoryBudget] for each partition of `__consumer_offsets`.
///
/// A single limit for the node would not work. When a node becomes the leader of a partition, it
/// must load all groups that the previous leader accepted, however much memory it already uses. A
/// client can also put all its groups in one partition by its choice of group ids. Limiting each
/// partition ensures that a node has enough memory even if it comes to lead every partition that it
/// replicates.
///
/// Thread-safe, but only a partition's coordinator thread may use its budget.
public final class NodeGroupMemory {

    /// The name of [#fullestPartition] in a [ResourceUsage].
    public static final String PARTITION_RESOURCE = "consumer-groups-partition";

    /// The unfinished records of all share groups may take this many times the limit of one
    /// partition, which is an eighth of the heap.
    private static final int RECORDS_FACTOR = 20;

    private final List<GroupMemoryBudget> budgets;
    private final long partitionLimitBytes;
    private volatile ResourceUsage usage;
    private volatile ResourceUsage fullestPartition;

    /// @param partitionLimitBytes the limit of each budget; at least 1
    public NodeGroupMemory(int partitionCount, long partitionLimitBytes) {
        this(partitionCount, new ShardMemoryLimit(partitionLimitBytes));
    }

    /// @param limit the limit of each budget
    public NodeGroupMemory(int partitionCount, ShardMemoryLimit limit) {
        partitionLimitBytes = limit.baseBytes();
        budgets =
                Stream.generate(() -> new GroupMemoryBudget(limit)).limit(partitionCount).toList();
        RecordMemoryBudget.limitTogether(
                budgets.stream().map(GroupMemoryBudget::records).toList(),
                Math.min(partitionLimitBytes, Long.MAX_VALUE / RECORDS_FACTOR) * RECORDS_FACTOR);
        usage = ResourceUsage.sum(GroupMemoryBudget.RESOURCE, partitionLimitBytes, List.of());
        fullestPartition = ResourceUsage.sum(PARTITION_RESOURCE, partitionLimitBytes, List.of());
    }

    /// Returns the budget of a partition.
    public GroupMemoryBudget forPartition(int partition) {
        return budgets.get(partition);
    }

    /// Updates [#usage] and [#fullestPartition].
    ///
    /// @param partitions the usage of each partition that the node coordinates
    public void onSample(List<ResourceUsage> partitions) {
        var fullest = partitions.stream().max(Comparator.comparingLong(ResourceUsage::usedBytes));
        long limitBytes = fullest.map(ResourceUsage::limitBytes).orElse(partitionLimitBytes);
        usage =
                ResourceUsage.sum(
                        GroupMemoryBudget.RESOURCE,
                        limitBytes * Math.max(1, partitions.size()),
                        partitions);
        fullestPartition =
                ResourceUsage.sum(PARTITION_RESOURCE, limitBytes, fullest.stream().toList());
    }

    /// Returns the usage of all partitions that the node leads, as of the last sample.
    public ResourceUsage usage() {
        return usage;
    }

    /// Returns the usage of the partition that holds the most, as of the last sample. An owner can
    /// be refused there while the total is low.
    public ResourceUsage fullestPartition() {
        return fullestPartition;
    }

    /// Returns the number of bytes in use, including those for open transactions, but not the
    /// unfinished records of share groups.
    public long usedBytes() {
        return budgets.stream().mapToLong(GroupMemoryBudget::groupBytes).sum();
    }
}
