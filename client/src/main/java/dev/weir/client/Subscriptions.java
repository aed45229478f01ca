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
final class Subscriptions {

    private static final Logger LOG = LoggerFactory.getLogger(Subscriptions.class);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    private final ReaderConfig config;
    private final String rack;
    private final RefusalPolicy refusals;
    private final Nodes nodes;
    private final Calls lookups;
    private final Queue<FetchCall.Event> events;
    private final Map<TopicPartition, ReadAssignment> assignments = new LinkedHashMap<>();
    private final Map<Integer, ReadAssignment> byId = new HashMap<>();
    private final Map<String, FetchCall> callsByNode = new HashMap<>();
    private final AtomicBoolean isReachabilityNew = new AtomicBoolean();
    private final Runnable unfollow;
    private final SilenceWatch silence;
    private final SilentNodes silentNodes;
    private final WholeTopics whole = new WholeTopics();
    private int lastId;

    /// Whether partitions came in since the last look.
    private boolean isTopicNew;

    /// @param events where to put what nodes say
    Subscriptions(
            ReaderConfig config,
            RefusalPolicy refusals,
            Nodes nodes,
            Queue<FetchCall.Event> events) {
        this.config = config;
        this.rack = nodes.isDirect() ? config.rack() : "";
        this.refusals = refusals;
        this.nodes = nodes;
        this.events = events;
        this.lookups = new Calls(nodes, LOOKUP_TIMEOUT);
        this.silence = new SilenceWatch(nodes);
        this.silentNodes = new SilentNodes(nodes);
        this.unfollow = nodes.whenReachable(() -> isReachabilityNew.set(true));
    }

    /// Takes a partition in, or moves it. One that is moved keeps the leader epoch that was seen,
    /// so that a leader from before does not answer for it.
    void assign(TopicPartition partition, StartPosition start) {
        var before = assignments.get(partition);
        assign(partition, start, before == null ? ByteString.EMPTY : before.topicId());
    }

    /// @param topicId of the very topic that is meant; empty: whichever has the name now
    void assign(TopicPartition partition, StartPosition start, ByteString topicId) {
        var before = assignments.get(partition);
        remove(partition);
        assignments.put(partition, new ReadAssignment(partition, start, topicId, before, rack));
    }

    /// Takes all partitions of a topic in, and from now on those that it gets.
    ///
    /// @param start in those that it has
    void assignAll(TopicPartitions topic, StartPosition start) {
        removeAll(topic.getTopic());
        whole.add(topic);
        for (int i = 0; i < topic.getPartitions(); i++) {
            assign(new TopicPartition(topic.getTopic(), i), start, topic.getTopicId());
        }
    }

    void removeAll(String topic) {
        whole.remove(topic).forEach(this::remove);
    }

    /// Somebody says how many partitions a topic has.
    void learned(TopicPartitions topic) {
        var change = whole.learn(topic);
        if (!change.gone().isEmpty()) {
            LOG.info(
                    "{} was deleted and made again: reading begins with the new one",
                    topic.getTopic());
        }
        change.gone().forEach(this::remove);
        for (var partition : change.added()) {
            assign(partition, StartPosition.EARLIEST, topic.getTopicId());
        }
        isTopicNew |= !change.added().isEmpty();
    }

    void remove(TopicPartition partition) {
        var assignment = assignments.remove(partition);
        if (assignment != null) {
            nodes.waits().end(assignment);
            assignment.dropKept();
            moveOn(assignment);
        }
    }

    @Nullable ReadAssignment find(TopicPartition partition) {
        return assignments.get(partition);
    }

    /// `null` if nobody waits for what such a subscription brings.
    @Nullable ReadAssignment find(int subscriptionId) {
        return byId.get(subscriptionId);
    }

    /// Does what is due.
    ///
    /// @return when to do so again
    /// @throws ClientException `Refused` if a partition cannot be read on
    long tend(long nowNs) {
        if (isReachabilityNew.getAndSet(false)) {
            endDetours();
        }
        silence.look(assignments.values(), nowNs).forEach(this::leave);
        silentNodes.look(callsByNode.values(), nowNs);
        long nextNs = nowNs + TimeUnit.HOURS.toNanos(1);
        var topics = new HashMap<String, Optional<DescribeTopicResponse>>();
        isTopicNew = false;
        for (var assignment : List.copyOf(assignments.values())) {
            if (assignments.get(assignment.partition) != assignment) {
                // Gone with its topic, as one before it has found out.
                continue;
            }
            if (assignment.call() != null && assignment.replica.isToAsk(nowNs)) {
                moveOn(assignment);
            }
            if (assignment.isToSubscribe() && nowNs - assignment.subscribeAtNs() >= 0) {
                subscribe(assignment, topics);
            }
            if (assignment.isToSubscribe() && assignment.subscribeAtNs() - nextNs < 0) {
                nextNs = assignment.subscribeAtNs();
            }
        }
        return isTopicNew ? nowNs : nextNs;
    }

    /// The leader has ended a subscription, because a replica is nearer.
    void follow(ReadAssignment assignment, PreferredReadReplica replica) {
        assignment.replica.follow(replica);
        moveOn(assignment);
    }

    /// Who serves has fallen silent, and the leader is somebody else.
    private void leave(ReadAssignment assignment) {
        assignment.replica.over(System.nanoTime());
        moveOn(assignment);
    }

    /// A subscription is given up for a better one, or for none.
    void moveOn(ReadAssignment assignment) {
        byId.remove(assignment.subscriptionId());
        assignment.moveOn();
    }

    /// What is kept of all partitions that are paused, in bytes.
    long keptBytes() {
        return assignments.values().stream().mapToLong(ReadAssignment::keptBytes).sum();
    }

    /// Enough was kept of a paused partition. What is on its way still finds it.
    void halt(ReadAssignment assignment) {
        if (assignment.call() != null) {
            assignment.moveOn();
        }
    }

    /// A subscription is over; another one follows after a while.
    void again(ReadAssignment assignment) {
        byId.remove(assignment.subscriptionId());
        assignment.again();
    }

    /// Nodes refuse to serve a partition.
    ///
    /// @throws ClientException the failure, if the program is to hear of it
    void refused(ReadAssignment assignment, ClientException failure) {
        nodes.waits().failed(assignment, failure);
        boolean isOfTheLeader = assignment.replica.address().isEmpty();
        again(assignment);
        if (!isOfTheLeader || StatusMapping.canRetry(failure)) {
            return;
        }
        boolean isUnknown = StatusMapping.isUnknownTopic(failure);
        var topic = assignment.partition.topic();
        if (isUnknown && whole.mayComeBack(topic, System.nanoTime())) {
            return;
        }
        var restart = refusals.restart();
        if (restart != null && failure.reason().equals("OFFSET_OUT_OF_RANGE")) {
            LOG.warn("{}: {}; going on at {}", assignment.partition, failure.getMessage(), restart);
            assign(assignment.partition, restart);
        } else if (!refusals.isKept()) {
            assignments.remove(assignment.partition);
            nodes.waits().end(assignment);
            if (isUnknown && !assignment.topicId().isEmpty()) {
                removeAll(topic);
                throw StatusMapping.deletedTopic(topic, false);
            }
            throw failure;
        } else if (!isUnknown) {
            // Of a topic that is new or gone the group says more soon.
            throw failure;
        }
    }

    /// A node's stream is over.
    void ended(FetchCall call, ClientException failure) {
        if (failure instanceof ClientException.Unreachable) {
            nodes.failed(call.node());
        } else if (StatusMapping.isOfTheNode(failure)) {
            nodes.next(call.node());
        }
        callsByNode.remove(call.node(), call);
        for (var assignment : assignments.values()) {
            if (assignment.call() == call) {
                nodes.waits().failed(assignment, failure);
                again(assignment);
            }
        }
    }

    void close() {
        unfollow.run();
        callsByNode.values().forEach(FetchCall::cancel);
        callsByNode.clear();
        assignments.values().forEach(nodes.waits()::end);
        assignments.clear();
        byId.clear();
    }

    /// A node can be reached again: what went around it subscribes anew, there if it leads.
    private void endDetours() {
        for (var assignment : assignments.values()) {
            if (assignment.hasForwardedSubscription()) {
                moveOn(assignment);
            }
        }
    }

    /// @param topics what was asked for in this turn; empty: in vain
    private void subscribe(
            ReadAssignment assignment, Map<String, Optional<DescribeTopicResponse>> topics) {
        var nearer = assignment.replica.address();
        if (!nearer.isEmpty() && nodes.route(nearer).equals(nearer)) {
            subscribeAt(nearer, assignment, false);
            return;
        }
        assignment.replica.over(System.nanoTime());
        var name = assignment.partition.topic();
        String leader;
        Optional<DescribeTopicResponse> topic;
        try {
            topic = described(name, topics);
            boolean isOther = topic.isPresent() && !isOf(topic.get(), assignment);
            leader =
                    topic.isEmpty() || isOther
                            ? ""
                            : Calls.leaderAddress(topic.get().getTopic(), assignment.partition);
        } catch (ClientException e) {
            refused(assignment, e);
            return;
        }
        if (topic.isPresent() && !isOf(topic.get(), assignment)) {
            remade(assignment, topic.get());
            return;
        }
        if (leader.isEmpty()) {
            nodes.waits().failed(assignment, StatusMapping.noLeader(assignment.partition));
            again(assignment);
            return;
        }
        var node = nodes.route(leader);
        subscribeAt(node, assignment, !node.equals(leader));
    }

    /// @return empty: it was asked for in vain in this turn
    private Optional<DescribeTopicResponse> described(
            String name, Map<String, Optional<DescribeTopicResponse>> topics) {
        var known = topics.get(name);
        if (known != null) {
            return known;
        }
        topics.put(name, Optional.empty());
        var topic = Optional.of(lookups.ask(any -> describeTopic(any, name)));
        topics.put(name, topic);
        learned(Descriptions.partitions(topic.get()));
        return topic;
    }

    private DescribeTopicResponse describeTopic(Channel node, String name) {
        return MetadataServiceGrpc.newBlockingStub(node)
                .withInterceptors(nodes.lookupDeadline())
                .describeTopic(
                        DescribeTopicRequest.newBuilder()
                                .setTopic(Descriptions.topicRef(name))
                                .build());
    }

    /// Whether a description is of the topic that is read.
    private static boolean isOf(DescribeTopicResponse described, ReadAssignment assignment) {
        return assignment.observeTopic(described.getTopic().getId(), described.getMetadataOffset());
    }

    /// Another topic has the name. Its offsets mean other records, so it is not read on where the
    /// one before stood.
    private void remade(ReadAssignment assignment, DescribeTopicResponse described) {
        boolean isCurrent = assignments.get(assignment.partition) == assignment;
        boolean isOld = assignment.isStaleMetadata(described.getMetadataOffset());
        if (!isCurrent) {
            return;
        }
        again(assignment);
        // A node that is behind will know soon; a group says soon what is to be read.
        if (!isOld && !refusals.isKept()) {
            remove(assignment.partition);
            throw StatusMapping.deletedTopic(assignment.partition.topic(), true);
        }
    }

    private void subscribeAt(String node, ReadAssignment assignment, boolean isForwarded) {
        var call =
                callsByNode.computeIfAbsent(
                        node,
                        address ->
                                new FetchCall(
                                        address,
                                        nodes.channel(address),
                                        config.creditBytes(),
                                        events));
        assignment.attachTo(call, isForwarded);
        byId.remove(assignment.subscriptionId());
        var subscribe =
                assignment.subscription(
                        ++lastId,
                        config.maxPushBytes(),
                        whole.partitionCount(assignment.partition.topic()));
        byId.put(assignment.subscriptionId(), assignment);
        call.subscribe(subscribe);
    }
}
