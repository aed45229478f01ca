// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.cli.copy.CommittedOffset;
import dev.weir.common.config.ConfigKeys;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// One copy of a topic in a backup: its configuration, records and consumer group offsets.
///
/// A backup normally holds only the latest copy of a topic. If the topic is deleted, or the cluster
/// loses or deletes records that were already backed up, they are kept in a *former version*.
///
/// @param id the topic's ID in the source cluster, as 32 hexadecimal digits
/// @param run the number of the run of `weir backup create` that wrote this copy
/// @param capturedAtMs the start of that run, in milliseconds since the Unix epoch
/// @param isFormer whether this copy is a former version
/// @param configs the topic's configuration overrides
/// @param inheritedConfigs the source cluster's defaults that decide which records the topic
///   accepts and retains
/// @param partitions the backed-up records, indexed by partition number
/// @param groups the committed offsets, by group and partition number; none exceeds its partition's
///   end offset
/// @param former why this former version is kept; null if `isFormer` is false, or if an older
///   release of Weir wrote this copy
/// @param tiered true if the records are in the source cluster's bucket instead of the backup's
///   segments; otherwise null
/// @param earlierRetention null unless the topic's retention was recently shortened
public record TopicBackup(
        String name,
        String id,
        int run,
        long capturedAtMs,
        boolean isFormer,
        int replicationFactor,
        Map<String, String> configs,
        Map<String, String> inheritedConfigs,
        List<PartitionBackup> partitions,
        Map<String, Map<Integer, CommittedOffset>> groups,
        @Nullable FormerVersion former,
        @Nullable Boolean tiered,
        @Nullable EarlierRetention earlierRetention) {

    /// The `run` of a tiered topic that a restore has found only in the source cluster's bucket.
    public static final int NO_RUN = 0;

    /// Creates a version without the details of a former one.
    public TopicBackup(
            String name,
            String id,
            int run,
            long capturedAtMs,
            boolean isFormer,
            int replicationFactor,
            Map<String, String> configs,
            Map<String, String> inheritedConfigs,
            List<PartitionBackup> partitions,
            Map<String, Map<Integer, CommittedOffset>> groups) {
        this(
                name,
                id,
                run,
                capturedAtMs,
                isFormer,
                replicationFactor,
                configs,
                inheritedConfigs,
                partitions,
                groups,
                null,
                null,
                null);
    }

    public TopicBackup {
        configs = Collections.unmodifiableMap(new TreeMap<>(configs));
        inheritedConfigs = Collections.unmodifiableMap(new TreeMap<>(inheritedConfigs));
        partitions = List.copyOf(partitions);
        groups = Collections.unmodifiableMap(new TreeMap<>(groups));
    }

    /// Returns the name by which `--topic` selects this version: `orders` for the current one, and
    /// `orders@3` for a former one that run 3 wrote. A second former version of that run is
    /// `orders@3.2`. One that no run wrote has the start of its ID instead, and one with removed
    /// records is `orders@removed`.
    public String label() {
        if (!isFormer) {
            return name;
        }
        if (run == NO_RUN) {
            return labelWithId(name, id);
        }
        return name
                + "@"
                + (isRemoved() ? "removed" : String.valueOf(run))
                + (former == null || former.sequence() == 1 ? "" : "." + former.sequence());
    }

    /// Returns the label of a former version that no run wrote.
    public static String labelWithId(String name, String id) {
        return name + "@" + id.substring(0, 8);
    }

    /// Returns whether this is a former version with records that the cluster may have lost.
    public boolean isDiverged() {
        return former != null && former.cause() == FormerVersion.Cause.DIVERGED;
    }

    /// Returns whether this version keeps records that DeleteRecords or a shortened retention has
    /// removed from the cluster. It is also true for a renamed copy of such a version.
    public boolean isRemoved() {
        return !removals().isEmpty();
    }

    /// Returns the removed records that this version keeps, oldest first.
    public List<Removal> removals() {
        var removals = former == null ? null : former.removals();
        return removals == null ? List.of() : removals;
    }

    /// Returns when the last of the [#removals] expires, in milliseconds since the Unix epoch.
    public long keptUntilMs() {
        return removals().getLast().keptUntilMs();
    }

    /// Returns how many offsets between the [#removals] were removed before a run had copied them.
    public long uncopiedOffsets() {
        return removals().stream().mapToLong(Removal::uncopiedOffsets).sum();
    }

    /// Returns whether this is a later state of the same copy, which has all records of `old`
    /// except those below its log start offsets.
    public boolean continues(TopicBackup old) {
        return isTiered() == old.isTiered()
                && partitions.size() >= old.partitions.size()
                && IntStream.range(0, old.partitions.size())
                        .allMatch(i -> partitions.get(i).hasRecordsOf(old.partitions.get(i)));
    }

    /// Returns the retention that the topic had in the source cluster.
    public Retention retention() {
        var effective = new TreeMap<>(inheritedConfigs);
        effective.putAll(configs);
        return Retention.of(effective);
    }

    /// Returns the longer of the topic's retention and its [#earlierRetention].
    public Retention longestRetention() {
        return earlierRetention == null ? retention() : retention().max(earlierRetention.limits());
    }

    /// Returns a copy with another [#earlierRetention].
    public TopicBackup withEarlierRetention(@Nullable EarlierRetention earlier) {
        return new TopicBackup(
                name,
                id,
                run,
                capturedAtMs,
                isFormer,
                replicationFactor,
                configs,
                inheritedConfigs,
                partitions,
                groups,
                former,
                tiered,
                earlier);
    }

    /// Returns the value that a configuration key had in the source cluster.
    public String effectiveConfig(String key, String fallback) {
        return configs.getOrDefault(key, inheritedConfigs.getOrDefault(key, fallback));
    }

    /// Returns whether the topic was compacted in the source cluster.
    public boolean isCompacted() {
        return effectiveConfig(ConfigKeys.CLEANUP_POLICY.name(), "").contains(ConfigKeys.COMPACT);
    }

    /// Returns whether the group's offsets in this topic are those of a share group.
    public boolean isShareGroup(String group) {
        return groups.getOrDefault(group, Map.of()).values().stream()
                .anyMatch(CommittedOffset::isShare);
    }

    /// Returns the offsets that a restore sets for a group, by partition number.
    ///
    /// A share group gets an offset within the log for every partition. In the source cluster, it
    /// reads a newly added partition from the start. The target does not know that the partition is
    /// new, and would apply `share.auto.offset.reset`, which may skip its records.
    public Map<Integer, CommittedOffset> offsetsToRestore(String group) {
        var offsets = new TreeMap<>(groups.getOrDefault(group, Map.of()));
        if (isShareGroup(group)) {
            for (int i = 0; i < partitions.size(); i++) {
                long start = partitions.get(i).logStartOffset();
                var stored = offsets.get(i);
                if (stored == null || stored.offset() < start) {
                    offsets.put(i, CommittedOffset.ofShareGroup(start));
                }
            }
        }
        return offsets;
    }

    /// Returns the size of the batches of all partitions.
    public long sizeBytes() {
        return partitions.stream().mapToLong(PartitionBackup::sizeBytes).sum();
    }

    /// Returns a copy with other partitions.
    public TopicBackup withPartitions(List<PartitionBackup> newPartitions) {
        return new TopicBackup(
                name,
                id,
                run,
                capturedAtMs,
                isFormer,
                replicationFactor,
                configs,
                inheritedConfigs,
                newPartitions,
                groups,
                former,
                tiered,
                earlierRetention);
    }

    /// Returns a copy with these group offsets. An offset beyond its partition's end is lowered to
    /// the end, because after a restore the group would otherwise skip new records. Offsets of
    /// partitions that this version lacks are left out.
    public TopicBackup withGroups(Map<String, Map<Integer, CommittedOffset>> committed) {
        var capped = new TreeMap<String, Map<Integer, CommittedOffset>>();
        committed.forEach(
                (group, offsets) -> {
                    var copy = new TreeMap<>(offsets);
                    copy.keySet().removeIf(partition -> partition >= partitions.size());
                    copy.replaceAll(
                            (partition, each) ->
                                    each.atMost(partitions.get(partition).endOffset()));
                    if (!copy.isEmpty()) {
                        capped.put(group, copy);
                    }
                });
        return new TopicBackup(
                name,
                id,
                run,
                capturedAtMs,
                isFormer,
                replicationFactor,
                configs,
                inheritedConfigs,
                partitions,
                capped,
                former,
                tiered,
                earlierRetention);
    }

    /// Returns whether the records are in the source cluster's bucket.
    public boolean isTiered() {
        return tiered != null && tiered;
    }

    /// Returns a copy whose records are in the source cluster's bucket.
    public TopicBackup asTiered(List<PartitionBackup> uploaded) {
        return new TopicBackup(
                name,
                id,
                run,
                capturedAtMs,
                isFormer,
                replicationFactor,
                configs,
                inheritedConfigs,
                uploaded,
                groups,
                former,
                true,
                earlierRetention);
    }

    /// Returns a copy that is a former version.
    public TopicBackup asFormer(FormerVersion details) {
        return new TopicBackup(
                name,
                id,
                run,
                capturedAtMs,
                true,
                replicationFactor,
                configs,
                inheritedConfigs,
                partitions,
                groups,
                details,
                tiered,
                earlierRetention);
    }

    /// Returns a copy that is restored under another name, and therefore has no group offsets.
    public TopicBackup renamed(String newName) {
        return new TopicBackup(
                newName,
                id,
                run,
                capturedAtMs,
                false,
                replicationFactor,
                configs,
                inheritedConfigs,
                partitions,
                Map.of(),
                isRemoved() ? former : null,
                tiered,
                earlierRetention);
    }
}
