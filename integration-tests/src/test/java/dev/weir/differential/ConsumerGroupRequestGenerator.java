// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Generates the lifecycle of a group that uses the consumer protocol (KIP-848).
///
/// The protocol does not specify how many heartbeats a reconciliation takes or which epochs it
/// uses. After each change, the members therefore send heartbeats to each broker separately until
/// its group is stable. Then the descriptions of the groups are compared.
final class ConsumerGroupRequestGenerator {

    private static final ApiKeys HEARTBEAT = ApiKeys.CONSUMER_GROUP_HEARTBEAT;
    private static final int TIMEOUT_MS = 120_000;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;
    private final GroupRequestGenerator groups;
    private final @Nullable String assignor;
    private final @Nullable String rack;
    private final List<Member> members = new ArrayList<>();
    private int created;

    /// A member, whose epoch and partitions are symbols because they differ between the brokers.
    private record Member(String id, @Nullable String instanceId) {
        String epoch() {
            return "<epoch of " + id + ">";
        }

        String owned() {
            return "<partitions of " + id + ">";
        }
    }

    ConsumerGroupRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
        this.groups = new GroupRequestGenerator(sequence, topics);
        assignor = choices.oneOf(null, "uniform", "range");
        rack = choices.oneOf(null, "rack");
    }

    void run() {
        topics.create("a", choices.between(1, 3), Map.of());
        if (choices.flag()) {
            topics.create("b", 1, Map.of());
        }
        for (int round = 0; round < 6; round++) {
            if (members.isEmpty() || (members.size() < 3 && choices.percent(40))) {
                var name = "member" + created++;
                join(name, choices.percent(30) ? name : null);
            } else if (choices.percent(60)) {
                heartbeat(choices.from(members));
            } else {
                leave(choices.from(members));
            }
            reconcile();
            groups.describe(ApiKeys.CONSUMER_GROUP_DESCRIBE, groups.group());
            for (int i = 0; i < 3; i++) {
                var member = members.isEmpty() ? null : choices.from(members);
                groups.any(
                        member == null
                                ? GroupRequestGenerator.Identity.NO_MEMBER
                                : new GroupRequestGenerator.Identity(
                                        member.id(), member.instanceId(), member.epoch()));
            }
        }
    }

    private JsonNode subscription() {
        var a = sequence.name("a");
        var b = sequence.name("b");
        return choices.usually(choices.oneOf(list(a), list(a, b)), list(), list(a, a), list(b));
    }

    private void join(String name, @Nullable String instanceId) {
        int version = sequence.version(HEARTBEAT);
        var usedInstanceId =
                members.stream()
                        .map(Member::instanceId)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(instanceId);
        var body =
                object(
                        "group_id", choices.usually(groups.group(), "", " "),
                        "member_id", choices.usually(name, ""),
                        "member_epoch", 0,
                        "instance_id", choices.usually(instanceId, "", usedInstanceId),
                        "rack_id", choices.usually(rack, ""),
                        "rebalance_timeout_ms", choices.usually(TIMEOUT_MS, -1),
                        "subscribed_topic_names", choices.usually(subscription(), (JsonNode) null),
                        // Kafka resolves a valid expression asynchronously, seconds later.
                        "subscribed_topic_regex", choices.usually(null, "(", "(?=a)"),
                        "server_assignor", choices.usually(assignor, "other", ""),
                        "topic_partitions",
                                choices.usually(
                                        list(),
                                        null,
                                        list(
                                                object(
                                                        "topic_id",
                                                        SequenceTopicTracker.UNKNOWN_ID,
                                                        "partitions",
                                                        list(0)))));
        var response = exchange(version, body);
        if (response.path("error_code").asInt(-1) == 0) {
            members.add(
                    new Member(
                            response.path("member_id").asText(),
                            body.get("instance_id").textValue()));
        }
    }

    private ObjectNode identify(Member member) {
        return object(
                "group_id", groups.group(),
                "member_id", member.id(),
                "member_epoch", member.epoch(),
                "rebalance_timeout_ms", -1);
    }

    private void heartbeat(Member member) {
        var body = identify(member);
        body.setAll(
                object(
                        "group_id", choices.usually(groups.group(), sequence.name("unknown")),
                        "member_id", choices.usually(member.id(), "", "unknown"),
                        "member_epoch", choices.<Object>usually(member.epoch(), 1000, -3),
                        "instance_id",
                                choices.usually(
                                        choices.flag() ? member.instanceId() : null, "unknown"),
                        "subscribed_topic_names", choices.flag() ? null : subscription(),
                        "topic_partitions", choices.flag() ? null : member.owned()));
        exchange(sequence.version(HEARTBEAT), body);
    }

    private void leave(Member member) {
        boolean isTemporary = member.instanceId() == null ? choices.boundary() : choices.flag();
        var body = identify(member);
        body.setAll(
                object(
                        "group_id", choices.usually(groups.group(), sequence.name("unknown")),
                        "member_id", choices.usually(member.id(), "unknown"),
                        "member_epoch", isTemporary ? -2 : -1,
                        "instance_id", member.instanceId()));
        if (exchange(sequence.version(HEARTBEAT), body).path("error_code").asInt(-1) != 0) {
            return;
        }
        members.remove(member);
        while (isTemporary
                && members.stream()
                        .noneMatch(
                                other -> Objects.equals(other.instanceId(), member.instanceId()))) {
            join("member" + created++, member.instanceId());
        }
    }

    /// Compares a heartbeat without its assignment, which is compared once the group is stable.
    private JsonNode exchange(int version, ObjectNode body) {
        var sent =
                sequence.send(
                        RequestSequence.MAIN_CONNECTION,
                        new GeneratedRequest(HEARTBEAT, version, body));
        return sequence.compare(
                        List.of(sent),
                        (broker, response) -> {
                            if (response.path("error_code").asInt(-1) == 0) {
                                var id =
                                        broker.symbols()
                                                .symbol("member", response.path("member_id"));
                                accept(
                                        broker,
                                        new Member(id.asText(), null),
                                        response,
                                        body.path("member_epoch").asInt(-1) == 0);
                                response.remove("assignment");
                            }
                        })
                .getFirst();
    }

    /// Adopts the epoch and assignment of a response, as a consumer does.
    private static void accept(
            BrokerClient broker, Member member, JsonNode response, boolean isJoin) {
        broker.symbols().set(member.epoch(), response.path("member_epoch"));
        if (response.hasNonNull("assignment")) {
            broker.symbols()
                    .set(member.owned(), response.at("/assignment/topic_partitions").deepCopy());
        } else if (isJoin) {
            broker.symbols().set(member.owned(), list());
        }
    }

    /// Sends heartbeats until the group is stable and each member has received the assignment that
    /// the broker's description shows.
    private void reconcile() {
        if (members.isEmpty()) {
            return;
        }
        for (var broker : sequence.brokers()) {
            broker.await(
                    "a stable group " + groups.group(),
                    () -> heartbeatAll(broker) && isStable(broker));
        }
    }

    /// Returns whether no member's assignment or epoch changed.
    private boolean heartbeatAll(BrokerClient broker) {
        boolean isUnchanged = true;
        for (var member : members) {
            var before =
                    List.of(broker.symbols().resolve(tree(member.epoch())), owned(broker, member));
            var response =
                    broker.call(
                            HEARTBEAT, 1, identify(member).put("topic_partitions", member.owned()));
            assertThat(response.path("error_code").asInt(-1))
                    .as("heartbeat of %s on %s: %s", member, broker.address(), response)
                    .isZero();
            accept(broker, member, response, false);
            isUnchanged &=
                    before.equals(List.of(response.path("member_epoch"), owned(broker, member)));
        }
        return isUnchanged;
    }

    private boolean isStable(BrokerClient broker) {
        var group =
                broker.call(
                                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                                0,
                                object("group_ids", list(groups.group())))
                        .at("/groups/0");
        for (var described : group.path("members")) {
            var id = broker.symbols().symbol("member", described.path("member_id")).asText();
            if (!partitions(described.at("/assignment/topic_partitions"))
                    .equals(owned(broker, new Member(id, null)))) {
                return false;
            }
        }
        return group.path("group_state").asText().equals("Stable");
    }

    private static Set<String> owned(BrokerClient broker, Member member) {
        return partitions(broker.symbols().resolve(tree(member.owned())));
    }

    private static Set<String> partitions(JsonNode assignment) {
        var partitions = new HashSet<String>();
        for (var topic : assignment) {
            topic.path("partitions")
                    .forEach(index -> partitions.add(topic.path("topic_id") + "-" + index));
        }
        return partitions;
    }
}
