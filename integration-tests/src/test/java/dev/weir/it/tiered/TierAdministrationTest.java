// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.MetadataChange;
import dev.weir.cli.CliRunResult;
import dev.weir.client.MetadataWatch;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreOperation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Tests what an operator sees of a tiered topic, and the changes that could lose its records.
@Tag("tiered-storage")
class TierAdministrationTest {

    private static final String DISABLE =
            "topic alter orders --config remote.storage.enable=false --config"
                    + " remote.log.delete.on.disable=true";

    @TempDir private Path directory;

    @Test
    void showsBothTiersAndDeletesRemoteRecordsOnlyAfterConfirmation() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 3)) {
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.createTopic("orders", 1);
            try (var watch = tiered.client.admin().watchMetadata(OptionalLong.empty())) {
                watch.next(Duration.ofMinutes(1)).orElseThrow();
                tiered.produce("orders", List.of("a", "b", "c"));
                tiered.awaitOnlyRemote("orders", 0, 3);
                tiered.configure(Map.of("group.configs.max", "77"));
                assertNoUploadBeforeConfigChange(watch);
            }
            for (int node : tiered.cluster.runningIds()) {
                var describe =
                        "topic describe orders --bootstrap "
                                + tiered.cluster.member(node).address();
                await("the sizes")
                        .untilAsserted(
                                () ->
                                        assertThat(CliRunResult.of(describe).out())
                                                .containsPattern(
                                                        "REMOTE OFFSETS\\s+0 +0 +[1-9]\\d+ +0 +0 to"
                                                                + " 2"));
            }
            for (var change :
                    List.of(
                            DISABLE,
                            "topic alter orders --config retention.ms=1",
                            "topic alter orders --config retention.bytes=0")) {
                var refused = run(tiered, change);
                assertThat(refused.exitCode()).as(change).isOne();
                assertThat(refused.out() + refused.err()).contains("3 record");
            }
            assertThat(tiered.readKafka("orders", 3)).containsExactly("a", "b", "c");

            run(tiered, DISABLE + " --yes").succeeded();
            run(tiered, "topic alter orders --config remote.storage.enable=true").succeeded();
            tiered.produce("orders", List.of("d"));
            tiered.awaitOnlyRemote("orders", 0, 4);
            assertThat(tiered.readGrpc("orders", 1)).containsExactly("d");

            tiered.cluster.deleteTopic("orders");
            await("an empty bucket")
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> {
                                try (var files = Files.walk(directory.resolve("bucket"))) {
                                    assertThat(files.filter(Files::isRegularFile)).isEmpty();
                                }
                            });
            var removeUrl = "cluster config --remove-config remote.storage.url";
            assertThat(run(tiered, removeUrl).err()).contains("at least 10 minutes");
            tiered.configure(Map.of("remote.log.delete.delay.ms", "-1"));
            run(tiered, removeUrl).succeeded();
        }
    }

    @Test
    void endpointCanChangeOnlyToAStoreWithTheSameObjects() throws Exception {
        var server = S3Server.shared();
        try (var other = S3Server.s3Proxy(directory.resolve("other"));
                var proxy = new S3FaultProxy(server);
                var tiered = TieredCluster.onS3(directory, 1, server.endpoint())) {
            tiered.createTopic("orders", 1);
            tiered.produce("orders", List.of("a"));
            tiered.awaitOnlyRemote("orders", 0, 1);

            assertThatThrownBy(
                            () ->
                                    tiered.configure(
                                            Map.of("remote.storage.endpoint", other.endpoint())))
                    .hasMessageContaining("lacks the cluster's uploaded records");
            tiered.configure(Map.of("remote.storage.endpoint", proxy.endpoint()));
            proxy.clearRequests();

            assertThat(tiered.readKafka("orders", 1)).containsExactly("a");
            assertThat(proxy.requestCount(StoreOperation.GET)).isPositive();
        }
    }

    /// An upload would appear as a change that keeps the first partition epoch.
    private static void assertNoUploadBeforeConfigChange(MetadataWatch watch) {
        var changes = new ArrayList<MetadataChange>();
        while (changes.stream()
                .noneMatch(change -> change.getConfigChanged().getValue().equals("77"))) {
            changes.addAll(
                    watch.next(Duration.ofMinutes(1)).orElseThrow().getDelta().getChangesList());
        }
        assertThat(changes)
                .map(change -> change.getPartitionChanged().getPartition())
                .noneMatch(
                        partition ->
                                partition.hasRemoteLog() && partition.getPartitionEpoch() == 0);
    }

    private static CliRunResult run(TieredCluster tiered, String line) {
        return CliRunResult.of(line + " --bootstrap " + tiered.cluster.bootstrap());
    }
}
