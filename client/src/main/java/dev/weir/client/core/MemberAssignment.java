// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// All that a member of a group may read, as the coordinator says it.
///
/// @param memberId who is meant; it stands for the membership when a stream breaks
/// @param epoch names this assignment when it is acknowledged
/// @param partitions each with the group's committed offset; empty if it never committed there
/// @param createdAfterSubscription those that were made after the group began to read their topic
public record MemberAssignment(
        String memberId,
        long epoch,
        Map<GroupTopicPartition, OptionalLong> partitions,
        Set<GroupTopicPartition> createdAfterSubscription) {

    /// Keeps the order of the partitions.
    public MemberAssignment {
        createdAfterSubscription = Set.copyOf(createdAfterSubscription);
        partitions = Collections.unmodifiableMap(new LinkedHashMap<>(partitions));
    }
}
