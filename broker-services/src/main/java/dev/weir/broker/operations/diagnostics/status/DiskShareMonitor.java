// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.operations.diagnostics.status.core.DiskSharePolicy;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.time.Scheduler;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Keeps one user's topics from filling a disk for everybody. When a disk is nearly full, a
/// [DiskShareAdmission] rejects writes to the topics of the users that occupy the most space. This
/// class creates a `DiskShareAdmission` for each data directory, periodically tells it the free
/// space, and reports which users are affected.
///
/// A topic's size is charged to the user recorded as its owner. A topic without an owner counts as
/// a separate user. Writes to internal topics are never rejected. A follower's writes can be
/// rejected like a leader's, because replication alone can fill a disk.
///
/// Thread-safe; never blocks.
public final class DiskShareMonitor {

    private final int nodeId;
    private final PartitionRegistry partitions;
    private final Supplier<ClusterImage> metadata;
    private final Map<UUID, DiskShareAdmission> directories = new LinkedHashMap<>();

    /// @param directoryIds the data directories, in the order in which their space is read
    public DiskShareMonitor(
            int nodeId,
            List<UUID> directoryIds,
            PartitionRegistry partitions,
            Supplier<ClusterImage> metadata) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.metadata = metadata;
        for (var id : directoryIds) {
            directories.put(
                    id,
                    new DiskShareAdmission(
                            log -> ownerOf(log, metadata.get()),
                            () -> holdings(id),
                            () -> partitions.grownBytes(id)));
        }
    }

    /// Limits the replicas, and measures the disks until the timers are closed.
    public void start(DiskSpaceReader reader, Scheduler timers) {
        directories.forEach(partitions::setAdmission);
        measure(reader, timers);
    }

    private void measure(DiskSpaceReader reader, Scheduler timers) {
        var admissions = List.copyOf(directories.values());
        var grownBytes = admissions.stream().map(DiskShareAdmission::grownBytes).toList();
        Consumer<List<NodeReport.Directory>> onMeasured =
                disks -> {
                    for (int i = 0; i < disks.size(); i++) {
                        admissions.get(i).onMeasured(disks.get(i), grownBytes.get(i));
                    }
                    var _ =
                            timers.schedule(
                                    DiskSharePolicy.nextCheckMs(disks),
                                    () -> measure(reader, timers));
                };
        var _ = reader.read().thenAccept(onMeasured);
    }

    /// Returns the current problem.
    public Optional<NodeProblem> problem() {
        var owners = new TreeSet<String>();
        directories.values().forEach(each -> owners.addAll(each.rejectedOwners()));
        if (owners.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.OWNER_AT_DISK_LIMIT,
                        MessageSanitizer.message(
                                "a disk is nearly full, and rejects the writes for "
                                        + String.join(", ", owners)),
                        "The remaining space is kept for smaller owners. Lower the retention of"
                                + " the largest topics, delete some, or add disk space."));
    }

    private Map<String, Long> holdings(UUID directoryId) {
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
        return heldBytes;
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
