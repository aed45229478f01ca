// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.operations.diagnostics.status.DiskSpaceReader;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.reassignment.core.NodeUsage;
import dev.weir.broker.operations.reassignment.core.NodeUsage.Replica;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Reads this node's disk space and replica sizes. Completes within two seconds, even if a disk
/// hangs.
public final class LocalUsageSource {
    /// The time for opening logs that have not been used since startup. Later ones are omitted.
    private static final long TIMEOUT_MS = 2_000;

    private final PartitionRegistry partitions;
    private final List<UUID> directoryIds;
    private final DiskSpaceReader disks;

    /// @param directories the paths of the data directories by id, the main one first
    public LocalUsageSource(PartitionRegistry partitions, Map<UUID, Path> directories) {
        this.partitions = partitions;
        directoryIds = List.copyOf(directories.keySet());
        disks = new DiskSpaceReader(List.copyOf(directories.values()));
    }

    /// Reads the disks, and the replicas of the given topics.
    CompletableFuture<NodeUsage> read(Set<UUID> topicIds) {
        var replicas = new ConcurrentHashMap<TopicIdPartition, Replica>();
        var pending =
                partitions.all().stream()
                        .filter(partition -> topicIds.contains(partition.id().topicId()))
                        .map(partition -> readInto(replicas, partition))
                        .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(pending)
                .handle((_, _) -> true)
                .completeOnTimeout(false, TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .thenCombine(
                        disks.read(),
                        (_, directories) ->
                                new NodeUsage(disks(directories), new HashMap<>(replicas)));
    }

    private static CompletableFuture<Void> readInto(
            Map<TopicIdPartition, Replica> replicas, Partition partition) {
        return read(partition)
                .thenAccept(
                        found -> found.ifPresent(replica -> replicas.put(partition.id(), replica)));
    }

    private static CompletableFuture<Optional<Replica>> read(Partition partition) {
        var status = partition.status();
        boolean isFull = status.isDiskFull();
        if (!partition.isUnopened()
                && status.offlineReason().isEmpty()
                && status.logEndOffset() == 0) {
            // This avoids opening logs that have never been used.
            return CompletableFuture.completedFuture(Optional.of(new Replica(0, 0, isFull, false)));
        }
        var usage = partition.usage();
        return usage.thenApply(
                found ->
                        found.map(
                                log ->
                                        new Replica(
                                                log.sizeBytes(),
                                                log.bytesPerSecond(),
                                                isFull,
                                                status.isCorrupt())));
    }

    private List<NodeUsage.Disk> disks(List<NodeReport.Directory> directories) {
        var known = new ArrayList<NodeUsage.Disk>();
        for (int i = 0; i < directories.size(); i++) {
            var directory = directories.get(i);
            if (directory.totalBytes() > 0) {
                known.add(
                        new NodeUsage.Disk(
                                directoryIds.get(i),
                                directory.path(),
                                directory.totalBytes(),
                                directory.freeBytes()));
            }
        }
        return known;
    }
}
