// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// Estimates the heap that the members of a classic group take, in bytes. That includes the copy
/// that goes to the log or the leader, and the objects of a description of the group, which can
/// take 30 times the bytes that they are parsed from. Stateless.
final class ClassicHeapSizes {

    /// A member id that has been handed out and not used yet.
    static final int PENDING_ID_BYTES = 600;

    private static final int MEMBER_BYTES = 1_000;
    private static final int PROTOCOL_BYTES = 96;
    private static final int TOPIC_BYTES = 64;
    private static final int PARTITION_BYTES = 128;

    private ClassicHeapSizes() {}

    static long ofMember(ClassicMember member) {
        return ofJoin(member) + ofAssignment(member.assignment());
    }

    /// The part of a member that a JoinGroup request sets.
    static long ofJoin(ClassicMember member) {
        long bytes = MEMBER_BYTES + ofText(member.instanceId());
        int topics = 0;
        for (var protocol : member.protocols()) {
            bytes += PROTOCOL_BYTES + ofText(protocol.name()) + 2L * protocol.metadata().length();
            topics = Math.max(topics, ConsumerProtocolParser.topicCount(protocol.metadata()));
        }
        return bytes + (long) topics * TOPIC_BYTES;
    }

    static long ofAssignment(OpaqueBytes assignment) {
        return assignment.length() == 0
                ? 0
                : 2L * assignment.length()
                        + (long) ConsumerProtocolParser.entryCount(assignment) * PARTITION_BYTES;
    }

    static long ofText(String text) {
        return 2L * text.length();
    }
}
