// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

/// The reasons for which the group coordinator rejects a request or ends a member's stream. These
/// are expected conditions, not internal errors.
public enum GroupError {
    /// The member left, timed out or never existed.
    UNKNOWN_MEMBER,
    /// The same member has opened another stream, or another member has taken its instance id.
    MEMBER_MOVED,
    /// The member sent an epoch that the coordinator has not given to it.
    FENCED_EPOCH,
    /// The member did not release its revoked partitions within its rebalance timeout.
    REBALANCE_TIMED_OUT,
    /// A live member has this instance id.
    INSTANCE_ID_IN_USE,
    /// The group has reached the maximum number of members.
    GROUP_FULL,
    /// The caller has used up its share of the memory for groups.
    COORDINATOR_FULL,
    /// The disk is full, and the caller has used up its part of the reserve. It may retry.
    DISK_RESERVE_LOW,
    /// The group to delete has members, or members own the partitions whose offsets were to be
    /// altered.
    GROUP_NOT_EMPTY,
    /// The group has members that use the classic protocol and cannot share it with others.
    WRONG_GROUP_TYPE,
    /// The request is for a share group but the id belongs to a consumer group, or the reverse.
    GROUP_TYPE_MISMATCH,
    /// The coordinator's metadata lacks a partition for which a share group was to store an offset.
    UNKNOWN_PARTITION,
    /// The member does not own a partition whose offset a transaction was to commit.
    NOT_OWNER,
    /// Another transaction has a pending offset for a partition that the request would change.
    OFFSETS_PENDING,
    /// A new coordinator does not know yet whether the group's pending offsets were committed. The
    /// caller may retry.
    TRANSACTIONS_RECOVERING,
    /// The position of the group is not the one that an offset reset expects.
    POSITION_CHANGED,
    /// The group does not exist.
    UNKNOWN_GROUP
}
