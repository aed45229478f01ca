// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;

/// An immutable view of a classic group's state and members, used to describe the group.
///
/// @param protocolType the protocol type of the current or former members, such as `consumer`
/// @param generation the latest generation; a rebalance in progress produces the next one
/// @param members the members, in join order
public record ClassicGroupSnapshot(
        ClassicGroupState state, String protocolType, Generation generation, List<Member> members) {

    /// A member and its progress in the current rebalance.
    ///
    /// @param isAwaited whether the group is waiting for the member's JoinGroup or SyncGroup
    ///   request
    /// @param removedAtMs the monotonic deadline for that request; [Long#MAX_VALUE] if there is
    ///   none
    public record Member(ClassicMember state, boolean isAwaited, long removedAtMs) {}

    public ClassicGroupSnapshot {
        members = List.copyOf(members);
    }

    /// Returns a test for the topics that a member subscribes to. It accepts every topic if a
    /// subscription cannot be parsed.
    public Predicate<String> possibleTopics() {
        var subscribed = new HashSet<String>();
        for (var member : members) {
            var topics = topics(member.state());
            if (topics.isEmpty()) {
                return _ -> true;
            }
            subscribed.addAll(topics.get());
        }
        return subscribed::contains;
    }

    /// Returns the topics that a member subscribes to, or empty if they cannot be determined.
    public Optional<List<String>> topics(ClassicMember member) {
        return isConsumerProtocolType() ? member.topics() : Optional.empty();
    }

    /// Returns a member's assigned partitions by topic, or an empty map if they cannot be
    /// determined.
    public SortedMap<String, SortedSet<Integer>> partitions(ClassicMember member) {
        return isConsumerProtocolType()
                ? ConsumerProtocolParser.partitions(member.assignment()).orElse(new TreeMap<>())
                : new TreeMap<>();
    }

    /// Returns a copy without the metadata and assignment of the members for which either names a
    /// hidden topic. Both are dropped whole, because their user data may repeat the name.
    public ClassicGroupSnapshot withoutTopics(Predicate<String> isHidden) {
        var visible = new ArrayList<Member>();
        for (var member : members) {
            var full = member.state();
            boolean namesHiddenTopic =
                    topics(full).orElse(List.of()).stream().anyMatch(isHidden)
                            || partitions(full).keySet().stream().anyMatch(isHidden);
            visible.add(
                    namesHiddenTopic
                            ? new Member(
                                    full.withoutData(), member.isAwaited(), member.removedAtMs())
                            : member);
        }
        return new ClassicGroupSnapshot(state, protocolType, generation, visible);
    }

    private boolean isConsumerProtocolType() {
        return protocolType.equals(ConsumerProtocolParser.PROTOCOL_TYPE);
    }
}
