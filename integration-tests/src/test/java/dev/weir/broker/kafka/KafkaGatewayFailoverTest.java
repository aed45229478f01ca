// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Tests that pipelined batches are stored in order and without duplicates when a partition's
/// leader stops. The Kafka client sends them through a node that relays its requests (gateway
/// mode).
@Tag("long")
class KafkaGatewayFailoverTest {

    private static final int IN_FLIGHT = 5;

    @Test
    void pipelinedBatchesAreStoredAtMostOnceAndInOrder(@TempDir Path directory) throws IOException {
        var address = "127.0.0.1:" + FreePorts.next();
        try (var cluster =
                TestCluster.ofThree(directory, Map.of("kafka.advertised.address", address))) {
            cluster.createTopic("orders", 1);
            cluster.awaitMetadataSync();
            int leader;
            try (var client = WeirClient.connect("127.0.0.1:" + cluster.node(1).port())) {
                leader =
                        client.admin()
                                .describeTopic("orders")
                                .getTopic()
                                .getPartitions(0)
                                .getReplicas(0);
            }
            int gateway = cluster.node(leader % 3 + 1).port();
            try (var raw = new RawKafkaClient(gateway);
                    var _ = TcpProxy.between(HostPort.parse(address).port(), gateway)) {
                var results = new ArrayList<PartitionProduceResponse>();
                produceUntilStored(raw, results);
                var stopped = CompletableFuture.runAsync(() -> cluster.stop(leader));
                while (!stopped.isDone()) {
                    produceUntilStored(raw, results);
                }
                produceUntilStored(raw, results);

                int count = (int) results.getLast().baseOffset() + 1;
                var stored =
                        KafkaClientTestUtils.consume(address, "orders", 1, count).stream()
                                .map(Integer::valueOf)
                                .toList();
                assertThat(stored).hasSize(count).isSorted().doesNotHaveDuplicates();
                for (int value = 0; value < results.size(); value++) {
                    var result = results.get(value);
                    assertThat(result.currentLeader().leaderId()).isEqualTo(-1);
                    if (result.errorCode() == Errors.NONE.code()) {
                        assertThat(stored.get((int) result.baseOffset())).isEqualTo(value);
                    } else if (result.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
                        assertThat(Collections.binarySearch(stored, value)).isNegative();
                    }
                }
            }
        }
    }

    /// Sends bursts of batches, whose values count up, until the last one of a burst is stored.
    private static void produceUntilStored(
            RawKafkaClient raw, List<PartitionProduceResponse> results) {
        await("a burst is stored")
                .pollInterval(Duration.ZERO)
                .until(
                        () -> {
                            produceBurst(raw, results);
                            return results.getLast().errorCode() == Errors.NONE.code();
                        });
    }

    private static void produceBurst(RawKafkaClient raw, List<PartitionProduceResponse> results) {
        for (int n = 0; n < IN_FLIGHT; n++) {
            var batch =
                    RecordRequestFactory.batch(
                            Compression.NONE, String.valueOf(results.size() + n));
            var _ =
                    raw.send(
                            KafkaApi.PRODUCE,
                            11,
                            RecordRequestFactory.produce(-1, "orders", 0, batch));
        }
        for (int n = 0; n < IN_FLIGHT; n++) {
            var response = raw.receive().as(new ProduceResponseData(), KafkaApi.PRODUCE, 11);
            assertThat(response.nodeEndpoints()).isEmpty();
            results.add(response.responses().iterator().next().partitionResponses().getFirst());
        }
    }
}
