// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.Admin;
import dev.weir.client.ConfigResource;
import dev.weir.client.Delivery;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WorkerConfig;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Tests in a real browser how the console shows share groups. Their coordinator is never the node
/// that serves the console, so every figure passes between nodes.
@Tag("console")
@ResourceLock("browser")
class ConsoleShareGroupsIT {

    private static ConsoleFixture console;
    private static ConsolePage page;
    private static Admin admin;

    private final ConsoleTour tour = new ConsoleTour(page);

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 3);
        page = console.page();
        admin = console.client().admin();
        console.cluster().awaitServing(console.client());
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @BeforeEach
    void load() {
        console.load("overview");
    }

    @AfterEach
    void checkTexts() {
        tour.assertNoFailures();
    }

    @Test
    void showsRecordsInEveryState() {
        var group = createGroup("jobs", 1);
        console.addDeadLetterTopic(group, "jobs-dead");
        admin.alterConfigs(
                new ConfigResource.Group(group), Map.of("share.ordering", "key"), List.of());
        produce("jobs", "hold", 4);
        produce("jobs", "retry-a", 1);
        produce("jobs", "retry-b", 1);
        produce("jobs", "malformed", 4);
        produce("jobs", "fine", 5);
        produce("jobs-dead", "foreign", 1);
        var resume = new CompletableFuture<Boolean>();
        var config = WorkerConfig.of(group, "jobs").withConcurrency(4);
        try (var _ = console.client().worker(config, delivery -> process(delivery, resume))) {
            try {
                checkLists(group);
                checkPage(group);
            } finally {
                resume.complete(true);
            }
            awaitCluster("only the delayed records are unfinished")
                    .until(
                            () ->
                                    admin.shareGroups()
                                                    .describe(group)
                                                    .getPartitions(0)
                                                    .getStartOffset()
                                            == 4);
        }
        console.load("share-group?name=" + group);
        tour.expect("main", "0 members", "The share group has no members");
        tour.dialog(
                "Reset offsets",
                () -> page.enter("dialog select", "earliest"),
                "Replay at least 4 records");
        page.click("View dead letters");
        tour.expect("main", "malformed", "4 total");
        assertThat(page.text("main")).doesNotContain("foreign");
    }

    private static void process(Delivery delivery, CompletableFuture<Boolean> resume) {
        long offset = delivery.record().offset();
        if (offset == 0) {
            resume.join();
        } else if (offset == 4 || offset == 5) {
            delivery.release(Duration.ofHours(1)).join();
        } else if (offset >= 6 && offset < 10) {
            delivery.reject("no address").join();
        }
    }

    private void checkLists(String group) {
        tour.open(
                "groups?kind=GROUP_FILTER_SHARE",
                group + " share group \\w+( behind)? 1 jobs 3 h 6 –");
        tour.sidebarDialog("[data-find]", group + " share group");
        tour.open("topics?q=jobs&kind=TOPIC_FILTER_NO_CONSUMERS", "No consumers 1 ", "jobs-dead");
        tour.open("topic?name=jobs", group + " share group 3 h");
        tour.dialog("Delete topic", "1 group consumes it: " + group);
    }

    private void checkPage(String group) {
        tour.open(
                "group?name=" + group,
                "Share group, 1 member, 1 partition",
                "Waiting 3 Acquired 1 Delayed 2 Archiving 0 Dead 4 Oldest 3 h",
                "jobs-0 0 3 1 2 0 4 3 h",
                "127.0.0.1 jobs 1 ",
                "Copied 4 records",
                "share.ordering key this group");
        checkLayout("share-group");
        tour.dialog("Reset offsets", "cannot be reset while the group has members");
        tour.dialog("3 h", () -> page.click("Explain"), "holds delivery 1");
        tour.dialog(
                "Explain a record",
                () -> page.enter("[name=offset]", "1,200"),
                "without a sign or separators");
        tour.dialog(
                "Explain a record",
                () -> {
                    page.enter("[name=offset]", "1");
                    page.click("Explain");
                    tour.expect("dialog[open]", "waits for offset 0");
                    checkLayout("share-explain");
                });
        tour.dialog(
                "Re-send",
                () -> {
                    tour.expect("dialog[open]", "4 dead letters in jobs-dead");
                    checkLayout("share-resend");
                });
    }

    @Test
    void findingLeadsToTheGroupThatCannotWriteDeadLetters() {
        var group = createGroup("mail", 1);
        console.addDeadLetterTopic(group, "mail-dead");
        admin.deleteTopic("mail-dead");
        produce("mail", "malformed", 1);
        var config = WorkerConfig.of(group, "mail");
        try (var _ = console.client().worker(config, each -> each.reject("no address").join())) {
            tour.expect("main", group, "cannot write dead letters");
            tour.open(
                    "groups?kind=GROUP_FILTER_SHARE_PROBLEM",
                    "Share groups with problems",
                    group + " share group dead letters failing");
            checkLayout("share-groups");
            page.click(group);
            tour.expect("main", "Archiving 1 Dead 0", "Cannot write the dead letters for 1 record");
            page.assertAccessible("share-group-failing");
            tour.expect("main", "Topic mail-dead does not exist");
            assertThat(page.text("main button:disabled[title*='does not exist']"))
                    .isEqualTo("Re-send…");
        }
    }

    @Test
    void partitionsWithoutAStartOffsetMakeTotalsIncomplete() {
        var group = createGroup("wide", 101);
        produce("wide", "job", 2);

        tour.open(
                "share-group?skip=100&name=" + group,
                "Waiting at least 2 ",
                "Oldest at least 3 h",
                "wide-100 not started unknown 0 0 0 0 unknown 101 to 101 of 101");
        tour.open("groups", "wide at least 3 h at least 2 ");
        tour.open("share-group?name=absent", "Share group absent does not exist");
    }

    @Test
    void agesDoNotDependOnTheClockOfTheBrowser() {
        var group = createGroup("clock", 1);
        produce("clock", "job", 1);
        page.browser().run("window.realNow = Date.now; Date.now = () => realNow() + 86400000");
        try {
            tour.open("share-group?name=" + group, "Oldest 3 h");
        } finally {
            page.browser().run("Date.now = realNow");
            admin.deleteGroup(group);
            admin.deleteTopic("clock");
        }
    }

    /// Creates a topic, and a share group that has started in its first partition.
    private static String createGroup(String topic, int partitions) {
        console.createTopic(topic, partitions);
        for (int i = 0; i < 100; i++) {
            var group = topic + "-workers-" + i;
            admin.shareGroups().resetShareOffsets(group, Map.of(new TopicPartition(topic, 0), 0L));
            if (coordinator(group) != 1) {
                return group;
            }
            admin.deleteGroup(group);
        }
        throw new AssertionError("node 1 coordinates all of 100 groups");
    }

    private static int coordinator(String group) {
        return admin.shareGroups().describeWithoutBacklog(group).getCoordinator();
    }

    /// Appends records that are three hours old, with `text` as their key and value.
    private static void produce(String topic, String text, int count) {
        long timeMs = System.currentTimeMillis() - Duration.ofHours(3).toMillis();
        var bytes = text.getBytes(UTF_8);
        console.produce(
                Collections.nCopies(
                        count, new ProducerRecord(topic, 0, bytes, bytes, List.of(), timeMs)));
    }

    private static void checkLayout(String name) {
        page.browser().resize(390, 1800);
        page.assertAccessible(name + "-phone");
        page.browser().resize(1280, 1100);
        page.assertAccessible(name);
    }
}
