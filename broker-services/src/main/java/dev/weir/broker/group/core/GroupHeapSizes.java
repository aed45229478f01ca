// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import org.jspecify.annotations.Nullable;

/// Estimates the heap that the parts of a group take, in bytes. Stateless.
final class GroupHeapSizes {

    /// A group without members and offsets.
    private static final int GROUP_BYTES = 1_200;

    /// A partition that the coordinator assigns: its grant, its owner and its target.
    static final int ASSIGNED_PARTITION_BYTES = 192;

    /// A partition that a classic group subscribes to, in a snapshot of the group.
    static final int SUBSCRIBED_PARTITION_BYTES = 64;

    private static final int MEMBER_BYTES = 800;
    private static final int OFFSET_BYTES = 128;
    private static final int NAME_BYTES = 96;
    private static final int INITIAL_COUNT_BYTES = 160;

    private GroupHeapSizes() {}

    static long ofGroup(String name) {
        return GROUP_BYTES + ofText(name);
    }

    /// Without the member's partitions; 0 for `null`.
    static long ofMember(@Nullable MemberState member) {
        return member == null
                ? 0
                : ofMember(member.memberId(), member.instanceId())
                        + ofSubscription(member.subscription());
    }

    /// Without the member's subscription and partitions.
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

    /// 0 for `null`.
    static long ofOffset(@Nullable CommittedOffset offset) {
        return offset == null ? 0 : OFFSET_BYTES + ofText(offset.metadata());
    }

    /// The record of when a group first subscribed to a topic or pattern.
    static long ofInitialCount(TopicSelector selector) {
        return INITIAL_COUNT_BYTES + ofText(selector.text());
    }

    private static long ofText(String text) {
        return 2L * text.length();
    }
}
