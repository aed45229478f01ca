// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// A process that applies the bank transfers of the exactly-once test ([BankHarness]). It uses
/// Kafka's producer and consumer. It aborts one transaction in twenty on purpose, and replaces its
/// clients after an error. Arguments: bootstrap servers and the worker's name.
public final class KafkaBankWorker {
    /// Begins the line that the worker prints for each error.
    static final String ERROR_PREFIX = "worker error: ";

    private KafkaBankWorker() {}

    /// Runs until the process is killed.
    public static void main(String[] arguments) {
        Map<String, Object> consumerConfig =
                Map.of(
                        "bootstrap.servers",
                        arguments[0],
                        "group.id",
                        Transfer.GROUP,
                        "group.instance.id",
                        arguments[1],
                        "isolation.level",
                        "read_committed",
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "earliest");
        Map<String, Object> producerConfig =
                Map.of("bootstrap.servers", arguments[0], "transactional.id", arguments[1]);
        while (true) {
            try (var producer =
                            new KafkaProducer<>(
                                    producerConfig,
                                    new StringSerializer(),
                                    new StringSerializer());
                    var consumer =
                            new KafkaConsumer<>(
                                    consumerConfig,
                                    new StringDeserializer(),
                                    new StringDeserializer())) {
                producer.initTransactions();
                consumer.subscribe(List.of(Transfer.INPUT_TOPIC));
                process(consumer, producer);
            } catch (KafkaException e) {
                System.out.println(ERROR_PREFIX + e + " caused by " + e.getCause());
            }
        }
    }

    private static void process(
            KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer) {
        var random = new Random();
        while (true) {
            var transfers = consumer.poll(Duration.ofSeconds(1));
            if (transfers.isEmpty()) {
                continue;
            }
            producer.beginTransaction();
            for (var each : transfers) {
                Transfer.parse(each.value())
                        .ledgerEntries()
                        .forEach(
                                (account, entry) ->
                                        producer.send(
                                                new ProducerRecord<>(
                                                        Transfer.LEDGER_TOPIC, account, entry)));
            }
            producer.sendOffsetsToTransaction(transfers.nextOffsets(), consumer.groupMetadata());
            if (random.nextInt(20) > 0) {
                producer.commitTransaction();
            } else {
                producer.flush();
                producer.abortTransaction();
                transfers
                        .partitions()
                        .forEach(
                                each ->
                                        consumer.seek(
                                                each, transfers.records(each).getFirst().offset()));
            }
        }
    }
}
