// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// A summary of one consumer group, as returned by [Admin#listGroups].
public sealed interface GroupListing permits Results.GroupListingImpl {

    /// Returns the name of the group.
    String groupId();

    /// Returns the state of the group.
    GroupState state();

    /// Returns the number of members, including those without partitions.
    int memberCount();

    /// Returns whether the group uses Kafka's classic protocol, in which the members rather than
    /// the coordinator compute the assignment.
    boolean isClassic();
}
