// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.common.TopicIdPartition;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/// A Kafka consumer of one topic in the group of a [GroupFixture]. Each [#step] handles one
/// response or sends one request.
final class KafkaMemberFixture {

    enum Protocol {
        EAGER,
        COOPERATIVE,
        CONSUMER
    }

    private static final long NO_CALL = -1;

    final Protocol protocol;
    final String topic;

    /// The partitions that the application reads.
    final SortedSet<TopicIdPartition> owned = new TreeSet<>();

    String instanceId = "";
    String protocolType = "consumer";
    Predicate<String> mayDescribe = _ -> true;

    /// The length of the user data that it adds to assignments as the leader.
    int userDataBytes;

    boolean isLeader;

    /// The error that has stopped the consumer, or null.
    Object fatalError;

    private final GroupFixture groups;
    private String memberId;
    private int generation;
    private boolean needsJoin = true;
    private long callId = NO_CALL;

    KafkaMemberFixture(GroupFixture groups, Protocol protocol, String topic) {
        this.groups = groups;
        this.protocol = protocol;
        this.topic = topic;
        this.memberId = protocol == Protocol.CONSUMER ? "consumer-" + groups.nextCallId() : "";
    }

    MemberIdentity identity() {
        return new MemberIdentity(memberId, instanceId, generation);
    }

    void step() {
        if (fatalError != null) {
            return;
        }
        if (protocol == Protocol.CONSUMER) {
            heartbeat();
        } else if (callId != NO_CALL) {
            if (groups.responseTo(callId) instanceof GroupEffect.ClassicReply(_, var response)) {
                callId = NO_CALL;
                onResponse(response);
            }
        } else if (needsJoin) {
            join();
        } else {
            send(id -> new ClassicRequest.Heartbeat(id, identity()));
        }
    }

    /// Gives up the request in flight.
    void onCoordinatorChanged() {
        callId = NO_CALL;
    }

    void leave() {
        owned.clear();
        if (protocol == Protocol.CONSUMER) {
            groups.request(id -> new GroupEvent.LeaveGroup(id, memberId, !instanceId.isEmpty()));
        } else if (instanceId.isEmpty()) {
            send(id -> new ClassicRequest.Leave(id, List.of(identity())));
        }
    }

    private void heartbeat() {
        var effect = groups.heartbeat(memberId, instanceId, generation, owned, topic);
        if (effect instanceof GroupEffect.HeartbeatResponse response) {
            generation = (int) response.epoch();
            response.partitions()
                    .ifPresent(
                            partitions -> {
                                owned.clear();
                                partitions.forEach(each -> owned.add(each.partition()));
                            });
        } else if (effect instanceof GroupEffect.StatusResponse(_, var error)) {
            stop(error.orElseThrow());
        }
    }

    private void stop(Object error) {
        owned.clear();
        fatalError = error;
    }

    private void join() {
        if (protocol == Protocol.EAGER) {
            owned.clear();
        }
        var metadata = putTopic(ByteBuffer.allocate(65_536).putShort((short) 1), topic).putInt(-1);
        var member =
                new ClassicMember(
                        memberId,
                        instanceId,
                        "test",
                        "localhost",
                        10_000,
                        20_000,
                        List.of(
                                new ClassicProtocol(
                                        "assignor", bytes(putPartitions(metadata, topic, owned)))),
                        0,
                        OpaqueBytes.EMPTY);
        send(
                id ->
                        new ClassicRequest.Join(
                                id,
                                "classic-" + id,
                                member,
                                protocolType,
                                true,
                                true,
                                mayDescribe));
    }

    private void onResponse(ClassicResponse response) {
        switch (response) {
            case ClassicResponse.MemberIdRequired(var id) -> memberId = id;
            case ClassicResponse.Joined joined -> {
                memberId = joined.memberId();
                generation = joined.generation().number();
                isLeader = joined.leaderId().equals(memberId);
                var assignments = assign(joined.members());
                send(id -> new ClassicRequest.Sync(id, identity(), "", "", assignments));
            }
            case ClassicResponse.Synced(_, var assignment) -> {
                var next = new TreeSet<TopicIdPartition>();
                ConsumerProtocolParser.partitions(assignment)
                        .orElseThrow()
                        .forEach((name, all) -> all.forEach(i -> next.add(partition(name, i))));
                needsJoin = !next.containsAll(owned);
                owned.clear();
                owned.addAll(next);
            }
            case ClassicResponse.Rejected(var error) -> onError(error);
            case ClassicResponse.HeartbeatOk _, ClassicResponse.Left _ -> {}
        }
    }

    private void onError(ClassicGroupError error) {
        needsJoin = true;
        switch (error) {
            case REBALANCE_IN_PROGRESS -> {}
            case ILLEGAL_GENERATION -> owned.clear();
            case UNKNOWN_MEMBER -> {
                owned.clear();
                memberId = "";
            }
            default -> stop(error);
        }
    }

    /// Assigns each topic round-robin, and withholds what another member has reported as owned.
    private Map<String, OpaqueBytes> assign(List<ClassicMember> members) {
        var assignments = new HashMap<String, OpaqueBytes>();
        for (var member : members) {
            var name = topicOf(member);
            var peers = members.stream().filter(each -> topicOf(each).equals(name)).toList();
            int count = groups.image.topics().topic(name).map(t -> t.partitions().size()).orElse(0);
            var share = new TreeSet<TopicIdPartition>();
            for (int i = peers.indexOf(member); i < count; i += peers.size()) {
                share.add(partition(name, i));
            }
            peers.stream()
                    .filter(peer -> !peer.equals(member))
                    .forEach(peer -> share.removeAll(reportedBy(peer)));
            var bytes = putPartitions(ByteBuffer.allocate(65_536).putShort((short) 1), name, share);
            assignments.put(
                    member.memberId(),
                    bytes(bytes.putInt(userDataBytes).put(new byte[userDataBytes])));
        }
        return assignments;
    }

    private static String topicOf(ClassicMember member) {
        return ConsumerProtocolParser.topics(member.metadata("assignor")).orElseThrow().getFirst();
    }

    private static SortedSet<TopicIdPartition> reportedBy(ClassicMember member) {
        var name = topicOf(member);
        // The indexes follow the version, the topic twice, the user data's length and their count.
        var bytes = member.metadata("assignor").buffer().position(22 + 2 * name.length());
        var reported = new TreeSet<TopicIdPartition>();
        while (bytes.hasRemaining()) {
            reported.add(partition(name, bytes.getInt()));
        }
        return reported;
    }

    private static ByteBuffer putTopic(ByteBuffer bytes, String name) {
        return bytes.putInt(1)
                .putShort((short) name.length())
                .put(name.getBytes(StandardCharsets.US_ASCII));
    }

    private static ByteBuffer putPartitions(
            ByteBuffer bytes, String name, Collection<TopicIdPartition> partitions) {
        putTopic(bytes, name).putInt(partitions.size());
        partitions.forEach(each -> bytes.putInt(each.partition()));
        return bytes;
    }

    private static OpaqueBytes bytes(ByteBuffer written) {
        return OpaqueBytes.of(Arrays.copyOf(written.array(), written.position()));
    }

    private void send(LongFunction<ClassicRequest> request) {
        callId = groups.nextCallId();
        groups.handle(new GroupEvent.Classic(request.apply(callId)));
    }
}
