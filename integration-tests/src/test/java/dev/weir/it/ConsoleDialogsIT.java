// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;
import static dev.weir.it.HeadlessBrowser.ESCAPE;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests the console's main flows, and what depends on the browser: dialogs under a real mouse and
/// keyboard on a slow network, text fields, and narrow windows. [ConsoleFirefoxIT] repeats these
/// tests in Firefox.
@Tag("console-dialogs")
class ConsoleDialogsIT extends AbstractConsoleIT {

    private List<String> values(String topic) {
        return console.read(topic, 0).stream()
                .map(record -> new String(record.valueBytes(), UTF_8))
                .toList();
    }

    private void awaitHeldRequest() {
        awaitCluster("a request is held").until(() -> page.isTrue("window.heldRequests"));
    }

    @Test
    void topicIsCreatedWrittenSearchedExportedConsumedAndDeleted() {
        open("topics", "New topic");
        page.type("dialog input", "orders");
        page.click("Create orders");
        page.awaitText("#notice", "Created the topic orders.");
        page.click("Records");
        page.awaitText("No records yet");
        page.click("Produce…");
        page.enter("dialog [aria-label=Value]", "{\"status\":\"refused\"}");
        page.enter("dialog [aria-label=Partition]", "0");
        page.click("Produce");
        page.awaitText("Written to partition 0 at offset 0.");
        page.click("Close");
        console.fill("orders", 0, 3);
        page.awaitText(".records", "record 2");

        page.type("[aria-label=Filter]", "refused");
        page.awaitText("1 total");
        page.captureDownloads();
        page.click("Export…");
        page.click("Download");
        assertThat(page.download()).contains("refused").doesNotContain("record 2");
        page.awaitText("#notice", "Saved 1 record.");

        admin.alterGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), 4L));
        console.load("groups");
        page.click("billing");
        page.awaitText("The group has no members");
        page.click("Reset offsets…");
        page.click("Replay 4 records");
        page.awaitText("#notice", "billing will replay 4 records and skip none.");
        assertThat(admin.describeGroup("billing").getPartitions(0).getCommittedOffset()).isZero();

        page.show("topic?name=orders");
        page.click("Delete topic…");
        page.enter("dialog input", "orders");
        page.click("Delete orders");
        page.awaitText("#notice", "Deleted the topic orders.");
        page.show("history?q=orders");
        page.awaitText(".timeline", "deleted topic orders");
        page.show("overview");
        page.awaitText("The cluster is healthy.");
        assertThat(page.text("#notice")).isEmpty();
    }

    @Test
    void deletionOfRecordsCannotBeLeftWhileItRunsAndShowsItsOutcome() {
        var address = topicWithRecords("purged", 5);
        console.load("topics");
        page.show(address);
        page.click("Delete…");
        page.enter("dialog select", "all");
        page.holdRequests("\"before\"");
        page.click("Delete 5 records");
        page.awaitText("dialog", "This cannot be stopped.");

        page.clickWithMouse("Cancel", 1);
        page.browser().type(ESCAPE.repeat(3));
        goBackAndAwaitReturnTo(address);
        assertThat(page.text("dialog[open] .buttons :enabled")).isEmpty();
        page.assertAccessible("dialog-running");
        page.releaseRequests();
        page.awaitText("dialog[open]", "Deleted 5 records.");

        page.browser().back();
        page.awaitText("h1", "Topics");
    }

    private void goBackAndAwaitReturnTo(String address) {
        page.browser().run("addEventListener('hashchange', () => window.hasGoneBack = true)");
        page.browser().back();
        awaitCluster("the browser has gone back").until(() -> page.isTrue("window.hasGoneBack"));
        assertThat(page.browser().run("return location.hash")).isEqualTo("#" + address);
    }

    @Test
    void deletionOfAUserCannotBeCancelledWhileItRunsAndShowsItsOutcome() {
        console.load("access?tab=users&q=leaver");
        createUser("leaver");
        open("access?tab=users&q=leaver", "Delete…");
        page.holdRequests("leaver");
        page.click("Delete user");
        awaitHeldRequest();
        page.clickWithMouse("Cancel", 1);
        assertThat(page.text("dialog[open]")).contains("This cannot be stopped.");
        page.releaseRequests();
        page.awaitText("#notice", "Deleted the user leaver.");
        page.assertAccessible("notice");
    }

    @Test
    void doubleClickOnASlowNetworkSendsEveryRecordOnce() {
        console.createTopic("twice-copy", 1);
        open(topicWithRecords("twice", 30), "Re-send…");
        page.enter("dialog input", "twice-copy");
        page.awaitAction("Send 30 records");
        page.holdRequests("\"name\":\"twice-copy\"");
        page.clickWithMouse("Send 30 records", 2);

        assertThat(page.text("dialog[open] .buttons")).containsSubsequence("Stop", "Send 30");
        assertThat(page.text("dialog[open]")).doesNotContain("Stopping");
        page.releaseRequests();
        page.awaitText("dialog[open]", "Sent 30 records to twice-copy.");
        assertThat(values("twice-copy")).isEqualTo(values("twice"));
    }

    /// The action is faster than the second click, which finds the button enabled again.
    @Test
    void doubleClickOnAFastNetworkProducesOneRecord() {
        open(topicWithRecords("once", 1), "Produce…");
        page.click("Produce");
        page.awaitText("at offset 1.");
        page.clickWithMouse("Produce again", 2);
        page.awaitText("dialog[open]", "Written to partition 0 at offset 2.");
        page.awaitAction("Produce again");
        assertThat(values("once")).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"escape", "back"})
    void leavingAResendStopsItWithAnAccountAndTheRestCanBeSent(String way) {
        var target = way + "-copy";
        console.createTopic(target, 1);
        var address = topicWithRecords(way, 10_500);
        console.load("topics");
        page.show(address);
        page.click("Re-send…");
        page.enter("dialog input", target);
        page.holdRequests("\"target\":.*\"fromOffset\":\"0\"");
        page.click("Send 10,500 records");
        awaitHeldRequest();

        if (way.equals("back")) {
            goBackAndAwaitReturnTo(address);
        } else {
            page.browser().type(ESCAPE.repeat(3));
        }
        page.awaitText("dialog[open]", "Stopping…");
        page.releaseRequests();
        page.awaitText("dialog[open]", "Incomplete");
        assertThat(page.text("dialog").replace(",", ""))
                .contains("sent " + values(target).size() + " records");

        page.click("Send the rest");
        page.awaitText("dialog[open]", "Sent 10,500 records");
        assertThat(values(target)).isEqualTo(values(way));
    }

    @Test
    void resendWhosePageDisappearsLeavesItsAccountAsANotice() {
        console.createTopic("vanishing-copy", 1);
        open(topicWithRecords("vanishing", 3), "Re-send…");
        page.enter("dialog input", "vanishing-copy");
        page.holdRequests("\"target\"");
        page.click("Send 3 records");
        awaitHeldRequest();
        admin.deleteTopic("vanishing");
        page.awaitText("This topic has been deleted");
        page.releaseRequests();
        page.awaitText("#notice", "Incomplete: sent 0 records");
    }

    @Test
    void partlyFailedResendIsFinishedExactly() {
        console.createTopic("sizes", 1);
        admin.createTopic(new NewTopic("strict", 1, 1, Map.of("max.message.bytes", "200")), false);
        var expected = IntStream.range(0, 40).mapToObj(i -> i + "x".repeat(300)).toList();
        console.produce(expected.stream().map(v -> ProducerRecord.ofUtf8("sizes", v)).toList());
        open("topic?tab=records&name=sizes", "Re-send…");
        page.enter("dialog input", "strict");
        page.click("Send 40 records");
        page.awaitText("dialog", "Incomplete: sent 0 records");
        assertThat(page.text("dialog .cmd")).contains("--from 0 ", "--before 40");
        page.assertAccessible("resend-rest");

        admin.alterConfigs(
                new ConfigResource.Topic("strict"), Map.of(), List.of("max.message.bytes"));
        awaitCluster("the rest is sent")
                .until(
                        () -> {
                            page.browser()
                                    .run("document.querySelector('dialog form').requestSubmit()");
                            return page.text("dialog").contains("Sent 40 records to strict.");
                        });
        assertThat(values("strict")).containsExactlyInAnyOrderElementsOf(expected);
    }

    @Test
    void refusedRecordReplacesThePreviousSuccess() {
        open(topicWithRecords("refusing", 0), "Produce…");
        page.click("Produce");
        page.awaitText("Written to partition 0");
        admin.alterConfigs(
                new ConfigResource.Topic("refusing"),
                Map.of("value.schema.validation", "id"),
                List.of());
        awaitCluster("the record is refused")
                .until(
                        () -> {
                            page.click("Produce again");
                            page.awaitAction("Produce again");
                            return !page.text("dialog [role=alert]").isEmpty();
                        });
        assertThat(page.text("dialog")).doesNotContain("Written to");
    }

    @Test
    void escapeAndBackKeepATypedSchema() {
        console.load("topics");
        page.show("schemas");
        page.click("New schema");
        page.enter("[name=subject]", "kept-value");
        page.type("[name=text]", "\"string\"" + ESCAPE.repeat(3));
        page.awaitText("dialog[open]", "To discard your input, press Cancel.");
        goBackAndAwaitReturnTo("schemas");
        assertThat(page.value("dialog[open] [name=text]")).isEqualTo("\"string\"");
        page.click("Register");
        page.awaitText("#notice", "The schema is version 1 of kept-value.");

        page.click("Settings…");
        page.awaitText("dialog[open]", "Settings of kept-value");
        page.browser().type(ESCAPE);
        awaitCluster("Escape closes a dialog without input")
                .until(() -> page.text("dialog").isEmpty());
    }

    @Test
    void resetKeepsItsFieldsDuringARefreshAndAChangeOfTheTarget() {
        topicWithRecords("left", 2);
        topicWithRecords("right", 2);
        var left = new TopicPartition("left", 0);
        admin.alterGroupOffsets("both", Map.of(left, 1L, new TopicPartition("right", 0), 1L));
        open("group?name=both", "Reset offsets…");
        page.awaitText("dialog", "will replay");
        var time = page.value("dialog input");
        page.enter("dialog select", "offset");
        page.enter("dialog input", "0");
        page.enter("dialog select", "time");
        assertThat(page.value("dialog input")).isEqualTo(time);

        page.type("[aria-label=Topic]", "-ov");
        admin.alterGroupOffsets("both", Map.of(left, 0L));
        page.awaitText("main", "left lag 2");
        page.browser().type("er");
        assertThat(page.value("[aria-label=Topic]")).isEqualTo("left-over");
    }

    @Test
    void editedRecordKeepsItsLineEndings() {
        console.createTopic("lines", 1);
        console.produce(List.of(ProducerRecord.ofUtf8("lines", "a\r\nb\nc\r\nd")));
        open("topic?tab=records&name=lines&open=0:0", "Send again");
        page.type("dialog [aria-label=Value]", "!\uE007e");
        page.click("Produce");
        page.awaitText("at offset 1.");
        page.enter("dialog [aria-label=Value]", "new\na\nb\nc\nd!\ne");
        page.click("Produce again");
        page.awaitText("at offset 2.");
        assertThat(values("lines")).endsWith("a\r\nb\nc\r\nd!\r\ne", "new\r\na\r\nb\nc\r\nd!\r\ne");
    }

    @Test
    void everyActionIsAvailableOnAPhone() {
        var topic = "a-topic-with-a-rather-long-name-for-a-phone";
        var records = topicWithRecords(topic, 3);
        admin.alterGroupOffsets("phone", Map.of(new TopicPartition(topic, 0), 1L));
        console.load("topics");
        createUser("phone-user");
        var hiddenButtons =
                """
                return [...document.querySelectorAll("main :is(button, .btn):not(thead *)")]
                  .filter(each => !each.checkVisibility() || each.getBoundingClientRect().right > innerWidth)
                  .map(each => each.textContent).join();
                """;
        page.browser().resize(390, 800);
        Map.of(
                        "topics",
                        "New topic",
                        "topic?name=" + topic,
                        "Delete topic…",
                        "topic?tab=schemas&name=" + topic,
                        "Validate values…",
                        "group?name=phone",
                        "Delete…",
                        "schemas",
                        "New schema",
                        "nodes",
                        "Drain…",
                        "reassignments",
                        "Change throttle…",
                        "access?tab=users",
                        "Password…",
                        records + "&open=0:0",
                        "Send again…")
                .forEach(
                        (address, lastButton) -> {
                            page.show(address);
                            page.awaitText("main", lastButton);
                            assertThat(page.browser().run(hiddenButtons)).as(address).isEmpty();
                        });

        page.show(records);
        page.awaitText("3 total");
        page.assertAccessible("phone-records");
        page.clickWithMouse("Delete…", 1);
        page.enter("dialog select", "all");
        page.awaitAction("Delete 3 records");
        page.assertAccessible("phone-delete-records");
        page.clickWithMouse("Delete 3 records", 1);
        page.awaitText("Deleted 3 records.");
    }

    @Test
    void quotasAndTheAuditLogAreReadableOnAPhone() {
        topicWithRecords("audited", 1);
        admin.alterGroupOffsets("audited-readers", Map.of(new TopicPartition("audited", 0), 1L));
        admin.deleteGroup("audited-readers");
        console.load("topics");
        page.call(
                "SecurityService/AlterQuotas",
                """
                {changes: [{entity: {userName: 'reporting-service', clientId: 'nightly-export-job'},
                  set: {producer_byte_rate: 5e6, request_percentage: 12.5}}]}\
                """);
        page.browser().resize(390, 800);
        var cramped =
                """
                return [...document.querySelectorAll("main tbody :is(th, td, .clip)")]
                  .filter(each => each.scrollWidth > each.clientWidth + 1
                    || (!each.matches(".clip") && each.clientWidth < 300))
                  .map(each => each.textContent).join();
                """;
        page.show("access?tab=quotas");
        page.awaitText(
                "tbody", "reporting-service nightly-export-job 5.0 MB/s – Request time: 12.5");
        assertThat(page.browser().run(cramped)).isEmpty();
        page.assertAccessible("phone-quotas");
        page.show("access?tab=audit&q=audited-readers");
        page.awaitText("tbody", "group deleted");
        assertThat(page.browser().run(cramped)).isEmpty();
        page.assertAccessible("phone-audit");
    }

    @Test
    void compactedTopicSaysBeforehandThatItsRecordsCannotBeDeleted() {
        admin.createTopic(new NewTopic("table", 1, 1, Map.of("cleanup.policy", "compact")), false);
        console.load("topic?tab=records&name=table");
        page.awaitText("No records yet");
        page.clickWithMouse("Delete…", 1);
        page.awaitText("#notice", "cleanup.policy is compact");
        assertThat(page.text("dialog")).isEmpty();
    }
}
