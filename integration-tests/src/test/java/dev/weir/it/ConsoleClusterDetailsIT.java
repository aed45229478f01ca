// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// Tests in a real browser that the console shows the offsets and preferred leaders of partitions,
/// and the configuration of each node. The last test kills a node.
@Tag("console-cluster")
@ResourceLock("browser")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleClusterDetailsIT {

    private static ConsoleFixture console;
    private static ConsolePage page;

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 3);
        page = console.page();
        console.cluster().awaitServing(console.client());
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @Test
    void topicShowsStartAndEndOffsetsAndThePreferredLeader() {
        console.cluster().createTopic(console.client(), "orders", 1);
        console.produce(Collections.nCopies(10, ProducerRecord.ofUtf8("orders", "order")));
        int preferred =
                ProcessCluster.partitions(console.client(), "orders").getFirst().getReplicas(0);
        console.load("topics");
        page.call(
                "AdminService/DeleteRecords",
                "{partitions: [{topic: {name: 'orders'}, before: {offset: 3}}]}");

        page.show("topic?name=orders");
        page.awaitText("\t3\t10\t7");
        assertThat(page.text("main thead")).contains("Start\tEnd\tRecords");
        assertThat(page.text("main")).doesNotContain("not led by");

        page.call(
                "AdminService/AlterConfigs",
                "{scope: {broker: %d}, set: {'leader.drain': 'true'}}".formatted(preferred));
        page.awaitText("1 partition is not led by its preferred leader");
        var cell = "main tbody td:nth-of-type(%d) [data-preferred]".formatted(preferred);
        awaitCluster("the preferred leader is a follower")
                .until(() -> page.text(cell).contains("in sync"));
        page.assertAccessible("topic-preferred-leader");
    }

    @Test
    void groupShowsItsFilter() {
        console.createTopic("selected", 1);
        var admin = console.client().admin();
        admin.alterGroupOffsets("selective", Map.of(new TopicPartition("selected", 0), 0L));
        admin.alterConfigs(
                new ConfigResource.Group("selective"), Map.of("filter", "offset > 1"), List.of());

        console.load("group?name=selective");

        page.awaitText("offset > 1");
    }

    @Test
    void partitionsBeyondTheFirstPageHaveOffsets() {
        console.createTopic("wide", 101);
        console.produce(
                Collections.nCopies(4, ProducerRecord.ofUtf8("wide", "x").withPartition(100)));

        console.load("topic?name=wide&skip=100");

        page.awaitText("101 to 101 of 101");
        page.awaitText("\t0\t4\t4");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void nodePageShowsTheFileOfThatNodeOrThatItIsUnknown() {
        console.load("nodes");
        page.click("3");
        page.awaitText("node.id\t3\tfile");
        // Node 1, which serves the page, has other values.
        assertThat(page.text("main"))
                .contains("console.enable\tfalse\tfile")
                .doesNotContain("ops.example");
        page.click("Not default");
        page.assertAccessible("node");
        assertThat(page.text("main tbody"))
                .doesNotContain("\tdefault\t", "data.extra.dirs", "logging.levels");
        page.browser().resize(390, 800);
        page.assertAccessible("node-phone");
        console.load("node?id=1&q=allowed.hosts");
        page.awaitText("ops.example");
        page.show("node?id=9");
        page.awaitText("9 is not registered");

        console.cluster().node(3).kill();
        page.show("node?id=3");

        page.awaitText("The configuration is unknown");
        assertThat(page.text("main")).doesNotContain("node.id");
    }
}
