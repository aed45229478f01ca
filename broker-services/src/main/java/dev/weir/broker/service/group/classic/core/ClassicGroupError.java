// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

/// The reasons for rejecting a request to a classic group or an offset commit.
public enum ClassicGroupError {
    /// The member left, timed out or never existed. It must rejoin without a member id.
    UNKNOWN_MEMBER,
    /// Another member has the same instance id. This member must stop.
    FENCED_INSTANCE_ID,
    /// The member's generation is not the current one. It must rejoin.
    ILLEGAL_GENERATION,
    /// The group is rebalancing. The member must rejoin.
    REBALANCE_IN_PROGRESS,
    /// The member has no protocol in common with the other members, or has a different protocol
    /// type.
    INCONSISTENT_GROUP_PROTOCOL,
    /// The group has reached its limit on the number or total size of members.
    GROUP_FULL,
    /// The caller has used up its share of the memory for groups.
    COORDINATOR_FULL,
    /// A member's metadata or assignment is too large to be stored in one record.
    TOO_LARGE,
    /// The group has members that use server-side assignment, and this client cannot share a group
    /// with them.
    WRONG_GROUP_TYPE,
    /// A commit names a generation, but the group does not exist.
    UNKNOWN_GROUP,
    /// A member of the consumer protocol committed with a request that has no member epoch.
    MEMBER_EPOCH_REQUIRED,
    /// This node is not, or is no longer, the group's coordinator. The client must look it up
    /// again. Also used if the caller has used up its part of a full disk's reserve.
    NOT_COORDINATOR
}
