// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.AdminResults;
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

/// Tests clients whose only bootstrap node is also the leader of the only partition that they use.
@Tag("long")
class SingleBootstrapFailoverTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ProducerRecord RECORD =
            ProducerRecord.of("orders", null, "value".getBytes(UTF_8));

    @Test
    void clientsContinueAfterThatNodeStops(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory)) {
            cluster.createTopic("orders", 1);
            cluster.awaitMetadataSync();
            int leader;
            try (var client = connect(cluster, 1)) {
                leader =
                        AdminResults.leader(
                                        client.admin()
                                                .describeTopic("orders")
                                                .getTopic()
                                                .getPartitions(0))
                                .orElseThrow();
            }

            // Separate clients, so that none learns addresses from another.
            try (var producing = connect(cluster, leader);
                    var reading = connect(cluster, leader);
                    var describing = connect(cluster, leader);
                    var producer = producing.producer(ProducerConfig.DEFAULT);
                    var reader = reading.reader(ReaderConfig.DEFAULT)) {
                reader.assign(new TopicPartition("orders", 0), StartPosition.EARLIEST);
                assertThat(producer.send(RECORD)).succeedsWithin(TIMEOUT);
                assertThat(reader.poll(TIMEOUT)).hasSize(1);
                describing.admin().describeTopic("orders");

                cluster.stop(leader);

                assertThat(
                                describing
                                        .admin()
                                        .describeTopic("orders")
                                        .getTopic()
                                        .getPartitionsList())
                        .hasSize(1);
                assertThat(producer.send(RECORD)).succeedsWithin(TIMEOUT);
                assertThat(reader.poll(TIMEOUT)).hasSize(1);
            }
        }
    }

    private static WeirClient connect(TestCluster cluster, int nodeId) {
        return WeirClient.connect("127.0.0.1:" + cluster.node(nodeId).port());
    }
}
