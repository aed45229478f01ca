// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.watch.ImageListener;

import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/// Records when each partition became offline or under-replicated and when each node was fenced. It
/// is updated from metadata changes, so that health checks need not scan all partitions.
///
/// The start time of a condition that predates this node's startup is unknown.
///
/// Updated by the thread that applies metadata; may be read from any thread.
public final class OutageStartTracker implements ImageListener {

    private static final long UNKNOWN_TIME = 0;

    private final ConcurrentSkipListMap<TopicIdPartition, Long> unhealthySinceMs =
            new ConcurrentSkipListMap<>();
    private final Map<Integer, Long> fencedSinceMs = new ConcurrentHashMap<>();
    private boolean isFirst = true;
    private volatile ClusterImage applied = ClusterImage.EMPTY;

    @Override
    public void onSnapshot(ClusterImage image) {
        long nowMs = isFirst ? UNKNOWN_TIME : System.currentTimeMillis();
        isFirst = false;
        unhealthySinceMs.keySet().removeIf(id -> image.topics().partition(id).isEmpty());
        fencedSinceMs.keySet().removeIf(nodeId -> image.brokers().broker(nodeId).isEmpty());
        for (var topic : image.topics().all()) {
            for (int i = 0; i < topic.partitions().size(); i++) {
                updatePartition(
                        new TopicIdPartition(topic.topicId(), i), topic.partitions().get(i), nowMs);
            }
        }
        image.brokers()
                .all()
                .forEach(broker -> updateNode(broker.nodeId(), broker.isFenced(), nowMs));
        applied = image;
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        long nowMs = System.currentTimeMillis();
        for (var topicId : delta.deletedTopics().keySet()) {
            unhealthySinceMs
                    .subMap(
                            new TopicIdPartition(topicId, 0),
                            true,
                            new TopicIdPartition(topicId, Integer.MAX_VALUE),
                            true)
                    .clear();
        }
        for (var id : delta.changedPartitions()) {
            image.topics().partition(id).ifPresent(state -> updatePartition(id, state, nowMs));
        }
        for (int nodeId : delta.changedBrokers()) {
            var broker = image.brokers().broker(nodeId);
            updateNode(nodeId, broker.isPresent() && broker.get().isFenced(), nowMs);
        }
        applied = image;
    }

    /// Returns the newest image whose changes are all recorded here.
    public ClusterImage image() {
        return applied;
    }

    private void updatePartition(TopicIdPartition id, PartitionState state, long nowMs) {
        boolean isHealthy = state.leader().isPresent() && !state.isUnderReplicated();
        if (isHealthy) {
            unhealthySinceMs.remove(id);
        } else {
            unhealthySinceMs.putIfAbsent(id, nowMs);
        }
    }

    private void updateNode(int nodeId, boolean isFenced, long nowMs) {
        if (isFenced) {
            fencedSinceMs.putIfAbsent(nodeId, nowMs);
        } else {
            fencedSinceMs.remove(nodeId);
        }
    }

    /// Returns a copy of the offline and under-replicated partitions, each with the start time of
    /// the condition in epoch milliseconds, or 0 if that is unknown.
    public NavigableMap<TopicIdPartition, Long> unhealthyPartitions() {
        // TreeMap's copy constructor fails if the map shrinks meanwhile.
        var copy = new TreeMap<TopicIdPartition, Long>();
        unhealthySinceMs.forEach(copy::put);
        return copy;
    }

    /// Returns when the node was fenced, in epoch milliseconds. Empty if it is not fenced or the
    /// time is unknown.
    public OptionalLong fencedSince(int nodeId) {
        var since = fencedSinceMs.getOrDefault(nodeId, UNKNOWN_TIME);
        return since == UNKNOWN_TIME ? OptionalLong.empty() : OptionalLong.of(since);
    }
}
