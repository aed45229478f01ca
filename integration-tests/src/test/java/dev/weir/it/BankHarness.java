// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.AdminResults;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// Runs bank transfers through four worker processes while nodes and workers are killed, with a
/// rolling restart in the middle. Then checks that each transfer was applied exactly once, both for
/// a reader that ran the whole time and in the files of every replica.
///
/// The system property `weir.bank.seconds` sets the duration, and `weir.bank.seed` sets the random
/// seed that chooses the faults.
final class BankHarness {
    private static final int PARTITIONS = 16;
    private static final int WORKERS = 4;
    private static final long TRANSFER_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(5);

    /// Covers the timeout of a transaction whose Kafka client was killed.
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(4);

    private final ProcessCluster cluster;
    private final WeirClient client;
    private final List<JavaProcess> workers = new ArrayList<>();
    private final Ledger observed = new Ledger();
    private final long seed = Long.getLong("weir.bank.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private volatile boolean isSending = true;
    private volatile boolean isReading = true;
    private CompletableFuture<Void> reading = new CompletableFuture<>();
    private int nodeKills;
    private int workerKills;

    private BankHarness(ProcessCluster cluster, WeirClient client) {
        this.cluster = cluster;
        this.client = client;
    }

    /// Runs the test.
    ///
    /// @param worker a class whose main method takes the bootstrap servers, the worker's name and a
    ///   directory for its state
    static void run(Path directory, Class<?> worker) {
        try (var cluster = ProcessCluster.start(directory.resolve("cluster"), 3)) {
            String ledgerId;
            int transfers;
            try (var client = cluster.connect()) {
                cluster.createTopic(client, Transfer.INPUT_TOPIC, PARTITIONS);
                cluster.createTopic(client, Transfer.LEDGER_TOPIC, PARTITIONS);
                ledgerId =
                        AdminResults.hex(
                                client.admin()
                                        .describeTopic(Transfer.LEDGER_TOPIC)
                                        .getTopic()
                                        .getId());
                transfers = new BankHarness(cluster, client).runWorkers(directory, worker);
            }
            cluster.terminateAll();
            var uuid = ledgerId.replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
            for (var node : cluster.nodes()) {
                var stored = new Ledger();
                IntStream.range(0, PARTITIONS)
                        .forEach(
                                index ->
                                        stored.addReplica(
                                                node.dataDir().resolve(uuid + "-" + index)));
                stored.assertComplete(transfers, "the replicas of node " + node.id());
                System.out.printf(
                        "node %d: %d ledger entries, %d abort markers%n",
                        node.id(), stored.size(), stored.abortedTransactions());
            }
        }
    }

    /// Returns the number of transfers.
    private int runWorkers(Path directory, Class<?> worker) {
        System.out.println("bank seed " + seed);
        var sender =
                CompletableFuture.supplyAsync(
                        this::sendTransfers, Thread.ofPlatform().daemon()::start);
        reading = CompletableFuture.runAsync(this::readLedger, Thread.ofPlatform().daemon()::start);
        try {
            for (int i = 0; i < WORKERS; i++) {
                var name = "worker-" + i;
                workers.add(
                        new JavaProcess(
                                worker,
                                directory.resolve(name + ".log"),
                                cluster.bootstrap(),
                                name,
                                directory.resolve(name).toString()));
            }
            long halfNs = TimeUnit.SECONDS.toNanos(Long.getLong("weir.bank.seconds", 300)) / 2;
            killFor(halfNs);
            restartAllNodes();
            killFor(halfNs);
            isSending = false;
            int transfers = sender.join();
            awaitLedger("all transfers", 2 * transfers);
            awaitCluster("no transaction is open")
                    .atMost(CATCH_UP_TIMEOUT)
                    .until(this::isNothingOpen);
            isReading = false;
            reading.join();
            observed.assertComplete(transfers, "the reader");
            System.out.printf(
                    "%d transfers, %d node kills, %d worker kills%n",
                    transfers, nodeKills, workerKills);
            workers.stream()
                    .flatMap(each -> each.output().lines())
                    .filter(line -> line.startsWith(KafkaBankWorker.ERROR_PREFIX))
                    .forEach(System.out::println);
            cluster.awaitInSync(client, Transfer.LEDGER_TOPIC);
            return transfers;
        } finally {
            isSending = false;
            isReading = false;
            workers.forEach(JavaProcess::close);
        }
    }

    private int sendTransfers() {
        var receipts = new ArrayList<CompletableFuture<?>>();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            while (isSending) {
                int id = receipts.size();
                receipts.add(
                        producer.send(
                                ProducerRecord.ofUtf8(Transfer.INPUT_TOPIC, String.valueOf(id))
                                        .withPartition(id % PARTITIONS)));
                LockSupport.parkNanos(TRANSFER_INTERVAL_NS);
            }
            receipts.forEach(CompletableFuture::join);
        }
        return receipts.size();
    }

    private void readLedger() {
        try (Reader reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(Transfer.LEDGER_TOPIC, StartPosition.EARLIEST);
            while (isReading) {
                reader.poll(Duration.ofMillis(200)).forEach(each -> observed.add(each.record()));
            }
        }
    }

    /// Kills a process whenever the workers have made progress since the last fault.
    private void killFor(long durationNs) {
        long endNs = System.nanoTime() + durationNs;
        while (System.nanoTime() - endNs < 0) {
            awaitProgress();
            int fault = random.nextInt(5);
            var node = cluster.node(1 + random.nextInt(3));
            if (fault < 3) {
                node.kill();
                nodeKills++;
            }
            if (fault >= 2) {
                workers.get(random.nextInt(WORKERS)).killAndRestart();
                workerKills++;
            }
            if (fault < 3) {
                if (random.nextBoolean()) {
                    awaitProgress();
                }
                rejoin(node);
            }
        }
    }

    private void restartAllNodes() {
        for (var node : cluster.nodes()) {
            assertThat(node.terminate()).isZero();
            rejoin(node);
        }
    }

    private void rejoin(ClusterNodeProcess node) {
        cluster.restart(node.id());
        cluster.awaitInSync(client, Transfer.INPUT_TOPIC);
        cluster.awaitInSync(client, Transfer.LEDGER_TOPIC);
    }

    private void awaitProgress() {
        awaitLedger("more transfers", observed.size() + 200 + random.nextInt(1_000));
    }

    private void awaitLedger(String description, int size) {
        awaitCluster(description + " are in the ledger")
                .atMost(CATCH_UP_TIMEOUT)
                .until(
                        () -> {
                            reading.getNow(null);
                            workers.forEach(JavaProcess::assertAlive);
                            return observed.size() >= size;
                        });
    }

    /// Asks every partition of every topic, including those that a worker has created.
    private boolean isNothingOpen() {
        try (var admin =
                Admin.create(Map.<String, Object>of("bootstrap.servers", cluster.bootstrap()))) {
            var partitions = new ArrayList<TopicPartition>();
            for (var topic :
                    admin.describeTopics(admin.listTopics().names().get())
                            .allTopicNames()
                            .get()
                            .values()) {
                topic.partitions()
                        .forEach(
                                each ->
                                        partitions.add(
                                                new TopicPartition(
                                                        topic.name(), each.partition())));
            }
            return admin.describeProducers(partitions).all().get().values().stream()
                    .flatMap(each -> each.activeProducers().stream())
                    .allMatch(each -> each.currentTransactionStartOffset().isEmpty());
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
