// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.record.RecordHeader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Tests that a node keeps its records when its metadata directory is reformatted, by following the
/// runbook's procedure for orphaned partitions.
class ReformattedMetadataTest {

    @TempDir private Path directory;

    /// Covers https://github.com/nats-io/nats-server/issues/5382.
    @Test
    void recordsAreKeptReportedRestoredAndDeletedOnRequest() throws IOException {
        try (var node = TestCluster.singleNode(directory.resolve("node"))) {
            run(node, "topic create orders --partitions 1").succeeded();
            try (var client = WeirClient.connect("127.0.0.1:" + node.node().port());
                    var producer = client.producer(ProducerConfig.DEFAULT)) {
                var headers = List.of(RecordHeader.ofUtf8("trace", "7"));
                long timestampMs = System.currentTimeMillis() - 60_000;
                producer.send(
                                new ProducerRecord(
                                        "orders",
                                        0,
                                        new byte[] {-1},
                                        new byte[] {0, '\n', -2},
                                        headers,
                                        timestampMs))
                        .join();
                producer.send(ProducerRecord.of("orders", new byte[] {1}, null)).join();
            }
            var written = storedRecords(node);
            assertThat(written).hasSize(2).anyMatch(line -> line.contains("trace"));
            var config = node.config();
            var file =
                    Files.writeString(
                            directory.resolve("weir.properties"),
                            "node.id=%d\ndata.dir=%s\n"
                                    .formatted(config.nodeId(), config.dataDir()));

            node.restart(
                    () -> {
                        assertThat(
                                        config.metadataDir()
                                                .toFile()
                                                .renameTo(directory.resolve("lost").toFile()))
                                .isTrue();
                        var format =
                                CliRunResult.of(
                                        "format --config "
                                                + file
                                                + " --cluster-id "
                                                + config.clusterId());
                        assertThat(format.err())
                                .contains("warning: this node holds the records of 1 partition(s)");
                    });

            var health =
                    CliRunResult.await(
                            () -> run(node, "cluster health"), out -> out.contains("ORPHANED"));
            assertThat(health).contains("lacks 1 partition in " + config.dataDir());
            var listing = run(node, "quarantine list --output json").succeeded();
            var id = listing.replaceFirst("(?s).*\"id\":\"([^\"]+)\".*", "$1");
            var orphan = Path.of(listing.replaceFirst("(?s).*\"path\":\"([^\"]+)\".*", "$1"));
            assertThat(listing).contains("\"reason\":\"orphaned\"", "\"endOffset\":2");

            run(node, "topic create orders --partitions 1 --config retention.ms=-1").succeeded();
            assertThat(run(node, "quarantine restore " + id + " --topic orders").succeeded())
                    .contains("restored 2 record(s)");
            assertThat(storedRecords(node))
                    .as("the orphan and its copy")
                    .isEqualTo(Stream.concat(written.stream(), written.stream()).toList());

            assertThat(run(node, "quarantine discard " + id).exitCode()).isEqualTo(1);
            assertThat(run(node, "quarantine discard --yes 1-000000000000").exitCode())
                    .isEqualTo(1);
            assertThat(orphan).isDirectory();
            run(node, "quarantine discard --yes " + id).succeeded();
            assertThat(orphan).doesNotExist();
            CliRunResult.await(() -> run(node, "cluster health"), out -> out.startsWith("healthy"));
        }
    }

    private static List<String> storedRecords(TestNode node) {
        var dump = CliRunResult.of("log dump --records " + node.config().dataDir()).succeeded();
        return dump.lines().filter(line -> line.contains("\"offset\"")).toList();
    }

    private static CliRunResult run(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + node.node().port());
    }
}
