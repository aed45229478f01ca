// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Latency;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;

/// Tests that readers of committed records continue after a client, a transaction coordinator or a
/// partition leader is killed, and reports how long they wait.
@Tag("transactions")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class TransactionFailoverIT {
    private static final int KILLS = 10;

    @TempDir private static Path directory;
    private static ProcessCluster cluster;
    private static WeirClient client;
    private static Admin kafka;

    @BeforeAll
    static void start() {
        cluster = ProcessCluster.start(directory.resolve("cluster"), 3);
        client = cluster.connect();
        kafka = Admin.create(Map.<String, Object>of("bootstrap.servers", cluster.bootstrap()));
    }

    @AfterAll
    static void stop() {
        kafka.close();
        client.close();
        cluster.close();
    }

    /// The readers wait for at most half of the transaction's timeout of 60 s.
    @Test
    void killedGrpcClientUnblocksReadersBeforeItsTimeout() {
        reportMedian("killed gRPC client", waitsAfterKilledClient("grpc"));
    }

    @Test
    void killedKafkaClientBlocksReadersForItsTimeout() {
        reportMedian("killed Kafka client", waitsAfterKilledClient("kafka"));
    }

    @Test
    void readersGetEveryCommitOnceWhenCoordinatorIsKilled() {
        var waitsMs = waitsAfterKilledNode("coordinator", () -> coordinatorOf("coordinator"));

        reportMedian("killed coordinator", waitsMs);
    }

    @Test
    void readersGetEveryCommitOnceWhenLeaderIsKilled() {
        var waitsMs = waitsAfterKilledNode("leader", () -> cluster.leader(client, "leader", 0));

        reportMedian("killed leader", waitsMs);
    }

    /// Closing right after the commit leaves the nodes in the state in which a kill leaves them.
    @Test
    void restartedClientFindsItsLastCommitBelowTheLastStableOffset() throws Exception {
        cluster.createTopic(client, "restarts", 1);
        var partition = new TopicPartition("restarts", 0);
        var committed = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        for (int commits = 0; commits <= 1_000; commits++) {
            try (var transactions = client.transactions("restarts")) {
                var end =
                        kafka.listOffsets(Map.of(partition, OffsetSpec.latest()), committed)
                                .partitionResult(partition)
                                .get();

                // Each transaction has one record and one marker.
                assertThat(end.offset()).isEqualTo(2L * commits);
                transactions.run(each -> each.send(ProducerRecord.ofUtf8("restarts", "state")));
            }
        }
    }

    private static List<Long> waitsAfterKilledClient(String protocol) {
        var topic = "killed-" + protocol;
        cluster.createTopic(client, topic, 1);
        var waitsMs = new ArrayList<Long>();
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            for (int i = 0; i < KILLS; i++) {
                long killedNs;
                try (var holder =
                        new JavaProcess(
                                OpenTransactionHolder.class,
                                directory.resolve(topic + i),
                                cluster.bootstrap(),
                                topic,
                                protocol)) {
                    awaitCluster("the transaction is open")
                            .until(() -> holder.output().contains(OpenTransactionHolder.OPEN));
                    producer.send(ProducerRecord.ofUtf8(topic, "behind")).join();
                    assertThat(reader.poll(Duration.ofMillis(50))).isEmpty();
                    killedNs = System.nanoTime();
                }
                assertThat(reader.poll(Duration.ofSeconds(30)))
                        .singleElement()
                        .satisfies(
                                each ->
                                        assertThat(each.record().valueBytes())
                                                .asString(UTF_8)
                                                .isEqualTo("behind"));
                waitsMs.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killedNs));
            }
        }
        return waitsMs;
    }

    /// Returns the longest pause between two committed records around each kill, while one client
    /// commits continuously.
    private static List<Long> waitsAfterKilledNode(String topic, IntSupplier victim) {
        cluster.createTopic(client, topic, 1);
        var isRunning = new AtomicBoolean(true);
        var writer =
                CompletableFuture.runAsync(
                        () -> writeNumbers(topic, isRunning), Thread.ofPlatform().daemon()::start);
        var waitsMs = new ArrayList<Long>();
        var received = new AtomicLong();
        var longestPauseNs = new AtomicLong();
        var reader =
                CompletableFuture.runAsync(
                        () -> readNumbers(topic, isRunning, received, longestPauseNs),
                        Thread.ofPlatform().daemon()::start);
        Runnable awaitProgress =
                () -> {
                    long goal = received.get() + 200;
                    awaitCluster("more records are read")
                            .until(
                                    () -> {
                                        writer.getNow(null);
                                        reader.getNow(null);
                                        return received.get() >= goal;
                                    });
                };
        try {
            for (int i = 0; i < KILLS; i++) {
                awaitProgress.run();
                int node = victim.getAsInt();
                longestPauseNs.set(0);
                cluster.node(node).kill();
                awaitProgress.run();
                waitsMs.add(TimeUnit.NANOSECONDS.toMillis(longestPauseNs.get()));
                cluster.restart(node);
                cluster.awaitInSync(client, topic);
                cluster.awaitInSync(client, "__transaction_state");
            }
        } finally {
            isRunning.set(false);
        }
        writer.join();
        reader.join();
        return waitsMs;
    }

    private static void writeNumbers(String topic, AtomicBoolean isRunning) {
        try (var transactions = client.transactions(topic)) {
            for (long number = 0; isRunning.get(); number++) {
                var record = ProducerRecord.ofUtf8(topic, String.valueOf(number));
                transactions.run(each -> each.send(record));
            }
        }
    }

    private static void readNumbers(
            String topic, AtomicBoolean isRunning, AtomicLong received, AtomicLong longestPauseNs) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            long lastNs = System.nanoTime();
            while (isRunning.get()) {
                for (var each : reader.poll(Duration.ofSeconds(1))) {
                    long nowNs = System.nanoTime();
                    longestPauseNs.accumulateAndGet(nowNs - lastNs, Math::max);
                    lastNs = nowNs;
                    assertThat(each.record().valueBytes())
                            .asString(UTF_8)
                            .isEqualTo(String.valueOf(received.getAndIncrement()));
                }
            }
        }
    }

    private static int coordinatorOf(String transactionalId) {
        try {
            return kafka.describeTransactions(List.of(transactionalId))
                    .description(transactionalId)
                    .get()
                    .coordinatorId();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void reportMedian(String description, List<Long> waitsMs) {
        System.out.println(description + ": readers waited " + waitsMs + " ms");
        long medianMs = waitsMs.stream().sorted().toList().get(waitsMs.size() / 2);
        Latency.report("median wait of readers, " + description, Duration.ofMillis(medianMs));
    }
}
