// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Opens every page and dialog of the console in a real browser while the cluster loses one node
/// after another, and checks that each figure is true or marked as incomplete.
///
/// Nodes 1 to 3 are the voters. The topic `safe` has a replica on each of them, `split` has one
/// partition on node 1 and one on node 4, and `lost` is only on node 4. Every partition has ten
/// records, 1.0 MB in total, which the group `readers` has not read. The share group `workers` has
/// not read `split`, and its dead-letter topic is `lost`.
@Tag("console-cluster")
@ResourceLock("browser")
class ConsoleIncompleteDataIT {

    /// The failures in the order in which they occur. Each adds to the previous ones.
    private enum Outage {
        OFFLINE_PARTITIONS,
        KILLED_VOTER,
        NO_QUORUM
    }

    private static final String NO_PLAN = "No plan can be made";

    private static ConsoleFixture console;
    private static ConsolePage page;
    private static int schemaId;

    /// A group without lag, whose coordinator is node 3.
    private static String finishedGroup;

    private final ConsoleTour tour = new ConsoleTour(page);
    private Outage outage = Outage.OFFLINE_PARTITIONS;

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 3);
        page = console.page();
        console.cluster().awaitServing(console.client());
        console.load("overview");
        createTopic("safe", 3, List.of(List.of(3, 1, 2)));
        finishedGroup = createFinishedGroup();
        page.call(
                "AdminService/AlterConfigs",
                "{scope: {cluster: true}, set: {'replica.balance.on.join.enable': 'false'}}");
        var schema = RegisterSchemaRequest.newBuilder().setSubject("safe-value");
        schema.getDefinitionBuilder().setText("\"string\"");
        schemaId = console.client().schemas().registerSchema(schema.build()).getVersion().getId();
        page.call("SecurityService/CreateUser", "{name: 'alice', password: 'a long password'}");
        page.call(
                "SecurityService/AlterQuotas",
                "{changes: [{entity: {userName: 'alice'}, set: {producer_byte_rate: 5000}}]}");
        console.cluster().run("acl", "grant", "alice", "--read", "safe").assertSucceeded();
    }

    private static String createFinishedGroup() {
        var admin = console.client().admin();
        for (int i = 0; i < 100; i++) {
            var name = "finished-" + i;
            admin.alterGroupOffsets(name, Map.of(new TopicPartition("safe", 0), 10L));
            if (admin.describeGroup(name).getCoordinator() == 3) {
                return name;
            }
            admin.deleteGroup(name);
        }
        throw new AssertionError("node 3 coordinates none of 100 groups");
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static void createTopic(String name, int ageHours, List<List<Integer>> replicas) {
        var admin = console.client().admin();
        admin.createTopic(new NewTopic(name, 0, 0, Map.of(), replicas));
        long timeMs = System.currentTimeMillis() - Duration.ofHours(ageHours).toMillis();
        for (int i = 0; i < replicas.size(); i++) {
            console.produce(
                    Collections.nCopies(
                            10,
                            new ProducerRecord(
                                    name, i, null, new byte[100_000], List.of(), timeMs)));
            admin.alterGroupOffsets("readers", Map.of(new TopicPartition(name, i), 0L));
        }
    }

    /// One partition without a leader makes the whole list of groups fail:
    /// <https://github.com/redpanda-data/console/issues/2573>
    /// <https://github.com/kafbat/kafka-ui/issues/675>
    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void everyFigureIsTrueOrMarkedAsIncomplete() throws IOException {
        checkAbortedRecords();
        checkLiveViewFollowsNewPartitions();
        addNodeWithSoleReplicas();
        checkHealthyCluster();
        var chartStart = lagChartStart("3");
        checkDrain(chartStart);

        tour.open("topic?name=lost", "1.0 MB before replication");
        console.cluster().node(4).kill();
        tour.expect("main", "Partition 0 has no leader", "0 offline unknown unknown unknown");
        startBlockedDecommission();
        tour.open("topic?name=lost&tab=records", "missing from this list", "0 found");
        tour.open("group?name=readers", "Delete…");
        checkAllViews(Outage.OFFLINE_PARTITIONS);

        returnCoordinatorToNode3();
        console.cluster().node(3).kill();
        console.cluster().awaitServing(console.client());
        assertThat(lagChartStart("[12]")).isEqualTo(chartStart);
        tour.open("group?name=readers", "Delete…");
        page.assertAccessible("incomplete-group");
        checkAllViews(Outage.KILLED_VOTER);

        // Only a page that has loaded the group offers to delete it.
        tour.open("group?name=readers", "Delete…");
        console.cluster().node(2).kill();
        tour.expect("main", "may be out of date");
        checkAllViews(Outage.NO_QUORUM);

        tour.open("nodes", "1 node serving");
        console.cluster().node(1).kill();
        tour.expect("main", "The state of the nodes is unknown", "Showing data from");
        tour.assertNoFailures();
    }

    /// The internal topics exist by now, so they have no replica on the new node.
    private static void addNodeWithSoleReplicas() {
        awaitCluster("the offset resets have created the audit topic")
                .ignoreExceptions()
                .until(() -> !console.client().admin().partitionsFor("__weir_audit").isEmpty());
        console.cluster().addBroker(4);
        console.cluster().awaitServing(console.client());
        createTopic("split", 5, List.of(List.of(1), List.of(4)));
        createTopic("lost", 7, List.of(List.of(4)));
        var admin = console.client().admin();
        admin.shareGroups()
                .resetShareOffsets(
                        "workers",
                        Map.of(
                                new TopicPartition("split", 0),
                                0L,
                                new TopicPartition("split", 1),
                                0L));
        admin.alterConfigs(
                new ConfigResource.Topic("lost"),
                Map.of("errors.deadletterqueue.group.enable", "true"),
                List.of());
        admin.alterConfigs(
                new ConfigResource.Group("workers"),
                Map.of("errors.deadletterqueue.topic.name", "lost"),
                List.of());
    }

    private void checkHealthyCluster() {
        tour.open("topics", "partitions, 4.0 MB before", "split 2 healthy 2.0 MB");
        tour.open("topics?by=TOPIC_ORDER_NAME", "split 2 .* safe 1 .* lost 1");
        tour.open("topics?by=TOPIC_ORDER_NAME&up=1", "lost 1 .* safe 1 .* split 2");
        tour.open("groups", "Groups 3 groups", "split 7 h 40 ", "split 5 h 20 –", "safe now 0 ");
        tour.open("groups?by=GROUP_ORDER_NAME", "readers.* finished");
        tour.open("groups?by=GROUP_ORDER_NAME&up=1", "finished.* readers");
        // The lag in this topic, not the group's largest.
        tour.open("topic?name=safe", "readers 3 h");
        tour.dialog("Change", typing("216000000"), "= 60 h");
    }

    private void checkAbortedRecords() {
        var admin = console.client().admin();
        console.createTopic("aborted", 1);
        admin.alterGroupOffsets("current", Map.of(new TopicPartition("aborted", 0), 0L));
        var settings =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        console.cluster().bootstrap(),
                        "transactional.id",
                        "job");
        long timeMs = System.currentTimeMillis() - Duration.ofMinutes(20).toMillis();
        try (var producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            var _ =
                    producer.send(
                            new org.apache.kafka.clients.producer.ProducerRecord<>(
                                    "aborted", 0, timeMs, "key", "value"));
            producer.flush();
            producer.abortTransaction();
        }
        tour.open("groups", "aborted now 2 ");
        admin.deleteGroup("current");
        admin.deleteTopic("aborted");
    }

    private static void checkLayout(String name) {
        page.browser().resize(390, 800);
        page.assertAccessible(name + "-phone");
        page.browser().resize(1280, 800);
        page.assertAccessible(name);
    }

    private void checkDrain(String chartStart) {
        tour.open(
                "nodes",
                "Nodes 2 and 3 can be stopped safely",
                "Node 4 can be stopped, but 2 partitions have their only replica");
        checkLayout("stop-caveat");
        page.browser().run("document.querySelector('[aria-label=\"Drain node 3\"]').click()");
        page.click("Drain node 3");
        tour.expect("main", "3 drained");
        assertThat(lagChartStart("[12]")).isEqualTo(chartStart);
        tour.open("nodes", "3 drained");
        page.click("Undo drain…");
        tour.expect("dialog[open]", "The node is drained");
        page.click("Undo drain");
        tour.expect("main", "3 serving");
    }

    private static void returnCoordinatorToNode3() {
        var admin = console.client().admin();
        awaitCluster("node 3 is the coordinator again")
                .untilAsserted(
                        () -> {
                            page.call(
                                    "AdminService/ElectLeaders",
                                    "{type: 'ELECTION_TYPE_PREFERRED'}");
                            assertThat(admin.describeGroup(finishedGroup).getCoordinator())
                                    .isEqualTo(3);
                        });
    }

    /// Returns the time of the first sample in the lag chart of [#finishedGroup].
    private String lagChartStart(String coordinatorPattern) {
        tour.open(
                "group?name=" + finishedGroup,
                "Coordinator node " + coordinatorPattern,
                "Lag 0 records");
        var start =
                ConsoleTour.RENDERED_NODES + ".find(n => n.type?.name == 'Chart').props.times[0]";
        awaitCluster("the lag chart has a sample").until(() -> page.isTrue(start));
        return page.browser().run("return String(" + start + ")");
    }

    private void checkLiveViewFollowsNewPartitions() {
        console.createTopic("growing", 1);
        tour.open("topic?name=growing&tab=records", "1 partition,");
        console.cluster().run("topic", "alter", "growing", "--partitions", "2");
        tour.expect("main", "2 partitions,");
        tour.expect("main", "No records");
        var record = ProducerRecord.ofUtf8("growing", "just arrived").withPartition(1);
        // The page does not show when its event stream has reconnected.
        awaitCluster("the live view shows the new partition")
                .until(
                        () -> {
                            console.produce(List.of(record));
                            return page.text("main").contains("just arrived");
                        });
        console.client().admin().deleteTopic("growing");
        tour.expect("main", "has been deleted");
    }

    /// Some dialogs exist only during a reassignment or a decommission. These cannot finish,
    /// because there is no leader to copy from.
    private void startBlockedDecommission() {
        page.assertAccessible("incomplete-topic");
        page.click("Reassign…");
        page.enter("dialog input", "1");
        tour.expect("dialog[open]", "copies an unknown amount of data");
        page.click("Reassign partition 0");
        tour.expect("main", "an unknown amount of data copied", "blocked");
        page.call(
                "ReassignmentService/ReassignPartitions",
                "{partitions: [{topic: {name: 'split'}, partition: 1, targetReplicas: [1]}]}");
        page.call("ReassignmentService/DecommissionNode", "{nodeId: 4}");
    }

    /// Must start on the page of the group `readers`.
    private void checkAllViews(Outage current) throws IOException {
        outage = current;
        tour.coverAllViews(
                "with " + outage,
                () -> {
                    checkGroups();
                    checkShareGroup();
                    checkOverviewAndHistory();
                    checkTopics();
                    checkTopicDialogs();
                    checkRecords();
                    checkNodes();
                    checkReassignments();
                    checkAccess();
                    checkSchemas();
                });
    }

    private String byOutage(String offlinePartitions, String killedVoter, String noQuorum) {
        return switch (outage) {
            case OFFLINE_PARTITIONS -> offlinePartitions;
            case KILLED_VOTER -> killedVoter;
            case NO_QUORUM -> noQuorum;
        };
    }

    /// Without a quorum, some figures depend on which partitions node 1 happens to lead. Their
    /// patterns list every true result.
    private String byQuorum(String withQuorum, String withoutQuorum) {
        return byOutage(withQuorum, withQuorum, withoutQuorum);
    }

    private static Runnable typing(String value) {
        return () -> page.enter("dialog input", value);
    }

    private static Runnable choosing(String value) {
        return () -> page.enter("dialog select", value);
    }

    private void checkGroups() {
        tour.expect(
                "main",
                byQuorum("Lag at least 20 records", "Lag (at least [12]0 records|unknown)"),
                "lost lag unknown",
                byQuorum("safe lag 10 ", "safe lag (10|unknown) "),
                byQuorum("split lag at least 10 ", "split lag (at least 10|unknown) "));
        tour.dialog("Delete…", "deletes the group's committed offsets");
        tour.dialog(
                "Reset offsets",
                () -> page.enter("dialog [aria-label=Topic]", "split"),
                "Partition 1 is excluded",
                byQuorum("and skip 10\\.", "and skip 10\\.|committed offsets are unknown"));
        tour.open(
                "groups",
                byQuorum("Groups 3 groups", "Groups (at least [123] |An unknown number)"),
                byQuorum("at least 5 h at least 20 ", "Groups may be missing"),
                byQuorum("split at least 5 h at least 10 –", "Groups may be missing"),
                byQuorum("safe now 0 ", "Falling behind unknown"));
        tour.sidebarDialog(
                "[data-find]", "lost topic", byQuorum("readers group", "Groups may be missing"));
        tour.sidebarDialog("button[aria-label='Keyboard shortcuts']", "Next row");
    }

    private void checkShareGroup() {
        tour.open(
                "share-group?name=workers",
                byQuorum("Waiting at least 10 Acquired 0 ", "Waiting (at least 10|unknown) "),
                byQuorum("Oldest at least 5 h", "Oldest (at least 5 h|unknown)"),
                byQuorum("split-1 0 unknown 0 0 0 0 unknown", "split-1 0 unknown|Dead unknown"));
        tour.dialog("Re-send", "cannot be counted|Not re-sent yet: an unknown number");
        tour.dialog("Set the topic", "Dead-letter topic of workers");
        tour.dialog(
                "Explain a record", byQuorum("record split 0 0", "record split 0 0|Enter a topic"));
        tour.dialog(
                "Reset offsets",
                byQuorum(
                        "Partition 1 is excluded.* and skip 10\\.",
                        "Partition 1 is excluded|start offsets are unknown"));
    }

    private void checkOverviewAndHistory() {
        tour.open(
                "overview",
                byQuorum("2 partitions have no leader", "cannot reach an active controller"),
                "Bytes in (at least|unknown).* Bytes out (at least|unknown)",
                "4 fenced.* observer 0 unknown unknown",
                byOutage(
                        "3 serving",
                        "3 fenced.* voter 0 unknown unknown",
                        "2 unresponsive \\w+ unknown unknown unknown"));
        tour.open("history?q=created", "created topic lost");
    }

    private void checkTopics() {
        tour.open(
                "topics",
                byQuorum(
                        "4 partitions, at least 2.0 MB",
                        "4 partitions, (at least [12].0 MB|size unknown)"),
                byOutage(
                        "Unhealthy 2 No consumers 0",
                        "Unhealthy 3 No consumers 0",
                        "Unhealthy 3 No consumers (0|unknown)"),
                byOutage(
                        "safe 1 healthy 1.0 MB",
                        "1 of 1 under-replicated 1.0 MB",
                        "1 of 1 under-replicated (1.0 MB|unknown)"),
                "lost 1 1 of 1 offline unknown unknown "
                        + byQuorum("1 unknown", "(at least 1|unknown) unknown"),
                "split 2 1 of 2 offline "
                        + byQuorum("at least 1.0 MB", "(at least 1.0 MB|unknown)"));
        tour.dialog("New topic", "weir topic create");
        tour.open(
                "topic?name=safe",
                byQuorum("each, 1.0 MB before", "each, (1.0 MB before|size unknown)"),
                byOutage(
                        "0 (leader |in sync ){3}1.0 MB",
                        "0 (leader |in sync ){2}unresponsive 1.0 MB",
                        "Nodes 2 and 3 did not respond.* unresponsive unresponsive"),
                byQuorum(" 0 10 10 .*readers 3 h", "Groups may be missing"));
        tour.open(
                "topic?name=lost",
                "size unknown, write rate unknown",
                "0 being added offline unknown unknown unknown");
        tour.dialog("Delete topic", "an unknown amount", "unknown whether the topic is in use");
        tour.dialog("Reassign…", typing("2"), byQuorum("copies an unknown amount", NO_PLAN));
    }

    private void checkTopicDialogs() {
        tour.open(
                "topic?name=split",
                "at least 1.0 MB before",
                "Partition 1 has no leader",
                byQuorum("readers at least 5 h", "Groups may be missing"));
        tour.dialog("Delete topic", "deletes at least 1.0 MB");
        tour.dialog("Add partitions", "The topic has 2 partitions");
        tour.dialog("Elect preferred", "if it is live and in sync");
        tour.dialog("Replication factor", typing("2"), byQuorum("copies at least 1.0 MB", NO_PLAN));
        tour.dialog(
                "Change",
                () -> {
                    page.enter("dialog input", "60000");
                    page.click("Apply");
                },
                byQuorum(
                        "0 10 1.0 MB .*1 unknown unknown unknown unknown",
                        "cannot be stopped|1 unknown unknown unknown unknown"));
    }

    private void checkRecords() {
        tour.open("topic?name=split&tab=records&open=0:9", "2 partitions");
        tour.dialog("Delete…", choosing("all"), "Partition 1 is excluded", "Delete 10 records");
        tour.expect("main", "Partition 1 is missing from this list", "10 found");
        tour.dialog("Send again", "the record at offset 9");
        tour.dialog("Re-send", "Partition 1 is excluded", "Found at least 10 records");
        page.captureDownloads();
        tour.dialog(
                "Export",
                () -> page.click("Download"),
                "Saved 10 records",
                "Partition 1 is incomplete");
        tour.dialog("Produce", "Produce to split");
    }

    private void checkNodes() {
        var down = byOutage("4", "3 and 4", "2, 3 and 4");
        tour.open(
                "nodes",
                byOutage(
                        "3 nodes serving, 1 unavailable",
                        "2 nodes serving, 2 unavailable No node can be stopped safely",
                        "1 node serving, 3 unavailable No node can be stopped safely"),
                "rack-4 0 2 unknown unknown unknown",
                "Disks.* 4 unknown Metadata quorum",
                byOutage(
                        "1 more can fail",
                        "0 more can fail.* 3 not in contact",
                        "2 unknown \\S+ (unknown )?3 unknown|Cannot load the quorum"),
                "unknown " + down + " Limits unknown on nodes? " + down,
                "memory users unknown on nodes? " + down);
        tour.dialog(
                "Drain…",
                "Leadership of up to|No leadership can move",
                byOutage("only replica", "not be safe", "not be safe"));
        tour.dialog(
                "Decommission a node", choosing("4"), byQuorum("No further partition", NO_PLAN));
        tour.open("node?id=4", "The configuration is unknown");
        tour.open("node?id=1&q=node.id", "node.id 1 file");
    }

    private void checkReassignments() {
        tour.open(
                "reassignments",
                "2 partitions are being reassigned an unknown amount of data copied",
                "It still has 2 replicas",
                "1 serving \\d+ \\S+ .B unknown unknown",
                "4 fenced.* 2 unknown unknown unknown",
                "lost-0 4 → 1 blocked");
        tour.dialog("Cancel all", "an unknown amount");
        tour.dialog("Cancel…", "an unknown amount");
        tour.dialog("Cancel decommission", "becomes a normal node");
        tour.dialog("Balance", byQuorum("No partition needs|Reassigns.* unknown unknown", NO_PLAN));
        tour.dialog("Elect preferred", "all topics");
        tour.dialog("Change throttle", "MB/s per node");
    }

    /// Without a quorum, the registry may be unavailable, but it must never appear to be empty.
    private void checkSchemas() {
        var orFailure = byQuorum("", "|Retrying automatically|Cannot load the schema");
        tour.open("schemas", "safe-value Avro 1" + orFailure);
        tour.dialog("New schema", "Only check compatibility");
        tour.open("subject?name=safe-value", "1 version\\." + orFailure);
        tour.dialog("Settings…", byQuorum("In effect", "In effect|settings are unknown"));
        tour.dialog("Delete…", byQuorum("Delete version 1", "Delete version 1|are unknown"));
        tour.open("topic?name=safe&tab=schemas", "version 1: Avro" + orFailure);
        tour.dialog("Validate values", "rejects its whole batch");
        tour.open("schema?id=" + schemaId, "Subjects safe-value, version 1" + orFailure);
    }

    private void checkAccess() {
        tour.open("access", "User:alice allow READ topic safe");
        tour.dialog("New ACL", "weir acl grant");
        tour.dialog("Delete…", "allows User:alice");
        tour.open("access?tab=users", "alice SCRAM", "1 total");
        tour.dialog("Block…", "Block user alice");
        tour.dialog("New user", "weir user create");
        tour.dialog("Password…", "Set the password of alice");
        tour.dialog("Delete…", "Delete user alice");
        tour.open("access?tab=quotas", "alice – 5.0 kB/s", "1 total");
        tour.dialog("New quota", "Applies to");
        tour.dialog("Edit…", "Quota of user alice");
        tour.dialog("Delete…", "Delete the quota of user alice");
        tour.open(
                "access?tab=audit",
                byQuorum("offsets reset", "offsets reset|Retrying automatically"));
    }
}
