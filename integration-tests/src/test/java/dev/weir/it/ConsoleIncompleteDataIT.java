// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// Opens the console's pages and dialogs in a real browser while the cluster loses nodes, and
/// checks that each figure is true or marked as incomplete.
///
/// Every partition has ten records, which the group `readers` has not read. The topic `safe` has
/// replicas on all nodes, `split` has one partition on node 1 and one on node 3, and `lost` is only
/// on node 3.
@Tag("console")
@ResourceLock("browser")
class ConsoleIncompleteDataIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private static ConsoleFixture console;
    private static ConsolePage page;

    private final List<String> failures = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 3);
        page = console.page();
        console.cluster().awaitServing(console.client());
        createTopic("safe", 3, List.of(List.of(3, 1, 2)));
        createTopic("split", 5, List.of(List.of(1), List.of(3)));
        createTopic("lost", 7, List.of(List.of(3)));
        console.client()
                .admin()
                .alterGroupOffsets("finished", Map.of(new TopicPartition("safe", 0), 10L));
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

    @Test
    void everyFigureIsTrueOrMarkedAsIncomplete() {
        console.load("overview");
        checkHealthyCluster();
        checkAbortedRecords();
        checkDrain();
        checkLiveViewFollowsNewPartitions();

        open("topic?name=lost", "1.0 MB before replication");
        console.cluster().node(3).kill();
        expect("main", "Partition 0 has no leader", "0 offline\\D* unknown unknown unknown");
        checkKilledNode();
        checkUnavailablePartitions();
        checkPlans();
        openRemainingDialogs();

        console.cluster().node(2).kill();
        checkLostQuorum();
        checkUnavailablePartitions();
        openRemainingDialogs();

        assertThat(failures).isEmpty();
    }

    private void checkHealthyCluster() {
        open("topics", "partitions, 4.0 MB before", "split 2 healthy 2.0 MB");
        open("groups", "Groups 2 groups", "split 7 h 40 ", "safe now 0 ");
        // The lag in this topic, not the group's largest.
        open("topic?name=safe", "readers 3 h");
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
        open("groups", "aborted now 2 ");
        admin.deleteGroup("current");
        admin.deleteTopic("aborted");
    }

    private static void checkLayout(String name) {
        page.browser().resize(390, 800);
        page.assertAccessible(name + "-phone");
        page.browser().resize(1280, 800);
        page.assertAccessible(name);
    }

    private void checkDrain() {
        open(
                "nodes",
                "Node 2 can be stopped safely",
                "Node 3 can be stopped, but 2 partitions have their only replica");
        checkLayout("stop-caveat");
        page.click("Drain…");
        page.click("Drain node 1");
        expect("main", "1 drained");
        page.click("Undo drain…");
        expect("dialog[open]", "The node is drained");
        page.click("Undo drain");
        expect("main", "1 serving");
    }

    private void checkLiveViewFollowsNewPartitions() {
        console.createTopic("growing", 1);
        open("topic?name=growing&tab=records", "1 partition,");
        console.cluster().run("topic", "alter", "growing", "--partitions", "2");
        expect("main", "2 partitions,");
        expect("main", "No records");
        var record = ProducerRecord.ofUtf8("growing", "just arrived").withPartition(1);
        // The page does not show when its event stream has reconnected.
        awaitCluster("the live view shows the new partition")
                .atMost(TIMEOUT)
                .until(
                        () -> {
                            console.produce(List.of(record));
                            return page.text("main").contains("just arrived");
                        });
        console.client().admin().deleteTopic("growing");
        expect("main", "has been deleted");
    }

    private void checkKilledNode() {
        open("topics", "at least 2.0 MB before", "safe 1 1 of 1 under-replicated 1.0 MB");
        open("topic?name=safe", "each, 1.0 MB before", "unresponsive\\D* 1.0 MB", "readers 3 h");
        open("groups", "Groups 2 groups", "at least 5 h at least 20 ", "safe now 0 ");
        open(
                "group?name=readers",
                "Lag at least 20 records",
                "lost lag unknown",
                "safe lag 10 ",
                "split lag at least 10 ");
        page.assertAccessible("incomplete-group");
        dialog("Reset offsets", "Reset readers");
        dialog("Delete…", "committed offsets");
        open("topic?name=split", "at least 1.0 MB before", "readers at least 5 h");
        page.assertAccessible("incomplete-topic");
        dialog("Delete topic", "deletes at least 1.0 MB");
    }

    private void checkUnavailablePartitions() {
        open("overview", "Bytes in (at least|unknown)", "3 fenced.* 0 unknown unknown");
        open(
                "topics",
                "lost 1 1 of 1 offline unknown unknown",
                "split 2 1 of 2 offline (at least 1.0 MB|unknown)");
        open(
                "nodes",
                "3 fenced.* unknown unknown unknown",
                "Disks.* 3 unknown",
                "Versions.* unknown (2 and )?3");
        open("node?id=3", "The configuration is unknown");
        open("reassignments", "3 fenced.* unknown unknown unknown");
        open(
                "topic?name=lost",
                "size unknown, write rate unknown",
                "0 (being added )?offline\\D* unknown unknown unknown");
        dialog("Delete topic", "an unknown amount", "unknown whether the topic is in use");
        open("topic?name=lost&tab=records", "missing from this list");
        dialog("Delete…", "Partition 0 is excluded");
        dialog("Re-send", "Partition 0 is excluded");
    }

    private void checkPlans() {
        open("topic?name=lost", "has no leader");
        page.click("Reassign…");
        page.enter("dialog input", "1");
        expect("dialog[open]", "copies an unknown amount of data");
        page.click("Reassign partition 0");
        expect("main", "an unknown amount of data copied", "blocked");
        dialog("Cancel all", "an unknown amount");
    }

    private void checkLostQuorum() {
        open(
                "topics",
                "may be out of date",
                "No consumers unknown",
                "lost 1 1 of 1 offline unknown unknown (at least 1|unknown)");
        open("topic?name=safe", "Nodes 2 and 3 did not respond", "Groups may be missing");
        open("groups", "Groups (at least|An unknown number)", "Groups may be missing");
        open("group?name=readers", "Lag (at least|unknown)");
        dialog("Reset offsets", "Reset readers");
        open("nodes", "1 node serving, 2 unavailable", "No node can be stopped safely");
        page.browser().run("document.querySelector('[data-find]').click()");
        expect("dialog[open]", "Groups may be missing");
        page.browser().run("document.querySelector('dialog[open]').close()");
    }

    /// These show no figures from other nodes, or only after further input.
    private void openRemainingDialogs() {
        openDialogs("topics", "New topic");
        openDialogs(
                "topic?name=split",
                "Change",
                "Add partitions",
                "Replication factor",
                "Reassign…",
                "Elect preferred");
        openDialogs("topic?name=split&tab=records", "Export", "Produce");
        openDialogs("nodes", "Drain…", "Decommission a node");
        openDialogs("reassignments", "Balance", "Elect preferred", "Change throttle", "Cancel…");
        open("history", "created topic lost");
        openDialogs("access", "New ACL");
        openDialogs("access?tab=users", "New user");
        openDialogs("access?tab=quotas", "New quota");
        open("access?tab=audit", "Access");
    }

    private void openDialogs(String address, String... buttons) {
        open(address);
        for (var button : buttons) {
            dialog(button, "Cancel|Close");
        }
    }

    private void open(String address, String... patterns) {
        page.browser()
                .runAsync("location.hash = '" + address + "'; setTimeout(arguments[0], 0, '')");
        expect("main", patterns);
    }

    private void dialog(String button, String... patterns) {
        if (expect("main", button)) {
            page.click(button);
            expect("dialog[open]", patterns);
            page.browser()
                    .run("document.querySelector('dialog[open] .push[type=button]')?.click()");
        }
    }

    /// Waits until an element's text, with single spaces, contains all regular expressions. Records
    /// a failure and returns false otherwise.
    private boolean expect(String selector, String... patterns) {
        try {
            awaitCluster(selector)
                    .atMost(TIMEOUT)
                    .untilAsserted(
                            () -> {
                                var text = page.text(selector).replaceAll("\\s+", " ");
                                assertThat(text).doesNotContain("NaN", "undefined", "[object");
                                for (var pattern : patterns) {
                                    assertThat(text).containsPattern(pattern);
                                }
                            });
            return true;
        } catch (ConditionTimeoutException e) {
            var failure = List.of(patterns) + " in: " + page.text(selector).replaceAll("\\s+", " ");
            System.err.println("Missing " + failure);
            failures.add(failure);
            return false;
        }
    }
}
