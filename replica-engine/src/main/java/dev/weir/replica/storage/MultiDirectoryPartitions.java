// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.DiskAdmission;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.partition.PartitionAssignment;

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

/// The [PartitionRegistry] of a node with several data directories. Routes each partition to the
/// directory that the metadata assigns it to; partitions in an unavailable directory are offline.
///
/// Threading is as specified by [PartitionRegistry].
final class MultiDirectoryPartitions implements PartitionRegistry {

    private final int nodeId;

    /// The open directories, by id.
    private final Map<UUID, PartitionRegistry> directories;

    /// The reason why each of the other directories is offline, by id.
    private final Map<UUID, String> offline;

    /// The directory of each replica. Modified only by [#apply].
    private final Map<TopicIdPartition, UUID> partitionDirectories;

    /// The replicas in directories that are not open. Modified only by [#apply].
    private final ConcurrentHashMap<TopicIdPartition, Partition> unavailable =
            new ConcurrentHashMap<>();

    private boolean hasAppliedImage;

    /// @param directories the open directories, by id
    /// @param offline the reason for each directory that could not be opened, by id
    /// @param partitionDirectories an empty map that this object fills and any thread may read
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
    public long grownBytes(UUID directoryId) {
        var directory = directories.get(directoryId);
        return directory == null ? 0 : directory.grownBytes(directoryId);
    }

    @Override
    public void setAdmission(UUID directoryId, DiskAdmission admission) {
        var directory = directories.get(directoryId);
        if (directory != null) {
            directory.setAdmission(directoryId, admission);
        }
    }

    @Override
    public void addApplyListener(Runnable listener) {
        directories.values().forEach(directory -> directory.addApplyListener(listener));
    }

    @Override
    public Collection<Partition> all() {
        var all = new ArrayList<>(unavailable.values());
        directories.values().forEach(directory -> all.addAll(directory.all()));
        return all;
    }

    @Override
    public Collection<Partition> active() {
        var active = new ArrayList<>(unavailable.values());
        directories.values().forEach(directory -> active.addAll(directory.active()));
        return active;
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
        var changesByDirectory = new LinkedHashMap<UUID, List<ReplicaAssignmentChange>>();
        if (!hasAppliedImage) {
            // Every directory must receive the first image, even one that has no partitions in it.
            directories
                    .keySet()
                    .forEach(directory -> changesByDirectory.put(directory, new ArrayList<>()));
            hasAppliedImage = true;
        }
        for (var change : changes) {
            if (change instanceof ReplicaAssignmentChange.Assigned next && isAddedAgain(next)) {
                changesByDirectory
                        .computeIfAbsent(
                                partitionDirectories.remove(next.id()), _ -> new ArrayList<>())
                        .add(new ReplicaAssignmentChange.Removed(next.id()));
            }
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

    /// Returns whether the replica is now in another open directory. This happens if it was removed
    /// from this node and added again, and the images in between were skipped.
    private boolean isAddedAgain(ReplicaAssignmentChange.Assigned next) {
        var current = partitionDirectories.get(next.id());
        var assigned = directoryOf(next.assignment());
        return current != null
                && !current.equals(assigned)
                && directories.containsKey(current)
                && directories.containsKey(assigned)
                && !next.assignment().isr().contains(nodeId);
    }

    private Optional<UUID> resolveDirectory(ReplicaAssignmentChange change) {
        return switch (change) {
            case ReplicaAssignmentChange.Assigned next -> {
                // The controller never moves a replica out of a directory that this process
                // registered.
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
            case ReplicaAssignmentChange.Removed(var id, _) -> {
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

    private Partition offlinePartition(ReplicaAssignmentChange.Assigned next, UUID directoryId) {
        var reason =
                offline.getOrDefault(
                        directoryId,
                        "the controller has not yet assigned the replica to a data directory");
        return new OfflinePartition(next.id(), next.assignment(), reason);
    }

    private PartitionRegistry directory(UUID id) {
        return Objects.requireNonNull(directories.get(id));
    }

    /// Applies the changes to the directories in parallel, so that a slow directory does not delay
    /// the others.
    private void applyAll(
            long metadataOffset, Map<UUID, List<ReplicaAssignmentChange>> changesByDirectory) {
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
