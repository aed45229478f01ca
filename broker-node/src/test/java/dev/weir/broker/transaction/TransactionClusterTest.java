// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction;

import static dev.weir.broker.TestTransactionalProducer.eventually;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.ThreeNodeCluster;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests transactions whose producer, coordinator and participants are on different nodes.
@Tag("long")
@Timeout(120)
class TransactionClusterTest {

    private static final int TIMEOUT_MS = 120_000;

    @TempDir private static Path directory;
    private static ThreeNodeCluster cluster;

    @BeforeAll
    static void start() {
        cluster = ThreeNodeCluster.start(directory, Map.of());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void everyNodeCommitsAndAbortsAcrossAllLeaders() {
        cluster.createTopic("spread", 3);
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            var producer = producer(nodeId, "spread");
            for (var outcome : List.of("committed", "aborted")) {
                for (int partition = 0; partition < 3; partition++) {
                    producer.write("spread", partition, outcome + " at " + nodeId);
                }
                assertThat(producer.end(outcome.equals("committed")))
                        .isEqualTo(outcome.equals("committed"));
            }
        }

        for (int partition = 0; partition < 3; partition++) {
            awaitCommitted(
                    "spread", partition, "committed at 1", "committed at 2", "committed at 3");
        }
    }

    private static TestTransactionalProducer producer(int nodeId, String id) {
        return new TestTransactionalProducer(
                cluster.node(nodeId), cluster.channel(nodeId), id, TIMEOUT_MS);
    }

    /// Waits until the partition has no open transaction and exactly these committed values.
    private static void awaitCommitted(String topic, int partition, String... values) {
        var request = ReadRequest.newBuilder().setPartition(partition);
        request.getTopicBuilder().setName(topic);
        request.getStartBuilder().setOffset(0);
        eventually(
                () -> {
                    var response =
                            FetchServiceGrpc.newBlockingStub(cluster.channel(1))
                                    .read(request.build());
                    assertThat(response.getLastStableOffset())
                            .isEqualTo(response.getHighWatermark());
                    assertThat(response.getRecordsList())
                            .extracting(record -> record.getValue().toString(UTF_8))
                            .containsExactly(values);
                });
    }
}
