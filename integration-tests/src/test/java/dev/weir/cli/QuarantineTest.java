// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.TestCluster;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Tests the quarantine, where a replica saves the committed records that it must truncate after an
/// unclean election. The records must be reported to the operator and be recoverable. All CLI
/// commands connect to node 3, which has no replica of the partition.
@Tag("long")
class QuarantineTest {

    @Test
    void returningReplicaQuarantinesCommittedRecordsAfterAnUncleanElection(@TempDir Path path) {
        try (var cluster = TestCluster.ofThree(path)) {
            run(
                            cluster,
                            "topic create orders --replica-assignment 1:2 --config"
                                    + " min.insync.replicas=1")
                    .succeeded();
            produce(cluster, "shared");
            cluster.stop(2);
            produce(cluster, "only-1", "only-2");
            cluster.stop(1);
            cluster.start(2);
            run(cluster, "cluster elect-leaders --topic orders --partition 0 --unclean --yes")
                    .succeeded();
            produce(cluster, "new");
            cluster.start(1);

            assertThat(
                            CliRunResult.await(
                                    () -> run(cluster, "cluster health"),
                                    out -> out.contains("RECORDS_QUARANTINED")))
                    .containsPattern("the quarantine holds 1 log \\(\\d+B\\)");
            var listing = run(cluster, "quarantine list").succeeded();
            assertThat(listing).hasLineCount(2).containsPattern(" 1 +orders +0 +1 +3 .*truncated");
            var id = listing.lines().toList().getLast().replaceFirst(" .*", "");
            assertThat(run(cluster, "quarantine export " + id).succeeded())
                    .hasLineCount(2)
                    .containsSubsequence("\"offset\":1", "only-1", "\"offset\":2", "only-2");

            assertThat(run(cluster, "quarantine restore " + id + " --topic orders").succeeded())
                    .contains("restored 2 record(s)");
            run(cluster, "topic create copy --partitions 1").succeeded();
            assertThat(
                            run(cluster, "quarantine restore " + id + " --topic copy --output json")
                                    .succeeded())
                    .contains("\"records\":2");
            assertThat(values(cluster)).containsExactly("shared", "new", "only-1", "only-2");

            assertThat(run(cluster, "quarantine discard " + id).err()).contains("--yes");
            assertThat(run(cluster, "quarantine list").succeeded()).contains(id);
            run(cluster, "quarantine discard --yes " + id).succeeded();
            assertThat(run(cluster, "quarantine list").succeeded()).hasLineCount(1);
            CliRunResult.await(
                    () -> run(cluster, "cluster health"),
                    out -> !out.isEmpty() && !out.contains("RECORDS_QUARANTINED"));
        }
    }

    private static List<String> values(TestCluster cluster) {
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(bootstrap(cluster));
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition("orders", 0), StartPosition.EARLIEST);
            while (values.size() < 4) {
                var fetched = reader.poll(Duration.ofSeconds(30));
                assertThat(fetched).as("records after %s", values).isNotEmpty();
                fetched.forEach(it -> values.add(UTF_8.decode(it.record().value()).toString()));
            }
        }
        return values;
    }

    private static void produce(TestCluster cluster, String... values) {
        try (var client = WeirClient.connect(bootstrap(cluster));
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : values) {
                producer.send(ProducerRecord.of("orders", null, value.getBytes(UTF_8))).join();
            }
        }
    }

    private static CliRunResult run(TestCluster cluster, String line) {
        return CliRunResult.of(line + " --bootstrap " + bootstrap(cluster));
    }

    private static String bootstrap(TestCluster cluster) {
        return "127.0.0.1:" + cluster.node(3).port();
    }
}
