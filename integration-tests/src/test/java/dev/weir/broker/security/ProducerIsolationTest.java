// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import static dev.weir.broker.api.TestApiClient.sequenced;
import static dev.weir.log.producer.ProducerStateBudget.OPEN_TRANSACTION_BYTES;
import static dev.weir.log.producer.ProducerStateBudget.PRODUCER_BYTES;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.InitProducerRequest;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;
import dev.weir.kafka.KafkaApi;
import dev.weir.log.producer.ProducerStateBudget;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;

/// Tests on three secure nodes that a producer id belongs to one user, and that every replica
/// charges its state to that user.
@Tag("long")
@Timeout(180)
class ProducerIsolationTest {

    private static final InitProducerRequest NEW_ID = InitProducerRequest.getDefaultInstance();

    @TempDir private static Path directory;
    private static AclCluster cluster;

    @BeforeAll
    static void start() {
        cluster = new AclCluster(directory);
        cluster.createTopics("shared");
        cluster.nodes.createTopic("replicated", 1);
        cluster.createAcls(
                "alice ALLOW WRITE TOPIC shared",
                "mallory ALLOW WRITE TOPIC shared",
                "carol ALLOW WRITE TOPIC replicated",
                "carol ALLOW WRITE TRANSACTIONAL_ID carol");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void anotherUserCannotFenceAProducerWithEitherProtocol() throws IOException {
        var topic = TestApiClient.topic("shared");
        var alice = grpc("alice", 2);
        long id = alice.produce().initProducer(NEW_ID).getProducerId();
        var bump = InitProducerRequest.newBuilder().setProducerId(id).setProducerEpoch(0).build();
        alice.append(topic, sequenced(id, 0, 0, "a"));

        // Node 1 is the leader, and node 2 has assigned the id.
        for (int node = 1; node <= 2; node++) {
            var mallory = grpc("mallory", node);
            var other = mallory.produce().initProducer(bump);
            assertThat(other.getProducerId()).isNotEqualTo(id);
            assertThat(other.getProducerEpoch()).isZero();
            for (var batch : new int[][] {{1, 0}, {0, 1}}) {
                var forged = sequenced(id, batch[0], batch[1], "forged");
                assertThat(TestApiClient.rejection(() -> mallory.append(topic, forged)).reason())
                        .isEqualTo(ErrorReason.ACL_DENIED);
            }
        }
        try (var mallory = kafka("mallory")) {
            var init =
                    new InitProducerIdRequestData()
                            .setTransactionalId(null)
                            .setProducerId(id)
                            .setProducerEpoch((short) 0);
            var other =
                    mallory.call(
                            KafkaApi.INIT_PRODUCER_ID, 4, init, new InitProducerIdResponseData());
            assertThat(other.producerId()).isPositive().isNotEqualTo(id);
            var produce = RecordRequestFactory.produce(-1, "shared", 0, sequenced(id, 1, 0, "x"));
            var response = mallory.call(KafkaApi.PRODUCE, 9, produce, new ProduceResponseData());
            var result = response.responses().iterator().next().partitionResponses().getFirst();
            assertThat(Errors.forCode(result.errorCode()))
                    .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        }

        assertThat(alice.append(topic, sequenced(id, 0, 1, "b")).getBaseOffset()).isEqualTo(1);
        var next = alice.produce().initProducer(bump);
        assertThat(next.getProducerId()).isEqualTo(id);
        assertThat(next.getProducerEpoch()).isEqualTo(1);
    }

    @Test
    void followersChargeIdempotentAndTransactionalProducersToTheirUser() throws Exception {
        var carol = grpc("carol", 2);
        long id = carol.produce().initProducer(NEW_ID).getProducerId();
        carol.append(TestApiClient.topic("replicated"), sequenced(id, 0, 0, "a"));
        awaitUsageOnAllNodes("carol", PRODUCER_BYTES);

        var config = new HashMap<>(cluster.kafkaConfig(cluster.profile("carol"), 1));
        config.put("transactional.id", "carol");
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("replicated", "b")).get();
            awaitUsageOnAllNodes("carol", PRODUCER_BYTES + OPEN_TRANSACTION_BYTES);
            producer.commitTransaction();
        }

        awaitUsageOnAllNodes("carol", 2L * PRODUCER_BYTES);
    }

    private static void awaitUsageOnAllNodes(String user, long bytes) {
        var expected = new FairShare.Holding(ResourceOwner.user(user), bytes);
        await("the producer state of " + user)
                .until(() -> cluster.nodes.runningIds().stream().allMatch(id -> has(id, expected)));
    }

    private static boolean has(int nodeId, FairShare.Holding holding) {
        return cluster.nodes.node(nodeId).resourceUsage().snapshot().stream()
                .filter(usage -> usage.resource().equals(ProducerStateBudget.RESOURCE))
                .anyMatch(usage -> usage.owners().contains(holding));
    }

    private static TestApiClient grpc(String user, int nodeId) {
        return new TestApiClient(cluster.nodes.member(nodeId).connect(cluster.profile(user)));
    }

    private static RawKafkaClient kafka(String user) throws IOException {
        var profile = cluster.profile(user);
        var tls =
                SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(profile.resolve("ca.crt").toFile())
                        .keyManager(
                                profile.resolve("tls.crt").toFile(),
                                profile.resolve("tls.key").toFile())
                        .build();
        var sockets = ((JdkSslContext) tls).context().getSocketFactory();
        return new RawKafkaClient(sockets.createSocket("127.0.0.1", cluster.nodes.node(1).port()));
    }
}
