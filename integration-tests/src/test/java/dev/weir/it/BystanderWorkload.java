// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/// Runs and times the operations of a well-behaved user, so that a test can check that abusive
/// clients do not disturb other users.
///
/// The user logs in with a password, and uses both Kafka's and Weir's clients with default
/// settings. It writes, reads, joins new consumer groups and commits transactions. It creates a new
/// client for each group and each transaction, so the times of these operations include connecting
/// and logging in.
///
/// Only the test's thread may call the methods of this class.
final class BystanderWorkload implements AutoCloseable {

    static final String USER = "alice";
    static final String KAFKA_TOPIC = "alice-kafka";
    static final String WEIR_TOPIC = "alice-weir";
    static final String TRANSACTION_TOPIC = "alice-transactions";

    private static final String GROUP_TOPIC = "alice-groups";
    private static final int PARTITIONS = 3;

    /// Nodes admit small requests more readily, so every tenth record is large.
    private static final byte[] LARGE = new byte[200_000];

    private static final byte[] SMALL = new byte[100];
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration WRITE_PAUSE = Duration.ofMillis(200);
    private static final Duration NEW_CLIENT_PAUSE = Duration.ofSeconds(2);
    private static final AtomicInteger NAMES = new AtomicInteger();

    @FunctionalInterface
    private interface Operation {
        void run() throws Exception;
    }

    @FunctionalInterface
    private interface Write {
        void run(int partition, byte[] value) throws Exception;
    }

    private record Step(String name, Duration pause, Operation operation) {}

    private record Sample(String operation, Duration duration) {}

    private final SecureProcessCluster cluster;
    private final KafkaProducer<byte[], byte[]> kafkaProducer;
    private final KafkaConsumer<byte[], byte[]> kafkaReader;
    private final WeirClient weir;
    private final Producer weirProducer;
    private final Reader weirReader;
    private final Queue<Sample> samples = new ConcurrentLinkedQueue<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final List<Thread> threads = new ArrayList<>();
    private final CountDownLatch stop = new CountDownLatch(1);

    /// Creates the user, its ACLs and its topics.
    static void prepare(SecureProcessCluster cluster)
            throws ExecutionException, InterruptedException {
        cluster.createUser(USER);
        cluster.grantOwnPrefix(USER);
        for (var topic : List.of(KAFKA_TOPIC, WEIR_TOPIC, GROUP_TOPIC, TRANSACTION_TOPIC)) {
            cluster.createTopic(topic, PARTITIONS);
        }
        try (var producer = cluster.admin().producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.of(GROUP_TOPIC, null, SMALL)).join();
        }
    }

    BystanderWorkload(SecureProcessCluster cluster) {
        this.cluster = cluster;
        kafkaProducer = kafkaProducer(Map.of());
        kafkaReader = kafkaConsumer(Map.of());
        var partitions =
                IntStream.range(0, PARTITIONS)
                        .mapToObj(i -> new TopicPartition(KAFKA_TOPIC, i))
                        .toList();
        kafkaReader.assign(partitions);
        kafkaReader.endOffsets(partitions).forEach(kafkaReader::seek);
        weir = cluster.connectWithPassword(USER);
        weirProducer = weir.producer(ProducerConfig.DEFAULT);
        weirReader = weir.reader(ReaderConfig.DEFAULT);
        weirReader
                .endOffsets(weir.admin().partitionsFor(WEIR_TOPIC))
                .forEach((partition, end) -> weirReader.assign(partition, StartPosition.at(end)));
    }

    private List<Step> newClientSteps() {
        return List.of(
                new Step("Kafka new group", NEW_CLIENT_PAUSE, this::joinWithKafka),
                new Step("Weir new group", NEW_CLIENT_PAUSE, this::joinWithWeir),
                new Step("Kafka new transaction", NEW_CLIENT_PAUSE, this::commitWithKafka),
                new Step("Weir new transaction", NEW_CLIENT_PAUSE, this::commitWithWeir));
    }

    /// Writes and reads a small and a large record at every node, with both clients. Must not be
    /// called after [#start].
    void writeAndRead() throws Exception {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (var value : List.of(SMALL, LARGE)) {
                writeAndReadWithKafka(partition, value);
                writeAndReadWithWeir(partition, value);
            }
        }
    }

    /// Like [#writeAndRead], but also starts groups and transactions.
    void runOnce() throws Exception {
        writeAndRead();
        for (var step : newClientSteps()) {
            step.operation().run();
        }
    }

    /// Repeats every operation on its own thread until the workload is closed.
    void start() {
        var steps = new ArrayList<>(newClientSteps());
        steps.add(writeStep("Kafka write and read", this::writeAndReadWithKafka));
        steps.add(writeStep("Weir write and read", this::writeAndReadWithWeir));
        for (var step : steps) {
            threads.add(Thread.ofPlatform().daemon().name(step.name()).start(() -> repeat(step)));
        }
    }

    private static Step writeStep(String name, Write write) {
        var writes = new AtomicInteger();
        return new Step(
                name,
                WRITE_PAUSE,
                () -> {
                    int count = writes.getAndIncrement();
                    write.run(count % PARTITIONS, count % 10 == 0 ? LARGE : SMALL);
                });
    }

    private void repeat(Step step) {
        try {
            do {
                try {
                    step.operation().run();
                } catch (Exception | AssertionError e) {
                    failures.add(step.name() + ": " + e);
                }
            } while (!stop.await(step.pause().toNanos(), TimeUnit.NANOSECONDS));
        } catch (InterruptedException e) {
            failures.add(step.name() + ": " + e);
        }
    }

    /// Returns the operations that have failed on the workload's threads.
    List<String> failures() {
        return List.copyOf(failures);
    }

    /// Removes the durations of the successful operations, and returns them by operation.
    Map<String, List<Duration>> takeDurations() {
        var durations = new TreeMap<String, List<Duration>>();
        for (var sample = samples.poll(); sample != null; sample = samples.poll()) {
            durations
                    .computeIfAbsent(sample.operation(), _ -> new ArrayList<>())
                    .add(sample.duration());
        }
        return durations;
    }

    private void writeAndReadWithKafka(int index, byte[] value) throws Exception {
        var partition = new TopicPartition(KAFKA_TOPIC, index);
        var record = kafkaRecord(KAFKA_TOPIC, index, value);
        long startNs = System.nanoTime();
        long offset = kafkaProducer.send(record).get().offset();
        startNs = recordSince("Kafka write", startNs);
        pollUntil(
                () ->
                        kafkaReader.poll(POLL).records(partition).stream()
                                .anyMatch(each -> each.offset() == offset));
        recordSince("Kafka read", startNs);
    }

    private void writeAndReadWithWeir(int partition, byte[] value) throws Exception {
        var record = ProducerRecord.of(WEIR_TOPIC, null, value).withPartition(partition);
        long startNs = System.nanoTime();
        var receipt = weirProducer.send(record).get();
        startNs = recordSince("Weir write", startNs);
        pollUntil(
                () ->
                        weirReader.poll(POLL).stream()
                                .filter(each -> each.partition().partition() == partition)
                                .anyMatch(each -> each.record().offset() == receipt.offset()));
        recordSince("Weir read", startNs);
    }

    /// The time includes 500 ms for which a new classic group waits for further members.
    private void joinWithKafka() {
        long startNs = System.nanoTime();
        try (var consumer =
                kafkaConsumer(Map.of("group.id", newName(), "auto.offset.reset", "earliest"))) {
            consumer.subscribe(List.of(GROUP_TOPIC));
            pollUntil(() -> !consumer.poll(POLL).isEmpty());
            consumer.commitSync();
            recordSince("Kafka new group", startNs);
        }
    }

    private void joinWithWeir() {
        long startNs = System.nanoTime();
        try (var client = cluster.connectWithPassword(USER);
                var consumer = client.consumer(ConsumerConfig.of(newName(), GROUP_TOPIC))) {
            pollUntil(() -> !consumer.poll(POLL).isEmpty());
            consumer.commitSync();
            recordSince("Weir new group", startNs);
        }
    }

    private void commitWithKafka() {
        long startNs = System.nanoTime();
        try (var producer = kafkaProducer(Map.of("transactional.id", newName()))) {
            producer.initTransactions();
            producer.beginTransaction();
            var sent = producer.send(kafkaRecord(TRANSACTION_TOPIC, nextPartition(), SMALL));
            producer.commitTransaction();
            assertThat(sent.isDone()).isTrue();
            recordSince("Kafka new transaction", startNs);
        }
    }

    private void commitWithWeir() {
        var record =
                ProducerRecord.of(TRANSACTION_TOPIC, null, SMALL).withPartition(nextPartition());
        long startNs = System.nanoTime();
        try (var client = cluster.connectWithPassword(USER);
                var transactions = client.transactions(newName())) {
            transactions.run(transaction -> transaction.send(record));
            recordSince("Weir new transaction", startNs);
        }
    }

    /// Returns the current time, as a value of [System#nanoTime].
    private long recordSince(String operation, long startNs) {
        long nowNs = System.nanoTime();
        samples.add(new Sample(operation, Duration.ofNanos(nowNs - startNs)));
        return nowNs;
    }

    private static void pollUntil(BooleanSupplier poll) {
        Await.repeatUntil("the record is read", Await.TIMEOUT, poll, () -> {});
    }

    private static String newName() {
        return USER + "-" + NAMES.incrementAndGet();
    }

    private static int nextPartition() {
        return NAMES.get() % PARTITIONS;
    }

    private static org.apache.kafka.clients.producer.ProducerRecord<byte[], byte[]> kafkaRecord(
            String topic, int partition, byte[] value) {
        return new org.apache.kafka.clients.producer.ProducerRecord<>(
                topic, partition, null, value);
    }

    private KafkaProducer<byte[], byte[]> kafkaProducer(Map<String, Object> settings) {
        var config = cluster.kafkaConfigWithPassword(USER);
        config.putAll(settings);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private KafkaConsumer<byte[], byte[]> kafkaConsumer(Map<String, Object> settings) {
        var config = cluster.kafkaConfigWithPassword(USER);
        config.putAll(settings);
        return new KafkaConsumer<>(
                config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /// Waits for the running operations, and closes the clients.
    @Override
    public void close() {
        stop.countDown();
        try {
            for (var thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
        kafkaProducer.close();
        kafkaReader.close();
        weirReader.close();
        weirProducer.close();
        weir.close();
    }
}
