// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Tests the loss and replacement of a data directory in a cluster of three real nodes with two
/// data directories each.
@Tag("long")
class MultipleDirectoriesTest {

    private static final int PARTITIONS = 4;

    @TempDir private Path directory;

    @Test
    void lostDirectoryTakesItsReplicasOfflineUntilItIsReplaced() throws Exception {
        var logDirs = directory.resolve("more-{id}").toString();
        try (var cluster = TestCluster.ofThree(directory, Map.of("data.extra.dirs", logDirs));
                var client = WeirClient.connect("127.0.0.1:" + cluster.node(1).port())) {
            client.admin().createTopic(new NewTopic("orders", PARTITIONS, 3, Map.of()), false);
            await(() -> replicasInSync(client), 3 * PARTITIONS);
            produce(client);
            var lost = directory.resolve("more-2");
            assertThat(logs(lost)).isEqualTo(PARTITIONS / 2);
            assertThat(logs(directory.resolve("node-2"))).isEqualTo(PARTITIONS / 2);

            // When a disk of node 2 is lost
            cluster.stop(2);
            delete(lost);
            Files.createDirectory(lost);
            cluster.start(2);

            // Then the node keeps using its other directory, and only the replicas in the lost one
            // are offline
            await(() -> replicasInSync(client), 3 * PARTITIONS - PARTITIONS / 2);
            produce(client);
            assertThat(cluster.node(2).scrapeMetrics())
                    .contains("weir_storage_failed_directories 1");
            assertThat(logs(lost)).isZero();

            // When an operator accepts the loss of the directory
            cluster.stop(2);
            Files.delete(directory.resolve("node-2/log-dirs"));
            cluster.start(2);

            // Then the new directory is filled from the other replicas
            await(() -> replicasInSync(client), 3 * PARTITIONS);
            assertThat(logs(lost)).isEqualTo(PARTITIONS / 2);
            assertThat(cluster.halts()).isEmpty();
        }
    }

    private static void produce(WeirClient client) throws Exception {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(
                                ProducerRecord.of("orders", null, new byte[10])
                                        .withPartition(partition))
                        .get(30, TimeUnit.SECONDS);
            }
        }
    }

    private static long replicasInSync(WeirClient client) {
        return client.admin().describeTopic("orders").getTopic().getPartitionsList().stream()
                .mapToInt(partition -> partition.getIsrCount())
                .sum();
    }

    private static long logs(Path in) throws IOException {
        try (var entries = Files.list(in)) {
            return entries.filter(entry -> entry.toString().matches(".*-[0-9]+"))
                    .filter(entry -> Files.isDirectory(entry))
                    .count();
        }
    }

    private static void delete(Path path) throws IOException {
        try (var files = Files.walk(path)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private static void await(LongSupplier actual, long expected) {
        Await.await("the value " + expected).until(actual::getAsLong, value -> value == expected);
    }
}
