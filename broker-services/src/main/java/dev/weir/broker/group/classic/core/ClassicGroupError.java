// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// Why a member of a classic group does not get what it asked for.
public enum ClassicGroupError {
    /// No such member: it left, was silent for too long, or never was. It joins without its id.
    UNKNOWN_MEMBER,
    /// Another member has come under the same instance id. This one stops.
    FENCED_INSTANCE_ID,
    /// The member's generation is over. It joins again.
    ILLEGAL_GENERATION,
    /// The members come together anew. It joins again.
    REBALANCE_IN_PROGRESS,
    /// It knows no protocol that all others do, or is another kind of program.
    INCONSISTENT_GROUP_PROTOCOL,
    /// The group has as many members, or as much data of them, as it may.
    GROUP_FULL,
    /// The node's memory for groups is used up.
    COORDINATOR_FULL,
    /// What it says about itself, or the share of a member, is larger than what can be written
    /// down.
    TOO_LARGE,
    /// The cluster assigns this group's partitions, as long as it has members.
    WRONG_GROUP_TYPE,

    /// A commit names a generation, but the group does not exist.
    UNKNOWN_GROUP,
    /// A member of the consumer protocol committed with a request that has no member epoch.
    MEMBER_EPOCH_REQUIRED,
    /// This node does not coordinate the group, or no longer. Whoever asked looks for it anew.
    NOT_COORDINATOR
}
