// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

/// Tests how a partition's new leader handles a batch from an idempotent producer for which it has
/// no state. The batch must not overtake an earlier batch that was sent to the former leader.
/// However, a producer whose state was lost must be able to continue after one retry.
class FirstBatchAfterLeaderChangeTest {
    private static final String TOPIC = "orders";

    private static TestNode node;
    private static RawKafkaClient client;

    @BeforeAll
    static void startANewLeaderEpoch(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        try (var weir = WeirClient.connect(node.address())) {
            weir.admin().createTopic(new NewTopic(TOPIC, 1, 1, Map.of()), false);
        }
        node.restart();
        client = new RawKafkaClient(node.node().port());
        long id = newProducerId();
        await("the node serves").until(() -> produce(id, 0) == Errors.NONE);
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @Test
    void batchDoesNotOvertakeOneThatWasSentToTheFormerLeader() {
        long id = newProducerId();

        assertThat(produce(id, 1)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(produce(id, 2)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        for (int sequence = 0; sequence < 3; sequence++) {
            assertThat(produce(id, sequence)).isEqualTo(Errors.NONE);
        }
    }

    @Test
    void producerWhoseStateIsLostContinuesAfterOneRetry() {
        long id = newProducerId();

        assertThat(produce(id, 40)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        assertThat(produce(id, 40)).isEqualTo(Errors.NONE);
        assertThat(produce(id, 41)).isEqualTo(Errors.NONE);
    }

    private static long newProducerId() {
        var request = new InitProducerIdRequestData().setTransactionalId(null);
        return await("the node serves")
                .until(
                        () ->
                                client.call(
                                                KafkaApi.INIT_PRODUCER_ID,
                                                4,
                                                request,
                                                new InitProducerIdResponseData())
                                        .producerId(),
                        id -> id >= 0);
    }

    private static Errors produce(long producerId, int sequence) {
        var batch = TestApiClient.sequenced(producerId, 0, sequence, "value");
        var request = RecordRequestFactory.produce(-1, TOPIC, 0, batch);
        var response = client.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());
        return Errors.forCode(
                response.responses().iterator().next().partitionResponses().getFirst().errorCode());
    }
}
