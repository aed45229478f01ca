// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.broker.TestCluster;
import dev.weir.client.ConfigResource;
import dev.weir.client.DeliveryHandler;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Tests that restarts of nodes neither repeat the jobs of the Java client's workers nor lose them.
@Tag("long")
class WorkerRestartTest {

    private static final String NAME = "jobs";
    private static final WorkerConfig CONFIG = WorkerConfig.of(NAME, NAME);

    @TempDir private Path directory;

    /// https://github.com/nats-io/nats-server/issues/3006
    @Test
    void rollingRestartRunsNeitherALongJobNorItsKeyTwice() {
        try (var cluster = TestCluster.ofThree(directory);
                var client = WeirClient.connect(cluster.bootstrap())) {
            createQueue(cluster, client, 1, 2, Map.of("share.ordering", "key"));
            var runs = new CopyOnWriteArrayList<String>();
            var finish = new CountDownLatch(1);
            DeliveryHandler handler =
                    delivery -> {
                        runs.add(delivery.record().offset() + "#" + delivery.deliveryCount());
                        finish.await();
                    };
            var workers = Stream.generate(() -> client.worker(CONFIG, handler)).limit(3).toList();
            await("the first job").until(() -> !runs.isEmpty());

            restartInTurn(cluster, client, workers.size());
            assertThat(runs).containsExactly("0#1");
            finish.countDown();

            await("both jobs").until(() -> sum(client, ShareGroupPartition::getTotalAccepted) == 2);
            assertThat(runs).containsExactly("0#1", "1#1");
            workers.forEach(Worker::close);
        }
    }

    @Test
    void jobsSurviveAFailingHandlerAndARollingRestart() {
        int jobs = 300;
        try (var cluster = TestCluster.ofThree(directory);
                var client = WeirClient.connect(cluster.bootstrap())) {
            createQueue(
                    cluster,
                    client,
                    3,
                    jobs,
                    Map.of("share.retry.backoff.ms", "10", "share.retry.backoff.max.ms", "1000"));
            var isBroken = new AtomicBoolean(true);
            var lastAttempts = new ConcurrentHashMap<String, Integer>();
            var wrongAttempts = new CopyOnWriteArrayList<String>();
            DeliveryHandler handler =
                    delivery -> {
                        var job = delivery.record().partition() + ":" + delivery.record().offset();
                        if (lastAttempts.merge(job, 1, Integer::sum) != delivery.deliveryCount()) {
                            wrongAttempts.add(delivery.toString());
                        }
                        var _ = isBroken.get() ? delivery.release() : delivery.accept();
                    };
            var config = CONFIG.withConcurrency(2).withMaxUnacknowledged(8);
            var workers = Stream.generate(() -> client.worker(config, handler)).limit(4).toList();
            await("five failures of every job")
                    .until(() -> sum(client, ShareGroupPartition::getFailing) == jobs);

            restartInTurn(cluster, client, workers.size());
            isBroken.set(false);

            await("all jobs").until(() -> sum(client, ShareGroupPartition::getStartOffset) == jobs);
            assertThat(sum(client, ShareGroupPartition::getTotalDiscarded)).isZero();
            assertThat(wrongAttempts)
                    .as("deliveries whose count is not that of the handler's calls")
                    .isEmpty();
            workers.forEach(Worker::close);
        }
    }

    @Test
    void acknowledgementDuringAnOutageIsConfirmedAfterIt() {
        try (var cluster = TestCluster.builder(directory).start();
                var client = WeirClient.connect(cluster.bootstrap())) {
            createQueue(cluster, client, 1, 1, Map.of());
            var started = new CountDownLatch(1);
            var stopped = new CountDownLatch(1);
            var acceptance = new CompletableFuture<CompletableFuture<Void>>();
            DeliveryHandler handler =
                    delivery -> {
                        started.countDown();
                        stopped.await();
                        acceptance.complete(delivery.accept());
                    };
            var worker = client.worker(CONFIG, handler);
            await("the job").until(() -> started.getCount() == 0);

            cluster.stop(1);
            stopped.countDown();
            var closed =
                    CompletableFuture.runAsync(
                            () -> worker.close(Duration.ofMinutes(2)), Thread::startVirtualThread);
            cluster.start(1);

            assertThat(acceptance.thenCompose(result -> result))
                    .succeedsWithin(Duration.ofMinutes(1));
            assertThat(closed).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    private static void restartInTurn(TestCluster cluster, WeirClient client, int workers) {
        for (int id = 1; id <= 3; id++) {
            cluster.stop(id);
            cluster.start(id);
            await("the return of the node and the workers")
                    .ignoreExceptions()
                    .until(
                            () ->
                                    client.admin().shareGroups().describe(NAME).getMembersCount()
                                                    >= workers
                                            && client
                                                    .admin()
                                                    .describeTopic(NAME)
                                                    .getTopic()
                                                    .getPartitionsList()
                                                    .stream()
                                                    .allMatch(each -> each.getIsrCount() == 3));
        }
    }

    private static void createQueue(
            TestCluster cluster,
            WeirClient client,
            int partitions,
            int jobs,
            Map<String, String> settings) {
        cluster.createTopic(NAME, partitions);
        if (!settings.isEmpty()) {
            client.admin().alterConfigs(new ConfigResource.Group(NAME), settings, List.of());
        }
        cluster.awaitMetadataSync();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < jobs; i++) {
                var _ =
                        producer.send(
                                ProducerRecord.of(
                                        NAME, ("key-" + i / 2).getBytes(UTF_8), new byte[1]));
            }
        }
    }

    private static long sum(WeirClient client, ToLongFunction<ShareGroupPartition> field) {
        return await("the description of the group")
                .ignoreExceptions()
                .until(() -> client.admin().shareGroups().describeWithoutBacklog(NAME), _ -> true)
                .getPartitionsList()
                .stream()
                .mapToLong(field)
                .sum();
    }
}
