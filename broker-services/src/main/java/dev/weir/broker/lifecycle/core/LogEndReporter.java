// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.SortedSet;
import java.util.TreeSet;

/// Partitions whose ISR or ELR this broker left by an unclean restart: the controller may have to
/// choose the longest of such logs, and asks for their ends by marking them (`recovering`).
///
/// The report is made again when another controller took over, which forgot it, when there are
/// more, and every now and then while any is left.
final class LogEndReporter {

    private final int nodeId;
    private final TreeSet<TopicIdPartition> partitions = new TreeSet<>();
    private ClusterImage lastImage = ClusterImage.EMPTY;
    private long lastActivationId = -1;
    private long nextReportMs;
    private boolean isReporting;

    LogEndReporter(int nodeId) {
        this.nodeId = nodeId;
    }

    /// Takes note of a followed image.
    void onImageApplied(ClusterImage image) {
        boolean grew = false;
        for (var topic : image.topics().all()) {
            var before = lastImage.topics().topic(topic.topicId()).orElse(null);
            grew |= updateTopic(topic, before);
        }
        partitions.removeIf(partition -> image.topics().topic(partition.topicId()).isEmpty());
        if (grew || image.activation().activationId() != lastActivationId) {
            lastActivationId = image.activation().activationId();
            nextReportMs = 0;
        }
        lastImage = image;
    }

    /// Images share what did not change, so identity says enough, and at once.
    @SuppressWarnings("ReferenceEquality")
    private boolean updateTopic(TopicImage topic, @Nullable TopicImage before) {
        if (topic == before) {
            return false;
        }
        boolean grew = false;
        for (int index = 0; index < topic.partitions().size(); index++) {
            var partition = new TopicIdPartition(topic.topicId(), index);
            if (topic.partitions().get(index).recovering().contains(nodeId)) {
                grew |= partitions.add(partition);
            } else {
                partitions.remove(partition);
            }
        }
        return grew;
    }

    /// Whether there is nothing to report now or later.
    boolean isIdle() {
        return partitions.isEmpty() && !isReporting;
    }

    /// @return the replicas whose ends are to be read and reported now; empty if none
    SortedSet<TopicIdPartition> pollDuePartitions(long nowMs) {
        if (isReporting || partitions.isEmpty() || nowMs < nextReportMs) {
            return new TreeSet<>();
        }
        isReporting = true;
        return new TreeSet<>(partitions);
    }

    /// A report was answered, or there was nothing to report.
    ///
    /// @param nextMs when to make it again
    void onReported(long nextMs) {
        isReporting = false;
        nextReportMs = nextMs;
    }
}
