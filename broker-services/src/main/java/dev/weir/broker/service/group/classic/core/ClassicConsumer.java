// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;

/// The subscription and partitions of a classic member, for computing its assignment. Partitions
/// are given as indexes by topic name.
///
/// @param mayDescribe tests whether the member may describe a topic
/// @param assigned the partitions of its latest assignment
/// @param reported the partitions that it reported as owned when it last joined. A cooperative
///   consumer (KIP-429) may read them until it joins without them; an eager one reports none
/// @param isVerified whether the member's permissions are known. They are unknown if it joined at
///   an earlier coordinator, and `mayDescribe` then accepts only the topics of its assignment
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
