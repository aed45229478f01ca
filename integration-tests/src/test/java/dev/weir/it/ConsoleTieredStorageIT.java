// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests the sizes that the console shows for a tiered topic, in a real browser.
@Tag("console")
@ResourceLock("browser")
class ConsoleTieredStorageIT {

    @Test
    void showsTheBacklogAndThenTheRemoteSize(@TempDir Path directory) {
        try (var console = ConsoleFixture.start(directory, 1, "remote.storage.file.enable=true")) {
            var admin = console.client().admin();
            var page = console.page();
            var cluster = new ConfigResource.Cluster();
            admin.alterConfigs(
                    cluster,
                    Map.of("remote.storage.url", directory.resolve("bucket").toUri().toString()),
                    List.of());
            admin.createTopic(
                    new NewTopic("orders", 1, 1, Map.of("remote.storage.enable", "true")));
            console.produce(List.of(ProducerRecord.ofUtf8("orders", "a")));

            console.load("topic?name=orders");
            awaitSizes(page, "Remote size\\s*0 B\\s*Upload backlog\\s*[1-9]");

            admin.alterConfigs(cluster, Map.of("remote.log.upload.interval.ms", "1"), List.of());
            awaitSizes(page, "Remote size\\s*[1-9]\\d* B\\s*Upload backlog\\s*0 B");
            page.assertAccessible("tiered-topic");
            page.click("Delete topic");
            page.awaitText("in tiered storage are deleted after a delay");
        }
    }

    private static void awaitSizes(ConsolePage page, String pattern) {
        awaitCluster("the sizes of the tiers")
                .untilAsserted(() -> assertThat(page.text(".stack")).containsPattern(pattern));
    }
}
