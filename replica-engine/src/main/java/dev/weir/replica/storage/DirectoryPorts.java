// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.PartitionPorts;

import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Where a data directory reaches beyond itself.
///
/// @param partitions of each of its partitions
/// @param onFailed told, once and on any thread, the id of the directory when it failed: for the
///   metadata, which records it. Must not block
/// @param inOtherDirectory whether the node has a replica of a partition that is not in this
///   directory: files of it that are here all the same are never removed
public record DirectoryPorts(
        PartitionPorts partitions,
        Consumer<UUID> onFailed,
        Predicate<TopicIdPartition> inOtherDirectory) {

    /// Leads nowhere: enough for partitions with one replica.
    public static final DirectoryPorts NONE = new DirectoryPorts(PartitionPorts.NONE, _ -> {});

    /// Of a node's only directory.
    public DirectoryPorts(PartitionPorts partitions, Consumer<UUID> onFailed) {
        this(partitions, onFailed, _ -> false);
    }
}
