// SPDX-License-Identifier: Apache-2.0
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Produces and consumes with Kafka's Java client, so that `train.sh` records the classes that a
/// node needs for Kafka's protocol. If those classes are not in the JVM's ahead-of-time (AOT)
/// cache, a restarted node loads them during its first requests, which blocks an event loop.
///
/// Runs from source with the arguments `BOOTSTRAP TOPIC`. The topic must be empty.
final class KafkaTrainingClient {
    private static final int RECORDS = 100;

    private KafkaTrainingClient() {}

    public static void main(String[] args) {
        produce(args[0], args[1]);
        consume(args[0], args[1], "classic");
        consume(args[0], args[1], "consumer");
    }

    private static void produce(String bootstrap, String topic) {
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap);
        var serializer = new StringSerializer();
        try (var producer = new KafkaProducer<>(config, serializer, serializer)) {
            for (var i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>(topic, "key-" + i, "value"));
                producer.flush();
            }
        }
    }

    private static void consume(String bootstrap, String topic, String groupProtocol) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        "trainees-" + groupProtocol,
                        "group.protocol",
                        groupProtocol,
                        "auto.offset.reset",
                        "earliest");
        var deserializer = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(config, deserializer, deserializer)) {
            consumer.subscribe(List.of(topic));
            for (var read = 0; read < RECORDS; ) {
                read += consumer.poll(Duration.ofSeconds(1)).count();
            }
            // A fetch at the end of the log waits, which takes another path.
            consumer.poll(Duration.ofSeconds(1));
            consumer.commitSync();
        }
    }
}
