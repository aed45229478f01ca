// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.client.ClientException;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.GroupListing;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Copies committed consumer group offsets from the source Kafka cluster to Weir. Not thread-safe.
public final class GroupOffsetCopier {

    private final WeirClient weir;
    private final SourceClusterClient source;

    /// The result of copying the offsets.
    ///
    /// @param groups the number of groups with offsets in the migrated topics that were copied
    /// @param warnings one line for each group that was skipped entirely or in part, with the
    ///   reason
    public record Result(int groups, List<String> warnings) {}

    GroupOffsetCopier(WeirClient weir, SourceClusterClient source) {
        this.weir = weir;
        this.source = source;
    }

    /// Copies the offsets of all groups. An offset that is already higher in the target is kept.
    ///
    /// @param endOffsets the exclusive end offsets of the copied partitions, at which committed
    ///   offsets are capped
    Result run(Map<TopicPartition, Long> endOffsets) {
        int groups = 0;
        var warnings = new ArrayList<String>();
        for (var group : groupNames()) {
            var offsets = committed(group);
            offsets.keySet().retainAll(endOffsets.keySet());
            if (offsets.isEmpty()) {
                continue;
            }
            if (group.isEmpty()) {
                warnings.add("skipped a group with an empty name, which Weir does not support");
                continue;
            }
            try {
                copy(group, offsets, endOffsets, warnings);
                groups++;
            } catch (ClientException.Rejected e) {
                warnings.add("group " + group + ": " + e.getMessage());
            }
        }
        return new Result(groups, List.copyOf(warnings));
    }

    /// Returns the sorted names of the consumer groups, including groups that only commit offsets.
    private List<String> groupNames() {
        return source.call("to list groups", admin -> admin.listGroups().all()).stream()
                .filter(group -> group.protocol().isEmpty() || group.protocol().equals("consumer"))
                .map(GroupListing::groupId)
                .sorted()
                .toList();
    }

    private Map<TopicPartition, CommittedOffset> committed(String group) {
        var found =
                source.call(
                        "for the offsets of " + group,
                        admin ->
                                admin.listConsumerGroupOffsets(group)
                                        .partitionsToOffsetAndMetadata());
        var offsets = new HashMap<TopicPartition, CommittedOffset>();
        found.forEach(
                (partition, committed) -> {
                    if (committed != null) {
                        offsets.put(
                                new TopicPartition(partition.topic(), partition.partition()),
                                new CommittedOffset(committed.offset(), committed.metadata()));
                    }
                });
        return offsets;
    }

    private void copy(
            String group,
            Map<TopicPartition, CommittedOffset> sourceOffsets,
            Map<TopicPartition, Long> endOffsets,
            List<String> warnings) {
        var capped = new HashMap<>(sourceOffsets);
        capped.replaceAll(
                (partition, committed) ->
                        new CommittedOffset(
                                Math.min(
                                        committed.offset(), endOffsets.getOrDefault(partition, 0L)),
                                committed.metadata()));
        if (new GroupOffsets(weir.admin()).advance(group, capped)) {
            warnings.add(
                    "group %s is ahead of the source in some partitions: its higher offsets in Weir were kept"
                            .formatted(group));
        }
    }
}
