// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;
import dev.weir.replica.Clocks;
import dev.weir.replica.quarantine.RecordDisposer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/// Finds and deletes stray partitions: those that have files in this data directory but are not
/// assigned to this node, because they were deleted or reassigned while it was down.
///
/// A stray is identified only from an image at least as new as this incarnation's registration, and
/// is removed [#DELETE_DELAY_MS] later, so that an operator can notice wrong metadata before it
/// costs data. A stray whose partition still exists on other nodes needs no delay; see
/// [#deleteReassigned].
///
/// Deletion also requires evidence, from the directory's [MetadataOriginMarker], that the current
/// metadata once contained the partition. Without it the stray is an [OrphanedPartition], which
/// only an operator can delete. [RecordDisposer] decides whether any other stray is deleted or
/// quarantined.
///
/// Thread-safe.
final class StrayPartitionTracker {

    /// The time from detecting a stray to deleting it: 24 hours on the monotonic clock.
    static final long DELETE_DELAY_MS = TimeUnit.HOURS.toMillis(24);

    private static final Logger LOG = LoggerFactory.getLogger(StrayPartitionTracker.class);

    private final LogDirectory directory;
    private final Clocks clocks;
    private final Predicate<TopicIdPartition> inOtherDirectory;
    private final HashMap<TopicIdPartition, Long> firstSeenMs = new HashMap<>();
    private boolean hasScanned;
    private @Nullable Set<TopicIdPartition> filesAtStart;
    private volatile Function<TopicIdPartition, OptionalInt> uncleanEpochs = _ -> OptionalInt.of(0);

    /// The strays that are never removed automatically; meaningful once `isClassified`.
    private final TreeSet<TopicIdPartition> orphans = new TreeSet<>();

    private boolean isClassified;

    /// The offset of the last image that changed the directory's partitions.
    private long assignedOffset;

    /// The marker that this process has written last.
    private @Nullable MetadataOriginMarker recorded;

    /// @param inOtherDirectory tests whether the node's replica of a partition is in a different
    ///   directory
    StrayPartitionTracker(
            LogDirectory directory, Clocks clocks, Predicate<TopicIdPartition> inOtherDirectory) {
        this.directory = directory;
        this.clocks = clocks;
        this.inOtherDirectory = inOtherDirectory;
    }

    /// See [NodeQuarantine#setUncleanEpochs].
    void setUncleanEpochs(Function<TopicIdPartition, OptionalInt> uncleanEpochs) {
        this.uncleanEpochs = uncleanEpochs;
    }

    /// Returns the partitions that have files in this directory, or an empty set if it cannot be
    /// listed.
    private Set<TopicIdPartition> onDisk() {
        try {
            return Set.copyOf(directory.partitions());
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("directory", directory.path())
                    .setCause(e)
                    .log("Failed to list the partitions in the data directory");
            return Set.of();
        }
    }

    private boolean hasFiles(TopicIdPartition id) {
        return directory.disk().isDirectory(directory.path().resolve(id.directoryName()));
    }

    /// Returns the result of [#onDisk] at the first call, which precedes the first append.
    synchronized Set<TopicIdPartition> onDiskAtStart() {
        if (filesAtStart == null) {
            filesAtStart = onDisk();
        }
        return filesAtStart;
    }

    /// Updates the strays after an image was applied that is at least as new as the registration.
    ///
    /// @param assigned all partitions that the image assigns to this directory
    /// @param metadataOffset the offset of that image
    synchronized void onImageApplied(Set<TopicIdPartition> assigned, long metadataOffset) {
        if (!hasScanned) {
            hasScanned = true;
            reportAbandonedCopies(assigned);
            for (var id : onDiskAtStart()) {
                if (assigned.contains(id)) {
                    continue;
                }
                if (inOtherDirectory.test(id)) {
                    LOG.atWarn()
                            .addKeyValue("partition", id)
                            .addKeyValue("directory", directory.path())
                            .log(
                                    "Found files of a partition that this node hosts in another"
                                            + " data directory; they are not used and will not be"
                                            + " deleted");
                } else {
                    firstSeenMs.put(id, clocks.monotonicMs());
                }
            }
        }
        firstSeenMs.keySet().removeAll(assigned);
        firstSeenMs.keySet().removeIf(inOtherDirectory);
        orphans.retainAll(firstSeenMs.keySet());
        assignedOffset = metadataOffset;
    }

    /// A replica that was removed while the node was down will not finish copying the log that it
    /// replaced. It may not even have files, and so be no stray.
    private void reportAbandonedCopies(Set<TopicIdPartition> assigned) {
        var quarantine = directory.quarantine();
        try {
            for (var entry : quarantine.knownEntries()) {
                if (!assigned.contains(entry.partition())) {
                    quarantine.replaced(entry.partition()).forEach(quarantine::markOverdue);
                }
            }
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("directory", directory.path())
                    .setCause(e)
                    .log("Failed to check the quarantine for the logs of removed replicas");
        }
    }

    /// Stops treating a partition as a stray. Must be called before its log is opened; waits if its
    /// files are being deleted.
    synchronized void onAssigned(TopicIdPartition id) {
        firstSeenMs.remove(id);
        orphans.remove(id);
    }

    /// Removes the files that an earlier replica left behind, before a reassignment adds a new one.
    /// The old log may be from other metadata, so its leader epochs would prove nothing. It is kept
    /// until the new replica has copied its offsets. A possible orphan is quarantined. Blocks on
    /// the disk.
    ///
    /// Does nothing for the first image, in which the files belong to the replica that is being
    /// added.
    synchronized void discardLeftovers(TopicIdPartition id, int uncleanEpoch) {
        try {
            if (!hasScanned || !hasFiles(id)) {
                return;
            }
            long nowMs = clocks.wallMs();
            if (firstSeenMs.containsKey(id) && mayBeOrphan(id)) {
                RecordDisposer.removeOrphan(directory, id, nowMs);
            } else {
                RecordDisposer.replaceLeftovers(directory, id, uncleanEpoch, nowMs);
            }
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log("Failed to remove the files of an earlier replica");
        }
    }

    /// Returns whether there may be strays other than orphans.
    synchronized boolean hasDeletable() {
        return firstSeenMs.size() > orphans.size();
    }

    /// Deletes the strays that a reassignment has moved to other nodes, except for orphans. Blocks
    /// on the disk.
    ///
    /// @param isReassigned tests whether other nodes hold all replicas of a partition, according to
    ///   an image at least as new as the registration
    void deleteReassigned(Predicate<TopicIdPartition> isReassigned) {
        List<TopicIdPartition> candidates;
        synchronized (this) {
            candidates = List.copyOf(firstSeenMs.keySet());
        }
        // One at a time, so that metadata can be applied in between.
        candidates.stream().filter(isReassigned).forEach(this::deleteUnlessOrphan);
    }

    private synchronized void deleteUnlessOrphan(TopicIdPartition id) {
        if (firstSeenMs.containsKey(id)
                && !mayBeOrphan(id)
                && !inOtherDirectory.test(id)
                && remove(id, true)) {
            firstSeenMs.remove(id);
        }
    }

    /// Returns whether [#recordOrigin] has anything to write for an image with these timelines.
    synchronized boolean isOriginOutdated(TimelineHistory timelines) {
        return recorded == null
                || recorded.position()
                        .map(position -> position.offset() < assignedOffset)
                        .orElse(timelines.formationId().isPresent());
    }

    /// Persists the position of an applied image. The first call also decides which strays are
    /// orphans. Blocks on the disk; call it from one thread.
    ///
    /// @param timelines the timelines of an image at least as new as the registration
    /// @param offset the offset of that image
    void recordOrigin(TimelineHistory timelines, long offset) {
        if (!isOriginOutdated(timelines)) {
            return;
        }
        classify(timelines, offset);
        MetadataOriginMarker marker;
        synchronized (this) {
            if (offset < assignedOffset) {
                // A newer image has been applied meanwhile, and its own call follows.
                return;
            }
            marker = new MetadataOriginMarker(timelines.position(offset), new TreeSet<>(orphans));
        }
        marker.write(directory);
        synchronized (this) {
            recorded = marker;
        }
    }

    private synchronized void classify(TimelineHistory timelines, long offset) {
        if (isClassified) {
            return;
        }
        if (!hasScanned) {
            // The images so far gave this directory no partition, so they were not passed to it.
            onImageApplied(Set.of(), offset);
        }
        var origin =
                MetadataOriginMarker.read(directory)
                        .filter(
                                stored ->
                                        stored.position()
                                                .map(
                                                        position ->
                                                                timelines.relationTo(
                                                                        position, offset))
                                                .equals(Optional.of(TimelineRelation.DESCENDS)));
        for (var id : firstSeenMs.keySet()) {
            if (origin.isEmpty() || origin.get().orphans().contains(id)) {
                orphans.add(id);
            } else {
                LOG.atWarn()
                        .addKeyValue("partition", id)
                        .log(
                                "Found files of a partition that is not assigned to this node; they"
                                    + " will be deleted once other nodes hold all its replicas, and"
                                    + " are otherwise deleted or quarantined in 24 hours");
            }
        }
        isClassified = true;
    }

    /// Returns whether a partition is an orphan, or the orphans have not been determined yet.
    synchronized boolean mayBeOrphan(TopicIdPartition id) {
        return !isClassified || orphans.contains(id);
    }

    /// Returns the orphans, sorted by id.
    synchronized List<OrphanedPartition> orphans() {
        return orphans.stream()
                .map(id -> new OrphanedPartition(id, directory.path().resolve(id.directoryName())))
                .toList();
    }

    /// Deletes the partition if it is an orphan of this directory. Durable on return.
    ///
    /// @throws LogException if the disk fails
    synchronized void deleteOrphan(TopicIdPartition id) {
        if (orphans.contains(id)) {
            RecordDisposer.discardOrphan(directory, id);
            orphans.remove(id);
            firstSeenMs.remove(id);
        }
    }

    /// Removes the strays whose delay has elapsed. Those whose partition still exists are
    /// quarantined: it is offline or under-replicated, or [#deleteReassigned] would have deleted
    /// them. Blocks on the disk.
    synchronized void deleteExpired() {
        var nowMs = clocks.monotonicMs();
        firstSeenMs
                .entrySet()
                .removeIf(
                        stray ->
                                isClassified
                                        && !orphans.contains(stray.getKey())
                                        && nowMs - stray.getValue() >= DELETE_DELAY_MS
                                        && remove(stray.getKey(), false));
    }

    /// @param isReassigned whether other nodes hold all replicas of the partition
    private boolean remove(TopicIdPartition id, boolean isReassigned) {
        try {
            var uncleanEpoch = uncleanEpochs.apply(id);
            long nowMs = clocks.wallMs();
            if (isReassigned || uncleanEpoch.isEmpty()) {
                RecordDisposer.removeReplica(directory, id, uncleanEpoch, nowMs);
            } else {
                RecordDisposer.quarantineReplica(directory, id, nowMs);
            }
            return true;
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log(
                            "Failed to delete the files of a partition that is no longer assigned"
                                    + " to this node");
            return false;
        }
    }
}
