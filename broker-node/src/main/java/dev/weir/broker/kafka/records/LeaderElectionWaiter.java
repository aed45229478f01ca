// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/// Delays a `Metadata` response for up to one second while a requested partition is electing a new
/// leader.
///
/// When a leader fails, its clients request metadata within a millisecond, before the election has
/// finished. If they are given the old leader again, they back off exponentially and wait several
/// times as long as the election takes.
///
/// @param node the cluster as presented to Kafka clients
/// @param isLost tests whether this node has just lost its connection to the given node
/// @param timers schedules the next check
public record LeaderElectionWaiter(KafkaClusterView node, IntPredicate isLost, StreamTimer timers) {

    private static final long MAX_WAIT_MS = 1_000;
    private static final long POLL_INTERVAL_MS = 10;

    /// A request for more partitions is not delayed, because checking them every few milliseconds
    /// would stall the event loop.
    private static final int MAX_PARTITIONS = 1_000;

    /// Runs `callback` when each requested partition has a leader that may be alive or has no
    /// replica that could take over, or after one second. After a wait, the callback runs on the
    /// connection's event loop.
    void awaitLeaders(MetadataRequestData request, KafkaCall call, Runnable callback) {
        var topics = request.topics();
        if (node.isGateway() || topics == null || countPartitions(topics) > MAX_PARTITIONS) {
            callback.run();
            return;
        }
        poll(request, call, StreamTimer.nowMs() + MAX_WAIT_MS, callback);
    }

    /// Counts the requested partitions. An unknown topic counts as one, because it is also looked
    /// up.
    private long countPartitions(List<MetadataRequestTopic> topics) {
        var image = node.image();
        return topics.stream()
                .mapToLong(
                        requested ->
                                find(image, requested)
                                        .map(topic -> topic.partitions().size())
                                        .orElse(1))
                .sum();
    }

    private void poll(
            MetadataRequestData request, KafkaCall call, long deadlineMs, Runnable callback) {
        var image = node.image();
        boolean isElecting =
                request.topics().stream()
                        .flatMap(requested -> find(image, requested).stream())
                        .flatMap(topic -> topic.partitions().stream())
                        .anyMatch(this::isElectionPending);
        if (!isElecting || StreamTimer.nowMs() >= deadlineMs) {
            callback.run();
            return;
        }
        try {
            var _ =
                    timers.schedule(
                            POLL_INTERVAL_MS,
                            () ->
                                    call.runOnEventLoop(
                                            () -> poll(request, call, deadlineMs, callback)));
        } catch (RejectedExecutionException stopping) {
            callback.run();
        }
    }

    private boolean isElectionPending(PartitionState state) {
        var leader = state.leader();
        return (leader.isEmpty() || isUnavailable(leader.getAsInt()))
                && Stream.concat(state.isr().stream(), state.elr().stream())
                        .anyMatch(member -> !isUnavailable(member));
    }

    private boolean isUnavailable(int member) {
        return !node.isLive(member) || (member != node.nodeId() && isLost.test(member));
    }

    private static Optional<TopicImage> find(ClusterImage image, MetadataRequestTopic requested) {
        var name = requested.name();
        if (!Uuid.ZERO_UUID.equals(requested.topicId())) {
            return image.topics().topic(KafkaUuids.toJava(requested.topicId()));
        }
        return name == null ? Optional.empty() : image.topics().topic(name);
    }
}
