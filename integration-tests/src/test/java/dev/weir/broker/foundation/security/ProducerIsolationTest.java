// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static dev.weir.broker.api.TestApiClient.sequenced;
import static dev.weir.log.producer.ProducerStateBudget.OPEN_TRANSACTION_BYTES;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.InitProducerRequest;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.record.RecordBatchFormat;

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
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.function.LongPredicate;

/// Tests that one user cannot fence another user's producer by bumping its epoch. Also tests that,
/// on every replica, the memory for a producer's state counts against the limit of the user who
/// writes with that producer. Runs on three nodes with authentication and ACLs.
@Tag("long")
@Timeout(180)
class ProducerIsolationTest {

    private static final InitProducerRequest NEW_ID = InitProducerRequest.getDefaultInstance();

    @TempDir private static Path directory;
    private static AclCluster cluster;

    @BeforeAll
    static void start() {
        cluster = new AclCluster(directory);
        cluster.createTopics("shared", "relayed");
        cluster.nodes.createTopic("replicated", 1);
        cluster.nodes.createTopic("renamed", 1);
        cluster.createAcls(
                "alice ALLOW WRITE TOPIC shared",
                "mallory ALLOW WRITE TOPIC unrelated",
                "dave ALLOW WRITE TOPIC relayed",
                "before ALLOW WRITE TOPIC renamed",
                "after ALLOW WRITE TOPIC renamed",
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
        try (var mallory = kafka("mallory", 1)) {
            var init =
                    new InitProducerIdRequestData()
                            .setTransactionalId(null)
                            .setProducerId(id)
                            .setProducerEpoch((short) 0);
            var other =
                    mallory.call(
                            KafkaApi.INIT_PRODUCER_ID, 4, init, new InitProducerIdResponseData());
            assertThat(other.producerId()).isPositive().isNotEqualTo(id);
            assertThat(produce(mallory, "shared", sequenced(id, 1, 0, "x")))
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
        awaitUsageOnAllNodes("carol", bytes -> bytes > 0);
        long idleBytes = usage(1, "carol");

        var config = new HashMap<>(cluster.kafkaConfig(cluster.profile("carol"), 1));
        config.put("transactional.id", "carol");
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("replicated", "b")).get();
            awaitUsageOnAllNodes("carol", bytes -> bytes >= idleBytes + OPEN_TRANSACTION_BYTES);
            producer.commitTransaction();
        }

        awaitUsageOnAllNodes(
                "carol", bytes -> bytes > idleBytes && bytes < idleBytes + OPEN_TRANSACTION_BYTES);
    }

    @Test
    void producerContinuesAndIsChargedUnderANewUserName() {
        var topic = TestApiClient.topic("renamed");
        var before = grpc("before", 1);
        long id = before.produce().initProducer(NEW_ID).getProducerId();
        before.append(topic, sequenced(id, 0, 0, "a"));

        for (int node = 1; node <= 3; node++) {
            var after = grpc("after", node);
            assertThat(after.append(topic, sequenced(id, 0, 0, "a")).getBaseOffset()).isZero();
            assertThat(after.append(topic, sequenced(id, 0, 1, "b")).getBaseOffset()).isEqualTo(1);
        }
        awaitUsageOnAllNodes("after", bytes -> bytes > 0);
        awaitUsageOnAllNodes("before", bytes -> bytes == 0);

        var after = grpc("after", 2);
        long invented = new ProducerOwner(ResourceOwner.user("before")).idempotentId(1_000_000);
        var corrupt = sequenced(invented, 0, 0, "c");
        corrupt.putInt(RecordBatchFormat.CRC_POSITION, 0);
        assertThat(TestApiClient.rejection(() -> after.append(topic, corrupt)).reason())
                .isEqualTo(ErrorReason.CORRUPT_BATCH);
        assertThat(after.append(topic, sequenced(invented, 0, 0, "c")).getBaseOffset())
                .isEqualTo(2);
        awaitUsageOnAllNodes("before", bytes -> bytes == 0);
    }

    @Test
    void gatewayDoesNotSendABatchAheadOfARefusedOne() throws IOException {
        long id = grpc("before", 1).produce().initProducer(NEW_ID).getProducerId();
        var corrupt = sequenced(id, 0, 10, "a");
        corrupt.putInt(RecordBatchFormat.CRC_POSITION, 0);

        try (var dave = kafka("dave", AclCluster.GATEWAY)) {
            assertThat(produce(dave, "relayed", corrupt)).isEqualTo(Errors.CORRUPT_MESSAGE);
            assertThat(produce(dave, "relayed", sequenced(id, 0, 11, "b")))
                    .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
            assertThat(produce(dave, "relayed", sequenced(id, 0, 10, "a"))).isEqualTo(Errors.NONE);
            assertThat(produce(dave, "relayed", sequenced(id, 0, 11, "b"))).isEqualTo(Errors.NONE);
        }
    }

    private static Errors produce(RawKafkaClient client, String topic, ByteBuffer batch) {
        var request = RecordRequestFactory.produce(-1, topic, 0, batch);
        var response = client.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());
        var result = response.responses().iterator().next().partitionResponses().getFirst();
        return Errors.forCode(result.errorCode());
    }

    private static void awaitUsageOnAllNodes(String user, LongPredicate isExpected) {
        await("the producer state of " + user)
                .until(
                        () ->
                                cluster.nodes.runningIds().stream()
                                        .allMatch(id -> isExpected.test(usage(id, user))));
    }

    private static long usage(int nodeId, String user) {
        return cluster.nodes.node(nodeId).resourceUsage().snapshot().stream()
                .filter(usage -> usage.resource().equals(ProducerStateBudget.RESOURCE))
                .flatMap(usage -> usage.owners().stream())
                .filter(holding -> holding.owner().equals(ResourceOwner.user(user)))
                .mapToLong(holding -> holding.amount())
                .sum();
    }

    private static TestApiClient grpc(String user, int nodeId) {
        return new TestApiClient(cluster.nodes.member(nodeId).connect(cluster.profile(user)));
    }

    private static RawKafkaClient kafka(String user, int nodeId) throws IOException {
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
        int port = cluster.nodes.node(nodeId).port();
        return new RawKafkaClient(sockets.createSocket("127.0.0.1", port));
    }
}
