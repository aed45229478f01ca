// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Limits the leader changes that full disks cause in a tiered partition.
///
/// Such a partition frees space by uploading, and a change of leader discards the upload in
/// progress. A replica stops reporting a full disk once it gets no appends, so the leader would
/// change forever if all disks are full. Yet only a change of leader shows whether another replica
/// has space again.
///
/// The first report of a full replica therefore starts a period, in which replicas that were full
/// do not replace each other. A period in which the remote end has not moved doubles the next one,
/// without a limit, so an upload of any duration eventually fits. Owned by the controller.
///
/// A restarted process does not count as one that was full. An operator who adds space to only some
/// nodes can therefore end the wait by restarting those nodes.
final class FullDiskBackoff {

    static final long INITIAL_MS = 60_000;

    /// @param remoteEndOffset the end of the remote log when the period began
    /// @param incarnations the processes whose replica was full during the period
    private record Period(
            long startMs, long durationMs, long remoteEndOffset, Set<UUID> incarnations) {}

    private final Map<TopicIdPartition, Period> running = new TreeMap<>();

    /// The last period of the partitions that have no running one, unless it had an upload.
    private final Map<TopicIdPartition, Period> previous = new TreeMap<>();

    private long lastTickMs;

    /// Records the full replicas of tiered partitions among the faults of one process.
    void onReport(
            UUID incarnation, Map<TopicIdPartition, ReplicaFault> faults, ClusterImage image) {
        faults.forEach(
                (id, fault) -> {
                    if (fault == ReplicaFault.FULL) {
                        remoteEndOffset(id, image)
                                .ifPresent(
                                        end -> periodOf(id, end).incarnations().add(incarnation));
                    }
                });
    }

    /// Returns whether the node's current process had a full replica in the running period.
    boolean wasFull(TopicIdPartition id, int nodeId, ClusterImage image) {
        var period = running.get(id);
        return period != null
                && remoteEndOffset(id, image).isPresent()
                && image.brokers()
                        .broker(nodeId)
                        .filter(broker -> period.incarnations().contains(broker.incarnation()))
                        .isPresent();
    }

    /// Advances the monotonic time, and returns the partitions whose period has ended. An upload
    /// shortens a period to [#INITIAL_MS].
    List<TopicIdPartition> tick(ClusterImage image, long nowMs) {
        lastTickMs = nowMs;
        var ended = new ArrayList<TopicIdPartition>();
        running.forEach(
                (id, period) -> {
                    if (nowMs - period.startMs()
                            >= (awaitsUpload(id, period, image)
                                    ? period.durationMs()
                                    : INITIAL_MS)) {
                        ended.add(id);
                        previous.put(id, period);
                    }
                });
        if (!ended.isEmpty()) {
            ended.forEach(running::remove);
            previous.entrySet()
                    .removeIf(each -> !awaitsUpload(each.getKey(), each.getValue(), image));
        }
        return ended;
    }

    void clear() {
        running.clear();
        previous.clear();
    }

    private Period periodOf(TopicIdPartition id, long remoteEndOffset) {
        var last = previous.remove(id);
        long durationMs =
                last != null && last.remoteEndOffset() == remoteEndOffset
                        ? 2 * last.durationMs()
                        : INITIAL_MS;
        return running.computeIfAbsent(
                id, _ -> new Period(lastTickMs, durationMs, remoteEndOffset, new TreeSet<>()));
    }

    private static boolean awaitsUpload(TopicIdPartition id, Period period, ClusterImage image) {
        return remoteEndOffset(id, image).equals(Optional.of(period.remoteEndOffset()));
    }

    /// Returns empty unless the partition exists and is tiered.
    private static Optional<Long> remoteEndOffset(TopicIdPartition id, ClusterImage image) {
        return image.topics()
                .partition(id)
                .filter(_ -> TopicTieringConfig.isEnabled(image.configs(), id.topicId()))
                .map(state -> state.remoteLog().endOffset());
    }
}
