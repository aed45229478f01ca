// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.cli.copy.CommittedOffset;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Selects the consumer group offsets that a run of `weir backup create` stores.
///
/// A backup must not mark input as consumed while it lacks the output that an application produced
/// from that input. After a restore, the application would skip the input, and the output would be
/// lost. The output can be in any topic.
///
/// A run therefore first reads the group offsets, then reads the end offsets of all topics, and
/// then copies the records. The group offsets are *safe* once every topic has been copied up to
/// those end offsets. If the new group offsets are not safe yet, the backup keeps the last safe
/// ones. It saves the new ones as *pending*, for a later run to use.
///
/// There is one exception to this guarantee. Group offsets kept from an earlier run were checked
/// only against the topics that the backup held then. A topic may since have been added to the
/// backup, or copied again from the start. While such a topic is only partly copied, the backup
/// marks it as possibly lacking output. The backup still keeps the group offsets, because they may
/// exist nowhere else.
public final class GroupOffsetSelector {
    private GroupOffsetSelector() {}

    /// The outcome of reading the group offsets at the start of a run.
    public sealed interface Reading {
        /// @param offsets by topic ID, group and partition, with an entry for every visible topic
        record Succeeded(Map<String, Map<String, Map<Integer, CommittedOffset>>> offsets)
                implements Reading {}

        /// @param error the cluster's error
        record Failed(String error) implements Reading {}
    }

    /// The topics with their group offsets.
    ///
    /// @param held null if the offsets are those that the run has read
    public record Selection(List<TopicBackup> topics, @Nullable HeldOffsets held) {}

    /// Returns the offsets to store.
    ///
    /// @param topics all current versions after the run, including those that it did not copy
    /// @param deletedIds the IDs of those of `topics` that the cluster has deleted
    /// @param endOffsets the end offsets that the run has read, by topic ID and partition
    /// @param startedAtMs the start of the run, in milliseconds since the Unix epoch
    public static Selection select(
            BackupManifest previous,
            List<TopicBackup> topics,
            Set<String> deletedIds,
            Reading reading,
            Map<String, Map<Integer, Long>> endOffsets,
            long startedAtMs) {
        var live = topics.stream().filter(each -> !deletedIds.contains(each.id())).toList();
        var fresh =
                reading instanceof Reading.Succeeded(var offsets)
                        ? new PendingOffsets(startedAtMs, offsets, endOffsets)
                        : null;
        if (fresh != null && fresh.isCoveredBy(live)) {
            return new Selection(apply(topics, fresh.offsets()), null);
        }

        var safe = new TreeMap<String, Map<String, Map<Integer, CommittedOffset>>>();
        previous.latestById().forEach((id, topic) -> safe.put(id, topic.groups()));
        long readAtMs = previous.groupOffsetsAtMs();
        var earlier = previous.heldOffsets() == null ? null : previous.heldOffsets().pending();
        // The oldest pending offsets stay until they are covered. If every run replaced them,
        // transactions that outlast the interval between runs would hold the offsets forever.
        var pending = earlier == null ? fresh : earlier.withEndOffsets(endOffsets);
        var aheadOf = withUncheckedGaps(previous, live);
        if (pending != null && pending.isCoveredBy(live)) {
            aheadOf = List.of();
            safe.putAll(pending.offsets());
            readAtMs = pending.readAtMs();
            pending = fresh;
        }
        var held =
                topics.stream()
                        .map(each -> hold(each, safe.getOrDefault(each.id(), Map.of()), fresh))
                        .toList();
        if (held.stream().allMatch(GroupOffsetSelector::hasGroupsOnlyAtStart)) {
            aheadOf = List.of();
        }
        if (fresh != null && aheadOf.isEmpty() && held.equals(apply(topics, fresh.offsets()))) {
            return new Selection(held, null);
        }
        var failure = reading instanceof Reading.Failed(var error) ? error : null;
        return new Selection(held, new HeldOffsets(readAtMs, failure, pending, aheadOf));
    }

    /// Returns a backup with the group offsets to restore, once its tiered topics have the offsets
    /// that their bucket has now.
    ///
    /// The offsets that the last run read apply if their records have been uploaded since. Older
    /// pending offsets do not, because a group may have been reset after they were read.
    ///
    /// @param topics the versions of `stored`, of which any number may be updated from the bucket
    public static BackupManifest selectForRestore(BackupManifest stored, List<TopicBackup> topics) {
        var pending = stored.heldOffsets() == null ? null : stored.heldOffsets().pending();
        var manifest = stored.withTopics(topics);
        if (pending != null
                && pending.readAtMs() == stored.createdAtMs()
                && pending.isCoveredBy(withoutNewPartitions(manifest.currentTopics(), stored))) {
            var updated = new ArrayList<>(apply(manifest.currentTopics(), pending.offsets()));
            topics.stream().filter(TopicBackup::isFormer).forEach(updated::add);
            manifest = stored.withLatestOffsets(updated);
        }
        var before = stored.latestById();
        return manifest.withTopics(
                manifest.topics().stream()
                        .map(
                                each ->
                                        each.isTiered()
                                                ? withinLog(
                                                        each, before.getOrDefault(each.id(), each))
                                                : each)
                        .toList());
    }

    /// Leaves out what was created after the last run, and thus after it read the offsets.
    private static List<TopicBackup> withoutNewPartitions(
            List<TopicBackup> topics, BackupManifest stored) {
        var before = stored.latestById();
        return topics.stream()
                .filter(each -> before.containsKey(each.id()))
                .map(
                        each ->
                                each.withPartitions(
                                        each.partitions().stream()
                                                .limit(
                                                        before.getOrDefault(each.id(), each)
                                                                .partitions()
                                                                .size())
                                                .toList()))
                .toList();
    }

    /// Lowers the group offsets to the restored ends, and starts each group at the beginning of the
    /// partitions that were added after the backup. Without a valid offset,
    /// `auto.offset.reset=latest` would skip all records.
    private static TopicBackup withinLog(TopicBackup topic, TopicBackup stored) {
        var groups = new TreeMap<String, Map<Integer, CommittedOffset>>();
        for (var group : topic.groups().keySet()) {
            var offsets = new TreeMap<>(topic.offsetsToRestore(group));
            for (int i = stored.partitions().size(); i < topic.partitions().size(); i++) {
                long start = topic.partitions().get(i).logStartOffset();
                offsets.putIfAbsent(i, new CommittedOffset(start, ""));
            }
            groups.put(group, offsets);
        }
        return topic.withGroups(groups);
    }

    /// Returns the IDs of the topics that lack records, unless the previous backup shows that those
    /// records were written after its group offsets were read.
    private static List<String> withUncheckedGaps(
            BackupManifest previous, List<TopicBackup> topics) {
        var held = previous.heldOffsets();
        var checked =
                previous.currentTopics().stream()
                        .filter(each -> held == null || !held.mayBeAheadOf(each))
                        .collect(Collectors.toMap(TopicBackup::id, each -> each));
        // A new tiered topic always has a gap while it is written to. If it was created after the
        // previous run, all its records are newer than the offsets.
        var source = previous.tieredSource();
        var knownIds = previous.latestById().keySet();
        return topics.stream()
                .filter(
                        each ->
                                source == null
                                        || !source.selects(each.name())
                                        || knownIds.contains(each.id()))
                .filter(each -> hasUncheckedGap(each, checked.get(each.id())))
                .map(TopicBackup::id)
                .sorted()
                .toList();
    }

    /// @param checked the version with which the offsets are consistent; null if there is none
    private static boolean hasUncheckedGap(TopicBackup topic, @Nullable TopicBackup checked) {
        if (checked == null) {
            return topic.partitions().stream().anyMatch(each -> !each.missingRanges().isEmpty());
        }
        // Any further partitions were created after the offsets were read.
        return IntStream.range(0, Math.min(checked.partitions().size(), topic.partitions().size()))
                .anyMatch(
                        i -> {
                            var before = checked.partitions().get(i);
                            return topic.partitions().get(i).firstMissingOffset()
                                    < Math.min(before.endOffset(), before.firstMissingOffset());
                        });
    }

    private static boolean hasGroupsOnlyAtStart(TopicBackup topic) {
        return topic.groups().values().stream()
                .flatMap(offsets -> offsets.entrySet().stream())
                .allMatch(
                        each ->
                                each.getValue().offset()
                                        <= topic.partitions().get(each.getKey()).logStartOffset());
    }

    private static List<TopicBackup> apply(
            List<TopicBackup> topics,
            Map<String, Map<String, Map<Integer, CommittedOffset>>> offsets) {
        return topics.stream()
                .map(each -> each.withGroups(offsets.getOrDefault(each.id(), each.groups())))
                .toList();
    }

    /// Gives each group the lower of its safe and its current offsets.
    ///
    /// A group without a safe offset, or with one that retention has passed, gets the log start
    /// offset. Without a valid offset, `auto.offset.reset=latest` would skip all records.
    private static TopicBackup hold(
            TopicBackup topic,
            Map<String, Map<Integer, CommittedOffset>> safe,
            @Nullable PendingOffsets fresh) {
        var current = fresh == null ? safe : fresh.offsets().getOrDefault(topic.id(), safe);
        var groups = new TreeMap<String, Map<Integer, CommittedOffset>>();
        for (var group : topic.withGroups(current).groups().entrySet()) {
            var limits = safe.getOrDefault(group.getKey(), Map.of());
            var offsets = new TreeMap<>(group.getValue());
            offsets.replaceAll(
                    (partition, committed) -> {
                        var start =
                                committed.resetTo(
                                        topic.partitions().get(partition).logStartOffset());
                        var limit = limits.getOrDefault(partition, start);
                        // An offset of the other type belongs to an earlier group of this name.
                        boolean isUsable =
                                limit.isShare() == committed.isShare()
                                        && limit.offset() >= start.offset();
                        var valid = isUsable ? limit : start;
                        return fresh != null && committed.offset() <= valid.offset()
                                ? committed
                                : valid;
                    });
            groups.put(group.getKey(), offsets);
        }
        return topic.withGroups(groups);
    }
}
