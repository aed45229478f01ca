// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.remote.core.RemoteLogLimits;
import dev.weir.replica.Clocks;
import dev.weir.replica.storage.PartitionRegistry;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// The components of a node that its uploads use. All are thread-safe.
///
/// @param fileConfigs the values of dynamic keys in the node's configuration file
/// @param memory limits the off-heap copies of the batches that are being uploaded
/// @param heap counts the manifests, pages and listings of running jobs. The number of threads
///   bounds them, so other users of the heap wait instead of the jobs.
public record UploadDependencies(
        int nodeId,
        Map<String, String> fileConfigs,
        MetadataSource metadata,
        PartitionRegistry partitions,
        List<Path> dataDirectories,
        RemoteStorage storage,
        MemoryBudget memory,
        MemoryBudget heap,
        Clocks clock) {

    /// Returns a resolver for the current image.
    ConfigResolver configs() {
        return new ConfigResolver(metadata.image(), nodeId, fileConfigs);
    }

    /// Returns limits with which two objects fit into the memory, so one slow request stops no
    /// other.
    RemoteLogLimits limits() {
        return RemoteLogLimits.of(
                (int) Math.min(RemoteLogLimits.MAX_OBJECT_BYTES, memory.limitBytes() / 2));
    }
}
