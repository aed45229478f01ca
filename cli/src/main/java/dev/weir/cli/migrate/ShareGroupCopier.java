// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.ShareGroupOffsets;
import dev.weir.client.ClientException;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.GroupConfigKeys;

import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.common.config.ConfigResource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Copies share groups from the source cluster of a migration to Weir.
///
/// A share group that is new to a cluster starts at the end of its topics by default, and would
/// skip the records that were waiting in the source. The copy instead starts at the source's start
/// offsets, below which all records are finished. Kafka's protocol does not show which later
/// records are finished, so those are delivered again. Not thread-safe.
final class ShareGroupCopier {

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final Consumer<String> warnings;
    private final Consumer<String> missing;

    /// @param missing receives a line for each group whose settings could not be copied
    ShareGroupCopier(
            WeirClient weir,
            SourceClusterClient source,
            Consumer<String> warnings,
            Consumer<String> missing) {
        this.missing = missing;
        this.weir = weir;
        this.source = source;
        this.warnings = warnings;
    }

    /// Copies a group's settings and start offsets. A partition in which the target has already
    /// reached that offset keeps its state.
    ///
    /// @param endOffsets the exclusive end offsets of the copied partitions
    /// @return false if the group has no offsets in the copied topics
    /// @throws ClientException.Rejected if the target refuses the offsets
    boolean copy(String group, Map<TopicPartition, Long> endOffsets) {
        var offsets = startOffsets(group, endOffsets);
        if (offsets.isEmpty()) {
            return false;
        }
        var target = new ShareGroupOffsets(weir.admin());
        var current = target.started(group);
        if (offsets.entrySet().stream()
                .anyMatch(
                        each ->
                                current.getOrDefault(each.getKey(), -1L)
                                        > each.getValue().offset())) {
            warnings.accept(
                    ("share group %s is ahead of the source in some partitions: its higher offsets"
                         + " in Weir were kept. If it has not processed those records, use 'weir"
                         + " queue reset-offsets'")
                            .formatted(group));
        }
        offsets.entrySet()
                .removeIf(
                        each ->
                                current.getOrDefault(each.getKey(), -1L)
                                        >= each.getValue().offset());
        target.reset(group, offsets);
        try {
            copySettings(group);
        } catch (MigrationException | ClientException.Rejected e) {
            missing.accept(
                    "the settings of share group %s were not copied: %s"
                            .formatted(group, e.getMessage()));
        }
        return true;
    }

    /// Returns an offset within the log for every partition of the group's topics. A partition in
    /// which the group has not started gets its first offset, as in a restore from a backup.
    private Map<TopicPartition, CommittedOffset> startOffsets(
            String group, Map<TopicPartition, Long> endOffsets) {
        var request = Map.of(group, new ListShareGroupOffsetsSpec());
        var found =
                source.call(
                        "for the offsets of share group " + group,
                        admin ->
                                admin.listShareGroupOffsets(request).partitionsToOffsetInfo(group));
        var started = new HashMap<TopicPartition, Long>();
        found.forEach(
                (partition, info) -> {
                    if (info != null) {
                        started.put(
                                new TopicPartition(partition.topic(), partition.partition()),
                                info.startOffset());
                    }
                });
        var topics =
                started.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
        var offsets = new HashMap<TopicPartition, CommittedOffset>();
        endOffsets.forEach(
                (partition, end) -> {
                    if (topics.contains(partition.topic())) {
                        long start =
                                Math.max(
                                        started.getOrDefault(partition, 0L),
                                        source.bounds(partition).start());
                        offsets.put(partition, CommittedOffset.ofShareGroup(Math.min(start, end)));
                    }
                });
        return offsets;
    }

    private void copySettings(String group) {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        var config =
                source.call(
                        "for the settings",
                        admin -> admin.describeConfigs(List.of(resource)).values().get(resource));
        var settings = new HashMap<String, String>();
        for (var entry : config.entries()) {
            if (entry.source() != ConfigSource.DYNAMIC_GROUP_CONFIG || entry.value() == null) {
                continue;
            }
            if (GroupConfigKeys.key(entry.name()).isPresent()) {
                settings.put(entry.name(), entry.value());
            } else {
                warnings.accept(
                        "share group %s: Weir does not have the setting %s"
                                .formatted(group, entry.name()));
            }
        }
        if (!settings.isEmpty()) {
            weir.admin()
                    .alterConfigs(
                            new dev.weir.client.ConfigResource.Group(group), settings, List.of());
        }
    }
}
