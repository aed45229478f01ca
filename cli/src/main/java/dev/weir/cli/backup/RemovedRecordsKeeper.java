// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.EarlierRetention;
import dev.weir.cli.backup.core.FormerVersion;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.Removal;
import dev.weir.cli.backup.core.Retention;
import dev.weir.cli.backup.core.TopicBackup;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Keeps the records that DeleteRecords or a shortened retention removed from the cluster, for
/// [#GRACE_PERIOD] after the run that finds them gone. It is part of [BackupPruner].
///
/// The records are in a former version, such as `orders@removed`, which is the topic as it would be
/// without the removal. Each run extends that version with the topic's new records, so a topic that
/// is purged regularly still has only one. Not thread-safe.
///
/// A topic that an application purges all the time, such as a repartition topic of Kafka Streams,
/// therefore holds a whole grace period of records in the backup, unless `--exclude` leaves it out.
///
/// To undo a removal in the topic itself, an operator stops its clients and runs a backup. That
/// backup must be complete, and `weir backup verify` must show the same `AS OF` time for the topic
/// and the version. The operator then deletes the topic and restores the version, with `--config`
/// to correct a retention that was shortened by mistake.
final class RemovedRecordsKeeper {
    static final Duration GRACE_PERIOD = Duration.ofDays(7);

    /// The removals of one hour expire together, which bounds their number.
    private static final long EXPIRY_STEP_MS = Duration.ofHours(1).toMillis();

    private final BackupDirectory directory;
    private final long nowMs;
    private final Set<String> affectedIds = new HashSet<>();

    /// @param nowMs a time after the run has read the log start offsets, in milliseconds since the
    ///   Unix epoch
    RemovedRecordsKeeper(BackupDirectory directory, long nowMs) {
        this.directory = directory;
        this.nowMs = nowMs;
    }

    /// Returns `next` with the retention of `old`, if that was recently shortened.
    TopicBackup rememberRetention(TopicBackup old, TopicBackup next) {
        var limits = next.retention();
        if (!limits.max(old.retention()).equals(limits)) {
            return next.withEarlierRetention(
                    new EarlierRetention(old.longestRetention(), nowMs + GRACE_PERIOD.toMillis()));
        }
        var earlier = old.earlierRetention();
        return next.withEarlierRetention(
                earlier != null && earlier.untilMs() > nowMs ? earlier : null);
    }

    /// Returns whether a version with removed records has any whose grace period has not ended.
    boolean isNeeded(TopicBackup version) {
        return version.keptUntilMs() > nowMs;
    }

    /// Returns whether [#follow] has found newly removed records of a topic.
    boolean hasFoundRemoval(TopicBackup topic) {
        return affectedIds.contains(topic.id());
    }

    /// Returns the version with the removed records of a topic that changes from `old` to `next`,
    /// or empty if there are none.
    ///
    /// @param kept the result for the change that led to `old`
    Optional<TopicBackup> follow(@Nullable TopicBackup kept, TopicBackup old, TopicBackup next) {
        var base = kept == null ? old : kept;
        var removals = new ArrayList<>(base.removals());
        removals.removeIf(each -> each.keptUntilMs() <= nowMs);
        var found = findRemoved(old, next);
        if (!found.isEmpty()) {
            affectedIds.add(old.id());
            long untilMs =
                    Math.ceilDiv(nowMs + GRACE_PERIOD.toMillis(), EXPIRY_STEP_MS) * EXPIRY_STEP_MS;
            removals.add(
                    !removals.isEmpty() && removals.getLast().keptUntilMs() >= untilMs
                            ? removals.removeLast().plus(found, 0)
                            : new Removal(untilMs, found, 0));
        }
        if (removals.isEmpty()) {
            return Optional.empty();
        }
        // A partition that was copied again overlaps the earlier copy, so the two cannot be joined.
        var version = next.continues(old) ? join(base, next, removals) : base;
        int sequence = kept == null || kept.former() == null ? 1 : kept.former().sequence();
        return Optional.of(
                version.asFormer(
                        new FormerVersion(FormerVersion.Cause.REMOVED, sequence, removals)));
    }

    /// Returns `next` with the removed records of `base`, and counts the offsets between the two in
    /// the last of `removals`.
    private static TopicBackup join(TopicBackup base, TopicBackup next, List<Removal> removals) {
        var startOffsets = new HashMap<Integer, Long>();
        removals.forEach(each -> each.startOffsets().forEach(startOffsets::putIfAbsent));
        var partitions = new ArrayList<>(next.partitions());
        long uncopiedOffsets = 0;
        for (var start : startOffsets.entrySet()) {
            var before = base.partitions().get(start.getKey());
            var after = partitions.get(start.getKey());
            uncopiedOffsets += Math.max(0, after.logStartOffset() - before.endOffset());
            partitions.set(start.getKey(), after.precededBy(before, start.getValue()));
        }
        removals.add(removals.removeLast().plus(Map.of(), uncopiedOffsets));
        return next.withPartitions(partitions);
    }

    /// Returns the old start offsets of the partitions whose new start the retention does not
    /// explain.
    private Map<Integer, Long> findRemoved(TopicBackup old, TopicBackup next) {
        var retention = old.longestRetention().max(next.retention());
        var startOffsets = new HashMap<Integer, Long>();
        for (int i = 0; i < old.partitions().size(); i++) {
            var before = old.partitions().get(i);
            var after = next.partitions().get(i);
            if (after.logStartOffset() > before.logStartOffset()
                    && !isFull(after, retention)
                    && hasUnexpired(before, after.logStartOffset(), retention)) {
                startOffsets.put(i, before.logStartOffset());
            }
        }
        return startOffsets;
    }

    /// Returns whether the remaining records alone reach the size limit.
    private boolean isFull(PartitionBackup partition, Retention retention) {
        if (retention.bytes() < 0 || partition.sizeBytes() < retention.bytes()) {
            return false;
        }
        long remainingBytes = partition.sizeBytes();
        try (var reader = new BackupBatchReader(directory, partition.segments())) {
            var batch = reader.next();
            while (batch != null && batch.nextOffset() <= partition.logStartOffset()) {
                remainingBytes -= batch.sizeBytes();
                batch = reader.next();
            }
        } catch (BackupException _) {
            return false;
        }
        return remainingBytes >= retention.bytes();
    }

    /// Returns whether the partition has a record below `endOffset` that is within the time limit.
    private boolean hasUnexpired(PartitionBackup partition, long endOffset, Retention retention) {
        long segmentStart = partition.logStartOffset();
        for (var segment : partition.segments()) {
            if (segmentStart >= endOffset) {
                break;
            }
            boolean isExpired =
                    Stream.ofNullable(segment.newestTimestampMs())
                            .anyMatch(each -> retention.isExpired(each, nowMs));
            if (!isExpired && hasUnexpired(segment, segmentStart, endOffset, retention)) {
                return true;
            }
            segmentStart = segment.endOffset();
        }
        return false;
    }

    private boolean hasUnexpired(
            BackupSegment segment, long fromOffset, long toOffset, Retention retention) {
        try (var reader = new BackupBatchReader(directory, List.of(segment))) {
            var batch = reader.next();
            while (batch != null && batch.baseOffset() < toOffset) {
                if (batch.nextOffset() > fromOffset
                        && BackupSegment.hasRecords(batch)
                        && !retention.isExpired(BackupSegment.timestampMs(batch), nowMs)) {
                    return true;
                }
                batch = reader.next();
            }
            return false;
        } catch (BackupException _) {
            // An unreadable file proves nothing, and must not make every later run fail.
            return true;
        }
    }
}
