// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.TopicPartitions;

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

/// What a reader was assigned, and from which node each partition comes: subscribes where the
/// leader is, again after a break, and elsewhere when another node serves better. The reader's own.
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
    private final AtomicBoolean hasReachabilityChanged = new AtomicBoolean();
    private final Runnable removeReachableListener;
    private final StaleLeaderDetector staleLeaders;
    private final IdleNodeProber idleProber;
    private final TopicAssignments topicAssignments = new TopicAssignments();
    private int lastId;

    /// Whether partitions came in since the last look.
    private boolean hasNewPartitions;

    /// @param events where to put what nodes say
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

    /// Takes a partition in, or moves it. One that is moved keeps the leader epoch that was seen,
    /// so that a leader from before does not answer for it.
    void assign(TopicPartition partition, StartPosition start) {
        var previous = assignments.get(partition);
        assign(partition, start, previous == null ? ByteString.EMPTY : previous.topicId());
    }

    /// @param topicId of the very topic that is meant; empty: whichever has the name now
    void assign(TopicPartition partition, StartPosition start, ByteString topicId) {
        var previous = assignments.get(partition);
        remove(partition);
        assignments.put(
                partition, new PartitionFetchState(partition, start, topicId, previous, rack));
    }

    /// Takes all partitions of a topic in, and from now on those that it gets.
    ///
    /// @param start in those that it has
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

    /// Somebody says how many partitions a topic has.
    void onPartitionCount(TopicPartitions topic) {
        var change = topicAssignments.update(topic);
        if (!change.removed().isEmpty()) {
            LOG.info(
                    "{} was deleted and made again: reading begins with the new one",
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

    /// `null` if nobody waits for what such a subscription brings.
    @Nullable PartitionFetchState find(int subscriptionId) {
        return byId.get(subscriptionId);
    }

    /// Does what is due.
    ///
    /// @return when to do so again
    /// @throws ClientException `Refused` if a partition cannot be read on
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
                // Gone with its topic, as one before it has found out.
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

    /// The leader has ended a subscription, because a replica is nearer.
    void switchToReplica(PartitionFetchState assignment, PreferredReadReplica replica) {
        assignment.replica.setPreferred(replica);
        resubscribeNow(assignment);
    }

    /// Who serves has fallen silent, and the leader is somebody else.
    private void leaveStaleNode(PartitionFetchState assignment) {
        assignment.replica.clear(System.nanoTime());
        resubscribeNow(assignment);
    }

    /// A subscription is given up for a better one, or for none.
    void resubscribeNow(PartitionFetchState assignment) {
        byId.remove(assignment.subscriptionId());
        assignment.resubscribeNow();
    }

    /// What is kept of all partitions that are paused, in bytes.
    long bufferedBytes() {
        return assignments.values().stream().mapToLong(PartitionFetchState::bufferedBytes).sum();
    }

    /// Enough was kept of a paused partition. What is on its way still finds it.
    void suspend(PartitionFetchState assignment) {
        if (assignment.stream() != null) {
            assignment.resubscribeNow();
        }
    }

    /// A subscription is over; another one follows after a while.
    void scheduleRetry(PartitionFetchState assignment) {
        byId.remove(assignment.subscriptionId());
        assignment.scheduleRetry();
    }

    /// Nodes refuse to serve a partition.
    ///
    /// @throws ClientException the failure, if the program is to hear of it
    void onFetchError(PartitionFetchState assignment, ClientException failure) {
        nodes.pendingAttempts().onFailure(assignment, failure);
        boolean isFromLeader = assignment.replica.address().isEmpty();
        scheduleRetry(assignment);
        if (!isFromLeader || GrpcErrorMapper.isRetriable(failure)) {
            return;
        }
        boolean isUnknown = GrpcErrorMapper.isUnknownTopic(failure);
        var topic = assignment.partition.topic();
        if (isUnknown && topicAssignments.shouldAwaitRecreation(topic, System.nanoTime())) {
            return;
        }
        var resetPosition = errorPolicy.resetPosition();
        if (resetPosition != null && failure.reason().equals("OFFSET_OUT_OF_RANGE")) {
            LOG.warn(
                    "{}: {}; going on at {}",
                    assignment.partition,
                    failure.getMessage(),
                    resetPosition);
            assign(assignment.partition, resetPosition);
        } else if (!errorPolicy.keepsAssignment()) {
            assignments.remove(assignment.partition);
            nodes.pendingAttempts().end(assignment);
            if (isUnknown && !assignment.topicId().isEmpty()) {
                removeAll(topic);
                throw GrpcErrorMapper.deletedTopic(topic, false);
            }
            throw failure;
        } else if (!isUnknown) {
            // Of a topic that is new or gone the group says more soon.
            throw failure;
        }
    }

    /// A node's stream is over.
    void onStreamEnded(FetchStreamCall stream, ClientException failure) {
        if (failure instanceof ClientException.Unreachable) {
            nodes.markUnreachable(stream.node());
        } else if (GrpcErrorMapper.isNodeFailure(failure)) {
            nodes.rotateFrom(stream.node());
        }
        streamsByNode.remove(stream.node(), stream);
        for (var assignment : assignments.values()) {
            if (assignment.stream() == stream) {
                nodes.pendingAttempts().onFailure(assignment, failure);
                scheduleRetry(assignment);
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

    /// A node can be reached again: what went around it subscribes anew, there if it leads.
    private void resubscribeForwarded() {
        for (var assignment : assignments.values()) {
            if (assignment.hasForwardedSubscription()) {
                resubscribeNow(assignment);
            }
        }
    }

    /// @param topics what was asked for in this turn; empty: in vain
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

    /// @return empty: it was asked for in vain in this turn
    private Optional<DescribeTopicResponse> describeCached(
            String name, Map<String, Optional<DescribeTopicResponse>> topics) {
        var known = topics.get(name);
        if (known != null) {
            return known;
        }
        topics.put(name, Optional.empty());
        var topic = Optional.of(lookups.query(channel -> describeTopic(channel, name)));
        topics.put(name, topic);
        onPartitionCount(ProtoConverter.partitionCount(topic.get()));
        return topic;
    }

    private DescribeTopicResponse describeTopic(Channel node, String name) {
        return MetadataServiceGrpc.newBlockingStub(node)
                .withInterceptors(nodes.lookupDeadline())
                .describeTopic(
                        DescribeTopicRequest.newBuilder()
                                .setTopic(ProtoConverter.topicRef(name))
                                .build());
    }

    /// Whether a description is of the topic that is read.
    private static boolean isSameTopic(
            DescribeTopicResponse response, PartitionFetchState assignment) {
        return assignment.observeTopic(response.getTopic().getId(), response.getMetadataOffset());
    }

    /// Another topic has the name. Its offsets mean other records, so it is not read on where the
    /// one before stood.
    private void onTopicRecreated(PartitionFetchState assignment, DescribeTopicResponse response) {
        boolean isCurrent = assignments.get(assignment.partition) == assignment;
        boolean isStaleMetadata = assignment.isStaleMetadata(response.getMetadataOffset());
        if (!isCurrent) {
            return;
        }
        scheduleRetry(assignment);
        // A node that is behind will know soon; a group says soon what is to be read.
        if (!isStaleMetadata && !errorPolicy.keepsAssignment()) {
            remove(assignment.partition);
            throw GrpcErrorMapper.deletedTopic(assignment.partition.topic(), true);
        }
    }

    private void subscribeAt(String node, PartitionFetchState assignment, boolean isForwarded) {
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
                        config.maxPushBytes(),
                        topicAssignments.partitionCount(assignment.partition.topic()));
        byId.put(assignment.subscriptionId(), assignment);
        stream.subscribe(subscribe);
    }
}
