// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;

/// Tests `weir queue`, and the backup of share groups, against a node in this process. Each test
/// uses one name for its topic and its group.
class QueueCommandTest {
    @TempDir private static Path directory;
    private static TestNode node;
    private static WeirClient client;

    @BeforeAll
    static void startNode() {
        node = TestCluster.singleNode(directory.resolve("node"));
        client = WeirClient.connect(node.address());
    }

    @AfterAll
    static void stopNode() {
        client.close();
        node.close();
    }

    @Test
    void receivesOnlyRequestedRecordsAndShowsTheRest() {
        createTopic("jobs");

        assertThat(receive("jobs", "--max-records 2")).isEqualTo("a\nb\n");

        assertThat(run("queue list").succeeded()).containsPattern("jobs +0");
        // The node omits the backlog if its lookup takes more than two seconds.
        await("the backlog")
                .untilAsserted(
                        () -> {
                            var described = run("queue describe jobs");
                            assertThat(described.succeeded())
                                    .containsPattern("jobs +0 +2 +2 +0 +0 +0 +0 +\\d");
                            assertThat(described.err()).contains("the group has no members");
                        });
        assertThat(receive("jobs", "--max-records 1 --output json"))
                .contains("\"value\":\"c\"", "\"deliveryCount\":1");
    }

    @Test
    void keepsAFailingRecordUntilItIsGivenUp() {
        createTopic("failing");
        run("group config failing --config share.retry.backoff.ms=0").succeeded();

        assertThat(receive("failing", "--max-records 6 --acknowledge release"))
                .isEqualTo("a\na\na\na\nb\na\n");

        var command = "queue give-up failing failing 0 ";
        assertThat(run("queue describe failing").err())
                .contains("1 record(s) keep failing", "weir " + command + 0);
        assertThat(json("failing")).contains("\"dead\":0");
        assertThat(run(command + 0).succeeded()).contains("offset 0 of failing-0 was given up");
        assertThat(run(command + 0).succeeded()).contains("already finished");
        assertThat(run(command + 99).err()).contains("the group has not reached it");
        assertThat(run("queue describe failing").err())
                .doesNotContain("keep failing")
                .contains("1 record(s) were given up");
    }

    @Test
    @Tag("long")
    void releasesRecordThatCannotBeWritten() throws IOException {
        createTopic("pipe");
        var closed = OutputStream.nullOutputStream();
        closed.close();

        assertThat(receiveInto(closed, "pipe", "--max-records 4").exitCode()).isOne();

        assertThat(receive("pipe", "--max-records 4").lines())
                .containsExactlyInAnyOrder("a", "b", "c", "d");
    }

    @Test
    @Tag("long")
    void resetsAndDeletesOnlyShareGroups() {
        createTopic("reset");
        var reset = "queue reset-offsets reset --topic reset ";

        assertThat(run(reset + "--to-offset 9").succeeded()).containsPattern("reset +0 +- +4");
        run(reset + "--to-earliest --dry-run").succeeded();
        assertThat(run(reset + "--shift-by -1 --output json").succeeded())
                .contains("\"oldOffset\":4,\"newOffset\":3");
        assertThat(receive("reset", "--max-records 1")).isEqualTo("d\n");

        run("queue delete-offsets reset --topic reset").succeeded();
        assertThat(json("reset")).contains("\"partitions\":[]");
        run("queue delete reset").succeeded();
        assertThat(run("queue describe reset").err()).contains("'weir queue list'");

        run("group reset-offsets reset --topic reset --to-latest").succeeded();
        assertThat(run("queue delete reset").err()).contains("GROUP_TYPE_MISMATCH");
        run("group describe reset").succeeded();
    }

    @Test
    @Tag("long")
    void resendsDeadLettersOnceAfterConfirmation() {
        createTopic("dead");
        addDeadLetterTopic("dead");
        assertThat(run("queue reset-offsets dead --topic dead --to-earliest").exitCode()).isZero();
        assertThat(run("queue resend dead --yes").succeeded()).contains("resent 0 records");
        assertThat(receive("dead", "--max-records 1 --acknowledge reject")).isEqualTo("a\n");
        await("the dead letter").until(() -> json("dead").contains("\"dead\":1"));

        assertThat(run("queue resend dead --output json").err()).contains("Every group", "--yes");
        assertThat(run("queue resend dead --yes").succeeded()).contains("resent 1 record");
        assertThat(run("queue resend dead --yes").succeeded()).contains("resent 0 records");

        assertThat(receive("dead", "--max-records 4")).isEqualTo("b\nc\nd\na\n");
    }

    @Test
    @Tag("long")
    void restoreResumesAtOldestUnfinishedRecord() {
        createTopic("saved");
        addDeadLetterTopic("saved");
        run("group config saved --config share.retry.backoff.ms=3600000").succeeded();
        assertThat(receive("saved", "--max-records 1")).isEqualTo("a\n");
        assertThat(receive("saved", "--max-records 1 --acknowledge release")).isEqualTo("b\n");
        assertThat(receive("saved", "--max-records 1")).isEqualTo("c\n");
        var backup = directory.resolve("backup") + " --topic saved*";
        run("backup create " + backup).succeeded();
        run("queue delete saved").succeeded();
        run("group config saved --remove-config errors.deadletterqueue.topic.name").succeeded();
        run("topic delete saved").succeeded();
        run("topic delete saved-dlq").succeeded();

        createTopic("other");
        run("group reset-offsets saved --topic other --to-latest").succeeded();
        assertThat(run("backup restore " + backup).err()).contains("a consumer group in this");
        run("group delete saved").succeeded();
        run("backup restore " + backup).succeeded();

        assertThat(json("saved")).contains("\"deadLetterTopic\":\"saved-dlq\"");
        assertThat(receive("saved", "--max-records 3")).isEqualTo("b\nc\nd\n");

        // A later run follows a name that has become a consumer group.
        run("queue delete saved").succeeded();
        run("group reset-offsets saved --topic saved --to-latest").succeeded();
        run("backup create " + backup).succeeded();
    }

    private static void createTopic(String name) {
        run("topic create " + name + " --partitions 1").succeeded();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : List.of("a", "b", "c", "d")) {
                producer.send(ProducerRecord.ofUtf8(name, value)).join();
            }
        }
    }

    private static void addDeadLetterTopic(String group) {
        var setting = " --config errors.deadletterqueue.";
        run("topic create " + group + "-dlq" + setting + "group.enable=true").succeeded();
        run("group config " + group + setting + "topic.name=" + group + "-dlq").succeeded();
    }

    private static String receive(String name, String options) {
        var output = new ByteArrayOutputStream();
        var result = receiveInto(output, name, options);
        assertThat(result.err()).doesNotContain("warning");
        result.succeeded();
        return output.toString(UTF_8);
    }

    /// Runs `weir queue receive`, and waits until its member has left the group.
    private static CliRunResult receiveInto(OutputStream output, String name, String options) {
        var line = "%s --topic %s %s --bootstrap %s".formatted(name, name, options, node.address());
        var err = new StringWriter();
        int exitCode =
                new CommandLine(new QueueReceiveCommand(output))
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .setErr(new PrintWriter(err, true))
                        .execute(line.split(" ", -1));
        var groups = client.admin().shareGroups();
        await("an empty group").until(() -> groups.describe(name).getMembersList().isEmpty());
        return new CliRunResult(exitCode, "", err.toString());
    }

    private static String json(String group) {
        return run("queue describe " + group + " --output json").succeeded();
    }

    private static CliRunResult run(String line) {
        return runOn(node, line);
    }

    private static CliRunResult runOn(TestNode target, String line) {
        return CliRunResult.of(line + " --bootstrap " + target.address());
    }
}
