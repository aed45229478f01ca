// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import org.jspecify.annotations.Nullable;

/// Estimates the heap usage of a consumer group's members, subscriptions and offsets, in bytes.
///
/// The estimates depend only on a group's current state. Its collections must therefore release
/// their memory when they shrink, which hash tables and array lists do not do by themselves.
/// Stateless.
final class GroupHeapSizes {

    /// The size of a group without members and offsets.
    private static final int GROUP_BYTES = 1_800;

    /// The size of a partition that the coordinator assigns: its ownership, owner index and target
    /// entries.
    static final int ASSIGNED_PARTITION_BYTES = 192;

    /// The size of a partition that a classic group subscribes to, in a snapshot of the group.
    static final int SUBSCRIBED_PARTITION_BYTES = 64;

    private static final int MEMBER_BYTES = 800;
    private static final int OFFSET_BYTES = 128;
    private static final int SKIPPED_RANGE_BYTES = 40;

    /// The size of a pending offset in addition to its offset.
    private static final int PENDING_BYTES = 96;

    /// The size of a producer's registration.
    private static final int SENDER_BYTES = 256;

    private static final int NAME_BYTES = 96;
    private static final int INITIAL_COUNT_BYTES = 160;

    private GroupHeapSizes() {}

    static long ofGroup(String name) {
        return GROUP_BYTES + ofText(name);
    }

    /// Returns the size of a member without its partitions, or 0 for null.
    static long ofMember(@Nullable MemberState member) {
        return member == null
                ? 0
                : ofMember(member.memberId(), member.instanceId())
                        + ofSubscription(member.subscription());
    }

    /// Returns the size of a member without its subscription and partitions.
    static long ofMember(String memberId, String instanceId) {
        return MEMBER_BYTES + ofText(memberId) + ofText(instanceId);
    }

    static long ofSubscription(GroupSubscription subscription) {
        long bytes = ofText(subscription.pattern()) + ofText(subscription.rack());
        for (var topic : subscription.topics()) {
            bytes += NAME_BYTES + ofText(topic);
        }
        return bytes;
    }

    /// Returns the size of a committed offset, or 0 for null.
    static long ofOffset(@Nullable CommittedOffset offset) {
        if (offset == null) {
            return 0;
        }
        boolean hasRange = !offset.skipped().equals(SkippedRange.NONE);
        return OFFSET_BYTES + ofText(offset.metadata()) + (hasRange ? SKIPPED_RANGE_BYTES : 0);
    }

    /// Returns the size of what the pending offsets of one sender share.
    static long ofSender(PendingOffset.Sender sender) {
        return SENDER_BYTES + ofText(sender.memberId());
    }

    /// Returns the size of a partition's committed and pending offsets, without their senders.
    static long ofOffsets(PartitionOffsets offsets) {
        long bytes = ofOffset(offsets.committed());
        for (var pending : offsets.pending()) {
            bytes += PENDING_BYTES + ofOffset(pending.offset());
        }
        return bytes;
    }

    /// Returns the size of a partition's offsets, less that of the largest one. That one may remain
    /// as the committed offset, so it must fit the owner's share before its transaction commits.
    static long ofTemporary(PartitionOffsets offsets) {
        long lastingBytes = ofOffset(offsets.committed());
        for (var pending : offsets.pending()) {
            lastingBytes = Math.max(lastingBytes, ofOffset(pending.offset()));
        }
        return ofOffsets(offsets) - lastingBytes;
    }

    /// Returns the size of the initial partition count kept for a topic or pattern.
    static long ofInitialCount(TopicSelector selector) {
        return INITIAL_COUNT_BYTES + ofText(selector.text());
    }

    private static long ofText(String text) {
        return 2L * text.length();
    }
}
