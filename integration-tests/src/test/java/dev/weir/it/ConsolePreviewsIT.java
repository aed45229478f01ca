// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WorkerConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests in a real browser that an action does what its dialog showed, or is refused, even if the
/// cluster changes while the dialog is open. This includes re-sending each dead letter once.
@Tag("console-dialogs")
class ConsolePreviewsIT extends AbstractConsoleIT {

    private long committed(String group) {
        return admin.describeGroup(group).getPartitions(0).getCommittedOffset();
    }

    private void commit(String group, String topic, long offset) {
        admin.alterGroupOffsets(group, Map.of(new TopicPartition(topic, 0), offset));
    }

    /// Runs a consumer until it has committed the offset `end`, and returns how many records it has
    /// read.
    private int consumeTo(String group, String topic, long end) {
        var count = new AtomicInteger();
        try (var consumer = console.client().consumer(ConsumerConfig.of(group, topic))) {
            awaitCluster(group + " commits the offset " + end)
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(100))
                                        .forEach(_ -> count.incrementAndGet());
                                consumer.commitSync();
                                return committed(group) == end;
                            });
        }
        return count.get();
    }

    @Test
    void resetDialogFollowsAConsumerThatAdvances() {
        topicWithRecords("busy", 9);
        commit("followed", "busy", 9);
        open("group?name=followed", "Reset offsets…");
        page.awaitAction("Replay 9 records");

        console.fill("busy", 0, 100);
        consumeTo("followed", "busy", 109);
        page.awaitAction("Replay 109 records");
        page.assertAccessible("reset-preview");
        page.click("Replay 109 records");
        page.awaitText("#notice", "followed will replay 109 records and skip none.");
        assertThat(consumeTo("followed", "busy", 109)).isEqualTo(109);
    }

    @Test
    void resetToTheLatestOffsetIsRefusedIfTheGroupHasPassedIt() {
        topicWithRecords("passed", 10);
        commit("overtaking", "passed", 8);
        open("group?name=overtaking", "Reset offsets…");
        page.enter("dialog select", "latest");
        page.holdRequests("CommitOffsets");
        page.click("Skip 2 records");
        console.fill("passed", 0, 50);
        consumeTo("overtaking", "passed", 60);
        page.releaseRequests();

        page.awaitText("dialog [role=alert]", "has moved");
        page.awaitText("dialog tbody", "0 60 60 0");
        page.assertAccessible("reset-refused");
        page.click("Reset offsets");
        page.awaitText("#notice", "will replay no records and skip none.");
        assertThat(committed("overtaking")).isEqualTo(60);
    }

    @Test
    void resetOfAShareGroupRepeatsNoJobThatWasFinishedAfterThePreview() {
        topicWithRecords("jobs", 5);
        startShareGroup("workers", "jobs");
        open("share-group?name=workers", "Reset offsets…");
        page.enter("dialog select", "latest");
        page.holdRequests("ResetShareOffsets");
        page.click("Skip 5 records");
        console.fill("jobs", 0, 20);
        try (var _ = console.client().worker(WorkerConfig.of("workers", "jobs"), _ -> {})) {
            awaitCluster("all jobs are finished").until(() -> startOffset("workers") == 25);
        }
        page.releaseRequests();

        page.awaitText("dialog [role=alert]", "has moved");
        assertThat(startOffset("workers")).isEqualTo(25);
        page.enter("dialog select", "earliest");
        page.click("Replay 25 records");
        page.awaitText("#notice", "workers will replay 25 records");
        assertThat(startOffset("workers")).isZero();
    }

    private void startShareGroup(String group, String topic) {
        admin.shareGroups().resetShareOffsets(group, Map.of(new TopicPartition(topic, 0), 0L));
    }

    private long startOffset(String group) {
        return admin.shareGroups().describe(group).getPartitions(0).getStartOffset();
    }

    @Test
    void resetButtonNamesTheReplayedAndTheSkippedRecords() {
        console.createTopic("uneven", 2);
        console.fill("uneven", 0, 400);
        console.fill("uneven", 1, 400);
        admin.alterGroupOffsets(
                "mixed",
                Map.of(new TopicPartition("uneven", 0), 325L, new TopicPartition("uneven", 1), 1L));
        open("group?name=mixed", "Reset offsets…");
        page.enter("dialog select", "offset");
        page.enter("dialog input", "300");
        page.awaitAction("Replay 25 and skip 299 records");
        page.browser().resize(390, 800);
        page.assertAccessible("phone-reset");
    }

    @Test
    void deletionReportsOnlyTheRecordsThatItHasDeleted() {
        open(topicWithRecords("shrinking", 70), "Delete…");
        page.enter("dialog select", "all");
        page.awaitAction("Delete 70 records");
        admin.deleteRecords(Map.of(new TopicPartition("shrinking", 0), StartPosition.at(60)));
        page.click("Delete 70 records");
        page.awaitText("dialog", "Deleted 10 records. The other 60 had been deleted since");
    }

    @Test
    void deletionSparesANewTopicWithTheSameName() {
        console.createTopic("reborn", 1);
        open("topic?name=reborn", "Delete topic…");
        page.enter("dialog input", "reborn");
        admin.deleteTopic("reborn");
        topicWithRecords("reborn", 1);
        page.awaitText("deleted and recreated");
        page.click("Delete reborn");
        page.awaitText("dialog [role=alert]", "has been deleted");
        assertThat(console.read("reborn", 0)).hasSize(1);
    }

    @Test
    void configIsNotChangedOverAnEditOfSomebodyElse() {
        console.createTopic("edited", 1);
        open("topic?name=edited", "Change");
        page.enter("dialog input", "30d");
        admin.alterConfigs(
                new ConfigResource.Topic("edited"), Map.of("retention.ms", "90d"), List.of());
        page.awaitText("main table:has([title^=retention])", "retention.ms 90 days");
        page.click("Apply");
        page.awaitText("dialog [role=alert]", "retention.ms");
        page.click("Apply");
        page.awaitText("main table:has([title^=retention])", "retention.ms 30 days");
    }

    @Test
    void quotaIsNotChangedOverAnEditOfSomebodyElse() {
        var change = "{changes: [{entity: {userName: 'ann'}, set: {producer_byte_rate: %s}}]}";
        console.load("topics");
        page.call("SecurityService/AlterQuotas", change.formatted("1e6"));
        open("access?tab=quotas", "Edit…");
        page.enter("[name=producer_byte_rate]", "3MB");
        page.call("SecurityService/AlterQuotas", change.formatted("2e6"));
        page.click("Save quota");
        page.awaitText("dialog [role=alert]", "producer_byte_rate");
        page.awaitText("main tbody", "2.0 MB/s");
        page.click("Save quota");
        page.awaitText("main tbody", "3.0 MB/s");
    }

    @Test
    void drainOfTheLastNodePromisesNoMove() {
        topicWithRecords("unmoved", 1);
        open("nodes", "Drain…");
        page.awaitText("dialog", "No leadership can move now");
        assertThat(page.text("dialog")).doesNotContain("moves to other nodes");
    }

    @Test
    void newVersionSaysThatItInheritsMetadataAndDoes() {
        console.load("topics");
        page.call(
                "SchemaService/RegisterSchema",
                """
                {subject: 'owned', definition: {text: '"int"',
                  metadataJson: '{"properties": {"owner": "billing"}}'}}\
                """);
        open("subject?name=owned", "New version");
        page.awaitText("dialog", "inherits the metadata and the rule set");
        page.enter("[name=text]", "\"long\"");
        page.click("Register");
        page.awaitText("main [aria-label=Schema]", "long");
        assertThat(page.text("main [aria-label=Metadata]")).contains("billing");
    }

    /// Creates a share group whose worker rejects `count` new jobs. Its topic has the same name.
    private void createDeadLetters(String group, int count) {
        console.createTopic(group, 1);
        startShareGroup(group, group);
        console.addDeadLetterTopic(group, group + "-dead");
        console.fill(group, 0, count);
        rejectUntil(group, count);
    }

    private void rejectUntil(String group, long end) {
        var config = WorkerConfig.of(group, group).withConcurrency(64);
        try (var _ = console.client().worker(config, job -> job.reject("no address").join())) {
            awaitCluster("the jobs are dead letters").until(() -> startOffset(group) == end);
        }
    }

    @Test
    void recordsTabShowsReasonsAndResendsDeadLettersThroughTheirGroup() {
        createDeadLetters("mail", 2);
        console.load("share-group?name=mail");
        page.awaitText("main", "Not re-sent 2 records");
        page.click("View dead letters");
        page.awaitText(".records", "record 0 not re-sent Reason: no address");
        page.click("Re-send…");
        page.awaitAction("Re-send 2 dead letters");
        page.assertAccessible("dead-letters-resend");
        page.click("Re-send 2 dead letters");
        page.awaitText("Sent 2 records.");
        page.click("Close");
        page.awaitText(".records", "record 0 re-sent");

        rejectUntil("mail", 4);
        console.load("topic?name=mail-dead&tab=records");
        page.awaitText(".records", "not re-sent");
        assertThat(page.text(".records").replaceAll("\\s+", " "))
                .containsSubsequence("not re-sent", "not re-sent", "record 1 re-sent");
        page.assertAccessible("dead-letters-list");
        page.click("Re-send…");
        page.click("Re-send 2 dead letters");
        page.awaitText("Sent 2 records.");

        console.load("share-group?name=mail");
        page.awaitText("main", "Not re-sent 0 records");
        assertThat(console.read("mail", 0)).hasSize(6);
    }

    @Test
    void twoUsersWhoResendAtOnceSendEachLetterOnce() {
        createDeadLetters("bulk", 1_500);
        open("share-group?name=bulk", "Re-send…");
        page.awaitAction("Re-send 1,500 dead letters");
        page.browser()
                .run(
                        """
                        window.other = import("./api.js").then(async ({ call }) => {
                          let sent = 0, step = {};
                          document.querySelector("dialog form").requestSubmit();
                          while (!step.done) {
                            step = await call("ShareGroupService/ResendDeadLetters", { group: "bulk" });
                            sent += Number(step.resent ?? 0);
                          }
                          return sent;
                        });
                        """);
        int other =
                Integer.parseInt(page.browser().runAsync("other.catch(String).then(arguments[0])"));

        page.awaitText("dialog", "Close");
        assertThat(page.text("dialog").replace(",", ""))
                .contains("Sent " + (1_500 - other) + " record")
                .doesNotContain("Stopped");
        assertThat(console.read("bulk", 0)).hasSize(3_000);
    }

    @Test
    void deadLetterTopicCanBeSetAndAMissingOneIsMarked() {
        topicWithRecords("tasks", 1);
        startShareGroup("tasks", "tasks");
        open("share-group?name=tasks", "Set the topic…");
        page.enter("dialog input", "tasks-dead");
        page.awaitText("dialog", "will be created");
        page.assertAccessible("dead-letters-topic");
        page.click("Apply");
        page.awaitText("main", "Topic tasks-dead Not re-sent 0 records");
        rejectUntil("tasks", 1);
        assertThat(console.read("tasks-dead", 0)).hasSize(1);

        admin.deleteTopic("tasks-dead");
        page.awaitText("main", "Topic tasks-dead does not exist");
        assertThat(page.text("[aria-label='Dead letters'] a")).isEmpty();
        page.assertAccessible("dead-letters-missing");

        console.createTopic("tasks-failed", 1);
        page.click("Set the topic…");
        page.enter("dialog input", "tasks-failed");
        page.awaitText("dialog", "will be changed to accept dead letters");
        console.runInShell(page.text("dialog .cmd"));
        page.click("Cancel");
        page.awaitText("main", "Topic tasks-failed Not re-sent 0 records");
    }
}
