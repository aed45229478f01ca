// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicConsumer;
import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Assigns partitions to the classic-protocol members of a consumer group that also has members
/// with server-side assignment (KIP-848).
///
/// Classic members normally get their partitions from a group leader, which is one of the clients.
/// In a mixed group, the coordinator computes a target assignment for all members, and this class
/// acts as the group leader. It gives a classic member a partition from the target assignment only
/// when no other member may still be reading that partition. Whenever the partitions that it can
/// assign change, it starts a rebalance.
///
/// [ClassicGroup] still manages the classic members' sessions and generations, and fences their
/// commits. When only classic members remain, a final rebalance makes one of them the group leader.
///
/// Not thread-safe: driven by its [ConsumerGroup].
final class ClassicMemberReconciler {

    private record Partition(String topic, int index) {}

    /// The next assignment of a member, as partition indexes by topic name.
    private record Assignment(
            ClassicConsumer consumer, SortedMap<String, SortedSet<Integer>> partitions) {

        /// Returns whether the member is known to read these partitions and no others.
        boolean isInEffect() {
            return consumer.isVerified()
                    && partitions.equals(consumer.assigned())
                    && consumer.reported().entrySet().stream()
                            .allMatch(
                                    each ->
                                            indexes(partitions, each.getKey())
                                                    .containsAll(each.getValue()));
        }
    }

    private final String group;
    private final PersistentGroupState contents;
    private final ClassicGroup classic;
    private final ClassicOwnership ownership;
    private final AssignmentReconciler reconciliation;

    /// The topics of each classic member, as of [#revision]; empty unless the group is mixed.
    private Map<String, Set<String>> subscriptions = Map.of();

    private long revision = -1;

    /// When to compare the assignments with the target, monotonic. The members' heartbeats cause
    /// enough reconciliations, so this needs no timer.
    private long checkAtMs = MemberSession.NEVER;

    ClassicMemberReconciler(
            String group,
            PersistentGroupState contents,
            ClassicGroup classic,
            ClassicOwnership ownership,
            AssignmentReconciler reconciliation) {
        this.group = group;
        this.contents = contents;
        this.classic = classic;
        this.ownership = ownership;
        this.reconciliation = reconciliation;
    }

    private boolean isMixed() {
        return !contents.members().isEmpty() && classic.hasMembers();
    }

    /// Reports what the classic members have changed. Must precede an update of the target.
    void update(ClusterImage image) {
        if (ownership.update(image)) {
            reconciliation.markPending();
        }
        if (isMixed() ? revision == classic.revision() : subscriptions.isEmpty()) {
            return;
        }
        var next = new HashMap<String, Set<String>>();
        if (isMixed()) {
            next.putAll(subscriptions);
            next.keySet().removeIf(memberId -> !classic.hasMember(memberId));
            for (var consumer : classic.consumersChangedAfter(revision)) {
                next.put(consumer.member().memberId(), consumer.parseTopics());
            }
        }
        if (!next.equals(subscriptions)) {
            reconciliation.invalidateTarget();
        }
        subscriptions = next;
        revision = isMixed() ? classic.revision() : -1;
        reconciliation.markPending();
    }

    /// Completes or starts a rebalance of the classic members if one is due. Must follow all
    /// releases by other members, and precede their assignments, which orders the records.
    void reconcile(
            ClusterImage image, long nowMs, GroupMemoryAccount memory, CoordinatorResult result) {
        if (!classic.hasMembers()) {
            return;
        }
        var output = new ClassicOutputAdapter(group, contents, result);
        if (!isMixed()) {
            if (!classic.hasLeader() && classic.state() != ClassicGroupState.PREPARING_REBALANCE) {
                classic.startRebalance(nowMs, output);
            }
            return;
        }
        if (reconciliation.isPending()) {
            checkAtMs = nowMs;
        }
        if (reconciliation.isTargetStale()) {
            return;
        }
        if (classic.state() == ClassicGroupState.COMPLETING_REBALANCE) {
            classic.assign(encode(nextAssignments(image, nowMs, memory)), nowMs, output);
            update(image);
            checkAtMs = nowMs;
        } else if (nowMs >= checkAtMs && classic.isSynced()) {
            // Only now, because a member that never gets an assignment never releases a partition.
            checkAtMs = MemberSession.NEVER;
            if (!nextAssignments(image, nowMs, memory).stream().allMatch(Assignment::isInEffect)) {
                classic.startRebalance(nowMs, output);
            }
        }
    }

    /// Returns what the members can be assigned now. Without memory, that is no further partition.
    private List<Assignment> nextAssignments(
            ClusterImage image, long nowMs, GroupMemoryAccount memory) {
        var consumers = classic.consumers();
        var reportCounts = new HashMap<Partition, Integer>();
        for (var consumer : consumers) {
            for (var entry : consumer.reported().entrySet()) {
                for (int index : entry.getValue()) {
                    reportCounts.merge(new Partition(entry.getKey(), index), 1, Integer::sum);
                }
            }
        }
        var next = consumers.stream().map(each -> available(each, reportCounts, image)).toList();
        if (!memory.hasRoomFor(classic.growthBytes(encode(next)))) {
            checkAtMs = nowMs + AssignmentReconciler.MEMORY_RETRY_MS;
            for (var each : next) {
                var assigned = each.consumer.assigned();
                each.partitions.forEach(
                        (topic, added) -> added.retainAll(indexes(assigned, topic)));
                each.partitions.values().removeIf(Set::isEmpty);
            }
        }
        return next;
    }

    /// Returns the member's target partitions that no other member owns or has reported as owned.
    private Assignment available(
            ClassicConsumer consumer, Map<Partition, Integer> reportCounts, ClusterImage image) {
        var partitions = new TreeMap<String, SortedSet<Integer>>();
        for (var partition : reconciliation.targetOfClassic(consumer.member().memberId())) {
            var topic = image.topics().topic(partition.topicId()).map(TopicImage::name);
            if (topic.isEmpty() || contents.owner(partition).isPresent()) {
                continue;
            }
            int index = partition.partition();
            int ownReports = indexes(consumer.reported(), topic.get()).contains(index) ? 1 : 0;
            if (reportCounts.getOrDefault(new Partition(topic.get(), index), 0) == ownReports) {
                partitions.computeIfAbsent(topic.get(), _ -> new TreeSet<>()).add(index);
            }
        }
        return new Assignment(consumer, partitions);
    }

    private static SortedSet<Integer> indexes(
            Map<String, SortedSet<Integer>> partitions, String topic) {
        return partitions.getOrDefault(topic, Collections.emptySortedSet());
    }

    private static Map<String, OpaqueBytes> encode(List<Assignment> assignments) {
        var encoded = new HashMap<String, OpaqueBytes>();
        for (var each : assignments) {
            encoded.put(each.consumer.member().memberId(), each.consumer.encode(each.partitions));
        }
        return encoded;
    }
}
