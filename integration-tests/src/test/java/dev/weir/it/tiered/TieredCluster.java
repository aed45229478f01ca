// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.testkit.Await.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.TestCluster;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.remote.store.S3Server;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/// A [TestCluster] with tiered storage, whose topics leave the disks as soon as they are uploaded.
/// Methods without a partition use partition 0.
public final class TieredCluster implements AutoCloseable {

    /// The settings of a topic that keeps its records forever, and only in the remote tier.
    public static final Map<String, String> TIERED =
            Map.of(
                    "remote.storage.enable",
                    "true",
                    "local.retention.ms",
                    "1",
                    "retention.ms",
                    "-1");

    public static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

    public final TestCluster cluster;
    public final WeirClient client;
    public final Admin kafka;

    /// Starts nodes whose store is the directory `bucket`. Renaming that causes an outage.
    public static TieredCluster onDirectory(Path directory, int nodes) {
        return onDirectory(directory, nodes, Map.of());
    }

    /// Like [#onDirectory(Path, int)], with further settings for every node.
    public static TieredCluster onDirectory(
            Path directory, int nodes, Map<String, String> settings) {
        return new TieredCluster(
                directory,
                nodes,
                settings,
                Map.of("remote.storage.url", "file://" + directory.resolve("bucket")));
    }

    /// Starts nodes that use a new prefix of an [S3Server].
    ///
    /// @param endpoint that of the server, or of a proxy for it
    public static TieredCluster onS3(Path directory, int nodes, String endpoint) {
        S3Server.setCredentials();
        return new TieredCluster(
                directory,
                nodes,
                Map.of(),
                Map.of(
                        "remote.storage.url",
                        "s3://" + S3Server.BUCKET + "/" + UUID.randomUUID(),
                        "remote.storage.endpoint",
                        endpoint,
                        "remote.storage.region",
                        S3Server.REGION));
    }

    private TieredCluster(
            Path directory, int nodes, Map<String, String> settings, Map<String, String> location) {
        cluster =
                TestCluster.builder(directory)
                        .nodes(nodes)
                        .settings(
                                id -> {
                                    var all = new HashMap<>(settings);
                                    all.put("remote.storage.file.enable", "true");
                                    all.put("log.retention.check.interval.ms", "100");
                                    all.put("broker.rack", "rack-" + id);
                                    return all;
                                })
                        .start();
        client = WeirClient.connect(cluster.bootstrap());
        kafka = Admin.create(kafkaConfig(Map.of()));
        configure(location);
        configure(Map.of("remote.log.upload.interval.ms", "100"));
    }

    /// Changes cluster settings.
    public void configure(Map<String, String> settings) {
        client.admin().alterConfigs(new ConfigResource.Cluster(), settings, List.of());
        cluster.awaitMetadataSync();
    }

    /// Creates a [#TIERED] topic with a replica on every running node.
    public void createTopic(String name, int partitions) {
        client.admin()
                .createTopic(new NewTopic(name, partitions, cluster.runningIds().size(), TIERED));
        cluster.awaitMetadataSync();
    }

    /// Returns the settings of a Kafka client for this cluster.
    public Map<String, Object> kafkaConfig(Map<String, Object> overrides) {
        var config = new HashMap<>(overrides);
        config.put("bootstrap.servers", cluster.bootstrap());
        return config;
    }

    public KafkaProducer<String, String> producer(Map<String, Object> overrides) {
        return new KafkaProducer<>(
                kafkaConfig(overrides), new StringSerializer(), new StringSerializer());
    }

    /// Returns a `read_committed` consumer at offset 0, which fails if that is out of range.
    public KafkaConsumer<String, String> consumer(
            List<TopicPartition> partitions, Map<String, Object> overrides) {
        var config = kafkaConfig(overrides);
        config.putIfAbsent("isolation.level", "read_committed");
        config.putIfAbsent("auto.offset.reset", "none");
        config.putIfAbsent("fetch.max.wait.ms", 50);
        var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.assign(partitions);
        partitions.forEach(partition -> consumer.seek(partition, 0));
        return consumer;
    }

    /// Writes values in as few batches as possible, and waits for their acknowledgement.
    public void produce(String topic, List<String> values) throws Exception {
        try (var producer = producer(Map.of("linger.ms", 60_000))) {
            var sent =
                    values.stream()
                            .map(
                                    value ->
                                            producer.send(
                                                    new ProducerRecord<>(topic, 0, null, value)))
                            .toList();
            producer.flush();
            for (var each : sent) {
                each.get();
            }
        }
    }

    /// Looks up an offset with Kafka's ListOffsets.
    public long offset(String topic, int partition, OffsetSpec spec) throws Exception {
        var id = new TopicPartition(topic, partition);
        return kafka.listOffsets(Map.of(id, spec)).partitionResult(id).get().offset();
    }

    /// Waits until the leader's disk has no record below an offset.
    public void awaitOnlyRemote(String topic, int partition, long endOffset) {
        await("the records of " + topic + " have left the disk")
                .until(() -> offset(topic, partition, OffsetSpec.earliestLocal()) >= endOffset);
    }

    /// Reads at least `count` committed values from offset 0 over Kafka's protocol.
    public List<String> readKafka(String topic, int count) {
        try (var consumer = consumer(List.of(new TopicPartition(topic, 0)), Map.of())) {
            return poll(consumer, count);
        }
    }

    /// Reads at least `count` committed values from the earliest offset over gRPC.
    public List<String> readGrpc(String topic, int count) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            return poll(reader, count);
        }
    }

    /// Polls until there are at least `count` values.
    public static List<String> poll(KafkaConsumer<String, String> consumer, int count) {
        return collect(
                count,
                values ->
                        consumer.poll(POLL_TIMEOUT).forEach(record -> values.add(record.value())));
    }

    /// Polls until there are at least `count` values.
    public static List<String> poll(Reader reader, int count) {
        return collect(
                count,
                values -> reader.poll(POLL_TIMEOUT).forEach(record -> values.add(text(record))));
    }

    public static String text(ConsumerRecord record) {
        return new String(record.record().valueBytes(), UTF_8);
    }

    /// Repeats an action until it has added at least `count` values.
    public static List<String> collect(int count, Consumer<List<String>> poll) {
        var values = new ArrayList<String>();
        Await.repeatUntil(
                count + " records",
                Await.TIMEOUT,
                () -> values.size() >= count,
                () -> poll.accept(values));
        return values;
    }

    @Override
    public void close() {
        try (cluster;
                client) {
            kafka.close(Duration.ZERO);
        }
    }
}
