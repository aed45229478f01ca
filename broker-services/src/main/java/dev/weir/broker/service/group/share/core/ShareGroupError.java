// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// The reasons for which a share group rejects an event. A rejected event changes nothing.
public enum ShareGroupError {
    /// The group does not exist.
    UNKNOWN_GROUP,
    /// The member left, timed out or never existed.
    UNKNOWN_MEMBER,
    /// The coordinator's metadata lacks a partition for which an offset was to be stored.
    UNKNOWN_PARTITION,
    /// The member sent an epoch that it has not received.
    FENCED_EPOCH,
    /// The group has [ShareLimits#MAX_MEMBERS] members.
    GROUP_FULL,
    /// The change requires a group without members.
    GROUP_NOT_EMPTY,
    /// The position of the group is not the one that a reset expects.
    POSITION_CHANGED,
    /// The caller has used up its share of the coordinator's memory.
    COORDINATOR_FULL,
    /// The disk is nearly full, and the caller has used up its part of the reserve.
    DISK_RESERVE_LOW
}
