// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// Why something is not done. Expected, and answered as such.
public enum GroupError {
    /// No such member: it left, was away for too long, or never was.
    UNKNOWN_MEMBER,
    /// The same member has opened another stream, or another member has taken its instance id.
    MEMBER_MOVED,
    /// The member sent an epoch that the coordinator has not given to it.
    FENCED_EPOCH,
    /// The member did not let go of partitions in time.
    REBALANCE_TIMED_OUT,
    /// A live member has this instance id.
    INSTANCE_ID_IN_USE,
    /// The group has as many members as it may.
    GROUP_FULL,
    /// The node's memory for groups is used up.
    COORDINATOR_FULL,
    /// Members own what was to be changed or forgotten.
    GROUP_NOT_EMPTY,
    /// The group has members that share work by themselves.
    WRONG_GROUP_TYPE,
    /// There is no such group.
    UNKNOWN_GROUP
}
