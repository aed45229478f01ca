// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.TestTransactionalProducer.eventually;
import static dev.weir.broker.kafka.RawTransactionalProducer.TIMEOUT_MS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests Kafka transactions through a node that relays all client requests (gateway mode). That
/// node may or may not be the transaction coordinator.
@Tag("long")
@Timeout(120)
class KafkaGatewayTransactionsTest {

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static TcpProxy port;
    private static String bootstrap;

    @BeforeAll
    static void start() throws IOException {
        bootstrap = "127.0.0.1:" + FreePorts.next();
        cluster = TestCluster.ofThree(directory, Map.of("kafka.advertised.address", bootstrap));
        port = TcpProxy.between(HostPort.parse(bootstrap).port(), cluster.node(1).port());
    }

    @AfterAll
    static void stop() throws IOException {
        port.close();
        cluster.close();
    }

    private static void createTopic(String name) {
        cluster.createTopic(name, 1);
        cluster.awaitMetadataSync();
    }

    private static void ok(Errors error) {
        assertThat(error).isEqualTo(Errors.NONE);
    }

    /// kafkajs uses these versions, and does not repeat the requests.
    @Test
    void oldClientContinuesOnANewConnectionWithoutAnError() {
        var id = "reconnecting";
        createTopic(id);
        for (int gateway = 1; gateway <= 3; gateway++) {
            try (var producer = new RawTransactionalProducer(cluster.node(gateway).port(), id)) {
                producer.start(TIMEOUT_MS);
                ok(producer.addPartition(1));
                producer.reconnect().close();
                ok(producer.commit(1));
                producer.reconnect().close();
                ok(producer.addPartition(1));
                ok(producer.abort(1));
            }
        }
    }

    /// One of the three gateways is the coordinator.
    @Test
    void delayedEndTxnOfALegacyClientLeavesTheNextTransactionAlone() {
        var id = "legacy";
        createTopic(id);
        for (int gateway = 1; gateway <= 3; gateway++) {
            try (var producer = new RawTransactionalProducer(cluster.node(gateway).port(), id)) {
                producer.start(TIMEOUT_MS);
                ok(producer.addPartition(3));
                eventually(() -> ok(producer.produce(9, 0, "committed")));
                try (var abandoned = producer.reconnect()) {
                    assertThat(producer.commit(3)).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
                    ok(producer.commit(3));
                    ok(producer.addPartition(3));
                    ok(producer.produce(9, 1, "aborted"));

                    var delayed =
                            abandoned.call(
                                    KafkaApi.END_TXN,
                                    3,
                                    producer.endRequest(true),
                                    new EndTxnResponseData());

                    assertThat(delayed.errorCode())
                            .isEqualTo(Errors.CONCURRENT_TRANSACTIONS.code());
                }
                producer.awaitState("Ongoing");
                eventually(() -> ok(producer.abort(3)));
            }
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap, id))
                .hasSize(3)
                .containsOnly("committed");
    }

    /// A delayed EndTxn of a current client arrives during its next transaction (KAFKA-18957).
    @Test
    void delayedEndTxnOfACurrentClientLeavesTheNextTransactionAlone() {
        var id = "current";
        createTopic(id);
        try (var producer = new RawTransactionalProducer(cluster.node(2).port(), id)) {
            producer.start(TIMEOUT_MS);
            eventually(() -> ok(producer.produce(12, 0, "committed")));
            var delayed = producer.endRequest(true);
            try (var abandoned = producer.reconnect()) {
                ok(producer.commit(5));
                ok(producer.produce(12, 0, "aborted"));

                var _ = abandoned.call(KafkaApi.END_TXN, 5, delayed, new EndTxnResponseData());
            }
            ok(producer.abort(5));
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap, id)).containsExactly("committed");
    }

    @Test
    void gatewayServesAndListsTheIdsOfAllCoordinators() throws Exception {
        createTopic("spread");
        var ids = IntStream.range(0, 6).mapToObj(i -> "spread-" + i).toList();
        for (var id : ids) {
            try (var producer =
                    KafkaClientTestUtils.transactionalProducer(bootstrap, id, TIMEOUT_MS)) {
                producer.beginTransaction();
                var _ = producer.send(new ProducerRecord<>("spread", id));
                producer.commitTransaction();
            }
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap, "spread")).isEqualTo(ids);
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            assertThat(admin.listTransactions().all().get())
                    .extracting(TransactionListing::transactionalId)
                    .containsAll(ids);
            assertThat(admin.describeTransactions(ids).all().get()).containsOnlyKeys(ids);
        }
    }
}
