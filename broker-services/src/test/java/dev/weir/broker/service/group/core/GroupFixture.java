// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/// Drives a [GroupCoordinatorShard] with a manual clock and an in-memory log. Records are committed
/// immediately, or by [#commitLog] if `isLogSlow` is set.
public final class GroupFixture {

    static final GroupCoordinatorSettings SETTINGS =
            new GroupCoordinatorSettings(10_000, 500, 100, 1_000_000);
    public static final String GROUP = "g";
    static final TopicIdPartition SHARD = partition("__consumer_offsets", 0);

    final List<GroupStateRecord> log = new ArrayList<>();
    final List<GroupEffect> effects = new ArrayList<>();
    public ClusterImage image = ClusterImage.EMPTY;
    GroupCoordinatorShard shard = newShard(new GroupMemoryBudget(Long.MAX_VALUE), 0);
    boolean isLogSlow;

    /// The incarnation of the node whose `Consume` call joins on behalf of the next members, or
    /// empty if they join directly.
    Optional<UUID> incarnation = Optional.empty();

    /// The permission of the next members.
    public Predicate<String> mayDescribe = _ -> true;

    /// The owner of the next requests.
    ResourceOwner owner = ResourceOwner.UNKNOWN;

    /// The space that the disk has left for a follower. Writes do not change it.
    long diskHeadroomBytes = 1L << 40;

    public long nowMs = 1_000;
    private final DiskReserveShare diskShare = new DiskReserveShare();
    private int leaderEpoch;
    private long lastCallId;
    private int lastMemberId;
    private CoordinatorShard.@Nullable Result<GroupEffect, GroupStateRecord> inFlight;

    static GroupCoordinatorShard newShard(GroupMemoryBudget memory, int leaderEpoch) {
        return new GroupCoordinatorShard(SETTINGS, memory, SHARD, leaderEpoch);
    }

    public CoordinatorTimestamp time() {
        return new CoordinatorTimestamp(nowMs, 1_700_000_000_000L + nowMs);
    }

    /// Creates a topic whose ID is derived from its name.
    public void createTopic(String name, int partitions) {
        createTopic(topicId(name), name, partitions);
    }

    void createTopic(UUID id, String name, int partitions) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(id, name));
        for (int partition = 0; partition < partitions; partition++) {
            records.add(new PartitionCreated(id, partition, onNode(1)));
        }
        image = image.with(records);
        shard.onMetadataChanged(image, time());
        drain();
    }

    /// Creates a topic with one partition on each of the given nodes, in order.
    void createTopicOnNodes(String name, int... nodes) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(topicId(name), name));
        for (int partition = 0; partition < nodes.length; partition++) {
            records.add(new PartitionCreated(topicId(name), partition, onNode(nodes[partition])));
        }
        image = image.with(records);
        shard.onMetadataChanged(image, time());
        drain();
    }

    /// Keeps only the last record of each key.
    void compact() {
        var keys = new HashSet<GroupStateRecord.Key>();
        for (int i = log.size() - 1; i >= 0; i--) {
            if (!keys.add(log.get(i).key())) {
                log.remove(i);
            }
        }
    }

    /// Sets a configuration key of the group.
    void configure(String key, int value) {
        image =
                image.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Group(GROUP),
                                        key,
                                        Integer.toString(value))));
        shard.onMetadataChanged(image, time());
        drain();
    }

    /// Registers and unfences a node.
    void addNode(int nodeId, UUID incarnation) {
        var registration =
                new BrokerRegistration(
                        nodeId,
                        incarnation,
                        nodeId,
                        new Endpoint("127.0.0.1", 1),
                        new Endpoint("127.0.0.1", 2),
                        Optional.empty(),
                        List.of(new UUID(0, nodeId)),
                        1,
                        1);
        image =
                image.with(
                        List.of(
                                new BrokerRegistered(registration),
                                new BrokerUnfenced(nodeId, nodeId)));
        shard.onMetadataChanged(image, time());
        drain();
    }

    void fenceNode(int nodeId) {
        image = image.with(List.of(new BrokerFenced(nodeId, nodeId)));
        shard.onMetadataChanged(image, time());
        drain();
    }

    void unfenceNode(int nodeId) {
        image = image.with(List.of(new BrokerUnfenced(nodeId, nodeId)));
        shard.onMetadataChanged(image, time());
        drain();
    }

    void addPartition(String topic, int number) {
        image = image.with(List.of(new PartitionCreated(topicId(topic), number, onNode(1))));
        shard.onMetadataChanged(image, time());
        drain();
    }

    void deleteRecords(TopicIdPartition partition, long endOffset) {
        var boundary = new DeletionBoundary(endOffset, 0);
        image =
                image.with(
                        List.of(
                                new RecordsDeleted(
                                        partition.topicId(), partition.partition(), boundary)));
        shard.onMetadataChanged(image, time());
        drain();
    }

    public void deleteTopic(String name) {
        image = image.with(List.of(new TopicDeleted(topicId(name))));
        shard.onMetadataChanged(image, time());
        drain();
    }

    private static PartitionState onNode(int node) {
        return PartitionState.builder(List.of(node), List.of(new UUID(0, node))).build();
    }

    static UUID topicId(String name) {
        return new UUID(7, name.hashCode());
    }

    public static TopicIdPartition partition(String topic, int number) {
        return new TopicIdPartition(topicId(topic), number);
    }

    /// Adds a new member that subscribes to the topics.
    ///
    /// @return the ID of the member's stream
    public long join(String... topics) {
        return join("", "", List.of(topics));
    }

    public long joinMatching(String pattern) {
        return join("", "", List.of(), pattern);
    }

    /// Reconnects an existing member, and returns the ID of its new stream.
    long rejoin(String memberId, String... topics) {
        return join(memberId, "", List.of(topics));
    }

    long rejoinMatching(String memberId, String pattern) {
        return join(memberId, "", List.of(), pattern);
    }

    /// Adds a static member, and returns the ID of its stream.
    public long joinStatic(String instanceId, String... topics) {
        return join("", instanceId, List.of(topics));
    }

    private long join(String memberId, String instanceId, List<String> topics) {
        return join(memberId, instanceId, topics, "");
    }

    private long join(String memberId, String instanceId, List<String> topics, String pattern) {
        long stream = ++lastCallId;
        handle(
                new GroupEvent.Joined(
                        stream,
                        memberId,
                        "m" + (++lastMemberId),
                        instanceId,
                        MemberClientInfo.withStream("test", incarnation),
                        new GroupSubscription(
                                new TreeSet<>(topics), pattern, AssignmentStrategy.STICKY, ""),
                        5_000,
                        mayDescribe));
        return stream;
    }

    /// Sends a heartbeat for a member that has no stream (KIP-848).
    ///
    /// @param owned the partitions that the member reports as owned, or `null` if they are
    ///   unchanged
    /// @return the response, or `null` if there is none yet
    GroupEffect heartbeat(
            String memberId,
            long epoch,
            @Nullable Collection<TopicIdPartition> owned,
            String topic) {
        return heartbeat(memberId, "", epoch, owned, topic);
    }

    GroupEffect heartbeat(
            String memberId,
            String instanceId,
            long epoch,
            @Nullable Collection<TopicIdPartition> owned,
            String topic) {
        var changes =
                new SubscriptionUpdate(
                        epoch == 0 ? Optional.of(new TreeSet<>(List.of(topic))) : Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        return heartbeat(memberId, instanceId, epoch, owned, changes);
    }

    /// Sends a heartbeat for a member that subscribes with a pattern and reports no partitions.
    GroupEffect heartbeatMatching(String memberId, long epoch, String pattern) {
        var changes =
                new SubscriptionUpdate(
                        Optional.empty(),
                        Optional.of(pattern).filter(_ -> epoch == 0),
                        Optional.empty(),
                        Optional.empty());
        return heartbeat(memberId, "", epoch, null, changes);
    }

    private GroupEffect heartbeat(
            String memberId,
            String instanceId,
            long epoch,
            @Nullable Collection<TopicIdPartition> owned,
            SubscriptionUpdate changes) {
        long callId = ++lastCallId;
        handle(
                new GroupEvent.Heartbeat(
                        callId,
                        memberId,
                        epoch,
                        instanceId,
                        new MemberClientInfo("test", "localhost", true),
                        changes,
                        5_000,
                        Optional.ofNullable(owned).map(TreeSet::new),
                        mayDescribe));
        return responseTo(callId);
    }

    /// Commits an offset without a stream, and returns the response.
    GroupEffect commitOffset(
            ClassicRequest.MemberIdentity identity, TopicIdPartition partition, long offset) {
        long callId = ++lastCallId;
        var committed = new CommittedOffset(offset, OptionalInt.of(3), "words", time().wallMs());
        handle(
                new GroupEvent.OffsetCommit(
                        callId, identity, new TreeMap<>(Map.of(partition, committed))));
        return responseTo(callId);
    }

    /// Handles the event that `eventFactory` creates for a new call ID, and returns the response.
    GroupEffect request(LongFunction<GroupEvent> eventFactory) {
        long callId = ++lastCallId;
        handle(eventFactory.apply(callId));
        return responseTo(callId);
    }

    long nextCallId() {
        return ++lastCallId;
    }

    /// Returns the response to a call, or `null` if there is none yet.
    GroupEffect responseTo(long callId) {
        return effectsFor(callId).stream().findFirst().orElse(null);
    }

    /// Returns a snapshot of the group.
    public GroupSnapshot snapshot() {
        return shard.groups().getFirst();
    }

    public void handle(GroupEvent event) {
        handle(GROUP, event);
    }

    void handle(String group, GroupEvent event) {
        diskShare.update(diskHeadroomBytes, diskHeadroomBytes + (8 << 20), nowMs);
        shard.setDiskShare(diskShare);
        shard.handle(new GroupCoordinatorShard.Input(group, event, owner), time());
        drain();
    }

    public void commit(long stream, long epoch, TopicIdPartition partition, long offset) {
        handle(
                new GroupEvent.Committed(
                        stream,
                        offset,
                        epoch,
                        new TreeMap<>(
                                Map.of(
                                        partition,
                                        new CommittedOffset(offset, "", time().wallMs())))));
    }

    void setOffset(TopicIdPartition partition, long offset) {
        var committed = new CommittedOffset(offset, "", time().wallMs());
        handle(
                new GroupEvent.AlterOffsets(
                        ++lastCallId,
                        new TreeMap<>(Map.of(partition, committed)),
                        new TreeSet<>()));
    }

    public void advanceTime(long ms) {
        nowMs += ms;
        shard.tick(time());
        drain();
    }

    /// Acknowledges each member's latest assignment until no more effects are produced.
    public void acknowledgeUntilStable() {
        int before;
        do {
            before = effects.size();
            for (long stream = 1; stream <= lastCallId; stream++) {
                var last = lastAssignment(stream);
                if (last != null) {
                    handle(new GroupEvent.Acknowledged(stream, last.epoch()));
                }
            }
        } while (effects.size() > before);
    }

    public GroupEffect.Assigned assignment(long stream) {
        var last = lastAssignment(stream);
        if (last == null) {
            throw new AssertionError("stream " + stream + " received no assignment: " + effects);
        }
        return last;
    }

    private GroupEffect.Assigned lastAssignment(long stream) {
        return effects.stream()
                .filter(GroupEffect.Assigned.class::isInstance)
                .map(GroupEffect.Assigned.class::cast)
                .filter(assigned -> assigned.recipient() == stream)
                .reduce((_, later) -> later)
                .orElse(null);
    }

    Collection<TopicIdPartition> partitions(long stream) {
        return assignment(stream).partitions().stream()
                .map(GroupEffect.AssignedPartition::partition)
                .toList();
    }

    /// Returns the effects that were addressed to a stream or call, in order.
    List<GroupEffect> effectsFor(long number) {
        return effects.stream().filter(effect -> effect.recipient() == number).toList();
    }

    /// Simulates a coordinator failover by replaying the log into a new shard.
    void failOver() {
        failOver(new GroupMemoryBudget(Long.MAX_VALUE));
    }

    void failOver(GroupMemoryBudget memory) {
        shard = newShard(memory, ++leaderEpoch);
        inFlight = null;
        log.forEach(shard::replay);
        shard.onLoaded(image, time());
        drain();
    }

    /// Commits all pending appends.
    void commitLog() {
        while (inFlight != null) {
            effects.addAll(inFlight.onCommitted(time()));
            inFlight = null;
            drain();
        }
    }

    private void drain() {
        effects.addAll(shard.takeImmediateEffects());
        if (inFlight != null) {
            return;
        }
        var result = shard.drain(time());
        if (result.records().isEmpty()) {
            effects.addAll(result.onCommitted(time()));
            return;
        }
        log.addAll(result.records());
        inFlight = result;
        if (!isLogSlow) {
            commitLog();
        }
    }
}
