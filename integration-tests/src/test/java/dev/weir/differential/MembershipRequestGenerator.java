// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.firstError;
import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.differential.ClusterSequence.Route;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Generates consumer group requests for the tests that compare Weir's responses with Kafka's. The
/// requests cover regex subscriptions, groups that mix the classic and consumer protocols, and
/// members that time out. Meanwhile, the group coordinator moves between nodes.
final class MembershipRequestGenerator {

    /// A request field that marks a join to a group with a member of the other protocol. The field
    /// is not sent.
    static final String MIXED = "mixed";

    private static final ApiKeys HEARTBEAT = ApiKeys.CONSUMER_GROUP_HEARTBEAT;
    private static final int LONG_TIMEOUT_MS = 600_000;
    private static final int SHORT_INTERVAL_MS = 1_000;
    private static final int LONG_INTERVAL_MS = 10_000;
    private static final String EPOCH = "<epoch>";
    private static final String OWNED = "<partitions>";

    private final ClusterSequence cluster;
    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final ReplicatedTopic topic;
    private final String group;
    private final Route coordinator;

    // The current member.
    private boolean isClassic;
    private String memberId = "";
    private JsonNode generation = tree(-1);
    private ObjectNode subscription;

    MembershipRequestGenerator(ClusterSequence cluster) {
        this.cluster = cluster;
        sequence = cluster.sequence();
        choices = sequence.choices();
        topic = new ReplicatedTopic(cluster, "a");
        group = sequence.name("group");
        coordinator = ClusterSequence.groupCoordinator(group);
        subscription = object("subscribed_topic_names", list(topic.name()));
    }

    void runPattern() {
        var names =
                new ArrayList<>(List.of(topic.name(), new ReplicatedTopic(cluster, "ab").name()));
        var pattern =
                choices.oneOf("", "^", "(?i)")
                        + sequence.name(
                                choices.oneOf(
                                        ".*", "a", "A.?", "a.+", "(ab|b)$", "[^a]", "\\w{2}",
                                        "a?b"));
        boolean hasName = choices.percent(30);
        subscription =
                object(
                        "subscribed_topic_regex",
                        pattern,
                        "subscribed_topic_names",
                        hasName ? list(topic.name()) : list());
        Predicate<String> isSubscribed =
                name -> name.matches(pattern) || (hasName && name.equals(topic.name()));
        joinConsumer(false);
        reconcile(names.stream().filter(isSubscribed).count());
        describe();
        // Kafka resolves a pattern again at most every 10 s, which overlaps with the move.
        names.add(new ReplicatedTopic(cluster, "b").name());
        cluster.moveCoordinators();
        reconcile(names.stream().filter(isSubscribed).count());
        describe();
        commit();
        leave();
    }

    void runMixed() {
        isClassic = choices.flag();
        join(false);
        commit();
        Route other = broker -> coordinator.node(broker) % ClusterSequence.NODES.size() + 1;
        var api = choices.oneOf(isClassic ? ApiKeys.HEARTBEAT : HEARTBEAT, ApiKeys.OFFSET_COMMIT);
        cluster.exchangeOnce(
                other,
                api,
                sequence.version(api),
                identify().set("topics", topic.offsetToCommit()));
        cluster.moveCoordinators();
        heartbeat();
        describe();
        commit();
        boolean isMixed = choices.percent(30);
        if (!isMixed) {
            leave();
        }
        isClassic = !isClassic;
        join(isMixed);
        topic.fetchOffset(group);
        describe();
        commit();
        leave();
    }

    void runTimeout() {
        isClassic = choices.flag();
        if (isClassic) {
            sequence.within(
                    ClusterSequence.SHORT_TIMEOUT_MS,
                    () -> joinClassic(ClusterSequence.SHORT_TIMEOUT_MS, false));
        } else {
            join(false);
            commit();
            configureSession(ClusterSequence.SHORT_TIMEOUT_MS, SHORT_INTERVAL_MS);
        }
        if (choices.flag()) {
            cluster.moveCoordinators();
        }
        for (var broker : sequence.brokers()) {
            int node = coordinator.node(broker);
            broker.poll(
                    "the expiry of " + memberId,
                    () -> broker.call(node, describeApi(), 0, identify()),
                    response -> response.findPath("group_state").asText().matches("Empty|Dead"));
        }
        heartbeat();
        commit();
        describe();
    }

    /// Sends heartbeats until the coordinator applies these settings.
    private void configureSession(int timeoutMs, int intervalMs) {
        var configs =
                list(
                        object(
                                "name",
                                "consumer.session.timeout.ms",
                                "value",
                                Integer.toString(timeoutMs)),
                        object(
                                "name",
                                "consumer.heartbeat.interval.ms",
                                "value",
                                Integer.toString(intervalMs)));
        cluster.exchange(
                cluster.anyNode(),
                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                object(
                        "resources",
                        list(
                                object(
                                        "resource_type",
                                        ConfigResource.Type.GROUP.id(),
                                        "resource_name",
                                        group,
                                        "configs",
                                        configs))));
        for (var broker : sequence.brokers()) {
            broker.poll(
                    "the new configuration of " + group,
                    () -> heartbeat(broker),
                    response ->
                            response.path("heartbeat_interval_ms").asInt() == intervalMs
                                    || firstError(response) == Errors.UNKNOWN_MEMBER_ID);
            // The change may have arrived in the middle of the previous heartbeat.
            heartbeat(broker);
        }
    }

    private void join(boolean isMixed) {
        if (isClassic) {
            joinClassic(LONG_TIMEOUT_MS, isMixed);
        } else {
            joinConsumer(isMixed);
            reconcile(1);
        }
    }

    private void joinClassic(int sessionTimeoutMs, boolean isMixed) {
        // A subscription and an assignment of version 0, which Kafka parses to convert the group.
        var topics = "\0\0\0\0\0\1\0" + (char) topic.name().length() + topic.name();
        var noUserData = "\0\0\0\0";
        var assignment = topics + "\0\0\0\2\0\0\0\0\0\0\0\1" + noUserData;
        var body =
                object(
                        "group_id",
                        group,
                        "session_timeout_ms",
                        sessionTimeoutMs,
                        "rebalance_timeout_ms",
                        LONG_TIMEOUT_MS,
                        "protocol_type",
                        "consumer",
                        "protocols",
                        list(object("name", "range", "metadata", topics + noUserData)),
                        MIXED,
                        isMixed);
        // From version 4, a join takes two requests, between which Weir waits only 3 s.
        int version = isMixed ? sequence.version(ApiKeys.JOIN_GROUP) : choices.between(0, 3);
        var response = cluster.exchange(coordinator, ApiKeys.JOIN_GROUP, version, body);
        if (isMixed) {
            throw new RequestSequence.DivergedException();
        }
        memberId = response.path("member_id").asText();

        generation = response.path("generation_id");
        cluster.exchange(
                coordinator,
                ApiKeys.SYNC_GROUP,
                identify()
                        .put("protocol_type", "consumer")
                        .put("protocol_name", "range")
                        .set(
                                "assignments",
                                list(object("member_id", memberId, "assignment", assignment))));
    }

    private void joinConsumer(boolean isMixed) {
        memberId = "member";
        generation = tree(EPOCH);
        for (var broker : sequence.brokers()) {
            broker.symbols().set(EPOCH, tree(0));
            broker.symbols().set(OWNED, list());
        }
        cluster.compare(
                new GeneratedRequest(HEARTBEAT, 1, identify().put(MIXED, isMixed)),
                this::heartbeat);
        if (isMixed) {
            // The classic member never rejoins, so this one would wait for its partitions.
            throw new RequestSequence.DivergedException();
        }
        // The default session could expire while the sequence waits for the others of its round.
        configureSession(LONG_TIMEOUT_MS, LONG_INTERVAL_MS);
    }

    /// Returns the fields that name the group and its member, for all APIs.
    private ObjectNode identify() {
        var body =
                object(
                        "group_id",
                        group,
                        "groups",
                        list(group),
                        "group_ids",
                        list(group),
                        "member_id",
                        memberId,
                        "members",
                        list(object("member_id", memberId)),
                        "generation_id",
                        generation,
                        "member_epoch",
                        generation,
                        "generation_id_or_member_epoch",
                        generation,
                        "retention_time_ms",
                        -1,
                        "rebalance_timeout_ms",
                        LONG_TIMEOUT_MS,
                        "topic_partitions",
                        OWNED);
        return body.setAll(subscription);
    }

    private void heartbeat() {
        if (choices.flag()) {
            cluster.reconnect();
        }
        if (isClassic) {
            cluster.exchange(coordinator, ApiKeys.HEARTBEAT, identify());
        } else {
            cluster.compare(new GeneratedRequest(HEARTBEAT, 1, identify()), this::heartbeat);
        }
    }

    /// Sends a full heartbeat, adopts its assignment, and returns the rest of the response.
    private ObjectNode heartbeat(BrokerClient broker) {
        var response =
                ClusterSequence.call(
                        broker, coordinator, new GeneratedRequest(HEARTBEAT, 1, identify()));
        if (firstError(response) == Errors.NONE) {
            broker.symbols().set(EPOCH, response.path("member_epoch"));
            if (response.hasNonNull("assignment")) {
                broker.symbols().set(OWNED, response.at("/assignment/topic_partitions"));
            }
            response.remove("assignment");
        }
        return response;
    }

    /// Sends heartbeats until the member has acknowledged partitions of at least this many topics.
    private void reconcile(long topics) {
        for (var broker : sequence.brokers()) {
            broker.await(
                    topics + " topics for " + group,
                    () -> {
                        boolean isAssigned = broker.symbols().resolve(tree(OWNED)).size() >= topics;
                        assertThat(firstError(heartbeat(broker))).isEqualTo(Errors.NONE);
                        return isAssigned;
                    });
        }
    }

    private void commit() {
        if (choices.flag()) {
            cluster.reconnect();
        }
        cluster.exchange(
                coordinator,
                ApiKeys.OFFSET_COMMIT,
                sequence.version(ApiKeys.OFFSET_COMMIT, isClassic ? 2 : 9),
                identify().set("topics", topic.offsetToCommit()));
        topic.fetchOffset(group);
    }

    private ApiKeys describeApi() {
        return isClassic ? ApiKeys.DESCRIBE_GROUPS : ApiKeys.CONSUMER_GROUP_DESCRIBE;
    }

    private void describe() {
        var request =
                new GeneratedRequest(describeApi(), sequence.version(describeApi()), identify());
        // Kafka starts a new epoch whenever it has resolved a pattern, which needs another
        // heartbeat.
        cluster.compare(
                request,
                broker ->
                        broker.poll(
                                "a settled group " + group,
                                () -> {
                                    if (!isClassic) {
                                        heartbeat(broker);
                                    }
                                    return ClusterSequence.call(broker, coordinator, request);
                                },
                                response ->
                                        !response.findPath("group_state")
                                                .asText()
                                                .matches("Assigning|Reconciling")));
    }

    private void leave() {
        cluster.exchange(
                coordinator,
                isClassic ? ApiKeys.LEAVE_GROUP : HEARTBEAT,
                identify().put("member_epoch", -1));
    }
}
