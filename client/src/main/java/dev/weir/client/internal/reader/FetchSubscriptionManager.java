// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.TopicPartitions;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.ReaderConfig;
import dev.weir.client.RemovedRecords;
import dev.weir.client.RetryPolicy;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.Channel;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Maintains a fetch subscription for each partition that is assigned to a reader. It subscribes at
/// the partition's leader, resubscribes after errors and leader changes, and switches to a
/// preferred read replica when redirected.
///
/// Not thread-safe. Used only by the reader's thread.
final class FetchSubscriptionManager {

    private static final Logger LOG = LoggerFactory.getLogger(FetchSubscriptionManager.class);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    private final ReaderConfig config;
    private final String rack;
    private final FetchErrorPolicy errorPolicy;
    private final NodeConnections nodes;
    private final RetryingRpcClient lookups;
    private final Queue<FetchStreamCall.Event> events;
    private final Map<TopicPartition, PartitionFetchState> assignments = new LinkedHashMap<>();
    private final Map<Integer, PartitionFetchState> byId = new HashMap<>();
    private final Map<String, FetchStreamCall> streamsByNode = new HashMap<>();
    private final FetchStreamBackoff streamBackoff = new FetchStreamBackoff();
    private final AtomicBoolean hasReachabilityChanged = new AtomicBoolean();
    private final Runnable removeReachableListener;
    private final StaleLeaderDetector staleLeaders;
    private final IdleNodeProber idleProber;
    private final TopicAssignments topicAssignments = new TopicAssignments();
    private int lastId;

    /// Whether partitions were added during the current [#runDueTasks].
    private boolean hasNewPartitions;

    /// Creates a manager whose fetch streams put their responses into `events`.
    FetchSubscriptionManager(
            ReaderConfig config,
            FetchErrorPolicy errorPolicy,
            NodeConnections nodes,
            Queue<FetchStreamCall.Event> events) {
        this.config = config;
        this.rack = nodes.isDirect() ? config.rack() : "";
        this.errorPolicy = errorPolicy;
        this.nodes = nodes;
        this.events = events;
        this.lookups = new RetryingRpcClient(nodes, LOOKUP_TIMEOUT);
        this.staleLeaders = new StaleLeaderDetector(nodes);
        this.idleProber = new IdleNodeProber(nodes);
        this.removeReachableListener =
                nodes.addReachableListener(() -> hasReachabilityChanged.set(true));
    }

    /// Assigns a partition, or moves its position if it is already assigned. A move keeps the last
    /// seen leader epoch, so that a former leader cannot serve the partition.
    void assign(TopicPartition partition, StartPosition start) {
        var previous = assignments.get(partition);
        assign(partition, start, previous == null ? ByteString.EMPTY : previous.topicId());
    }

    /// Assigns a partition of a specific topic.
    ///
    /// @param topicId the topic's id, or empty for whichever topic currently has the name
    void assign(TopicPartition partition, StartPosition start, ByteString topicId) {
        var previous = assignments.get(partition);
        remove(partition);
        assignments.put(
                partition, new PartitionFetchState(partition, start, topicId, previous, rack));
    }

    /// Assigns all current and future partitions of a topic.
    ///
    /// @param start the position in the current partitions; later ones are read from the beginning
    void assignAll(TopicPartitions topic, StartPosition start) {
        removeAll(topic.getTopic());
        topicAssignments.add(topic);
        for (int i = 0; i < topic.getPartitions(); i++) {
            assign(new TopicPartition(topic.getTopic(), i), start, topic.getTopicId());
        }
    }

    void removeAll(String topic) {
        topicAssignments.remove(topic).forEach(this::remove);
    }

    /// Updates the assignment from a report of a topic's id and partition count.
    void onPartitionCount(TopicPartitions topic) {
        var change = topicAssignments.update(topic);
        if (!change.removed().isEmpty()) {
            LOG.info(
                    "Topic {} was deleted and recreated; reading the new topic from the beginning",
                    topic.getTopic());
        }
        change.removed().forEach(this::remove);
        for (var partition : change.added()) {
            assign(partition, StartPosition.EARLIEST, topic.getTopicId());
        }
        hasNewPartitions |= !change.added().isEmpty();
    }

    void remove(TopicPartition partition) {
        var assignment = assignments.remove(partition);
        if (assignment != null) {
            nodes.pendingAttempts().end(assignment);
            assignment.clearBuffered();
            resubscribeNow(assignment);
        }
    }

    @Nullable PartitionFetchState find(TopicPartition partition) {
        return assignments.get(partition);
    }

    /// Returns the partition of a subscription, or `null` if the subscription is obsolete.
    @Nullable PartitionFetchState find(int subscriptionId) {
        return byId.get(subscriptionId);
    }

    /// Runs the liveness checks and the subscription attempts that are due.
    ///
    /// @return the `System.nanoTime()` at which to call this method again
    /// @throws ClientException.Rejected if a partition can no longer be read
    long runDueTasks(long nowNs) {
        if (hasReachabilityChanged.getAndSet(false)) {
            resubscribeForwarded();
        }
        staleLeaders.check(assignments.values(), nowNs).forEach(this::leaveStaleNode);
        idleProber.check(streamsByNode.values(), nowNs);
        long nextNs = nowNs + TimeUnit.HOURS.toNanos(1);
        var topics = new HashMap<String, Optional<DescribeTopicResponse>>();
        hasNewPartitions = false;
        for (var assignment : List.copyOf(assignments.values())) {
            if (assignments.get(assignment.partition) != assignment) {
                // An earlier iteration found that the topic was deleted, and removed this
                // partition.
                continue;
            }
            if (assignment.stream() != null && assignment.replica.shouldRequest(nowNs)) {
                resubscribeNow(assignment);
            }
            if (assignment.needsSubscription() && nowNs - assignment.subscribeAtNs() >= 0) {
                subscribe(assignment, topics);
            }
            if (assignment.needsSubscription() && assignment.subscribeAtNs() - nextNs < 0) {
                nextNs = assignment.subscribeAtNs();
            }
        }
        return hasNewPartitions ? nowNs : nextNs;
    }

    /// Switches to the read replica that the leader has redirected the subscription to.
    void switchToReplica(PartitionFetchState assignment, PreferredReadReplica replica) {
        assignment.replica.setPreferred(replica);
        resubscribeNow(assignment);
    }

    /// Replaces a partition's subscription, so that the leader validates the position. Keeps the
    /// node unless it is a read replica, which saves a lookup after an ordinary leader change.
    void revalidate(PartitionFetchState assignment) {
        var stream = assignment.replica.address().isEmpty() ? assignment.stream() : null;
        boolean isForwarded = assignment.hasForwardedSubscription();
        assignment.replica.clear(System.nanoTime());
        resubscribeNow(assignment);
        if (stream != null && assignment.needsSubscription()) {
            subscribeAt(stream.node(), assignment, isForwarded);
        }
    }

    /// Resubscribes a partition whose serving node is unresponsive and is not its leader.
    private void leaveStaleNode(PartitionFetchState assignment) {
        assignment.replica.clear(System.nanoTime());
        resubscribeNow(assignment);
    }

    /// Cancels a partition's subscription. If it is still assigned, it is resubscribed without
    /// delay.
    void resubscribeNow(PartitionFetchState assignment) {
        byId.remove(assignment.subscriptionId());
        assignment.resubscribeNow();
    }

    /// Returns the total bytes buffered for paused partitions.
    long bufferedBytes() {
        return assignments.values().stream().mapToLong(PartitionFetchState::bufferedBytes).sum();
    }

    /// Cancels the subscription of a paused partition that has buffered enough. Responses that are
    /// in flight are still accepted.
    void suspend(PartitionFetchState assignment) {
        if (assignment.stream() != null) {
            assignment.resubscribeNow();
        }
    }

    /// Drops an ended subscription and schedules a new one after a backoff.
    void scheduleRetry(PartitionFetchState assignment) {
        byId.remove(assignment.subscriptionId());
        assignment.scheduleRetry();
    }

    /// Like [#scheduleRetry(PartitionFetchState)], but waits as long as a quota requires. The
    /// delays of other errors are only hints, and would slow down a failover.
    private void scheduleRetry(PartitionFetchState assignment, ClientException failure) {
        scheduleRetry(assignment);
        if (failure.reason().equals(ErrorReasons.QUOTA_EXCEEDED)) {
            assignment.postponeRetry(GrpcErrorMapper.retryDelayMs(failure));
        }
    }

    /// Handles a fetch error for one partition by retrying, resetting its position or reporting the
    /// error.
    ///
    /// @throws ClientException if the error must be reported to the application
    void onFetchError(PartitionFetchState assignment, ClientException failure) {
        nodes.pendingAttempts().onFailure(assignment, failure);
        boolean isFromLeader = assignment.replica.address().isEmpty();
        scheduleRetry(assignment, failure);
        if (!isFromLeader || RetryPolicy.isRetriable(failure)) {
            return;
        }
        boolean isUnknown = GrpcErrorMapper.isUnknownTopic(failure);
        var topic = assignment.partition.topic();
        if (isUnknown && topicAssignments.shouldAwaitRecreation(topic, System.nanoTime())) {
            return;
        }
        if (errorPolicy.keepsAssignment()
                && failure instanceof ClientException.Rejected rejected
                && rejected.reason().equals(ErrorReasons.OFFSET_OUT_OF_RANGE)) {
            onOutOfRange(assignment, rejected);
        } else if (GrpcErrorMapper.isAuthenticationFailure(failure)) {
            // The partition stays assigned, so that polling resumes once the credentials are
            // corrected.
            throw failure;
        } else if (!errorPolicy.keepsAssignment()) {
            assignments.remove(assignment.partition);
            nodes.pendingAttempts().end(assignment);
            if (isUnknown && !assignment.topicId().isEmpty()) {
                removeAll(topic);
                throw GrpcErrorMapper.deletedTopic(topic, false);
            }
            throw failure;
        } else if (!isUnknown) {
            // An unknown topic is not reported, because the group will soon update the assignment.
            throw failure;
        }
    }

    /// Resets the position of a group's partition as the policy allows, or else throws.
    private void onOutOfRange(PartitionFetchState assignment, ClientException.Rejected failure) {
        var position = assignment.cursor.position();
        if (position.isEmpty()) {
            // The log changed while the node resolved the start position. The retry resolves it
            // again.
            return;
        }
        var removed = RemovedRecords.at(assignment.partition, position.getAsLong(), failure);
        var reset =
                removed.isPresent() ? errorPolicy.afterRemoval() : errorPolicy.afterTruncation();
        if (reset == null && removed.isEmpty()) {
            throw failure;
        }
        if (reset == null) {
            var command = "weir group reset-offsets GROUP " + removed.get().resetOptions();
            throw removed.get()
                    .toException(failure, "seek to it, set autoOffsetReset, or run: " + command);
        }
        LOG.warn(
                "{}; resetting the position to {}",
                removed.map(RemovedRecords::toString).orElse(failure.getMessage()),
                reset);
        assign(assignment.partition, reset);
    }

    /// Handles the end of a node's fetch stream by scheduling retries for its partitions.
    void onStreamEnded(FetchStreamCall stream, ClientException failure) {
        nodes.onFailure(stream.node(), failure);
        streamsByNode.remove(stream.node(), stream);
        if (stream.hasResponded()) {
            streamBackoff.onServed(stream.node());
        } else {
            streamBackoff.onRefused(stream.node(), System.nanoTime());
        }
        for (var assignment : assignments.values()) {
            if (assignment.stream() == stream) {
                nodes.pendingAttempts().onFailure(assignment, failure);
                scheduleRetry(assignment, failure);
            }
        }
    }

    void close() {
        removeReachableListener.run();
        streamsByNode.values().forEach(FetchStreamCall::cancel);
        streamsByNode.clear();
        assignments.values().forEach(nodes.pendingAttempts()::end);
        assignments.clear();
        byId.clear();
    }

    /// Resubscribes the partitions that are being forwarded through another node, because their
    /// leader may be reachable again.
    private void resubscribeForwarded() {
        for (var assignment : assignments.values()) {
            if (assignment.hasForwardedSubscription()) {
                resubscribeNow(assignment);
            }
        }
    }

    /// Subscribes to a partition at its preferred read replica or its leader.
    ///
    /// @param topics the topic lookups made in this pass; an empty value is a failed lookup
    private void subscribe(
            PartitionFetchState assignment, Map<String, Optional<DescribeTopicResponse>> topics) {
        var preferredReplica = assignment.replica.address();
        if (!preferredReplica.isEmpty() && nodes.route(preferredReplica).equals(preferredReplica)) {
            subscribeAt(preferredReplica, assignment, false);
            return;
        }
        assignment.replica.clear(System.nanoTime());
        var name = assignment.partition.topic();
        String leader;
        Optional<DescribeTopicResponse> topic;
        try {
            topic = describeCached(name, topics);
            boolean isRecreated = topic.isPresent() && !isSameTopic(topic.get(), assignment);
            leader =
                    topic.isEmpty() || isRecreated
                            ? ""
                            : RetryingRpcClient.leaderAddress(
                                    topic.get().getTopic(), assignment.partition);
        } catch (ClientException e) {
            onFetchError(assignment, e);
            return;
        }
        if (topic.isPresent() && !isSameTopic(topic.get(), assignment)) {
            onTopicRecreated(assignment, topic.get());
            return;
        }
        if (leader.isEmpty()) {
            nodes.pendingAttempts()
                    .onFailure(assignment, GrpcErrorMapper.noLeader(assignment.partition));
            scheduleRetry(assignment);
            return;
        }
        var node = nodes.route(leader);
        subscribeAt(node, assignment, !node.equals(leader));
    }

    /// Looks up a topic at most once per pass. Returns empty if its lookup has already failed.
    private Optional<DescribeTopicResponse> describeCached(
            String name, Map<String, Optional<DescribeTopicResponse>> topics) {
        var known = topics.get(name);
        if (known != null) {
            return known;
        }
        topics.put(name, Optional.empty());
        var topic = Optional.of(lookups.query(channel -> describeTopic(channel, name)));
        nodes.onBrokersDiscovered(topic.get().getBrokerAddressesList());
        topics.put(name, topic);
        onPartitionCount(ProtoConverter.partitionCount(topic.get()));
        return topic;
    }

    private DescribeTopicResponse describeTopic(Channel node, String name) {
        return MetadataServiceGrpc.newBlockingStub(node)
                .withInterceptors(nodes.lookupDeadline())
                .describeTopic(RetryingRpcClient.describeTopicRequest(nodes, name));
    }

    /// Returns whether the description is of the topic being read, and not of another with the same
    /// name.
    private static boolean isSameTopic(
            DescribeTopicResponse response, PartitionFetchState assignment) {
        return assignment.observeTopic(response.getTopic().getId(), response.getMetadataOffset());
    }

    /// Handles a topic that was recreated under the same name. The old position is not reused,
    /// because its offsets refer to different records.
    private void onTopicRecreated(PartitionFetchState assignment, DescribeTopicResponse response) {
        boolean isCurrent = assignments.get(assignment.partition) == assignment;
        boolean isStaleMetadata = assignment.isStaleMetadata(response.getMetadataOffset());
        if (!isCurrent) {
            return;
        }
        scheduleRetry(assignment);
        // Stale metadata will soon catch up, and a consumer group will soon update the assignment.
        if (!isStaleMetadata && !errorPolicy.keepsAssignment()) {
            remove(assignment.partition);
            throw GrpcErrorMapper.deletedTopic(assignment.partition.topic(), true);
        }
    }

    private void subscribeAt(String node, PartitionFetchState assignment, boolean isForwarded) {
        long backoffMs = streamBackoff.remainingMs(node, System.nanoTime());
        if (backoffMs > 0) {
            assignment.postponeRetry(backoffMs);
            return;
        }
        var stream =
                streamsByNode.computeIfAbsent(
                        node,
                        address ->
                                new FetchStreamCall(
                                        address,
                                        nodes.channel(address),
                                        config.creditBytes(),
                                        events));
        assignment.attachTo(stream, isForwarded);
        byId.remove(assignment.subscriptionId());
        var subscribe =
                assignment.buildSubscribe(
                        ++lastId,
                        config,
                        topicAssignments.partitionCount(assignment.partition.topic()));
        byId.put(assignment.subscriptionId(), assignment);
        stream.subscribe(subscribe);
    }
}
