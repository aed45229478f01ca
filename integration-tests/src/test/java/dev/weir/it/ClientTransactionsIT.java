// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;
import static dev.weir.testkit.Await.repeatUntil;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Serde;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transaction;
import dev.weir.client.TransactionConfig;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests the Java client's transactions against nodes that run as separate processes. Also runs the
/// example program `Payments.java` and the transaction benchmark.
///
/// The failover test kills one node by default. `-Dtransactions.faults=12` raises the number of
/// faults to 12, so that each node is killed and paused in turn.
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientTransactionsIT {

    private static final int PARTITIONS = 3;
    private static final Path EXAMPLE = Path.of("../examples/java-client/Payments.java");

    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3);
        client = cluster.connect();
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    @Test
    @Tag("transactions")
    void runAndTransformAreExactlyOnceWhileNodesFailAndMembersChange() {
        // Given an application that writes each number to every partition, and a group that copies
        cluster.createTopic(client, "numbers", PARTITIONS);
        cluster.createTopic(client, "copies", PARTITIONS);
        var written = new AtomicInteger();
        var isStopped = new AtomicBoolean();
        var writer = startThread(() -> writeNumbers(written, isStopped));
        var copied = new AtomicInteger();
        try (var _ = new Copier(copied)) {
            // When nodes fail while a second member joins and leaves
            for (int i = 0; i < Integer.getInteger("transactions.faults", 1); i++) {
                awaitMore(copied, writer);
                try (var _ = new Copier(copied)) {
                    failNode(
                            1 + i % 3,
                            i / 3 % 2 == 1,
                            () -> {
                                awaitMore(written, writer);
                                awaitMore(copied, writer);
                            });
                }
                cluster.awaitInSync(client, "copies");
            }
            isStopped.set(true);
            writer.join();
            awaitCluster("all numbers are copied")
                    .until(
                            () ->
                                    IntStream.range(0, PARTITIONS)
                                            .allMatch(
                                                    each ->
                                                            read("copies", each).size()
                                                                    >= written.get()));
        } finally {
            isStopped.set(true);
        }

        // Then
        var expected = IntStream.range(0, written.get()).mapToObj(String::valueOf).toList();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(read("numbers", partition)).isEqualTo(expected);
            assertThat(read("copies", partition)).isEqualTo(expected);
        }
    }

    /// A transaction times out during a pause before its commit, and the commit reports success
    /// (confluentinc/confluent-kafka-dotnet 1533).
    @Test
    void transactionThatTimedOutBeforeItsCommitIsRepeated() throws InterruptedException {
        cluster.createTopic(client, "slow", 1);
        var attempts = new AtomicInteger();
        var config = TransactionConfig.of("slow").withTimeout(Duration.ofSeconds(1));

        try (var transactions = client.transactions(config)) {
            transactions.run(
                    tx -> {
                        boolean isFirst = attempts.getAndIncrement() == 0;
                        sendAndAwait(
                                tx, ProducerRecord.ofUtf8("slow", isFirst ? "late" : "timely"));
                        if (isFirst) {
                            // Reading to the end waits for the open transaction, until it times
                            // out.
                            assertThat(read("slow", 0)).isEmpty();
                        }
                    });
        }

        assertThat(read("slow", 0)).containsExactly("timely");
    }

    @Test
    void newInstanceAbortsAndFencesTheOldOne() {
        cluster.createTopic(client, "fenced", 1);

        try (var old = client.transactions("twin")) {
            assertThatThrownBy(
                            () ->
                                    old.run(
                                            tx -> {
                                                sendAndAwait(
                                                        tx, ProducerRecord.ofUtf8("fenced", "old"));
                                                try (var next = client.transactions("twin")) {
                                                    next.run(
                                                            each ->
                                                                    each.send(
                                                                            ProducerRecord.ofUtf8(
                                                                                    "fenced",
                                                                                    "new")));
                                                }
                                            }))
                    .isInstanceOfSatisfying(
                            ClientException.class,
                            e -> assertThat(e.reason()).isEqualTo("PRODUCER_FENCED"));
        }

        assertThat(read("fenced", 0)).containsExactly("new");
    }

    @Test
    @Tag("transactions")
    void exampleTransfersAndBills() throws Exception {
        cluster.createTopic(client, "accounts", 1);
        cluster.createTopic(client, "invoices", 1);

        var bill = startExample("bill", "accounts", "invoices", "billing");
        var transfer = startExample("transfer", "accounts", "alice", "bob", "5");
        try {
            assertThat(transfer.inputReader().lines()).containsExactly("committed");
            awaitCluster("two invoices").until(() -> read("invoices", 0).size() >= 2);
        } finally {
            transfer.destroyForcibly().waitFor();
            bill.destroyForcibly().waitFor();
        }

        assertThat(read("invoices", 0)).containsExactly("invoice for -5", "invoice for +5");
        assertThat(Files.readAllLines(EXAMPLE)).hasSizeLessThanOrEqualTo(60);
    }

    @Test
    void benchmarkCommitsAllRecordsAndReportsCommitLatency() {
        cluster.createTopic(client, "bench", 1);
        var command =
                "bench produce --topic bench --records 5000 --record-size 10 --transaction-ms 1";

        var json = cluster.run(command.split(" ")).assertSucceeded().lastLineAsJson();

        assertThat(json.get("transactions").getAsInt()).isGreaterThan(1);
        assertThat(json.getAsJsonObject("commitLatencyMs").get("p50").getAsDouble()).isPositive();
        assertThat(read("bench", 0)).hasSize(5000);
    }

    /// A group member that copies each partition of `numbers` to the same partition of `copies`.
    private final class Copier implements AutoCloseable {

        private final Consumer consumer = client.consumer(ConsumerConfig.of("copy", "numbers"));
        private final CompletableFuture<Void> running;

        Copier(AtomicInteger calls) {
            running =
                    startThread(
                            () ->
                                    consumer.transform(
                                            records -> {
                                                calls.incrementAndGet();
                                                return records.stream().map(Copier::copy).toList();
                                            },
                                            PARTITIONS));
        }

        private static ProducerRecord copy(ConsumerRecord record) {
            return ProducerRecord.of("copies", null, record.record().valueBytes())
                    .withPartition(record.partition().partition());
        }

        @Override
        public void close() {
            consumer.wakeup();
            try (consumer) {
                running.join();
            }
        }
    }

    private void writeNumbers(AtomicInteger written, AtomicBoolean isStopped) {
        try (var transactions = client.transactions("writer")) {
            while (!isStopped.get()) {
                var record = ProducerRecord.ofUtf8("numbers", written.toString());
                transactions.run(
                        tx ->
                                IntStream.range(0, PARTITIONS)
                                        .forEach(each -> tx.send(record.withPartition(each))));
                written.incrementAndGet();
            }
        }
    }

    private void failNode(int id, boolean isPause, Runnable meanwhile) {
        if (isPause) {
            cluster.node(id).pause();
        } else {
            cluster.node(id).kill();
        }
        try {
            meanwhile.run();
        } finally {
            if (isPause) {
                cluster.node(id).resume();
            } else {
                cluster.restart(id);
            }
        }
    }

    private static void awaitMore(AtomicInteger counter, CompletableFuture<Void> writer) {
        int target = counter.get() + 20;
        awaitCluster("further transactions")
                .until(() -> writer.isDone() || counter.get() >= target);
        assertThat(writer).isNotDone();
    }

    private static void sendAndAwait(Transaction transaction, ProducerRecord record)
            throws InterruptedException {
        var completed = new CountDownLatch(1);
        transaction.send(record, (_, _) -> completed.countDown());
        completed.await();
    }

    /// Returns the committed values of a partition, up to its current high watermark.
    private List<String> read(String topic, int index) {
        var partition = new TopicPartition(topic, index);
        var values = new ArrayList<String>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            long endOffset = reader.endOffsets(List.of(partition)).get(partition);
            reader.assign(partition, StartPosition.at(0));
            repeatUntil(
                    "the end of " + partition,
                    Await.TIMEOUT,
                    () -> reader.position(partition).orElse(0) >= endOffset,
                    () -> {
                        for (var record : reader.poll(Duration.ofMillis(20))) {
                            values.add(Serde.STRING.deserialize(record.record().valueBytes()));
                        }
                    });
        }
        return values;
    }

    private Process startExample(String mode, String... arguments) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "--enable-native-access=ALL-UNNAMED",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                EXAMPLE.toString(),
                                mode,
                                cluster.bootstrap()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    private static CompletableFuture<Void> startThread(Runnable task) {
        return CompletableFuture.runAsync(task, Thread.ofPlatform().daemon()::start);
    }
}
