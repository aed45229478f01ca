// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.TopicPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/// Reads and sets the committed offsets of consumer groups in a Weir cluster. Thread-safe.
public final class GroupOffsets {
    private final Admin admin;

    public GroupOffsets(Admin admin) {
        this.admin = admin;
    }

    /// Returns a group's committed offsets, which are empty if the group does not exist.
    public Map<TopicPartition, CommittedOffset> committed(String group) {
        try {
            return admin.describeGroup(group).getPartitionsList().stream()
                    .filter(each -> each.hasCommittedOffset())
                    .collect(
                            Collectors.toMap(
                                    AdminResults::topicPartition,
                                    each ->
                                            new CommittedOffset(
                                                    each.getCommittedOffset(),
                                                    each.getMetadata())));
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNKNOWN_GROUP)) {
                return Map.of();
            }
            throw e;
        }
    }

    /// Commits offsets atomically, except in partitions where the group already has a higher
    /// offset.
    ///
    /// @return whether a higher offset was kept
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if a member owns one of the
    ///   partitions
    public boolean advance(String group, Map<TopicPartition, CommittedOffset> offsets) {
        var current = committed(group);
        var positions = new HashMap<TopicPartition, Long>();
        var metadata = new HashMap<TopicPartition, String>();
        offsets.forEach(
                (partition, wanted) -> {
                    if (current.getOrDefault(partition, new CommittedOffset(0, "")).offset()
                            <= wanted.offset()) {
                        positions.put(partition, wanted.offset());
                        metadata.put(partition, wanted.metadata());
                    }
                });
        if (!positions.isEmpty()) {
            admin.alterGroupOffsets(group, positions, metadata);
        }
        return positions.size() < offsets.size();
    }
}
