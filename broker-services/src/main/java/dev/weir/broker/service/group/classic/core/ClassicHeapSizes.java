// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

/// Estimates the heap usage of a classic group's members, in bytes. Stateless.
///
/// The estimates include the copy that is written to the log or sent to the leader, and the objects
/// created to describe the group, which can take 30 times the bytes that they are parsed from.
final class ClassicHeapSizes {

    /// The size of a member id that has been issued but not used yet.
    static final int PENDING_ID_BYTES = 600;

    private static final int MEMBER_BYTES = 1_000;
    private static final int PROTOCOL_BYTES = 96;
    private static final int TOPIC_BYTES = 64;

    /// Includes the partition's entry in [RetainedPartitions].
    private static final int PARTITION_BYTES = 192;

    private ClassicHeapSizes() {}

    static long ofMember(ClassicMember member) {
        int reported = 0;
        for (var protocol : member.protocols()) {
            reported =
                    Math.max(reported, ConsumerProtocolParser.ownedEntryCount(protocol.metadata()));
        }
        // A mixed group also tracks the partitions that a member reports beyond its assignment.
        long unassignedReportedCount =
                Math.max(0, reported - ConsumerProtocolParser.entryCount(member.assignment()));
        return ofJoin(member)
                + ofAssignment(member.assignment())
                + unassignedReportedCount * PARTITION_BYTES;
    }

    /// Returns the size of the member data that a JoinGroup request sets.
    private static long ofJoin(ClassicMember member) {
        long bytes = MEMBER_BYTES + ofText(member.instanceId());
        int topics = 0;
        for (var protocol : member.protocols()) {
            bytes += PROTOCOL_BYTES + ofText(protocol.name()) + 2L * protocol.metadata().length();
            topics = Math.max(topics, ConsumerProtocolParser.topicCount(protocol.metadata()));
        }
        return bytes + (long) topics * TOPIC_BYTES;
    }

    private static long ofAssignment(OpaqueBytes assignment) {
        return assignment.length() == 0
                ? 0
                : 2L * assignment.length()
                        + (long) ConsumerProtocolParser.entryCount(assignment) * PARTITION_BYTES;
    }

    static long ofText(String text) {
        return 2L * text.length();
    }
}
