// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import static dev.weir.broker.foundation.security.table.SecretTopicCluster.ADMIN;
import static dev.weir.broker.foundation.security.table.SecretTopicCluster.OPEN;
import static dev.weir.broker.foundation.security.table.SecretTopicCluster.SECRET;
import static dev.weir.broker.foundation.security.table.SecretTopicCluster.SECRET_TEXT;
import static dev.weir.broker.foundation.security.table.SecretTopicCluster.USER;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.protobuf.TextFormat;

import dev.weir.broker.GeneratedDocChecker;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.table.Requirement.Permission;
import dev.weir.broker.foundation.security.table.Row.Subject;
import dev.weir.broker.foundation.security.table.Row.Trait;
import dev.weir.broker.foundation.security.table.SecretTopicCluster.Sighting;
import dev.weir.broker.foundation.security.table.TableClient.Response;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclPermission;

import io.grpc.Metadata;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests that every gRPC method and every Kafka API enforces authorization. The requests come from
/// a user who may do everything except use one topic. Each request is sent to three nodes: the
/// partition's leader, a follower, and a node without a replica that relays Kafka requests to other
/// nodes.
///
/// [GrpcRows] and [KafkaRows] list the requests. For each request, the test checks the following:
///
/// - No response contains the denied topic's name, id or records, except for the name or id in the
///   request.
/// - A request for the denied topic gets the same response as one for a topic that does not exist,
///   and does not change the topic.
/// - Every authorizer that the request reaches sees the user's principal, host and protocol.
///
/// As a control, requests are also sent for a permitted topic or by an administrator. This shows
/// that they are not rejected for a reason other than authorization.
///
/// At the same three nodes, the test also uses ACLs to check that each API needs the permissions
/// listed in [Requirements].
@Tag("long")
class AuthorizationTableTest {

    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final String ANY_DENIAL = "ACL_DENIED|[eE]rrorCode=(29|30|31|53)\\b";

    @TempDir private static Path directory;
    private static SecretTopicCluster cluster;
    private static List<Row> rows;
    private static TableClient admin;
    private static final Map<Integer, TableClient> USERS = new TreeMap<>();

    @BeforeAll
    static void start() {
        cluster = new SecretTopicCluster(directory);
        rows =
                Stream.concat(
                                new KafkaRows(cluster).all().stream(),
                                new GrpcRows(cluster).all().stream())
                        .toList();
        admin = new TableClient(cluster.nodes.node(1).port(), SecretTopicCluster.ADMIN_HOST);
        NODES.forEach(
                id ->
                        USERS.put(
                                id,
                                new TableClient(
                                        cluster.nodes.node(id).port(),
                                        SecretTopicCluster.USER_HOST)));
    }

    @AfterAll
    static void stop() {
        USERS.values().forEach(TableClient::close);
        admin.close();
        cluster.close();
    }

    @Test
    void everyApiHasARow() {
        var apis = new TreeSet<>(GrpcMethods.all().keySet());
        assertThat(apis)
                .contains(
                        "weir.v1.FetchService/Fetch",
                        "weir.internal.v1.NodeUsageService/ReadUsage");
        Arrays.stream(KafkaApi.values()).map(KafkaApi::name).forEach(apis::add);

        assertThat(rows)
                .extracting(Row::api)
                .as("the APIs in GrpcRows and KafkaRows")
                .hasSameElementsAs(apis);
    }

    @Test
    void everyPublicApiHasARequirementAndIsDocumented() throws IOException {
        assertThat(Requirements.all())
                .extracting(Requirement::api)
                .hasSameElementsAs(
                        rows.stream()
                                .filter(row -> !row.is(Trait.INTERNAL))
                                .map(Row::api)
                                .toList());
        GeneratedDocChecker.check(
                "reference/permissions.md", PermissionsPage.of(Requirements.all()));
    }

    @TestFactory
    Stream<DynamicTest> requiredPermissionsAreSufficientAndNecessary() {
        return Requirements.all().stream()
                .map(each -> dynamicTest(each.api() + " " + each.variant(), () -> check(each)));
    }

    private static void check(Requirement requirement) {
        var row =
                rows.stream()
                        .filter(each -> each.api().equals(requirement.api()))
                        .filter(each -> describe(each).contains(requirement.selector()))
                        .findFirst()
                        .orElseThrow();
        cluster.joinActiveGroup();
        try {
            for (int nodeId : NODES) {
                checkSufficient(requirement, row, nodeId);
                requirement.needs().forEach(need -> checkNecessary(need, row, nodeId));
            }
        } finally {
            cluster.userAcls = SecretTopicCluster.secretDenied();
        }
    }

    /// Returns minimal sets of ACLs that meet the requirement, and together use every alternative.
    private static List<TreeSet<Acl>> sufficientAcls(Requirement requirement) {
        var sets = new ArrayList<TreeSet<Acl>>();
        int alternatives = requirement.needs().stream().mapToInt(List::size).max().orElse(1);
        for (int i = 0; i < alternatives; i++) {
            var acls = new TreeSet<Acl>();
            for (var need : requirement.needs()) {
                acls.add(need.get(i % need.size()).toAcl(AclPermission.ALLOW));
            }
            sets.add(acls);
        }
        return sets;
    }

    private static void checkSufficient(Requirement requirement, Row row, int nodeId) {
        for (var acls : sufficientAcls(requirement)) {
            cluster.userAcls = acls;

            assertThat(USERS.get(nodeId).send(row, permittedSubject(row)).text())
                    .as("the response of node %d with %s", nodeId, acls)
                    .doesNotContainPattern(ANY_DENIAL);
        }
    }

    private static TreeSet<Acl> everythingExcept(List<Permission> need) {
        var acls = SecretTopicCluster.everythingAllowed();
        need.forEach(each -> acls.add(each.toAcl(AclPermission.DENY)));
        return acls;
    }

    private static void checkNecessary(List<Permission> need, Row row, int nodeId) {
        cluster.userAcls = everythingExcept(need);
        var type = need.getFirst().type().name();

        var response = USERS.get(nodeId).send(row, open(cluster.newGroup())).text();

        // Only the leader and the gateway serve a Kafka request that must reach the coordinator.
        if (nodeId == 2 && response.contains("errorCode=" + Errors.NOT_COORDINATOR.code())) {
            return;
        }
        assertThat(response)
                .as("the response of node %d without %s", nodeId, need)
                .containsPattern(
                        row.isGrpc()
                                ? "denied_resource\"\\s+value: \"" + type.toLowerCase(Locale.ROOT)
                                : "[eE]rrorCode="
                                        + Errors.valueOf(type + "_AUTHORIZATION_FAILED").code());
    }

    @Test
    void deniedActionsFollowTheRequirementsOfTheirRequestsAndAreNotAudited() {
        long before = denials();
        try {
            checkAction("CREATE_TOPIC", "CreateTopic", "");
            checkAction("READ_RECORDS", "Search", "");
            checkAction("PRODUCE_RECORDS", "Append", "");
            checkAction("DELETE_RECORDS", "DeleteRecords", "");
            checkAction("DELETE_TOPIC", "DeleteTopic", "");
            checkAction("ADD_PARTITIONS", "AlterTopic", "partitions");
            checkAction("ALTER_TOPIC_CONFIGS", "AlterTopic", "configuration");
            checkAction("CHANGE_REPLICATION_FACTOR", "ChangeReplicationFactor", "");
            checkAction("RESET_OFFSETS", "CommitOffsets", "setting offsets");
            checkAction("DELETE_GROUP", "DeleteGroup", "");
            checkAction("OPERATE_CLUSTER", "BalanceCluster", "");
            checkAction("ALTER_OPERATIONAL_CONFIGS", "AlterConfigs", "cluster or broker");
            checkAction("ALTER_USERS", "CreateUser", "");
            checkAction("ALTER_ACLS", "CreateAcls", "");
            checkAction("ALTER_QUOTAS", "AlterQuotas", "");
            checkAction("REGISTER_SCHEMAS", "RegisterSchema", "");
            checkAction("DELETE_SCHEMAS", "DeleteSchemaVersions", "");
            checkAction("ALTER_SCHEMA_SETTINGS", "AlterSchemaSettings", "subject");
        } finally {
            cluster.userAcls = SecretTopicCluster.secretDenied();
        }
        assertThat(denials()).isEqualTo(before);
    }

    private static void checkAction(String action, String method, String variant) {
        var requirement =
                Requirements.all().stream()
                        .filter(
                                each ->
                                        each.api().endsWith("/" + method)
                                                && each.variant().equals(variant))
                        .findFirst()
                        .orElseThrow();
        for (var acls : sufficientAcls(requirement)) {
            assertThat(deniedActions(acls))
                    .as("with %s", acls)
                    .doesNotContain("USER_ACTION_" + action);
        }
        for (var need : requirement.needs()) {
            assertThat(deniedActions(everythingExcept(need)))
                    .as("without %s", need)
                    .contains("USER_ACTION_" + action);
        }
    }

    private static String deniedActions(TreeSet<Acl> acls) {
        cluster.userAcls = acls;
        var row =
                rows.stream()
                        .filter(each -> each.api().endsWith("/ListDeniedActions"))
                        .findFirst()
                        .orElseThrow();
        return USERS.get(3).send(row, open("")).text();
    }

    @Test
    void denialIsCountedOnceWhereverTheRequestArrives() {
        for (var api :
                List.of(
                        "weir.v1.ProduceService/Append",
                        "weir.v1.GroupService/DescribeGroup",
                        "weir.v1.GroupService/Consume",
                        "weir.v1.ShareGroupService/Receive",
                        "PRODUCE",
                        "FETCH",
                        "LIST_OFFSETS",
                        "HEARTBEAT")) {
            var row =
                    rows.stream().filter(each -> each.api().equals(api)).findFirst().orElseThrow();
            for (int nodeId : NODES) {
                var subject = open(cluster.newGroup());
                cluster.userAcls = new TreeSet<>();
                long before = denials();
                var response = USERS.get(nodeId).send(row, subject);
                cluster.userAcls = SecretTopicCluster.secretDenied();

                assertThat(response.text()).containsPattern(ANY_DENIAL);
                assertThat(denials() - before).as("%s at node %d", api, nodeId).isOne();
            }
        }
    }

    @Test
    void omittingEntriesFromAListIsNotADenial() {
        cluster.joinActiveGroup();
        for (var row : rows) {
            if (row.is(Trait.LISTS_TOPICS)) {
                long before = denials();
                var _ = USERS.get(3).send(row, open(cluster.newGroup()));

                // As in Kafka, this API fails instead of omitting a hidden topic.
                int expected = row.api().equals("CONSUMER_GROUP_DESCRIBE") ? 1 : 0;
                assertThat(denials() - before).as(row.api()).isEqualTo(expected);
            }
        }
    }

    private static long denials() {
        return NODES.stream()
                .flatMap(id -> cluster.nodes.node(id).scrapeMetrics().lines())
                .filter(line -> line.startsWith("weir_acl_denials_total"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    @Test
    void contextHeaderIsIgnoredOnClientListener() {
        var row =
                rows.stream()
                        .filter(each -> each.api().endsWith("/ListTopics"))
                        .findFirst()
                        .orElseThrow();
        var headers = new Metadata();
        headers.put(ContextHeader.KEY, ContextHeader.encode(RequestContext.ofNode(2), 0));

        var response = USERS.get(1).sendGrpc(row, row.request().apply(open("")), headers);

        assertThat(response.text()).contains(OPEN).doesNotContain(SECRET_TEXT);
    }

    @TestFactory
    Stream<DynamicTest> deniedTopicIsNotRevealedAndCallerIsPreserved() {
        return rows.stream().map(row -> dynamicTest(describe(row), () -> check(row)));
    }

    private static String describe(Row row) {
        return row.api()
                + " "
                + row.request().apply(open("group")).toString().replaceAll("\\s+", " ");
    }

    private static Subject open(String group) {
        return new Subject(OPEN, cluster.openId, group);
    }

    private static void check(Row row) {
        if (row.is(Trait.INTERNAL)) {
            assertThat(USERS.get(1).send(row, open("")).text()).startsWith("UNIMPLEMENTED");
            return;
        }
        cluster.joinActiveGroup();
        if (row.is(Trait.LISTS_TOPICS)) {
            var response = admin.send(row, open(cluster.newGroup()));
            assertThat(nameAndId(cluster.secretId))
                    .as("the administrator's response: %s", response.text())
                    .anyMatch(response.bytes()::contains);
        }
        var before = cluster.secretState();
        cluster.sightings.clear();
        for (int nodeId : NODES) {
            checkAtNode(row, nodeId);
        }
        assertThat(cluster.secretState()).as("the denied topic").isEqualTo(before);
        checkCallers(row);
    }

    private static void checkAtNode(Row row, int nodeId) {
        var user = USERS.get(nodeId);
        var secret = new Subject(SECRET, cluster.secretId, cluster.newGroup());
        var response = user.send(row, secret);
        var request = row.request().apply(secret).toString();
        boolean hasName = request.contains(SECRET);
        boolean hasId = idTexts(secret.topicId()).stream().anyMatch(request::contains);

        var forbidden = new ArrayList<>(hasId ? List.of() : idBytes(secret.topicId()));
        forbidden.add(SECRET_TEXT);
        var bytes = hasName ? response.bytes().replace(SECRET, "") : response.bytes();
        assertThat(forbidden)
                .as("the response of node %d: %s", nodeId, abbreviate(response.text()))
                .noneMatch(bytes::contains);
        if (!hasName && !hasId) {
            return;
        }
        var missing = new Subject("secret-2", UUID.randomUUID(), cluster.newGroup());
        assertThat(normalize(response, secret))
                .as("the response of node %d, compared with that for a missing topic", nodeId)
                .isEqualTo(normalize(user.send(row, missing), missing));

        var permitted = permittedSubject(row);
        var control = normalize(user.send(row, permitted), permitted);
        if (nodeId == 1 && !row.is(Trait.EMPTY_FOR_PERMITTED_TOPIC)) {
            assertThat(control)
                    .as("the response for a permitted topic")
                    .isNotEqualTo(normalize(response, secret));
        }
    }

    private static Subject permittedSubject(Row row) {
        if (!row.is(Trait.DELETES_TOPIC)) {
            return open(cluster.newGroup());
        }
        var name = cluster.newName();
        return new Subject(name, cluster.createTopic(name), cluster.newGroup());
    }

    private static void checkCallers(Row row) {
        var seen =
                cluster.sightings.stream().filter(each -> !each.principal().equals(ADMIN)).toList();
        assertThat(seen)
                .allSatisfy(
                        each -> {
                            assertThat(each.principal()).isEqualTo(USER);
                            assertThat(each.host())
                                    .isEqualTo(SecretTopicCluster.USER_HOST.getHostAddress());
                        });
        if (row.is(Trait.ROUTED)) {
            assertThat(seen)
                    .as("the callers that the authorizers saw")
                    .contains(
                            new Sighting(
                                    1, USER, "127.0.0.2", row.isGrpc() ? "grpc" : "kafka", true));
        }
    }

    private static List<String> nameAndId(UUID id) {
        return Stream.concat(Stream.of(SECRET_TEXT), idBytes(id).stream()).toList();
    }

    /// Returns the forms in which an id can occur in a serialized response.
    private static List<String> idBytes(UUID id) {
        return List.of(
                TopicRefs.bytes(id).toString(StandardCharsets.ISO_8859_1),
                id.toString(),
                KafkaUuids.toKafka(id).toString());
    }

    /// Returns the forms in which an id can occur in a printed message.
    private static List<String> idTexts(UUID id) {
        return List.of(
                TextFormat.escapeBytes(TopicRefs.bytes(id)),
                id.toString(),
                KafkaUuids.toKafka(id).toString());
    }

    /// Returns a response without the values that it may repeat from the request, and without the
    /// free disk space and producer epochs.
    private static String normalize(Response response, Subject subject) {
        var text =
                response.text().replace(subject.topic(), "TOPIC").replace(subject.group(), "GROUP");
        for (var id : idTexts(subject.topicId())) {
            text = text.replace(id, "ID");
        }
        return text.replaceAll("usableBytes=\\d+|\\s*producer_epoch: \\d+", "");
    }

    private static String abbreviate(String text) {
        return text.replaceAll("\\s+", " ");
    }
}
