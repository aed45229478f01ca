// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.PartitionDependencies;

import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// The outbound dependencies of a data directory: the connections that its partitions use, and
/// callbacks to the rest of the node.
///
/// @param partitions the connections shared by the directory's partitions
/// @param onFailed called once with the directory's id when it fails, so that the failure can be
///   recorded in the metadata. May be called on any thread; must not block
/// @param inOtherDirectory tests whether the node's replica of a partition is in a different
///   directory; files of such a partition in this directory are never deleted
/// @param timeoutExtensionMs see [dev.weir.replica.Clocks#timeoutExtensionMs]
public record DirectoryDependencies(
        PartitionDependencies partitions,
        Consumer<UUID> onFailed,
        Predicate<TopicIdPartition> inOtherDirectory,
        LongSupplier timeoutExtensionMs) {

    /// Ports without connections, sufficient for partitions with one replica.
    public static final DirectoryDependencies NONE =
            new DirectoryDependencies(PartitionDependencies.NONE, _ -> {});

    /// Creates the ports of a node's only directory.
    public DirectoryDependencies(PartitionDependencies partitions, Consumer<UUID> onFailed) {
        this(partitions, onFailed, _ -> false, () -> 0);
    }

    /// Returns the same ports with another [#timeoutExtensionMs].
    public DirectoryDependencies withTimeoutExtension(LongSupplier extensionMs) {
        return new DirectoryDependencies(partitions, onFailed, inOtherDirectory, extensionMs);
    }
}
