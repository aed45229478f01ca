// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogException;
import dev.weir.replica.Clocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Partitions that have files here, but no place in the metadata: their topic was deleted, or they
/// moved away, while this node was down.
///
/// They are removed only under an image at least as new as this incarnation's registration, and
/// [#DELETE_DELAY_MS] later: a wrong image must not cost data before a person can have seen it.
///
/// That needs evidence that the metadata once knew them: the directory's [MetadataOrigin]. Without
/// it they are [OrphanedPartition]s, which only an operator deletes.
///
/// Thread-safe.
final class StrayPartitionTracker {

    /// From the first sight to the removal: 24 h, monotonic, in milliseconds.
    static final long DELETE_DELAY_MS = TimeUnit.HOURS.toMillis(24);

    private static final Logger LOG = LoggerFactory.getLogger(StrayPartitionTracker.class);

    private final LogDirectory directory;
    private final Clocks clocks;
    private final Predicate<TopicIdPartition> inOtherDirectory;
    private final HashMap<TopicIdPartition, Long> firstSeenMs = new HashMap<>();
    private boolean hasScanned;

    /// The strays that are never removed automatically; meaningful once `isClassified`.
    private final TreeSet<TopicIdPartition> orphans = new TreeSet<>();

    private boolean isClassified;

    /// Hash of the assigned partitions, now and when the origin was last written.
    private int assignedHash;

    /// Offset of the image that `assignedHash` is from.
    private long assignedOffset;

    private OptionalInt recordedHash = OptionalInt.empty();

    /// @param inOtherDirectory whether the node has the partition, but not in this directory
    StrayPartitionTracker(
            LogDirectory directory, Clocks clocks, Predicate<TopicIdPartition> inOtherDirectory) {
        this.directory = directory;
        this.clocks = clocks;
        this.inOtherDirectory = inOtherDirectory;
    }

    /// Partitions that have files here; none where the disk does not say.
    Set<TopicIdPartition> onDisk() {
        try {
            return Set.copyOf(directory.partitions());
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("directory", directory.path())
                    .setCause(e)
                    .log("The disk does not say which partitions it has");
            return Set.of();
        }
    }

    /// An image was applied that counts.
    ///
    /// @param assigned all partitions that it gives this node
    /// @param metadataOffset the offset of that image
    synchronized void onImageApplied(Set<TopicIdPartition> assigned, long metadataOffset) {
        if (!hasScanned) {
            hasScanned = true;
            for (var id : onDisk()) {
                if (assigned.contains(id)) {
                    continue;
                }
                if (inOtherDirectory.test(id)) {
                    LOG.atWarn()
                            .addKeyValue("partition", id)
                            .addKeyValue("directory", directory.path())
                            .log(
                                    "Files of a partition that this node has in another directory:"
                                            + " they are not used, and stay");
                } else {
                    firstSeenMs.put(id, clocks.monotonicMs());
                }
            }
        }
        firstSeenMs.keySet().removeAll(assigned);
        firstSeenMs.keySet().removeIf(inOtherDirectory);
        orphans.retainAll(firstSeenMs.keySet());
        assignedHash = assigned.hashCode();
        assignedOffset = metadataOffset;
    }

    /// Whether [#recordOrigin] has anything to do.
    synchronized boolean isOriginOutdated() {
        return !recordedHash.equals(OptionalInt.of(assignedHash));
    }

    /// Persists the metadata under which the assigned partitions exist. The first call also decides
    /// which strays are orphans. Blocks on the disk; call it from one thread, after an image was
    /// applied.
    ///
    /// @param offset supplies the offset of the newest applied image
    void recordOrigin(UUID metadataId, long registrationOffset, LongSupplier offset) {
        if (!isOriginOutdated()) {
            return;
        }
        classify(metadataId, registrationOffset);
        int hash;
        long originOffset;
        Set<TopicIdPartition> orphansCopy;
        synchronized (this) {
            hash = assignedHash;
            // The supplier learns of an image only after its assignments were passed to seen().
            originOffset = Math.max(assignedOffset, offset.getAsLong());
            orphansCopy = new TreeSet<>(orphans);
        }
        new MetadataOrigin(metadataId, originOffset, orphansCopy).write(directory);
        synchronized (this) {
            recordedHash = OptionalInt.of(hash);
        }
    }

    private synchronized void classify(UUID metadataId, long registrationOffset) {
        if (isClassified) {
            return;
        }
        if (!hasScanned) {
            // The images so far gave this directory no partition, so they were not passed to it.
            onImageApplied(Set.of(), registrationOffset);
        }
        var origin =
                MetadataOrigin.read(directory)
                        .filter(stored -> stored.isContinuedBy(metadataId, registrationOffset));
        for (var id : firstSeenMs.keySet()) {
            if (origin.isEmpty() || origin.get().orphans().contains(id)) {
                orphans.add(id);
            } else {
                LOG.atWarn()
                        .addKeyValue("partition", id)
                        .log("Files of a partition that is not this node's; kept for 24 h");
            }
        }
        isClassified = true;
    }

    /// Whether a partition is an orphan, or it is not yet known which partitions are.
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
            directory.delete(id);
            orphans.remove(id);
            firstSeenMs.remove(id);
            LOG.atInfo()
                    .addKeyValue("partition", id)
                    .log("Deleted an orphaned partition on request");
        }
    }

    /// Removes those whose time has come. Waits for the disk.
    synchronized void deleteExpired() {
        var nowMs = clocks.monotonicMs();
        firstSeenMs
                .entrySet()
                .removeIf(
                        stray ->
                                isClassified
                                        && !orphans.contains(stray.getKey())
                                        && nowMs - stray.getValue() >= DELETE_DELAY_MS
                                        && remove(stray.getKey()));
    }

    private boolean remove(TopicIdPartition id) {
        try {
            directory.delete(id);
            LOG.atInfo().addKeyValue("partition", id).log("Stray files removed");
            return true;
        } catch (LogException e) {
            LOG.atWarn().addKeyValue("partition", id).setCause(e).log("Stray files stay");
            return false;
        }
    }
}
