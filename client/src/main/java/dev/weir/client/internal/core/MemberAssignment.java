// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The full set of partitions that the group coordinator has assigned to a member in one epoch.
///
/// @param memberId the member's ID, used to resume the membership after a reconnect
/// @param epoch identifies this assignment in the acknowledgement
/// @param partitions the assigned partitions, each with the group's committed offset, or empty if
///   it has none
/// @param createdAfterSubscription the partitions that were created after the group subscribed to
///   their topic
public record MemberAssignment(
        String memberId,
        long epoch,
        Map<GroupTopicPartition, Optional<OffsetAndEpoch>> partitions,
        Set<GroupTopicPartition> createdAfterSubscription) {

    /// Copies the collections, preserving the order of the partitions.
    public MemberAssignment {
        createdAfterSubscription = Set.copyOf(createdAfterSubscription);
        partitions = Collections.unmodifiableMap(new LinkedHashMap<>(partitions));
    }
}
