// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// A summary of one consumer group, as returned by [Admin#listGroups].
///
/// @param memberCount the number of members, including those without partitions
/// @param isClassic whether the group uses Kafka's classic protocol, in which the members rather
///   than the coordinator compute the assignment
public record GroupListing(String groupId, GroupState state, int memberCount, boolean isClassic) {}
