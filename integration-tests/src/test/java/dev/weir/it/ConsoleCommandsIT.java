// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.cli.Weir;
import dev.weir.client.Admin;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WorkerConfig;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/// Tests that the commands in the console's dialogs have the same effect as their buttons.
///
/// Each scenario runs twice with the same assertions: once it presses the buttons, and once it runs
/// the displayed commands instead. The names are ones that a shell or the CLI could misread. The
/// dialogs for users, quotas, re-sending and producing are tested with their pages.
///
/// The tests that need a cluster without internal topics run first.
@Tag("console")
@ResourceLock("browser")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleCommandsIT {
    private static final String TOPIC = "-h";
    private static final String TOPIC_PAGE = "topic?name=" + TOPIC;
    private static final String THROTTLE = "replica.catchup.bytes.per.second";
    private static final ConfigResource CLUSTER = new ConfigResource.Cluster();

    private static ConsoleFixture console;
    private static ConsolePage page;
    private static Admin admin;

    /// The ways to carry out the action of a dialog.
    enum Trigger {
        BUTTON,
        COMMAND;

        /// Waits until the open dialog offers `action`, and carries it out.
        void confirm(String action) {
            page.awaitAction(action);
            if (this == BUTTON) {
                page.click(action);
            } else {
                run(page.text("dialog .cmd"));
            }
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 1);
        page = console.page();
        admin = console.client().admin();
        console.cluster().addBroker(2);
        console.cluster().awaitServing(console.client());
        run("weir cluster config --config leader.imbalance.per.broker.percentage=100");
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @ParameterizedTest
    @EnumSource
    @Order(1)
    void placementDialogsMatchTheirCommands(Trigger trigger) {
        recreateTopic(2);
        reassignAll("1");

        open("reassignments", "Balance");
        trigger.confirm("Start balancing");
        awaitValue(() -> leaders().stream().sorted().toList(), List.of(1, 2));
        awaitValue(() -> partitions(PartitionDescription::getReplicasCount), List.of(1, 1));

        open("reassignments", "Decommission a node");
        page.awaitText("2 at");
        page.enter("dialog select", "2");
        trigger.confirm("Decommission node 2");
        awaitReplicas("[[1], [1]]");

        open("reassignments", "Cancel decommission");
        trigger.confirm("Cancel decommission");
        awaitValue(() -> admin.reassignments().list().getNodesCount(), 0);

        open(TOPIC_PAGE, "Reassign…");
        page.enter("dialog select", "1");
        page.enter("dialog input", "2, 1");
        trigger.confirm("Reassign partition 1");
        awaitReplicas("[[1], [2, 1]]");

        open(TOPIC_PAGE, "Replication factor");
        page.enter("dialog input", "2");
        trigger.confirm("Change to 2");
        awaitReplicas("[[1, 2], [2, 1]]");
    }

    @ParameterizedTest
    @EnumSource
    @Order(2)
    void leadershipDialogsMatchTheirCommands(Trigger trigger) {
        recreateTopic(1);
        reassignAll("1,2");
        for (var address : List.of(TOPIC_PAGE, "reassignments")) {
            open("nodes", "Drain");
            trigger.confirm("Drain node 1");
            awaitValue(ConsoleCommandsIT::leaders, List.of(2));

            open("nodes", "Undo drain");
            trigger.confirm("Undo drain");
            awaitConfig(new ConfigResource.Broker(1), "leader.drain", "false");

            open(address, "Elect preferred leaders");
            assertThat(leaders()).containsExactly(2);
            trigger.confirm("Elect leaders");
            awaitValue(ConsoleCommandsIT::leaders, List.of(1));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Order(3)
    void throttleAndCancelDialogsMatchTheirCommands(Trigger trigger) {
        recreateTopic(2);
        reassignAll("1");
        var record = ProducerRecord.ofUtf8(TOPIC, "x".repeat(100_000));
        console.produce(Collections.nCopies(40, record.withPartition(0)));
        console.produce(Collections.nCopies(40, record.withPartition(1)));
        setThrottle(trigger, "unlimited", Long.MAX_VALUE);
        setThrottle(trigger, "0.05", 50_000);
        run("weir topic alter --replication-factor 2 -- " + TOPIC);
        if (trigger == Trigger.COMMAND) {
            assertThat(run(suggestedCommand("being reassigned"))).contains(TOPIC);
        }

        open("reassignments", "Cancel…");
        trigger.confirm("Cancel reassignment");
        awaitValue(() -> admin.reassignments().list().getReassignmentsCount(), 1);
        awaitValue(() -> partitions(PartitionDescription::getReplicasList).getFirst(), List.of(1));

        open("reassignments", "Cancel all");
        trigger.confirm("Cancel all");
        awaitReplicas("[[1], [1]]");
        setThrottle(trigger, "", 100_000_000);
    }

    @Test
    @Order(4)
    void suggestedCommandsCorrectTheLayoutAndFinishDecommissions() {
        recreateTopic(1);
        console.cluster().addBroker(3);
        run(suggestedCommand("only one replica"));
        awaitValue(() -> partitions(PartitionDescription::getIsrCount), List.of(3));
        run("weir topic alter --config min.insync.replicas=3 -- " + TOPIC);
        run(suggestedCommand("no spare replica"));
        awaitConfig(new ConfigResource.Topic(TOPIC), "min.insync.replicas", "2");
        run(suggestedCommand("only one voter"));
        awaitValue(() -> admin.explainCluster().getQuorum().getVoterCount(), 3);
        run("weir cluster voters 1");

        // ConsoleReassignmentsIT presses the button, with the same result.
        startDecommission(3);
        open("reassignments", "Finish");
        Trigger.COMMAND.confirm("Continue to decommission node 3");
        page.awaitText("Node 3 can be switched off");
        console.cluster().node(3).kill();

        console.cluster().addBroker(4);
        startDecommission(4);
        run(suggestedCommand("node 4 is not finished"));
        page.awaitText("Node 4 is decommissioned");
        console.cluster().node(4).kill();
    }

    @Test
    @Order(6)
    void examplesOnEmptyPagesAndInTheHistoryRun() {
        deleteTopics();
        run(example("topics"));
        assertThat(admin.partitionsFor("orders")).hasSize(6);
        console.produce(List.of(ProducerRecord.ofUtf8("orders", "first order")));
        run(example("groups") + " --until-end");
        run(example("access"));
        assertThat(admin.security().listAcls()).isNotEmpty();
        run("weir acl revoke alice --read 'orders*'");
        run(example("access?tab=quotas"));
        assertThat(admin.security().listQuotas()).hasSize(1);
        var createUser = example("access?tab=users").substring("weir ".length()).split(" ", -1);
        CliRunner.runWithInput(
                        "a long secret".getBytes(UTF_8),
                        console.cluster().withBootstrap(createUser))
                .assertSucceeded();

        console.load("history?q=alice");
        page.awaitText("alice");
        page.browser().run("document.querySelector('.timeline button').click()");
        page.awaitText("Previous metadata");
        assertThat(run(page.text(".timeline dd code"))).contains("orders");
    }

    @ParameterizedTest
    @EnumSource
    void topicDialogsMatchTheirCommands(Trigger trigger) {
        deleteTopics();
        var scope = new ConfigResource.Topic(TOPIC);
        open("topics", "New topic");
        page.enter("dialog input", TOPIC);
        page.enter("dialog label:nth-of-type(2) input", "2");
        page.enter("dialog label:nth-of-type(3) input", "1");
        page.enter("dialog select", "-1");
        trigger.confirm("Create " + TOPIC);
        awaitValue(() -> partitions(PartitionDescription::getReplicasCount), List.of(1, 1));
        awaitConfig(scope, "retention.ms", "-1");

        open(TOPIC_PAGE, "Add partitions");
        trigger.confirm("Increase to 4");
        awaitValue(() -> leaders().size(), 4);

        fill(0);
        open(TOPIC_PAGE, "Change");
        page.enter("dialog input", "1");
        page.click("Apply");
        trigger.confirm("Apply and delete records");
        awaitConfig(scope, "retention.ms", "1");

        open(TOPIC_PAGE, "Change");
        page.enter("dialog input", "");
        trigger.confirm("Reset to default");
        awaitConfig(scope, "retention.ms", "604800000");

        open(TOPIC_PAGE, "Delete topic");
        page.enter("dialog input", TOPIC);
        trigger.confirm("Delete " + TOPIC);
        awaitValue(() -> admin.listTopics().getTopicsCount(), 0);
    }

    @ParameterizedTest
    @EnumSource
    void deletingRecordsKeepsThoseThatArriveAfterThePreview(Trigger trigger) {
        recreateTopic(2);
        long firstMs = fill(0);
        open(TOPIC_PAGE + "&tab=records", "Delete…");
        page.enter("dialog input", Long.toString(firstMs + 3));
        trigger.confirm("Delete 3 records");
        awaitValue(() -> partitions(PartitionDescription::getLogStartOffset), List.of(3L, 0L));

        fill(1);
        open(TOPIC_PAGE + "&tab=records", "Delete…");
        page.enter("dialog select", "all");
        page.awaitAction("Delete 17 records");
        fill(1);
        trigger.confirm("Delete 17 records");
        awaitValue(() -> partitions(PartitionDescription::getLogStartOffset), List.of(10L, 10L));
    }

    /// A reset to the earliest offset, a time or an offset moves the group to the end:
    /// <https://github.com/provectus/kafka-ui/issues/4453>
    @ParameterizedTest
    @EnumSource
    void groupDialogsMatchTheirCommands(Trigger trigger) {
        recreateTopic(2);
        long firstMs = fill(0);
        var group = "@it's $HOME " + trigger;
        var address = "group?name=" + group.replace(" ", "%20");
        admin.alterGroupOffsets(group, Map.of(new TopicPartition(TOPIC, 0), 5L));
        Supplier<List<Long>> offsets =
                () ->
                        admin.listGroupOffsets(group, List.of()).getOffsetsList().stream()
                                .map(each -> each.getOffset())
                                .toList();

        open(address, "Reset offsets");
        page.enter("dialog input", "2026-29-12 13:00");
        page.awaitText("This date or time does not exist");
        assertThat(page.isTrue("document.querySelector('dialog .primary:enabled, dialog .cmd')"))
                .isFalse();
        page.enter("dialog input", Instant.ofEpochMilli(firstMs + 3).toString());
        trigger.confirm("Replay 2 records");
        awaitValue(offsets, List.of(3L));

        open(address, "Reset offsets");
        page.enter("dialog select", "latest");
        trigger.confirm("Skip 7 records");
        awaitValue(offsets, List.of(10L));

        open(address, "Reset offsets");
        page.enter("dialog select", "earliest");
        trigger.confirm("Replay 10 records");
        awaitValue(offsets, List.of(0L));

        open(address, "Reset offsets");
        page.enter("dialog select", "offset");
        page.enter("dialog input", "8");
        trigger.confirm("Skip 8 records");
        awaitValue(offsets, List.of(8L));

        open(address, "Delete…");
        trigger.confirm("Delete " + group);
        awaitValue(offsets, List.of());

        awaitValue(() -> run("weir cluster audit " + trigger).contains("group_deleted"), true);
        console.load("access?tab=audit&q=" + trigger);
        page.awaitText("group deleted");
        page.browser()
                .run("document.querySelectorAll('details').forEach(each => each.open = true)");
        assertThat(page.text("tbody"))
                .containsSubsequence("8 → none", "0 → 8", "10 → 0", "3 → 10", "5 → 3", "none → 5")
                .contains("anonymous", "127.0.0.1", trigger == Trigger.BUTTON ? "console" : "grpc");
        page.assertAccessible("audit-offsets");
    }

    @ParameterizedTest
    @EnumSource
    void shareGroupDialogsMatchTheirCommands(Trigger trigger) {
        recreateTopic(1);
        fill(0);
        var group = "@it's \"$HOME\" " + trigger.ordinal();
        var address = "share-group?name=" + group.replace(" ", "%20");
        Supplier<ShareGroupPartition> state =
                () -> admin.shareGroups().describe(group).getPartitions(0);
        admin.shareGroups().resetShareOffsets(group, Map.of(new TopicPartition(TOPIC, 0), 0L));
        console.addDeadLetterTopic(group, "dead");

        open(address, "Reset offsets");
        page.enter("dialog select", "offset");
        page.enter("dialog input", "7");
        trigger.confirm("Skip 7 records");
        awaitValue(() -> state.get().getStartOffset(), 7L);

        var config = WorkerConfig.of(group, TOPIC);
        try (var _ = console.client().worker(config, each -> each.reject("invalid").join())) {
            awaitValue(() -> state.get().getTotalDeadLettered(), 3L);
        }
        open(address, "View dead letters");
        page.awaitText("3 total");
        open(address, "Re-send");
        page.awaitText("Not re-sent yet: 3 dead letters in dead");
        page.browser().run("document.querySelector('dialog [type=checkbox]').click()");
        page.awaitText("--skip-invalid");
        trigger.confirm("Re-send 3 dead letters");
        awaitValue(() -> state.get().getBacklog().getEndOffset(), 13L);
        if (trigger == Trigger.BUTTON) {
            page.awaitText("Sent 3 records.");
        }
        open(address, "Re-send");
        page.awaitText("There is nothing to re-send");

        page.click("Cancel");
        page.click("Explain a record");
        page.enter("dialog [name=offset]", "8");
        page.click("Explain");
        page.awaitText("record was accepted, given up");
        assertThat(run(page.text("dialog .cmd"))).contains("record was accepted, given up");

        open(address, "Delete…");
        trigger.confirm("Delete " + group);
        awaitValue(() -> admin.shareGroups().list().getGroupsCount(), 0);
    }

    @ParameterizedTest
    @EnumSource
    void aclDialogsMatchTheirCommands(Trigger trigger) {
        Supplier<List<String>> acls =
                () ->
                        admin.security().listAcls().stream()
                                .map(
                                        acl ->
                                                String.join(
                                                        " ",
                                                        acl.getPrincipal(),
                                                        acl.getHost(),
                                                        acl.getOperation().name(),
                                                        acl.getPatternType().name(),
                                                        acl.getResourceName(),
                                                        acl.getPermission().name()))
                                .sorted()
                                .toList();
        var common =
                "User:-o'brien * ACL_OPERATION_READ ACL_PATTERN_TYPE_PREFIXED -orders"
                        + " ACL_PERMISSION_";
        var expected = new ArrayList<String>();
        for (var permission : List.of("ALLOW", "DENY")) {
            open("access", "New ACL");
            page.enter("dialog [name=user]", "-o'brien");
            page.enter("dialog [name=permission]", permission.equals("DENY") ? "deny" : "allow");
            page.enter("dialog [name=name]", "-orders*");
            trigger.confirm("Create 1 ACL");
            expected.add(common + permission);
            awaitValue(acls, expected);
        }
        for (var permission : List.of("ALLOW", "DENY")) {
            open("access?q=" + permission, "Delete…");
            trigger.confirm("Delete ACL");
            expected.remove(common + permission);
            awaitValue(acls, expected);
        }
    }

    /// Most findings need a failure to appear, so their commands are taken from the source code.
    @Test
    @Order(5)
    void commandsInTheTextsOfFindingsRun() throws IOException {
        recreateTopic(1);
        var partition = "weir explain partition -- " + TOPIC + " 0";
        var commands = FindingCommands.inSourceCode();
        assertThat(commands).contains("weir cluster quorum", "weir cluster upgrade --finalize");
        assertThat(commands)
                .allSatisfy(
                        command -> {
                            if (FindingCommands.NEEDING_ARGUMENTS.contains(command)) {
                                assertThat(run(command + " --help"))
                                        .startsWith("Usage: " + command);
                            } else {
                                run(
                                        command.startsWith("weir explain partition")
                                                ? partition
                                                : command);
                            }
                        });
    }

    @Test
    void datesOfOtherYearsShowTheirYear() {
        console.load("topics");
        assertThat(format("timeOrDate", "1703851200000")).isEqualTo("29 Dec 2023");
    }

    /// Calls a function of `format.js` in the browser.
    private static String format(String function, String argument) {
        return page.browser()
                .runAsync(
                        """
                        const [name, argument, done] = arguments;
                        import("./format.js").then(format => done(String(format[name](argument))));
                        """,
                        function,
                        argument);
    }

    /// Runs the `weir` commands of a script, and returns their output. A real shell splits them
    /// into arguments, but they run in this process, which is much faster.
    private static String run(String script) {
        var shell =
                new ProcessBuilder(
                        "sh", "-c", "weir() { printf '%s\\0' \"$@\"; echo; }\n" + script);
        var commands = WeirBinary.await(CliRunner.start(shell)).outText().lines().toList();
        assertThat(commands).as(script).isNotEmpty();
        var output = new StringWriter();
        var writer = new PrintWriter(output, true);
        for (var command : commands) {
            var words = new ArrayList<>(List.of(command.split("\0", 0)));
            words.add(2, "--bootstrap=" + console.cluster().bootstrap());
            int exitCode = Weir.run(writer, writer, words.toArray(String[]::new));
            assertThat(exitCode).as("%s: %s", script, output).isZero();
        }
        return output.toString();
    }

    /// Returns the command in the Overview's finding or notice that contains `title`.
    private static String suggestedCommand(String title) {
        var script =
                """
                const item = [...document.querySelectorAll(".findings li")]
                  .find(each => each.innerText.includes(arguments[0]));
                return item?.querySelector("code")?.innerText ?? item?.innerText.match(/'(weir .*?)'/)?.[1] ?? "";
                """;
        console.load("overview");
        return awaitCluster("a command is suggested for: " + title)
                .until(() -> page.browser().run(script, title), text -> !text.isEmpty());
    }

    /// The node gets a replica first, because an empty node is decommissioned in one step.
    private static void startDecommission(int node) {
        recreateTopic(1);
        reassignAll(Integer.toString(node));
        run("weir cluster decommission --no-wait " + node);
    }

    private static String example(String address) {
        console.load(address);
        return awaitCluster("an example is shown on " + address)
                .until(() -> page.text(".empty code"), text -> !text.isEmpty());
    }

    private static void open(String address, String button) {
        console.load(address);
        page.click(button);
    }

    private static <T> void awaitValue(Supplier<T> actual, T expected) {
        awaitCluster("the value is " + expected)
                .untilAsserted(() -> assertThat(actual.get()).isEqualTo(expected));
    }

    private static void awaitReplicas(String expected) {
        awaitValue(() -> partitions(PartitionDescription::getReplicasList).toString(), expected);
        awaitValue(() -> admin.reassignments().list().getReassignmentsCount(), 0);
    }

    private static void awaitConfig(ConfigResource scope, String name, String expected) {
        awaitValue(
                () ->
                        admin.describeConfigs(scope).getConfigsList().stream()
                                .filter(each -> each.getName().equals(name))
                                .findFirst()
                                .orElseThrow()
                                .getValue(),
                expected);
    }

    private static void setThrottle(Trigger trigger, String text, long expectedBytesPerSecond) {
        open("reassignments", "Change throttle");
        page.enter("dialog input", text);
        trigger.confirm(text.isEmpty() ? "Reset to default" : "Apply");
        awaitConfig(CLUSTER, THROTTLE, Long.toString(expectedBytesPerSecond));
    }

    private static <T> List<T> partitions(Function<PartitionDescription, T> property) {
        return ProcessCluster.partitions(console.client(), TOPIC).stream().map(property).toList();
    }

    private static List<Integer> leaders() {
        return partitions(PartitionDescription::getLeader);
    }

    private static void reassignAll(String nodes) {
        for (int partition : partitions(PartitionDescription::getPartition)) {
            run(
                    "weir cluster reassign --partition %d --to %s --wait -- %s"
                            .formatted(partition, nodes, TOPIC));
        }
    }

    private static void deleteTopics() {
        admin.listTopics().getTopicsList().forEach(each -> admin.deleteTopic(each.getName()));
    }

    private static void recreateTopic(int partitions) {
        deleteTopics();
        console.createTopic(TOPIC, partitions);
    }

    /// Appends ten records that are one millisecond apart, and returns the first timestamp.
    private static long fill(int partition) {
        long firstMs = System.currentTimeMillis() - 60_000;
        console.produce(
                LongStream.range(firstMs, firstMs + 10)
                        .mapToObj(
                                ms ->
                                        new ProducerRecord(
                                                TOPIC, partition, null, new byte[1], List.of(), ms))
                        .toList());
        return firstMs;
    }
}
