// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/// A classic group at one moment, for those who look at it.
///
/// @param protocolType what kind of programs the members are, or were
/// @param generation the last one; a gathering ends in the next
/// @param members in the order in which they came
public record ClassicGroupSnapshot(
        ClassicGroupState state, String protocolType, Generation generation, List<Member> members) {

    /// One member.
    ///
    /// @param isAwaited whether the others wait for it, to come together or to take its part
    /// @param removedAtMs monotonic: when it is removed if it does not come; [Long#MAX_VALUE] if
    ///   nobody waits for it
    public record Member(ClassicMember state, boolean isAwaited, long removedAtMs) {}

    /// Copies the members.
    public ClassicGroupSnapshot {
        members = List.copyOf(members);
    }

    /// Whether a member may be at work in a topic: it wants it, or does not say what it wants.
    public boolean maySubscribeTo(String topic) {
        return members.stream()
                .map(member -> topics(member.state()))
                .anyMatch(topics -> topics.isEmpty() || topics.get().contains(topic));
    }

    /// The topics that a member wants; empty if it does not say.
    public Optional<List<String>> topics(ClassicMember member) {
        return isConsumerProtocolType() && !member.protocols().isEmpty()
                ? ConsumerProtocolParser.topics(member.protocols().getFirst().metadata())
                : Optional.empty();
    }

    /// The partitions that a member has, by topic; none if it does not say.
    public SortedMap<String, SortedSet<Integer>> partitions(ClassicMember member) {
        return isConsumerProtocolType()
                ? ConsumerProtocolParser.partitions(member.assignment()).orElse(new TreeMap<>())
                : new TreeMap<>();
    }

    private boolean isConsumerProtocolType() {
        return protocolType.equals(ConsumerProtocolParser.PROTOCOL_TYPE);
    }
}
