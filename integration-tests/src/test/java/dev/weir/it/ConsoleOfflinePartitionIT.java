// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.AdminResults;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests the console in a real browser while some partitions of a topic have no leader.
@Tag("console-cluster")
@ResourceLock("browser")
class ConsoleOfflinePartitionIT {

    private static ConsoleFixture console;
    private static ConsolePage page;

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 3);
        page = console.page();
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @Test
    void availablePartitionsAreListedWatchedExportedResetResentAndDeleted() {
        var client = console.client();
        console.cluster().awaitServing(client);
        console.createTopic("single", 6);
        console.cluster().createTopic(client, "copies", 1);
        console.produce(
                IntStream.range(0, 6)
                        .mapToObj(
                                i ->
                                        ProducerRecord.ofUtf8("single", "record " + i)
                                                .withPartition(i))
                        .toList());
        var online =
                IntStream.range(0, 6)
                        .filter(i -> console.cluster().leader(client, "single", i) != 3)
                        .boxed()
                        .toList();
        assertThat(online).hasSize(4);
        var first = new TopicPartition("single", online.getFirst());
        client.admin().commitGroupOffsets("readers", Map.of(first, 1L), Map.of());
        console.load("overview");
        console.cluster().node(3).kill();
        page.awaitText("2 partitions have no leader");
        page.captureDownloads();

        page.show("topic?name=single&tab=records");
        page.awaitText("are missing from this list");
        page.awaitText("4 found.");
        page.awaitText("Live, from node 1");
        console.produce(
                List.of(
                        ProducerRecord.ofUtf8("single", "just arrived")
                                .withPartition(first.partition())));
        page.awaitText("just arrived");
        page.assertAccessible("offline-partitions");

        page.click("Export");
        page.click("Download");
        assertThat(page.download()).hasLineCount(5 + 2);
        page.awaitText("are incomplete in the file");
        page.click("Close");

        page.click("Re-send");
        page.enter("dialog input", "copies");
        page.click("Send 5 records");
        page.awaitText("Incomplete: sent 5 records to copies.");
        assertThat(page.text("dialog")).contains("are excluded");
        page.click("Close");

        page.show("group?name=readers");
        page.awaitText("single");
        page.click("Reset offsets");
        page.awaitText("are excluded");
        page.assertAccessible("offline-reset");
        page.click("Replay 1 record");
        awaitCluster("the offset is reset")
                .until(
                        () ->
                                client.admin().describeGroup("readers").getPartitionsList().stream()
                                        .anyMatch(
                                                each ->
                                                        AdminResults.topicPartition(each)
                                                                        .equals(first)
                                                                && AdminResults.committedOffset(
                                                                                        each)
                                                                                .orElse(-1)
                                                                        == 0));

        page.show("topic?name=single&tab=records");
        page.click("Delete…");
        page.enter("dialog select", "all");
        page.click("Delete 5 records");
        page.awaitText("Deleted 5 records.");
        assertThat(page.text("dialog")).contains("are unchanged");
    }
}
