// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// What a member's program has to do, in this order.
///
/// @param lost others may read these already: stop, and commit nothing of them
/// @param revoked others wait for these: commit, stop, then say so by
///   [GroupMemberCore#onPartitionsReleased]
/// @param added read these, from the committed offset; empty if the group never committed there
/// @param createdAfterSubscription partitions that were made after the group began to read their
///   topic: without a committed offset they are read from their first record
public record AssignmentChange(
        List<GroupTopicPartition> lost,
        List<GroupTopicPartition> revoked,
        Map<GroupTopicPartition, OptionalLong> added,
        Set<GroupTopicPartition> createdAfterSubscription) {}
