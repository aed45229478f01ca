// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;

/// A program through which the client compatibility test, [ClientMatrixIT], controls Kafka's Java
/// client. The test runs it with several versions of that library. Its arguments are the group
/// protocol and the bootstrap servers. It reads commands from standard input, as described in
/// [MatrixDriver].
final class MatrixJavaDriver {
    private final String groupProtocol;
    private final String bootstrap;
    private String topic;
    private String group;
    private KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;

    private MatrixJavaDriver(String groupProtocol, String bootstrap) {
        this.groupProtocol = groupProtocol;
        this.bootstrap = bootstrap;
    }

    /// Reads the jar's resource, because the class that reports it differs between versions.
    private static String libraryVersion() throws IOException {
        var properties = new Properties();
        try (var file =
                KafkaProducer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            properties.load(file);
        }
        return properties.getProperty("version");
    }

    static void main(String[] arguments) {
        var instances = new HashMap<String, MatrixJavaDriver>();
        var threads = Executors.newCachedThreadPool();
        for (var line = IO.readln(); line != null; line = IO.readln()) {
            var words = line.split(" ", -1);
            var instance =
                    instances.computeIfAbsent(
                            words[0], _ -> new MatrixJavaDriver(arguments[0], arguments[1]));
            threads.execute(() -> IO.println(words[0] + " " + instance.respond(words)));
        }
        System.exit(0);
    }

    @SuppressWarnings("removal") // Only this constructor gives group metadata without a consumer.
    private synchronized String respond(String[] words) {
        var response = new StringJoiner(" ").add("ok");
        try {
            switch (words[1]) {
                case "version" -> response.add(libraryVersion());
                case "open" -> open(words[2], words[3], words[4], words[5], words[6], words[7]);
                case "send" ->
                        producer.send(
                                        new ProducerRecord<>(
                                                topic, Integer.valueOf(words[2]), null, words[3]))
                                .get();
                case "begin" -> producer.beginTransaction();
                case "offset" ->
                        producer.sendOffsetsToTransaction(
                                Map.of(
                                        new TopicPartition(topic, 0),
                                        new OffsetAndMetadata(Long.parseLong(words[2]))),
                                new ConsumerGroupMetadata(group));
                case "commit" -> producer.commitTransaction();
                case "abort" -> producer.abortTransaction();
                case "poll" ->
                        consumer.poll(Duration.ofMillis(500))
                                .forEach(record -> response.add(record.value()));
                case "checkpoint" -> consumer.commitSync();
                default -> throw new IllegalArgumentException("unknown command " + words[1]);
            }
            return response.toString();
        } catch (ExecutionException | InterruptedException | IOException | RuntimeException e) {
            var cause = e.getCause() == null ? e : e.getCause();
            return ("error " + cause.getClass().getSimpleName() + ": " + cause.getMessage())
                    .replace('\n', ' ');
        }
    }

    private void open(
            String role,
            String topic,
            String group,
            String transactionalId,
            String metadataAgeMs,
            String sessionTimeoutMs) {
        this.topic = topic;
        this.group = group;
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", bootstrap);
        config.put("client.id", topic);
        config.put("metadata.max.age.ms", metadataAgeMs);
        if (role.equals("CONSUMER")) {
            config.put("group.id", group);
            config.put("group.protocol", groupProtocol);
            config.put("auto.offset.reset", "earliest");
            config.put("enable.auto.commit", false);
            config.put("isolation.level", "read_committed");
            if (groupProtocol.equals("classic")) {
                config.put("session.timeout.ms", sessionTimeoutMs);
            }
            consumer =
                    new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(topic));
            return;
        }
        boolean isTransactional = role.equals("TRANSACTIONAL");
        config.put("enable.idempotence", !role.equals("PLAIN"));
        if (isTransactional) {
            config.put("transactional.id", transactionalId);
        }
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        if (isTransactional) {
            producer.initTransactions();
        }
    }
}
