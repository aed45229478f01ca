// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Notices when a commit of a consumer group passes over records that had left the log. Kafka's
/// consumers reset themselves in that case, and their next commit would erase the evidence.
///
/// A log's start moves for two reasons, which need different checks:
///
/// - `DeleteRecords` is in the metadata, so the commit is checked at once. A later check could not
///   tell a skip from an application that deletes what it has committed, as Kafka Streams does.
/// - Only the partition's leader knows what retention has removed, and a commit must not wait for
///   it. The tracker remembers each [Advance] until `RetentionSkipMonitor` takes and checks it.
///
/// Not thread-safe: driven by its [GroupCoordinatorShard].
public final class SkipTracker {

    /// The movement of a group's committed offset in a partition by one or more commits.
    public record Advance(String group, TopicIdPartition partition, long from, long to) {

        /// Returns the movement by this advance and a later one together.
        public Advance followedBy(Advance later) {
            return new Advance(group, partition, Math.min(from, later.from), later.to);
        }
    }

    private final Supplier<ClusterImage> image;

    /// At most one for each committed offset.
    private final Map<String, Map<TopicIdPartition, Advance>> advances = new TreeMap<>();

    SkipTracker(Supplier<ClusterImage> image) {
        this.image = image;
    }

    /// Returns the offset below which `DeleteRecords` has removed a partition's records, or 0.
    public static long deletedBefore(ClusterImage image, TopicIdPartition partition) {
        var state = image.topics().partition(partition).orElse(null);
        // After an unclean election, new records can be below the boundary.
        return state == null || state.uncleanEpoch() > state.deleted().leaderEpoch()
                ? 0
                : state.deleted().endOffset();
    }

    /// Returns all that a group has skipped in a partition, including the records that it will find
    /// missing when it next reads.
    ///
    /// @param committed from a [GroupSnapshot], which accounts for `DeleteRecords`
    /// @param logStartOffset may be newer than `committed`. It is therefore used only if retention
    ///   has moved it
    public static SkippedRange skipped(
            ClusterImage image,
            TopicIdPartition partition,
            CommittedOffset committed,
            long logStartOffset) {
        return logStartOffset > committed.offset()
                        && logStartOffset > deletedBefore(image, partition)
                ? committed.skipped().plus(committed.offset(), logStartOffset)
                : committed.skipped();
    }

    /// Returns a partition's offsets with the deleted records that a commit of `next` passes over.
    /// Must be called for every commit of a consumer, before it is applied.
    PartitionOffsets beforeCommit(
            String group, TopicIdPartition partition, PartitionOffsets offsets, long next) {
        long position = offsets.position();
        if (position < 0 || next <= position) {
            return offsets;
        }
        advances.computeIfAbsent(group, _ -> new TreeMap<>())
                .merge(
                        partition,
                        new Advance(group, partition, position, next),
                        Advance::followedBy);
        // A commit that stays below the boundary is for records that the consumer had fetched.
        long deletedBefore = deletedBefore(image.get(), partition);
        return position < deletedBefore && deletedBefore <= next
                ? offsets.withSkipped(offsets.skipped().plus(position, deletedBefore))
                : offsets;
    }

    /// Drops the advance of an offset that is reset or deleted.
    void forget(String group, TopicIdPartition partition) {
        var ofGroup = advances.get(group);
        if (ofGroup != null && ofGroup.remove(partition) != null && ofGroup.isEmpty()) {
            advances.remove(group);
        }
    }

    /// Removes and returns the advances since the last call.
    List<Advance> takeAdvances() {
        var taken = advances.values().stream().flatMap(each -> each.values().stream()).toList();
        advances.clear();
        return taken;
    }
}
