// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroupSnapshot;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Converts the members of a classic group to the protocol-independent form of [GroupSnapshot].
/// Subscriptions and assignments are included only if they use Kafka's consumer format.
///
/// @param image resolves topic names; partitions of unknown topics are omitted
record ClassicGroupView(ClassicGroupSnapshot group, ClusterImage image) {

    List<GroupSnapshot.Member> members() {
        return group.members().stream().map(this::member).toList();
    }

    /// Returns all partitions of the topics that members subscribe to.
    SortedSet<TopicIdPartition> subscribed() {
        var subscribed = new TreeSet<TopicIdPartition>();
        var topics = new TreeSet<String>();
        group.members().forEach(member -> topics.addAll(topics(member.state())));
        for (var name : topics) {
            var topic = image.topics().topic(name);
            topic.ifPresent(
                    found -> {
                        for (int i = 0; i < found.partitions().size(); i++) {
                            subscribed.add(new TopicIdPartition(found.topicId(), i));
                        }
                    });
        }
        return subscribed;
    }

    private List<String> topics(ClassicMember member) {
        return group.topics(member).orElse(List.of());
    }

    private GroupSnapshot.Member member(ClassicGroupSnapshot.Member snapshot) {
        var member = snapshot.state();
        var ownership = new TreeMap<TopicIdPartition, OwnershipEpochs>();
        var entry =
                new OwnershipEpochs(
                        member.generation(), snapshot.isAwaited() ? member.generation() + 1L : 0);
        group.partitions(member)
                .forEach(
                        (name, numbers) ->
                                image.topics()
                                        .topic(name)
                                        .ifPresent(
                                                topic ->
                                                        numbers.forEach(
                                                                number ->
                                                                        ownership.put(
                                                                                new TopicIdPartition(
                                                                                        topic
                                                                                                .topicId(),
                                                                                        number),
                                                                                entry))));
        var state =
                new MemberState(
                        member.memberId(),
                        member.instanceId(),
                        new MemberClientInfo(member.clientId(), member.host(), true),
                        new GroupSubscription(
                                new TreeSet<>(topics(member)), "", AssignmentStrategy.STICKY, ""),
                        member.rebalanceTimeoutMs(),
                        member.generation(),
                        ownership);
        return new GroupSnapshot.Member(state, true, snapshot.removedAtMs(), state.assigned());
    }
}
