// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.name.ConfigScope;
import dev.weir.metadata.name.Endpoint;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongFunction;

/// A shard of groups on a log in memory, whose records are committed at once or when told.
public final class GroupFixture {

    static final GroupSettings SETTINGS = new GroupSettings(10_000, 500, 100, 1_000_000);
    public static final String GROUP = "g";

    final List<GroupRecord> log = new ArrayList<>();
    final List<GroupEffect> said = new ArrayList<>();
    public ClusterImage image = ClusterImage.EMPTY;
    GroupShard shard = new GroupShard(SETTINGS);
    boolean isLogSlow;

    /// The next members join through a `Consume` call that this process serves; empty: they join by
    /// themselves.
    Optional<UUID> process = Optional.empty();

    public long nowMs = 1_000;
    private long streams;
    private int members;
    private int waiting;

    public GroupTime time() {
        return new GroupTime(nowMs, 1_700_000_000_000L + nowMs);
    }

    /// A topic whose id is made of its name.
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
        take(shard.topicsChanged(image, time()));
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
        take(shard.topicsChanged(image, time()));
    }

    /// A node registers.
    void addNode(int nodeId, UUID process) {
        var registration =
                new BrokerRegistration(
                        nodeId,
                        process,
                        1,
                        new Endpoint("127.0.0.1", 1),
                        new Endpoint("127.0.0.1", 2),
                        Optional.empty(),
                        List.of(new UUID(0, nodeId)),
                        1,
                        1);
        image =
                image.with(
                        List.of(new BrokerRegistered(registration), new BrokerUnfenced(nodeId, 1)));
        take(shard.topicsChanged(image, time()));
    }

    /// A node is gone.
    void loseNode(int nodeId) {
        image = image.with(List.of(new BrokerFenced(nodeId, 1)));
        take(shard.topicsChanged(image, time()));
    }

    void addPartition(String topic, int number) {
        image = image.with(List.of(new PartitionCreated(topicId(topic), number, onNode(1))));
        take(shard.topicsChanged(image, time()));
    }

    public void deleteTopic(String name) {
        image = image.with(List.of(new TopicDeleted(topicId(name))));
        take(shard.topicsChanged(image, time()));
    }

    private static PartitionState onNode(int node) {
        return new PartitionState(
                List.of(node),
                List.of(new UUID(0, node)),
                List.of(node),
                List.of(),
                List.of(),
                OptionalInt.of(node),
                0,
                0,
                false,
                DeletionBoundary.NONE);
    }

    static UUID topicId(String name) {
        return new UUID(7, name.hashCode());
    }

    public static TopicIdPartition partition(String topic, int number) {
        return new TopicIdPartition(topicId(topic), number);
    }

    /// A new member.
    ///
    /// @return its stream
    public long join(String... topics) {
        return join("", "", List.of(topics));
    }

    long joinMatching(String pattern) {
        return join("", "", List.of(), pattern);
    }

    /// A member that comes back.
    long rejoin(String memberId, String... topics) {
        return join(memberId, "", List.of(topics));
    }

    /// A static member.
    public long joinAs(String instanceId, String... topics) {
        return join("", instanceId, List.of(topics));
    }

    private long join(String memberId, String instanceId, List<String> topics) {
        return join(memberId, instanceId, topics, "");
    }

    private long join(String memberId, String instanceId, List<String> topics, String pattern) {
        long stream = ++streams;
        on(
                new GroupEvent.Joined(
                        stream,
                        memberId,
                        "m" + (++members),
                        instanceId,
                        MemberClient.withStream("test", process),
                        new GroupSubscription(new TreeSet<>(topics), pattern, Assignor.STICKY, ""),
                        5_000));
        return stream;
    }

    /// A member without a stream asks.
    ///
    /// @param owned what it says that it reads; `null` if that has not changed
    /// @return the answer, or `null` while there is none
    GroupEffect beat(
            String memberId,
            long epoch,
            @Nullable Collection<TopicIdPartition> owned,
            String topic) {
        return beat(memberId, "", epoch, owned, topic);
    }

    GroupEffect beat(
            String memberId,
            String instanceId,
            long epoch,
            @Nullable Collection<TopicIdPartition> owned,
            String topic) {
        long call = ++streams;
        var changes =
                new SubscriptionChanges(
                        epoch == 0 ? Optional.of(new TreeSet<>(List.of(topic))) : Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        on(
                new GroupEvent.Beat(
                        call,
                        memberId,
                        epoch,
                        instanceId,
                        new MemberClient("test", "localhost", true),
                        changes,
                        5_000,
                        Optional.ofNullable(owned).map(TreeSet::new)));
        return answer(call);
    }

    /// Somebody without a stream says how far the group got in a partition.
    GroupEffect progress(ClassicEvent.Who who, TopicIdPartition partition, long offset) {
        long call = ++streams;
        var committed = new CommittedOffset(offset, OptionalInt.of(3), "words", time().wallMs());
        on(new GroupEvent.Progressed(call, who, new TreeMap<>(Map.of(partition, committed))));
        return answer(call);
    }

    /// Something about the group as a whole.
    GroupEffect ask(LongFunction<GroupEvent> question) {
        long call = ++streams;
        on(question.apply(call));
        return answer(call);
    }

    private GroupEffect answer(long call) {
        return saidTo(call).stream().findFirst().orElse(null);
    }

    /// The group as it is shown.
    public GroupSnapshot snapshot() {
        return shard.groups().getFirst();
    }

    public void on(GroupEvent event) {
        take(shard.on(GROUP, event, time()));
    }

    public void commit(long stream, long epoch, TopicIdPartition partition, long offset) {
        on(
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
        on(
                new GroupEvent.OffsetsSet(
                        ++streams, new TreeMap<>(Map.of(partition, committed)), new TreeSet<>()));
    }

    public void pass(long ms) {
        nowMs += ms;
        take(shard.tick(time()));
    }

    /// Every member acknowledges what it was told last, until nobody is told anything new.
    public void settle() {
        int before;
        do {
            before = said.size();
            for (long stream = 1; stream <= streams; stream++) {
                var last = lastAssignment(stream);
                if (last != null) {
                    on(new GroupEvent.Acknowledged(stream, last.epoch()));
                }
            }
        } while (said.size() > before);
    }

    public GroupEffect.Assigned assignment(long stream) {
        var last = lastAssignment(stream);
        if (last == null) {
            throw new AssertionError("stream " + stream + " was told nothing: " + said);
        }
        return last;
    }

    private GroupEffect.Assigned lastAssignment(long stream) {
        return said.stream()
                .filter(GroupEffect.Assigned.class::isInstance)
                .map(GroupEffect.Assigned.class::cast)
                .filter(assigned -> assigned.to() == stream)
                .reduce((_, later) -> later)
                .orElse(null);
    }

    Collection<TopicIdPartition> partitions(long stream) {
        return assignment(stream).partitions().stream().map(GroupEffect.Given::partition).toList();
    }

    /// What was said to a stream or call, in order.
    List<GroupEffect> saidTo(long number) {
        return said.stream().filter(effect -> effect.to() == number).toList();
    }

    /// Another node reads the log and goes on.
    void failOver() {
        shard = new GroupShard(SETTINGS);
        waiting = 0;
        log.forEach(shard::replay);
        take(shard.begin(image, time()));
    }

    /// The log commits what it was given.
    void commitLog() {
        while (waiting > 0) {
            waiting--;
            take(shard.committed(time()));
        }
    }

    private void take(GroupShard.Output output) {
        said.addAll(output.effects());
        if (output.records().isEmpty()) {
            return;
        }
        log.addAll(output.records());
        waiting++;
        if (!isLogSlow) {
            commitLog();
        }
    }
}
