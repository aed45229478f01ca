// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests in a real browser that pages and filters show all that the cluster knows.
@Tag("console-dialogs")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsolePagesIT extends AbstractConsoleIT {

    /// A trend needs a minute of samples, which are taken while the other tests run.
    @BeforeAll
    void startGroupWithoutMembers() {
        createGroupWithOldRecords("unattended", 10);
        admin.deleteRecords(Map.of(new TopicPartition("unattended", 0), StartPosition.at(4)));
    }

    /// Creates a group and a topic with the same name. The group has not read the topic's records,
    /// which are 30 minutes old.
    private void createGroupWithOldRecords(String name, int count) {
        console.createTopic(name, 1);
        long oldMs = System.currentTimeMillis() - Duration.ofMinutes(30).toMillis();
        console.produce(
                Collections.nCopies(
                        count, new ProducerRecord(name, 0, null, new byte[1], List.of(), oldMs)));
        admin.alterGroupOffsets(name, Map.of(new TopicPartition(name, 0), 0L));
    }

    @Test
    void stuckGroupOnAQuietTopicIsMarked() {
        createGroupWithOldRecords("stuck", 10);
        try (var _ = console.client().consumer(ConsumerConfig.of("stuck", "stuck"))) {
            console.load("groups?kind=GROUP_FILTER_FALLING_BEHIND&q=stuck");
            page.awaitText("tbody [data-status=degraded]", "lagging");
        }
    }

    @Test
    void newRowTakesItsPlaceInTheSortOrder() {
        console.createTopic("sorted-a", 1);
        console.createTopic("sorted-c", 1);
        console.load("topics?q=sorted&by=TOPIC_ORDER_NAME&up=1");
        page.awaitText("tbody", "sorted-c");
        console.createTopic("sorted-b", 1);
        page.awaitText("tbody", "sorted-b");
        assertThat(page.text("tbody")).containsSubsequence("sorted-a", "sorted-b", "sorted-c");
    }

    @Test
    void historyFindsDetailsAuthorsAndKinds() {
        console.runInShell("weir acl grant bob --read orders --write payments");
        console.load("topics");
        page.call(
                "SecurityService/AlterQuotas",
                "{changes: [{entity: {userName: 'carol'}, set: {producer_byte_rate: 5000}}]}");
        Map.of("payments", "ACL", "quota", "carol", "anonymous", "carol")
                .forEach(
                        (filter, found) -> {
                            console.load("history?q=" + filter);
                            page.awaitText(".timeline", found);
                        });
    }

    @Test
    void aclLinkOfAUserListsExactlyTheAclsThatApplyToIt() {
        console.load("topics");
        createUser("al");
        page.call(
                "SecurityService/CreateAcls",
                """
                {acls: ['al', 'alice', '*'].map(name => ({principal: 'User:' + name,
                  operation: 'ACL_OPERATION_READ', resourceType: 'ACL_RESOURCE_TYPE_TOPIC',
                  patternType: 'ACL_PATTERN_TYPE_LITERAL', resourceName: 'shared',
                  permission: 'ACL_PERMISSION_ALLOW'}))}\
                """);
        console.load("access?tab=users&q=al");
        page.awaitText("tbody", "al ");
        page.browser().run("document.querySelector('[aria-label=\"ACLs of al\"]').click()");
        page.awaitText("2 total");
        assertThat(page.text("tbody")).contains("User:al\n", "User:*").doesNotContain("alice");
        page.click("Show all ACLs");
        page.awaitText("tbody", "User:alice");
    }

    @Test
    void usersAreBlockedAndUnblockedAlsoWithoutAPassword() {
        console.load("topics");
        createUser("intern-1");
        open("access?tab=users&q=intern", "Block…");
        page.click("Block user");
        page.awaitText("Blocked the user intern-1.");
        page.awaitText("dialog", "Close");
        page.click("Close");
        page.click("Block a user…");
        page.enter("dialog input", "intern-2");
        console.runInShell(page.text("dialog .cmd"));
        page.click("Cancel");
        page.awaitText("tbody", "intern-2 none blocked");
        assertThat(page.text("tbody tr")).contains("intern-1", "blocked");
        assertThat(admin.security().listBlockedUsers()).containsExactly("intern-1", "intern-2");
        page.assertAccessible("users-blocked");
        page.browser().resize(390, 800);
        page.assertAccessible("phone-users");

        page.click("Unblock…");
        page.click("Unblock user");
        page.awaitText("tbody tr", "active");
        assertThat(admin.security().listBlockedUsers()).containsExactly("intern-2");
    }

    @Test
    void liveViewEndsWithTheNewestRecordsOfABurst() {
        console.load(topicWithRecords("burst", 0));
        awaitCluster("the live view has begun")
                .pollInterval(Duration.ofMillis(500))
                .until(
                        () -> {
                            console.fill("burst", 0, 1);
                            return page.text(".records").contains("record 0");
                        });
        console.fill("burst", 0, 120);
        page.awaitText(".records tbody tr", "record 119");
        page.awaitText(".records", "record 70");
    }

    @Test
    void incompatibleSchemaListsTheProblemsWithAllVersionsOrSaysThatThereAreMore() {
        console.load("topics");
        var settings = "{subject: 'strict', settings: {compatibility: 'SCHEMA_COMPATIBILITY_%s'}}";
        page.call("SchemaService/AlterSchemaSettings", settings.formatted("NONE"));
        for (var name : List.of("first", "second")) {
            page.call(
                    "SchemaService/RegisterSchema",
                    "{subject: 'strict', definition: {text: '%s'}}".formatted(avro(List.of(name))));
        }
        page.call("SchemaService/AlterSchemaSettings", settings.formatted("BACKWARD_TRANSITIVE"));
        open("subject?name=strict", "New version");
        page.enter("[name=text]", avro(List.of("first", "second")));
        page.click("Register");
        page.awaitText("dialog", "It has 2 problems.");
        assertThat(page.text("dialog .findings")).contains("version 1", "version 2");

        page.enter("[name=text]", avro(IntStream.range(0, 200).mapToObj(i -> "f" + i).toList()));
        page.click("Register");
        page.awaitText("dialog", "It has at least");
    }

    private static String avro(List<String> fields) {
        return fields.stream()
                .map("{'name':'%s','type':'int'}"::formatted)
                .collect(Collectors.joining(",", "{'type':'record','name':'R','fields':[", "]}"))
                .replace('\'', '"');
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void reassignmentIsNoWriteAndAFailedNodeAppearsInHistoryAndDeletion() {
        createGroupWithOldRecords("moved", 100);
        console.cluster().addBroker(2);
        console.cluster().awaitServing(console.client());
        page.call(
                "ReassignmentService/ReassignPartitions",
                "{partitions: [{topic: {name: 'moved'}, targetReplicas: [2]}]}");
        awaitCluster("node 2 leads")
                .until(() -> console.cluster().leader(console.client(), "moved", 0) == 2);
        console.load("topics?q=moved");
        page.awaitText("tbody", "– 1 30 min ago");

        admin.createTopic(
                new NewTopic("failing", 0, 0, Map.of(), Collections.nCopies(3, List.of(2, 1))));
        console.fill("failing", 2, 1);
        console.cluster().node(2).kill();
        console.load("history?q=failing-2");
        page.awaitText(".timeline", "Node 2 was fenced");

        open("topic?name=failing", "Delete topic…");
        assertThat(page.text("dialog")).contains("24 hours").doesNotContain("immediately");
        page.enter("dialog input", "failing");
        page.click("Delete failing");
        page.awaitText("#notice", "Its files remain on node 2.");
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void groupWithoutMembersIsFallingBehindAndItsPageAlsoShowsRemovedRecords() {
        console.load("groups?kind=GROUP_FILTER_FALLING_BEHIND&q=unattended");
        awaitCluster("the group is listed")
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .until(
                        () -> {
                            console.fill("unattended", 0, 1);
                            return page.text("tbody").contains("falling behind");
                        });
        page.click("unattended");
        page.awaitText("[aria-label=Findings]", "unattended");
        page.awaitText("[aria-label=Diagnosis]", "were removed before the group committed them");
        page.assertAccessible("group-findings");
    }
}
