// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.InitProducerRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tests that the Kafka and gRPC APIs give a producer id only to a client that has
/// `IDEMPOTENT_WRITE` permission on the cluster, or `WRITE` permission on at least one topic
/// (KIP-679).
@Tag("long")
class ProducerIdAuthorizationTest {

    private final Set<Resource> writable = ConcurrentHashMap.newKeySet();

    /// A producer may write to one topic but not to the cluster, and a client upgrade enables
    /// idempotence (redpanda-data/redpanda 3366, banzaicloud/koperator 365).
    @Test
    void producerIdRequiresIdempotentWriteOnClusterOrWriteOnAnyTopic(@TempDir Path directory) {
        Authorizer authorizer =
                (_, action) ->
                        !Set.of(Operation.WRITE, Operation.IDEMPOTENT_WRITE)
                                        .contains(action.operation())
                                || writable.contains(action.resource());
        try (var node = TestCluster.builder(directory).authorizer(authorizer).startSingleNode();
                var kafka = new RawKafkaClient(node.node().port())) {
            var grpc = new TestApiClient(node.channel());
            grpc.createTopic("orders", 1);
            grpc.createTopic("payments", 1);
            var request = InitProducerRequest.getDefaultInstance();

            assertThat(initProducerId(kafka)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
            assertThat(TestApiClient.rejection(() -> grpc.produce().initProducer(request)).reason())
                    .isEqualTo(ErrorReason.ACL_DENIED);

            for (var resource : List.of(new Resource.Topic("payments"), new Resource.Cluster())) {
                writable.clear();
                writable.add(resource);

                assertThat(initProducerId(kafka)).isEqualTo(Errors.NONE);
                assertThat(grpc.produce().initProducer(request).getProducerId()).isPositive();
            }
        }
    }

    private static Errors initProducerId(RawKafkaClient client) {
        var request = new InitProducerIdRequestData().setTransactionalId(null);
        var response =
                client.call(
                        KafkaApi.INIT_PRODUCER_ID, 4, request, new InitProducerIdResponseData());
        return Errors.forCode(response.errorCode());
    }
}
