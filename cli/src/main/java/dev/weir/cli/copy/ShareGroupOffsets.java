// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import dev.weir.api.v1.ShareGroupListing;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.TopicPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Reads and sets the start offsets of share groups in a Weir cluster. A group has finished all
/// records below its start offset, and possibly some above it. Thread-safe.
public final class ShareGroupOffsets {
    private final Admin admin;

    public ShareGroupOffsets(Admin admin) {
        this.admin = admin;
    }

    /// Lists the share groups.
    public List<ShareGroupListing> list() {
        return admin.shareGroups().list().getGroupsList();
    }

    /// Returns the start offsets of the partitions that have one; none if the group does not exist.
    public Map<TopicPartition, Long> started(String group) {
        return partitions(group).stream()
                .filter(ShareGroupPartition::hasStartOffset)
                .collect(
                        Collectors.toMap(
                                ShareGroupOffsets::topicPartition,
                                ShareGroupPartition::getStartOffset));
    }

    /// Returns offsets from which a copy of the group misses no unfinished record. A partition in
    /// which the group has not started gets 0.
    public Map<TopicPartition, CommittedOffset> committed(String group) {
        return partitions(group).stream()
                .collect(
                        Collectors.toMap(
                                ShareGroupOffsets::topicPartition,
                                each -> CommittedOffset.ofShareGroup(each.getStartOffset())));
    }

    /// Restarts partitions at these offsets, and creates the group if necessary.
    ///
    /// @throws ClientException.Rejected with `GROUP_NOT_EMPTY` if there are offsets to set and the
    ///   group has members
    public void reset(String group, Map<TopicPartition, CommittedOffset> offsets) {
        var positions = new HashMap<TopicPartition, Long>();
        offsets.forEach((partition, each) -> positions.put(partition, each.offset()));
        if (!positions.isEmpty()) {
            admin.shareGroups().resetShareOffsets(group, positions);
        }
    }

    private List<ShareGroupPartition> partitions(String group) {
        try {
            return admin.shareGroups().describeWithoutBacklog(group).getPartitionsList();
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNKNOWN_GROUP)) {
                return List.of();
            }
            throw e;
        }
    }

    private static TopicPartition topicPartition(ShareGroupPartition partition) {
        return new TopicPartition(partition.getTopic(), partition.getPartition());
    }
}
