// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.util.Map;

/// A program that tests run to imitate a client that crashes during a transaction. It writes one
/// record in a transaction, prints [#OPEN], and waits to be killed. Its arguments are the bootstrap
/// servers, the topic, and the protocol (`grpc` or `kafka`).
public final class OpenTransactionHolder {
    static final String OPEN = "the transaction is open";
    static final int KAFKA_TIMEOUT_MS = 3_000;

    private OpenTransactionHolder() {}

    /// Runs until the process is killed.
    public static void main(String[] arguments) throws Exception {
        var topic = arguments[1];
        if (arguments[2].equals("grpc")) {
            WeirClient.connect(ConnectionConfig.of(arguments[0]))
                    .transactions(topic)
                    .run(
                            transaction -> {
                                transaction.send(
                                        ProducerRecord.ofUtf8(topic, "uncommitted"),
                                        (_, _) -> System.out.println(OPEN));
                                Thread.currentThread().join();
                            });
        }
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        arguments[0],
                        "transactional.id",
                        topic,
                        "transaction.timeout.ms",
                        KAFKA_TIMEOUT_MS);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, "uncommitted"))
                .get();
        System.out.println(OPEN);
        Thread.currentThread().join();
    }
}
