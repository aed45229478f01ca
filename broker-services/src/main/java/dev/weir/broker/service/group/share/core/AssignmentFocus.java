// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/// Speeds up a Kafka consumer that fetches from one leader at a time, by assigning it only the
/// partitions that have records.
///
/// Such a consumer visits all of its partitions in rotation. If only a few have a backlog, most of
/// its requests find nothing, and each acknowledgement needs a request and a commit of its own.
/// During such a backlog, its assignment is therefore narrowed to those partitions. Frequent
/// heartbeats add any other partition that gets a record.
///
/// Not thread-safe.
record AssignmentFocus(SubscribedTopics topics, KafkaConsumers consumers) {

    /// The longest heartbeat interval of a member with a focus, in milliseconds. A record in
    /// another partition waits this long.
    static final int HEARTBEAT_INTERVAL_MS = 500;

    /// The available records from which a partition has a backlog.
    private static final int MIN_BACKLOG = 100;

    /// With more partitions that have records, most leaders have some.
    private static final int MAX_PARTITIONS = 8;

    /// Returns the only partitions to assign to a member, or an empty set to assign all.
    SortedSet<TopicIdPartition> of(String memberId, List<ShareResult.AssignedTopic> assignment) {
        var sessions = consumers.sessionsAskingInTurn(memberId);
        if (sessions.isEmpty()) {
            return Collections.emptySortedSet();
        }
        var topicIds = new TreeSet<UUID>();
        assignment.forEach(topic -> topicIds.add(topic.id()));
        // The consumer no longer asks for the omitted partitions, which would end their scans.
        var all =
                topics.want(
                        new ShareDemand(topicIds, Collections.emptySortedSet(), 1, 1, false), true);

        var focus = new TreeSet<TopicIdPartition>();
        boolean hasBacklog = false;
        for (var partition : all) {
            if (partition.hasRecordFor(sessions.getFirst())) {
                focus.add(partition.id);
                hasBacklog |= partition.acquirableCount() >= MIN_BACKLOG;
            }
        }
        for (var session : sessions) {
            session.locks().stream()
                    .map(lock -> lock.partition.id)
                    .filter(id -> topicIds.contains(id.topicId()))
                    .forEach(focus::add);
        }
        return hasBacklog && focus.size() <= MAX_PARTITIONS && focus.size() < all.size()
                ? focus
                : Collections.emptySortedSet();
    }
}
