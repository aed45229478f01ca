// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicConsumer;
import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Prevents a partition from being assigned twice in a consumer group whose members use both the
/// classic rebalance protocol and server-side assignment (KIP-848). It tracks the partitions that
/// the classic members may still be reading, which must not be given to another member yet.
///
/// **Invariant:** when a new assignment takes a partition away from a classic member, no other
/// member gets the partition until that assignment is in `__consumer_offsets`. Otherwise, a
/// coordinator that loads the group after a failover could find the partition assigned to both
/// members.
///
/// Not thread-safe: driven by its [ClassicMemberReconciler].
final class ClassicOwnership {

    private final PersistentGroupState contents;
    private final ClassicGroup classic;

    /// The partitions of the last stable generation, by topic name, because a classic member goes
    /// on reading a topic that was created again. Null if they are unknown.
    private @Nullable Map<String, Set<Integer>> owned;

    /// The [ClassicGroup#revision] from which [#owned] was computed.
    private long revision = -1;

    private ClusterImage image = ClusterImage.EMPTY;

    ClassicOwnership(PersistentGroupState contents, ClassicGroup classic) {
        this.contents = contents;
        this.classic = classic;
    }

    /// Catches up with the classic members and the metadata.
    ///
    /// @return whether partitions may have been released
    boolean update(ClusterImage current) {
        image = current;
        var state = classic.state();
        if (state == ClassicGroupState.EMPTY) {
            boolean isReleased = owned == null || !owned.isEmpty();
            owned = Map.of();
            return isReleased;
        }
        boolean isLeaderAssigning =
                state == ClassicGroupState.COMPLETING_REBALANCE && classic.hasLeader();
        if (contents.members().isEmpty() || isLeaderAssigning) {
            owned = null;
            return false;
        }
        if (state != ClassicGroupState.STABLE
                || (owned != null && revision == classic.revision())) {
            return false;
        }
        var next = new HashMap<String, Set<Integer>>();
        for (var consumer : classic.consumers()) {
            for (var partitions : List.of(consumer.assigned(), consumer.reported())) {
                partitions.forEach(
                        (topic, indexes) ->
                                next.computeIfAbsent(topic, _ -> new HashSet<>()).addAll(indexes));
            }
        }
        owned = next;
        revision = classic.revision();
        return true;
    }

    /// Returns whether a classic member may be reading a partition. If the group became mixed or
    /// was loaded during a rebalance, this holds for every partition until the rebalance ends.
    boolean mayOwn(TopicIdPartition partition) {
        var known = owned;
        if (known == null) {
            return classic.state() != ClassicGroupState.EMPTY;
        }
        return !known.isEmpty()
                && image.topics()
                        .topic(partition.topicId())
                        .map(topic -> known.get(topic.name()))
                        .filter(indexes -> indexes.contains(partition.partition()))
                        .isPresent();
    }

    /// Returns all members that take part in the target assignment: none unless the coordinator
    /// assigns the partitions. No two of them have the same partition, whatever a leader assigned.
    List<MemberState> membersToAssign() {
        var members = new ArrayList<>(contents.members());
        if (members.isEmpty() || !classic.hasMembers()) {
            return members;
        }
        // As in Kafka, classic members have no say in the choice of the assignor.
        var assignor = TargetAssignmentBuilder.selectAssignor(members);
        var taken = new HashSet<TopicIdPartition>();
        for (var consumer : classic.consumers()) {
            var ownership = new TreeMap<TopicIdPartition, OwnershipEpochs>();
            for (var partition : assigned(consumer)) {
                if (contents.owner(partition).isEmpty() && taken.add(partition)) {
                    ownership.put(partition, OwnershipEpochs.assignedAt(1));
                }
            }
            var member = consumer.member();
            var topics = new TreeSet<>(consumer.parseTopics());
            members.add(
                    new MemberState(
                            member.memberId(),
                            member.instanceId(),
                            new MemberClientInfo(member.clientId(), member.host(), true),
                            new GroupSubscription(topics, "", assignor, ""),
                            member.rebalanceTimeoutMs(),
                            member.generation(),
                            ownership));
        }
        return members;
    }

    private List<TopicIdPartition> assigned(ClassicConsumer consumer) {
        var partitions = new ArrayList<TopicIdPartition>();
        for (var entry : consumer.assigned().entrySet()) {
            var topicId = image.topics().topic(entry.getKey()).map(TopicImage::topicId);
            if (topicId.isPresent()) {
                entry.getValue().stream()
                        .filter(index -> index >= 0)
                        .forEach(
                                index ->
                                        partitions.add(new TopicIdPartition(topicId.get(), index)));
            }
        }
        return partitions;
    }
}
