// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// A Kafka producer program that commits transactions in a loop while [TransactionalUpgradeIT]
/// upgrades the cluster. It runs with several versions of Kafka's Java client.
///
/// The arguments are the bootstrap addresses and a topic. The program prints the number of each
/// committed transaction, and stops when its standard input is closed.
final class TransactionLoop {
    private TransactionLoop() {}

    static void main(String[] arguments) throws InterruptedException {
        var topic = arguments[1];
        var stopped = new CountDownLatch(1);
        Thread.ofVirtual()
                .start(
                        () -> {
                            var _ = IO.readln();
                            stopped.countDown();
                        });
        Map<String, Object> config =
                Map.of("bootstrap.servers", arguments[0], "transactional.id", topic);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            int number = 0;
            do {
                var value = String.valueOf(number++);
                producer.beginTransaction();
                for (int partition = 0; partition < 3; partition++) {
                    var _ = producer.send(new ProducerRecord<>(topic, partition, null, value));
                }
                producer.commitTransaction();
                IO.println(value);
            } while (!stopped.await(20, TimeUnit.MILLISECONDS));
        }
    }
}
