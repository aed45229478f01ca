// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.record.Compression;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Tests that producers with TLS hold little memory under backpressure, and lose nothing. To cause
/// the backpressure, the test itself fills the node's memory budgets.
@Tag("long")
@Timeout(120)
class PausedProducersTest {

    private static final String TOPIC = "orders";
    private static final int PRODUCERS = 20;
    private static final int RECORD_BYTES = 600_000;

    @Test
    void pausedKafkaAndGrpcProducersOnlyWait(@TempDir Path directory) throws Exception {
        try (var executor = Executors.newVirtualThreadPerTaskExecutor();
                var node = new TlsNode(directory, Map.of());
                var client = node.client()) {
            client.admin().createTopic(new NewTopic(TOPIC, 1, 1, Map.of()), false);
            var produce = budget(node, "produce-requests");
            var buffers = budget(node, "receive-buffers");
            long filledBytes = buffers.limitBytes() / 4;
            buffers.charge(filledBytes);
            produce.charge(2 * produce.limitBytes());
            var offsets = new ArrayList<Future<Long>>();

            for (int i = 0; i < PRODUCERS; i++) {
                offsets.add(executor.submit(() -> produceOverKafka(node)));
            }
            await("all Kafka connections are paused")
                    .until(() -> node.metric("weir_produce_budget_waits_total") >= PRODUCERS);
            assertThat(buffers.usedBytes() - filledBytes).isBetween(1L, PRODUCERS * (21L << 10));
            try (var producer = client.producer(ProducerConfig.DEFAULT)) {
                for (int i = 0; i < PRODUCERS; i++) {
                    var record = ProducerRecord.of(TOPIC, null, new byte[RECORD_BYTES]);
                    offsets.add(producer.send(record).thenApply(receipt -> receipt.offset()));
                }
                await("the stream is paused")
                        .until(() -> node.metric("weir_produce_budget_waits_total") > PRODUCERS);
                produce.release(2 * produce.limitBytes());

                var stored = new ArrayList<Long>();
                for (var offset : offsets) {
                    stored.add(offset.get());
                }
                assertThat(stored).doesNotHaveDuplicates().allMatch(offset -> offset >= 0);
                assertThat(producer.lastFailure()).isEmpty();
            }
            await("the buffers are released").until(() -> buffers.usedBytes() == filledBytes);
        }
    }

    private static long produceOverKafka(TlsNode node) throws Exception {
        var batch = RecordRequestFactory.batch(Compression.NONE, "x".repeat(RECORD_BYTES));
        try (var kafka = new RawKafkaClient(node.admin.open(node.port()))) {
            var _ =
                    kafka.call(
                            KafkaApi.API_VERSIONS,
                            0,
                            new ApiVersionsRequestData(),
                            new ApiVersionsResponseData());
            var response =
                    kafka.call(
                            KafkaApi.PRODUCE,
                            9,
                            RecordRequestFactory.produce(-1, TOPIC, 0, batch),
                            new ProduceResponseData());
            return response.responses()
                    .iterator()
                    .next()
                    .partitionResponses()
                    .getFirst()
                    .baseOffset();
        }
    }

    private static MemoryBudget budget(TlsNode node, String name) {
        return node.node.node().resourceUsage().budgets().stream()
                .filter(each -> each.name().equals(name))
                .findAny()
                .orElseThrow()
                .budget();
    }
}
