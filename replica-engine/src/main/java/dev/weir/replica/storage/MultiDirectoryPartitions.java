// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.PartitionAssignment;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/// The partitions of a node with several directories: each is where the metadata say. Those of a
/// directory that is not there are offline.
///
/// **Threading:** as [PartitionRegistry].
final class MultiDirectoryPartitions implements PartitionRegistry {

    private final int nodeId;

    /// Those that are open.
    private final Map<UUID, PartitionRegistry> directories;

    /// Why the others are not.
    private final Map<UUID, String> offline;

    /// Directory of each replica. Changed by who applies.
    private final Map<TopicIdPartition, UUID> partitionDirectories;

    /// Replicas in directories that are not open. Changed by who applies.
    private final ConcurrentHashMap<TopicIdPartition, Partition> unavailable =
            new ConcurrentHashMap<>();

    private boolean hasAppliedImage;

    /// @param directories by their ids
    /// @param offline reasons, by the ids of those that could not be opened
    /// @param partitionDirectories empty; read by any thread
    MultiDirectoryPartitions(
            int nodeId,
            Map<UUID, PartitionRegistry> directories,
            Map<UUID, String> offline,
            ConcurrentHashMap<TopicIdPartition, UUID> partitionDirectories) {
        this.nodeId = nodeId;
        this.directories = new LinkedHashMap<>(directories);
        this.offline = Map.copyOf(offline);
        this.partitionDirectories = partitionDirectories;
    }

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        for (var directory : directories.values()) {
            var found = directory.find(id);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.ofNullable(unavailable.get(id));
    }

    @Override
    public Optional<ReplicaSalvage> salvage(TopicIdPartition id) {
        return directories.values().stream().flatMap(one -> one.salvage(id).stream()).findFirst();
    }

    @Override
    public void markUnverified(UUID directoryId) {
        directory(directoryId).markUnverified(directoryId);
    }

    @Override
    public Collection<Partition> all() {
        var all = new ArrayList<>(unavailable.values());
        directories.values().forEach(directory -> all.addAll(directory.all()));
        return all;
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaChange> changes) {
        var changesByDirectory = new LinkedHashMap<UUID, List<ReplicaChange>>();
        if (!hasAppliedImage) {
            // The first image is whole for each, also where it has nothing.
            directories
                    .keySet()
                    .forEach(directory -> changesByDirectory.put(directory, new ArrayList<>()));
            hasAppliedImage = true;
        }
        for (var change : changes) {
            resolveDirectory(change)
                    .filter(directories::containsKey)
                    .ifPresent(
                            directoryId ->
                                    changesByDirectory
                                            .computeIfAbsent(directoryId, _ -> new ArrayList<>())
                                            .add(change));
        }
        applyAll(metadataOffset, changesByDirectory);
        changesByDirectory
                .values()
                .forEach(part -> part.forEach(change -> unavailable.remove(change.id())));
    }

    private Optional<UUID> resolveDirectory(ReplicaChange change) {
        return switch (change) {
            case ReplicaChange.Assigned next -> {
                // The controller moves no replica out of a directory that this process registered.
                var directoryId =
                        Optional.ofNullable(partitionDirectories.get(next.id()))
                                .filter(directories::containsKey)
                                .orElseGet(() -> directoryOf(next.assignment()));
                partitionDirectories.put(next.id(), directoryId);
                if (!directories.containsKey(directoryId)) {
                    unavailable.put(next.id(), offlinePartition(next, directoryId));
                }
                yield Optional.of(directoryId);
            }
            case ReplicaChange.Removed(var id) -> {
                unavailable.remove(id);
                yield Optional.ofNullable(partitionDirectories.remove(id));
            }
        };
    }

    private UUID directoryOf(PartitionAssignment assignment) {
        return assignment.replicas().stream()
                .filter(replica -> replica.nodeId() == nodeId)
                .findFirst()
                .orElseThrow()
                .directoryId();
    }

    private Partition offlinePartition(ReplicaChange.Assigned next, UUID directoryId) {
        var reason =
                offline.getOrDefault(directoryId, "the controller has yet to give it a directory");
        return new OfflinePartition(next.id(), next.assignment(), reason);
    }

    private PartitionRegistry directory(UUID id) {
        return Objects.requireNonNull(directories.get(id));
    }

    /// A directory that is slow to open its logs does not hold up the others.
    private void applyAll(long metadataOffset, Map<UUID, List<ReplicaChange>> changesByDirectory) {
        if (changesByDirectory.size() == 1) {
            changesByDirectory.forEach((id, part) -> directory(id).apply(metadataOffset, part));
            return;
        }
        try (var threads =
                Executors.newThreadPerTaskExecutor(new NamedThreadFactory("directory"))) {
            var applied =
                    changesByDirectory.entrySet().stream()
                            .map(
                                    part ->
                                            CompletableFuture.runAsync(
                                                    () ->
                                                            directory(part.getKey())
                                                                    .apply(
                                                                            metadataOffset,
                                                                            part.getValue()),
                                                    threads))
                            .toList();
            applied.forEach(CompletableFuture::join);
        }
    }
}
