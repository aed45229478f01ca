// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.TestCluster;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Tests partition reassignments on four nodes. Copying to new replicas must obey the replication
/// throttle, removed replicas must be deleted, and clients must see every record once while their
/// partitions move.
@Tag("long")
class ReplicaReassignmentTest {
    private static final String LIMIT = "replica.catchup.bytes.per.second";
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static String bootstrap;
    private static WeirClient client;
    private static Admin admin;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        cluster.startObserver(4);
        bootstrap = "127.0.0.1:" + cluster.node(1).port();
        client = WeirClient.connect(bootstrap);
        admin = client.admin();
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /// The throttle is removed while other reassignments still run:
    /// <https://github.com/linkedin/cruise-control/issues/1511>
    @Test
    void twoLeadersTogetherStayWithinTheLimitOfTheReceivingNode() {
        var first = createOn("first", 1);
        var second = createOn("second", 2);
        fill(first, 100);
        fill(second, 300);
        double receivedBefore = metric(3, "weir_replication_catchup_received_bytes_total");
        admin.alterConfigs(new ConfigResource.Broker(3), Map.of(LIMIT, "2MB"), List.of());
        await(() -> metric(3, "weir_replication_catchup_receive_limit_bytes_per_second") == 2e6);

        long startNs = System.nanoTime();
        reassign(Map.of(first, List.of(3), second, List.of(3)));

        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isGreaterThan(Duration.ofMillis(1_800));
        assertThat(metric(3, "weir_replication_catchup_received_bytes_total") - receivedBefore)
                .isBetween(4e6, 4.1e6);
        await(() -> !hasFiles(1, first) && !hasFiles(2, second));
        admin.alterConfigs(new ConfigResource.Broker(3), Map.of(), List.of(LIMIT));
    }

    /// A very low throttle has no effect:
    /// <https://github.com/strimzi/strimzi-kafka-operator/issues/10122>
    @Test
    void kafkaRateHoldsAReassignmentBackUntilItIsRemoved() {
        var partition = createOn("held", 1);
        fill(partition, 100);
        var key = "leader.replication.throttled.rate";
        admin.alterConfigs(new ConfigResource.Broker(1), Map.of(key, "10"), List.of());
        await(() -> metric(1, "weir_replication_catchup_send_limit_bytes_per_second") == 1_000);
        double sentBefore = metric(1, "weir_replication_catchup_sent_bytes_total");

        admin.reassignments().reassign(Map.of(partition, List.of(2)), false);
        await(() -> metric(1, "weir_replication_catchup_sent_bytes_total") > sentBefore);
        fill(partition, 1);
        assertThat(describe(partition).getIsrList()).containsExactly(1);

        admin.alterConfigs(new ConfigResource.Broker(1), Map.of(), List.of(key));
        await(() -> describe(partition).getReplicasList().equals(List.of(2)));
    }

    /// A throttle cannot be set while a broker is down:
    /// <https://issues.apache.org/jira/browse/KAFKA-13392>
    @Test
    void nodeThatWasDownCanBeThrottledAndDeletesItsReassignedReplicaAtStartup() {
        var partition = createOn("down", 1, 3);
        fill(partition, 1);
        cluster.stop(3);
        try {
            admin.alterConfigs(new ConfigResource.Broker(3), Map.of(LIMIT, "5MB"), List.of());
            reassign(Map.of(partition, List.of(1, 2)));
            assertThat(hasFiles(3, partition)).isTrue();
        } finally {
            cluster.start(3);
        }

        await(() -> !hasFiles(3, partition));
        assertThat(metric(3, "weir_replication_catchup_send_limit_bytes_per_second"))
                .isEqualTo(5e6);
        admin.alterConfigs(new ConfigResource.Broker(3), Map.of(), List.of(LIMIT));
    }

    @Test
    void clientsSeeEveryRecordOnceWhileTheirPartitionsAndCoordinatorsAreReassigned() {
        var partition = createOn("busy", 1, 2, 3);
        var settings =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        "kafka",
                        "auto.offset.reset",
                        "earliest",
                        "client.rack",
                        "rack-2");
        var isDone = new AtomicBoolean();
        List<List<String>> read = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var kafkaProducer =
                        new KafkaProducer<>(
                                settings, new StringSerializer(), new StringSerializer());
                var reader = client.reader(ReaderConfig.DEFAULT.withRack("rack-2"));
                var member = client.consumer(ConsumerConfig.of("weir", "busy"));
                var kafkaMember =
                        new KafkaConsumer<>(
                                settings, new StringDeserializer(), new StringDeserializer())) {
            reader.assign(partition, StartPosition.EARLIEST);
            kafkaMember.subscribe(List.of("busy"));
            var weirSent =
                    repeatUntil(
                            isDone,
                            i -> producer.send(ProducerRecord.ofUtf8("busy", "weir-" + i)).join());
            var kafkaSent = repeatUntil(isDone, i -> send(kafkaProducer, "kafka-" + i));
            Runnable poll =
                    () -> {
                        read.get(0).addAll(values(reader.poll(POLL)));
                        read.get(1).addAll(values(member.poll(POLL)));
                        kafkaMember.poll(POLL).forEach(record -> read.get(2).add(record.value()));
                        member.commitSync();
                        kafkaMember.commitSync();
                    };
            try {
                pollUntil(poll, () -> read.stream().noneMatch(List::isEmpty));
                var rounds = inThread(() -> rotate(partition));
                pollUntil(poll, rounds::isDone);
                rounds.join();
            } finally {
                isDone.set(true);
            }
            int total = weirSent.join() + kafkaSent.join();
            pollUntil(poll, () -> read.stream().allMatch(values -> values.size() >= total));

            assertThat(read.getFirst())
                    .hasSize(total)
                    .doesNotHaveDuplicates()
                    .isEqualTo(read.get(1))
                    .isEqualTo(read.get(2));
        }
    }

    /// Removes each node in turn from a partition and from the offsets topic, as leader and as
    /// follower.
    private static int rotate(TopicPartition partition) {
        var rounds =
                List.of(List.of(2, 3, 4), List.of(3, 4, 1), List.of(3, 1, 2), List.of(1, 2, 4));
        for (var target : rounds) {
            var targets = new HashMap<>(Map.of(partition, target));
            admin.partitionsFor("__consumer_offsets").forEach(each -> targets.put(each, target));
            reassign(targets);
        }
        return rounds.size();
    }

    private static void send(KafkaProducer<String, String> producer, String value) {
        var result = new CompletableFuture<Optional<Exception>>();
        var _ =
                producer.send(
                        new org.apache.kafka.clients.producer.ProducerRecord<>("busy", value),
                        (_, failure) -> result.complete(Optional.ofNullable(failure)));
        assertThat(result.join()).isEmpty();
    }

    private static CompletableFuture<Integer> repeatUntil(
            AtomicBoolean isDone, IntConsumer action) {
        return inThread(
                () -> {
                    int count = 0;
                    while (!isDone.get()) {
                        action.accept(count++);
                    }
                    return count;
                });
    }

    private static <T> CompletableFuture<T> inThread(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, Thread.ofPlatform().daemon()::start);
    }

    private static List<String> values(List<ConsumerRecord> records) {
        return records.stream()
                .map(each -> StandardCharsets.UTF_8.decode(each.record().value()).toString())
                .toList();
    }

    private static TopicPartition createOn(String topic, Integer... nodes) {
        admin.createTopic(new NewTopic(topic, 1, nodes.length, Map.of()), false);
        var partition = new TopicPartition(topic, 0);
        reassign(Map.of(partition, List.of(nodes)));
        return partition;
    }

    /// Writes records of 10,000 bytes.
    private static void fill(TopicPartition partition, int records) {
        try (var producer =
                client.producer(
                        ProducerConfig.DEFAULT
                                .withBatchBytes(32 << 10)
                                .withCompression(Compression.NONE))) {
            IntStream.range(0, records)
                    .mapToObj(
                            _ ->
                                    producer.send(
                                            ProducerRecord.of(
                                                    partition.topic(), null, new byte[10_000])))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static void reassign(Map<TopicPartition, List<Integer>> targets) {
        admin.reassignments().reassign(targets, false);
        targets.forEach(
                (partition, target) ->
                        await(() -> describe(partition).getReplicasList().equals(target)));
    }

    private static PartitionDescription describe(TopicPartition partition) {
        return admin.describeTopic(partition.topic())
                .getTopic()
                .getPartitions(partition.partition());
    }

    private static boolean hasFiles(int node, TopicPartition partition) {
        var hex = AdminResults.hex(admin.describeTopic(partition.topic()).getTopic().getId());
        var topicId =
                new UUID(
                        HexFormat.fromHexDigitsToLong(hex, 0, 16),
                        HexFormat.fromHexDigitsToLong(hex, 16, 32));
        var id = new TopicIdPartition(topicId, partition.partition());
        return Files.exists(directory.resolve("node-" + node).resolve(id.directoryName()));
    }

    private static double metric(int node, String name) {
        return cluster.node(node)
                .scrapeMetrics()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(TIMEOUT).until(condition::getAsBoolean);
    }

    private static void pollUntil(Runnable poll, BooleanSupplier condition) {
        Await.repeatUntil("the consumers have read enough", TIMEOUT, condition, poll);
    }
}
