// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Generates the lifecycle of a classic consumer group: members join, synchronize, send heartbeats
/// and leave, and other requests arrive in every state of a rebalance.
///
/// A group has at most two members, which list their protocols in the same order, because Kafka's
/// choice of a leader or protocol among equal candidates depends on hash order. No timeout expires.
final class ClassicGroupRequestGenerator {

    /// A request field that marks a JoinGroup from the only member of a group. The field is not
    /// sent.
    static final String SOLE_MEMBER = "sole_member";

    private static final int TIMEOUT_MS = 120_000;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final GroupRequestGenerator groups;
    private final String protocolType;
    private final List<Member> members = new ArrayList<>();
    private int generation;
    private int created;
    private String leader = "";

    private static final class Member {
        private final String connection;
        private final @Nullable String instanceId;
        private String id = "";
        private String userData = "";

        Member(String connection, @Nullable String instanceId) {
            this.connection = connection;
            this.instanceId = instanceId;
        }
    }

    ClassicGroupRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
        this.groups = new GroupRequestGenerator(sequence, topics);
        protocolType = choices.oneOf("consumer", "consumer", "connect");
    }

    void run() {
        topics.create("a", 2, Map.of());
        for (int round = 0; round < 5; round++) {
            if (members.isEmpty() || (members.size() == 1 && choices.flag())) {
                var name = "member" + created++;
                join(new Member(name, choices.percent(30) ? name : null));
            } else if (choices.flag()) {
                rejoin(choices.from(members));
            } else {
                leave(choices.from(members));
            }
            probe(4);
        }
    }

    /// Joins again, with changed metadata or as the restarted instance of a static member.
    private void rejoin(Member member) {
        if (member.instanceId != null && choices.flag()) {
            var restarted = new Member(member.connection, member.instanceId);
            restarted.userData = member.userData;
            join(restarted);
            if (!members.contains(member)) {
                heartbeat(member);
            }
            return;
        }
        member.userData += choices.oneOf("", "x");
        join(member);
    }

    /// Returns a valid request, whose metadata is a consumer subscription of version 0.
    private GeneratedRequest joinRequest(Member member) {
        var topic = sequence.name("a");
        var metadata =
                "\0\0\0\0\0\1\0"
                        + (char) topic.length()
                        + topic
                        + "\0\0\0"
                        + (char) member.userData.length()
                        + member.userData;
        return new GeneratedRequest(
                ApiKeys.JOIN_GROUP,
                sequence.version(ApiKeys.JOIN_GROUP, member.instanceId == null ? 0 : 5),
                object(
                        "group_id",
                        groups.group(),
                        "session_timeout_ms",
                        TIMEOUT_MS,
                        "rebalance_timeout_ms",
                        TIMEOUT_MS,
                        "member_id",
                        member.id,
                        "group_instance_id",
                        member.instanceId,
                        "protocol_type",
                        protocolType,
                        "protocols",
                        list(
                                object("name", "range", "metadata", metadata),
                                object("name", "sticky", "metadata", metadata)),
                        "reason",
                        choices.oneOf(null, "", "reason")));
    }

    private void join(Member member) {
        var request = joinRequest(member);
        var body = request.body();
        if (choices.percent(30)) {
            switch (choices.between(0, 5)) {
                case 0 -> body.put("group_id", "");
                case 1 ->
                        body.put(
                                "session_timeout_ms",
                                choices.oneOf(0, -1, 1_800_001, Integer.MAX_VALUE));
                case 2 -> body.put("member_id", "unknown");
                case 3 -> body.put("protocol_type", members.isEmpty() ? "" : "other");
                case 4 -> body.set("protocols", list());
                default ->
                        body.set(
                                "protocols",
                                members.isEmpty() ? list() : list(object("name", "other")));
            }
            body.put(
                    SOLE_MEMBER,
                    members.size() == 1 && members.getFirst().connection.equals(member.connection));
            sequence.exchange(request.api(), request.version(), body);
            request = joinRequest(member);
        }
        if (member.id.isEmpty() && member.instanceId == null && request.version() >= 4) {
            member.id =
                    sequence.exchange(request.api(), request.version(), request.body())
                            .path("member_id")
                            .asText();
            request = joinRequest(member);
        }
        members.removeIf(other -> other.connection.equals(member.connection));
        var exchanges = new ArrayList<>(List.of(sequence.send(member.connection, request)));
        if (!members.isEmpty() && isWaiting(exchanges.getFirst())) {
            probe(2);
            var other = members.getFirst();
            exchanges.add(sequence.send(other.connection, joinRequest(other)));
        }
        var response = sequence.compare(exchanges).getFirst();
        if (response.path("error_code").asInt(-1) != 0) {
            throw new RequestSequence.DivergedException();
        }
        member.id = response.path("member_id").asText();
        members.add(member);
        if (response.path("generation_id").asInt() != generation || members.size() == 1) {
            generation = response.path("generation_id").asInt();
            leader = response.path("leader").asText();
        }
        probe(2);
        synchronize();
    }

    /// Returns whether the join started a rebalance that waits for the other member.
    private boolean isWaiting(RequestSequence.Exchange join) {
        var kafka = outcome(sequence.brokers().getFirst(), join.toKafka());
        var weir = outcome(sequence.brokers().getLast(), join.toWeir());
        sequence.check(join.toKafka().request(), kafka, weir);
        return !kafka.isEmpty();
    }

    private ObjectNode outcome(BrokerClient broker, BrokerClient.InFlight join) {
        var describe = object("groups", list(groups.group()));
        broker.await(
                "a response or a rebalance after " + join.request(),
                () ->
                        broker.hasResponse(join)
                                || broker.call(ApiKeys.DESCRIBE_GROUPS, 0, describe)
                                        .at("/groups/0/group_state")
                                        .asText()
                                        .equals("PreparingRebalance"));
        return broker.hasResponse(join) ? object() : object(BrokerClient.CONNECTION, "waiting");
    }

    /// Sends every member's SyncGroup. A follower's request waits for the leader's.
    private void synchronize() {
        var assignments = list();
        for (var member : members) {
            if (choices.percent(90)) {
                assignments.add(
                        object("member_id", member.id, "assignment", "for " + member.connection));
            }
        }
        var exchanges = new ArrayList<RequestSequence.Exchange>();
        for (var member : members) {
            var body = identify(member);
            body.setAll(
                    object(
                            "protocol_type",
                            protocolType,
                            "protocol_name",
                            "range",
                            "assignments",
                            member.id.equals(leader) ? assignments : list()));
            exchanges.add(
                    sequence.send(
                            member.connection,
                            new GeneratedRequest(
                                    ApiKeys.SYNC_GROUP,
                                    sequence.version(ApiKeys.SYNC_GROUP),
                                    body)));
        }
        sequence.compare(exchanges);
    }

    private ObjectNode identify(Member member) {
        return object(
                "group_id",
                groups.group(),
                "generation_id",
                generation,
                "member_id",
                member.id,
                "group_instance_id",
                member.instanceId);
    }

    private void leave(Member member) {
        int version = sequence.version(ApiKeys.LEAVE_GROUP);
        var id = choices.usually(member.id, "unknown", "");
        var entry =
                object(
                        "member_id",
                        id,
                        "group_instance_id",
                        choices.usually(member.instanceId, null, "unknown"));
        var response =
                sequence.exchange(
                        ApiKeys.LEAVE_GROUP,
                        version,
                        object(
                                "group_id",
                                choices.usually(groups.group(), "", sequence.name("unknown")),
                                "member_id",
                                id,
                                "members",
                                choices.listOf(entry)));
        if (response.at(version < 3 ? "/error_code" : "/members/0/error_code").asInt(-1) != 0) {
            return;
        }
        members.remove(member);
        heartbeat(member);
        if (!members.isEmpty()) {
            probe(2);
            join(members.getFirst());
        }
    }

    private void probe(int count) {
        for (int i = 0; i < count; i++) {
            if (members.isEmpty()) {
                groups.any(GroupRequestGenerator.Identity.NO_MEMBER);
                continue;
            }
            var member = choices.from(members);
            switch (choices.between(0, 5)) {
                case 0, 1 -> heartbeat(member);
                case 2 -> invalidSync(member);
                default ->
                        groups.any(
                                new GroupRequestGenerator.Identity(
                                        member.id, member.instanceId, generation));
            }
        }
    }

    private void heartbeat(Member member) {
        sequence.exchange(
                ApiKeys.HEARTBEAT,
                object(
                        "group_id", choices.usually(groups.group(), "", sequence.name("unknown")),
                        "generation_id",
                                choices.usually(generation, generation - 1, generation + 1, -1),
                        "member_id", choices.usually(member.id, "", "unknown"),
                        "group_instance_id", choices.usually(member.instanceId, null, "unknown")));
    }

    private void invalidSync(Member member) {
        var body = identify(member);
        int version = sequence.version(ApiKeys.SYNC_GROUP);
        switch (choices.between(0, version < 5 ? 2 : 4)) {
            case 0 -> body.put("group_id", choices.oneOf("", sequence.name("unknown")));
            case 1 -> body.put("generation_id", choices.oneOf(generation + 1, -1));
            case 2 -> body.put("member_id", choices.oneOf("", "unknown"));
            case 3 -> body.put("protocol_type", "other").put("protocol_name", "range");
            default -> body.put("protocol_type", protocolType).put("protocol_name", "other");
        }
        if (!body.has("protocol_type")) {
            body.put("protocol_type", protocolType).put("protocol_name", "range");
        }
        sequence.exchange(ApiKeys.SYNC_GROUP, version, body);
    }
}
