// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.record.PartitionState;

import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tracks newly elected partition leaders until their heartbeats show that they have learned of
/// their election.
///
/// A new leader may fail before it learns of its election. While it is unconfirmed, the controller
/// therefore keeps the partition's `recovering` replicas as fallback candidates. These are replicas
/// that left the ISR or ELR after an unclean restart.
///
/// A leader confirms by sending a heartbeat whose metadata offset is at least that of its election.
/// Only partitions with `recovering` replicas are tracked. Owned by the controller and kept in
/// memory only.
final class UnconfirmedLeaders {

    /// A leadership that awaits confirmation.
    ///
    /// @param sinceOffset the metadata offset that the leader must reach
    private record PendingLeadership(int leaderEpoch, long sinceOffset) {}

    private final TreeMap<TopicIdPartition, PendingLeadership> pendingLeaderships = new TreeMap<>();

    /// Rebuilds the state from the image of a new activation.
    void start(ClusterImage image) {
        pendingLeaderships.clear();
        image.topics().degraded().forEach(partition -> update(partition, image));
    }

    void onApplied(ClusterImage image, ImageDelta delta) {
        delta.changedPartitions().forEach(partition -> update(partition, image));
        if (!delta.deletedTopics().isEmpty()) {
            pendingLeaderships
                    .keySet()
                    .removeIf(p -> delta.deletedTopics().containsKey(p.topicId()));
        }
    }

    boolean hasPending() {
        return !pendingLeaderships.isEmpty();
    }

    /// Returns the partitions whose leader has confirmed its leadership.
    SortedSet<TopicIdPartition> confirmedPartitions(
            ClusterImage pending, BrokerHeartbeatManager sessions) {
        var confirmed = new TreeSet<TopicIdPartition>();
        pendingLeaderships.forEach(
                (partition, leadership) -> {
                    var isConfirmed =
                            pending.topics()
                                    .partition(partition)
                                    .filter(s -> s.leaderEpoch() == leadership.leaderEpoch())
                                    .flatMap(state -> leaderOffset(state, pending, sessions))
                                    .map(offset -> offset >= leadership.sinceOffset())
                                    .orElse(false);
                    if (isConfirmed) {
                        confirmed.add(partition);
                    }
                });
        return confirmed;
    }

    private static Optional<Long> leaderOffset(
            PartitionState state, ClusterImage pending, BrokerHeartbeatManager sessions) {
        return state.leader().isEmpty()
                ? Optional.empty()
                : pending.brokers().broker(state.leader().getAsInt()).map(sessions::metadataOffset);
    }

    private void update(TopicIdPartition partition, ClusterImage image) {
        var state = image.topics().partition(partition).orElseThrow();
        if (state.recovering().isEmpty() || state.leader().isEmpty()) {
            pendingLeaderships.remove(partition);
        } else {
            var known = pendingLeaderships.get(partition);
            if (known == null || known.leaderEpoch() != state.leaderEpoch()) {
                pendingLeaderships.put(
                        partition, new PendingLeadership(state.leaderEpoch(), image.offset()));
            }
        }
    }
}
