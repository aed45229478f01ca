// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.cli.copy.CommittedOffset;
import dev.weir.metadata.config.ConfigKeys;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// One version of a topic in a backup: its configuration, records and group offsets.
///
/// @param id the topic's ID in the source cluster, as 32 hexadecimal digits
/// @param run the number of the run of `weir backup create` that wrote this version
/// @param capturedAtMs the start of that run, in milliseconds since the Unix epoch
/// @param isFormer whether the topic has since been deleted, or has diverged from this version
/// @param configs the topic's configuration overrides
/// @param inheritedConfigs the source cluster's defaults that decide which records the topic
///   accepts and retains
/// @param partitions indexed by partition number
/// @param groups the committed offsets, by group and partition number; none exceeds its partition's
///   end offset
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
        Map<String, Map<Integer, CommittedOffset>> groups) {

    public TopicBackup {
        configs = Collections.unmodifiableMap(new TreeMap<>(configs));
        inheritedConfigs = Collections.unmodifiableMap(new TreeMap<>(inheritedConfigs));
        partitions = List.copyOf(partitions);
        groups = Collections.unmodifiableMap(new TreeMap<>(groups));
    }

    /// Returns the name by which `--topic` selects this version: `orders` for the current one, and
    /// `orders@3` for a former one that run 3 wrote.
    public String label() {
        return isFormer ? name + "@" + run : name;
    }

    /// Returns the value that a configuration key had in the source cluster.
    public String effectiveConfig(String key, String fallback) {
        return configs.getOrDefault(key, inheritedConfigs.getOrDefault(key, fallback));
    }

    /// Returns whether the topic was compacted in the source cluster.
    public boolean isCompacted() {
        return effectiveConfig(ConfigKeys.CLEANUP_POLICY.name(), "").contains(ConfigKeys.COMPACT);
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
                groups);
    }

    /// Returns a copy with these group offsets. An offset beyond its partition's end is lowered to
    /// the end, because after a restore the group would otherwise skip new records.
    public TopicBackup withGroups(Map<String, Map<Integer, CommittedOffset>> committed) {
        var capped = new TreeMap<String, Map<Integer, CommittedOffset>>();
        committed.forEach(
                (group, offsets) -> {
                    var copy = new TreeMap<>(offsets);
                    copy.replaceAll(
                            (partition, each) ->
                                    new CommittedOffset(
                                            Math.min(
                                                    each.offset(),
                                                    partitions.get(partition).endOffset()),
                                            each.metadata()));
                    capped.put(group, copy);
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
                capped);
    }

    TopicBackup asFormer() {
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
                groups);
    }

    /// Returns whether `next` is a later state of the same log.
    boolean isContinuedBy(TopicBackup next) {
        return id.equals(next.id)
                && partitions.size() <= next.partitions.size()
                && IntStream.range(0, partitions.size())
                        .allMatch(
                                i ->
                                        partitions.get(i).divergences()
                                                == next.partitions.get(i).divergences());
    }
}
