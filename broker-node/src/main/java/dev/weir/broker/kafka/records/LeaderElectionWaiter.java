// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.metadata.record.PartitionState;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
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
public record LeaderElectionWaiter(KafkaClusterView node, IntPredicate isLost, Scheduler timers) {

    private static final long MAX_WAIT_MS = 1_000;
    private static final long POLL_INTERVAL_MS = 10;

    /// A request for more partitions is not delayed, because checking them every few milliseconds
    /// would stall the event loop.
    private static final int MAX_PARTITIONS = 1_000;

    /// Runs `callback` when each requested partition has a leader that may be alive or has no
    /// replica that could take over, or after one second. After a wait, the callback runs on the
    /// connection's event loop.
    void awaitLeaders(MetadataRequestData request, KafkaCall call, Runnable callback) {
        if (node.isGateway() || request.topics() == null) {
            callback.run();
        } else {
            poll(request, call, Clock.SYSTEM.monotonicMs() + MAX_WAIT_MS, callback);
        }
    }

    private void poll(
            MetadataRequestData request, KafkaCall call, long deadlineMs, Runnable callback) {
        if (Clock.SYSTEM.monotonicMs() >= deadlineMs
                || !isElecting(request.topics(), node.metadata().view(call.caller()))) {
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

    /// Ignores the topics that the caller may not describe, because a delay would reveal them.
    private boolean isElecting(List<MetadataRequestTopic> topics, MetadataView view) {
        var available =
                KafkaClusterView.unfenced(view).stream()
                        .filter(id -> id == node.nodeId() || !isLost.test(id))
                        .collect(Collectors.toSet());
        boolean isElecting = false;
        int count = 0;
        for (var requested : topics) {
            var partitions = find(view, requested).map(TopicMetadata::partitions).orElse(List.of());
            // An unknown topic counts as one partition, because it is also looked up.
            count += Math.max(1, partitions.size());
            if (count > MAX_PARTITIONS) {
                return false;
            }
            isElecting |= partitions.stream().anyMatch(state -> isElecting(state, available));
        }
        return isElecting;
    }

    private static boolean isElecting(PartitionState state, Set<Integer> available) {
        return !available.contains(state.leader().orElse(-1))
                && Stream.concat(state.isr().stream(), state.elr().stream())
                        .anyMatch(available::contains);
    }

    private static Optional<TopicMetadata> find(MetadataView view, MetadataRequestTopic requested) {
        return Uuid.ZERO_UUID.equals(requested.topicId())
                ? Optional.ofNullable(requested.name()).flatMap(view::findTopic)
                : view.findTopic(KafkaUuids.toJava(requested.topicId()));
    }
}
