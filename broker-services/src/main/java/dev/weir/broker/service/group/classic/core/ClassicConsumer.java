// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;

/// The input for computing the assignment of one group member that uses Kafka's classic protocol
/// (`JoinGroup` and `SyncGroup`). The maps hold partition numbers by topic name.
///
/// @param mayDescribe tests whether the member has the `DESCRIBE` permission on a topic
/// @param assigned the partitions of the member's latest assignment
/// @param reported the partitions that the member reported as owned when it last joined. A
///   cooperative consumer (KIP-429) may keep reading them until it rejoins and no longer reports
///   them. An eager consumer reports none
/// @param isVerified whether the member's permissions are known. They are unknown if the
///   coordinator has changed since the member joined. `mayDescribe` then accepts only the topics
///   that are already assigned to the member
public record ClassicConsumer(
        ClassicMember member,
        Predicate<String> mayDescribe,
        SortedMap<String, SortedSet<Integer>> assigned,
        SortedMap<String, SortedSet<Integer>> reported,
        boolean isVerified) {

    /// Returns the subscribed topics that the member may describe. Each call parses the
    /// subscription and checks every name.
    public Set<String> parseTopics() {
        var topics = new HashSet<>(member.topics().orElse(List.of()));
        topics.removeIf(mayDescribe.negate());
        return topics;
    }

    /// Returns an assignment in the format that the member expects, without user data.
    public OpaqueBytes encode(SortedMap<String, SortedSet<Integer>> partitions) {
        return ConsumerProtocolParser.encodeAssignment(
                member.protocols().getFirst().metadata(), partitions);
    }
}
