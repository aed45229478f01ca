// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroupSnapshot;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/// The part of a group's state that a caller may see: its snapshot without any trace of the topics
/// that the caller may not describe.
///
/// @param topicNames the names of the existing topics in `group`, by id
/// @param hasHiddenAssignment whether a member owns, or is about to own, a partition that is hidden
///   from the caller
public record VisibleGroup(
        GroupSnapshot group, Map<UUID, String> topicNames, boolean hasHiddenAssignment) {

    /// Filters a snapshot.
    ///
    /// @param mayDescribe tests a topic name, which need not exist
    public static VisibleGroup of(
            GroupSnapshot group, ClusterImage image, Predicate<String> mayDescribe) {
        var names = new HashMap<UUID, String>();
        var byId = new HashMap<UUID, Boolean>();
        Function<UUID, Boolean> lookUp =
                id -> {
                    var topic = image.topics().topic(id).map(TopicImage::name);
                    topic.filter(mayDescribe).ifPresent(name -> names.put(id, name));
                    return topic.isPresent() && !names.containsKey(id);
                };
        Predicate<TopicIdPartition> isHidden = each -> byId.computeIfAbsent(each.topicId(), lookUp);
        var members =
                group.members().stream().map(each -> filter(each, isHidden, mayDescribe)).toList();
        boolean hasHiddenAssignment =
                byId.containsValue(true) || namesHiddenTopic(group.classic(), mayDescribe);
        var subscribed = new TreeSet<>(group.subscribed());
        subscribed.removeIf(isHidden);
        var offsets = new TreeMap<>(group.offsets());
        offsets.keySet().removeIf(isHidden);
        var pendingOffsets = new TreeMap<>(group.pendingOffsets());
        pendingOffsets.keySet().removeIf(isHidden);
        var visible =
                new GroupSnapshot(
                        group.name(),
                        group.assignor(),
                        members,
                        subscribed,
                        offsets,
                        pendingOffsets,
                        group.idleSinceMs(),
                        group.classic().withoutTopics(mayDescribe.negate()),
                        group.isConsumerProtocol());
        return new VisibleGroup(visible, names, hasHiddenAssignment);
    }

    /// A leader can assign any name, so the result must not depend on whether the topic exists.
    private static boolean namesHiddenTopic(
            ClassicGroupSnapshot classic, Predicate<String> mayDescribe) {
        return classic.members().stream()
                .flatMap(member -> classic.partitions(member.state()).keySet().stream())
                .anyMatch(mayDescribe.negate());
    }

    private static GroupSnapshot.Member filter(
            GroupSnapshot.Member member,
            Predicate<TopicIdPartition> isHidden,
            Predicate<String> mayDescribe) {
        var state = member.state();
        var target = new TreeSet<>(member.target());
        target.removeIf(isHidden);
        var ownership = new TreeMap<>(state.ownership());
        var before = state.subscription();
        // A pattern that matches a hidden topic may spell out its name.
        var pattern = ownership.keySet().removeIf(isHidden) ? "" : before.pattern();
        var topics = new TreeSet<>(before.topics());
        topics.removeIf(mayDescribe.negate());
        return new GroupSnapshot.Member(
                state.withAssignment(state.epoch(), ownership)
                        .withSubscription(
                                new GroupSubscription(
                                        topics, pattern, before.assignor(), before.rack())),
                member.isConnected(),
                member.removedAtMs(),
                target);
    }
}
