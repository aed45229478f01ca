// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.error.MessageSanitizer;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.broker.status.core.DiskSharePolicy;
import dev.weir.broker.status.core.NodeReport;
import dev.weir.common.ResourceOwner;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;

/// Applies the [DiskSharePolicy] to this node's replicas, and reports the owners that it rejects.
///
/// A topic counts for the user that owns it. A topic that no user owns counts by itself, and an
/// internal topic is never rejected. Followers are limited like leaders, because an owner can place
/// its followers on other nodes than its leaders.
///
/// Thread-safe; never blocks.
public final class DiskShareMonitor {

    private final int nodeId;
    private final List<UUID> directoryIds;
    private final PartitionRegistry partitions;
    private final Supplier<ClusterImage> metadata;

    private volatile List<String> rejectedOwners = List.of();

    /// @param directoryIds the data directories, in the order in which their space is read
    public DiskShareMonitor(
            int nodeId,
            List<UUID> directoryIds,
            PartitionRegistry partitions,
            Supplier<ClusterImage> metadata) {
        this.nodeId = nodeId;
        this.directoryIds = List.copyOf(directoryIds);
        this.partitions = partitions;
        this.metadata = metadata;
    }

    /// Checks the disks until the timers are closed.
    public void start(DiskSpaceReader reader, StreamTimer timers) {
        var _ = reader.read().thenAccept(disks -> onSpaceRead(disks, reader, timers));
    }

    private void onSpaceRead(
            List<NodeReport.Directory> disks, DiskSpaceReader reader, StreamTimer timers) {
        // The check runs on the timer's thread, which logs a failure.
        var _ = timers.schedule(0, () -> check(disks));
        var _ = timers.schedule(DiskSharePolicy.nextCheckMs(disks), () -> start(reader, timers));
    }

    /// Returns the current problem.
    public Optional<NodeProblem> problem() {
        var owners = rejectedOwners;
        if (owners.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.OWNER_AT_DISK_LIMIT,
                        Severity.DEGRADED,
                        MessageSanitizer.message(
                                "a disk is nearly full, and rejects the writes for "
                                        + String.join(", ", owners)),
                        "The remaining space is kept for smaller owners. Lower the retention of"
                                + " the largest topics, delete some, or add disk space."));
    }

    private void check(List<NodeReport.Directory> disks) {
        var all = new TreeSet<String>();
        for (int i = 0; i < Math.min(disks.size(), directoryIds.size()); i++) {
            var owners = ownersAboveShare(directoryIds.get(i), disks.get(i));
            // The owner is looked up for each append, so that its new topics are rejected too.
            partitions.rejectAppends(
                    directoryIds.get(i),
                    id ->
                            !owners.isEmpty()
                                    && ownerOf(id, metadata.get())
                                            .filter(owners::contains)
                                            .isPresent());
            all.addAll(owners);
        }
        rejectedOwners = List.copyOf(all);
    }

    private Set<String> ownersAboveShare(UUID directoryId, NodeReport.Directory disk) {
        if (!DiskSharePolicy.isNearlyFull(disk)) {
            return Set.of();
        }
        var image = metadata.get();
        var heldBytes = new HashMap<String, Long>();
        for (var replica : partitions.all()) {
            boolean isInDirectory =
                    image.topics()
                            .partition(replica.id())
                            .filter(state -> state.replicas().contains(nodeId))
                            .filter(state -> state.directoryOf(nodeId).equals(directoryId))
                            .isPresent();
            if (isInDirectory) {
                ownerOf(replica.id(), image)
                        .ifPresent(
                                owner -> heldBytes.merge(owner, replica.openLogBytes(), Long::sum));
            }
        }
        heldBytes.values().removeIf(bytes -> !DiskSharePolicy.isAboveShare(bytes, disk));
        return Set.copyOf(heldBytes.keySet());
    }

    /// Returns a description that identifies the owner, or empty if no limit applies.
    private static Optional<String> ownerOf(TopicIdPartition id, ClusterImage image) {
        return image.topics()
                .topic(id.topicId())
                .filter(topic -> !TopicNameValidator.isInternal(topic.name()))
                .map(DiskShareMonitor::describeOwner);
    }

    private static String describeOwner(TopicImage topic) {
        return topic.owner().kind() == ResourceOwner.Kind.USER
                ? "the topics of " + topic.owner()
                : "topic " + topic.name();
    }
}
