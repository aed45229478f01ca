// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The strategy by which the group coordinator assigns partitions to the members of a consumer
/// group. A group uses the strategy that most of its members request.
public enum Assignor {
    /// Balances the partitions as evenly as possible, and among such assignments chooses the one
    /// that moves the fewest partitions.
    STICKY,
    /// Spreads the partitions evenly, topic by topic, regardless of the previous assignment.
    UNIFORM,
    /// Assigns a contiguous range of each topic's partitions to each member, so that equally
    /// numbered partitions of different topics go to the same member.
    RANGE,
    /// Like [#STICKY], but prefers a member in a rack that has a replica of the partition, if that
    /// does not worsen the balance.
    RACK
}
