// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The partitions that a consumer has lost, must revoke and has been newly assigned. The consumer
/// applies them in that order.
///
/// @param lost partitions that other members may already own; stop reading them and do not commit
/// @param revoked partitions that other members are waiting for; commit, stop reading, and then
///   call [GroupMemberCore#onPartitionsReleased]
/// @param added partitions to start reading, each with its committed offset, or empty if the group
///   has none
/// @param createdAfterSubscription partitions that were created after the group subscribed to their
///   topic; without a committed offset, they are read from their first record
public record AssignmentChange(
        List<GroupTopicPartition> lost,
        List<GroupTopicPartition> revoked,
        Map<GroupTopicPartition, Optional<OffsetAndEpoch>> added,
        Set<GroupTopicPartition> createdAfterSubscription) {}
