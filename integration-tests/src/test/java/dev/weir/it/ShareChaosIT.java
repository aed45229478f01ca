// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;
import static dev.weir.it.ShareChaosWorkers.GROUP;
import static dev.weir.it.ShareChaosWorkers.TOPIC;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.DescribeShareGroupResponse;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Receipt;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.it.ShareChaosWorkers.Event;
import dev.weir.it.ShareChaosWorkers.Step;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Runs 50 workers of a share group with order per key on three partitions, while their processes
/// and the nodes are killed. Ten workers use Kafka's protocol, and the others gRPC.
/// `-Dshare.chaos.seconds` sets the duration.
///
/// A delivery can reach its worker after its lock has ended. The checks therefore order the
/// deliveries of a record by their counts, not by their arrival.
@Tag("chaos")
@Timeout(value = 24, unit = TimeUnit.HOURS)
class ShareChaosIT {

    private static final Duration DURATION =
            Duration.ofSeconds(Long.getLong("share.chaos.seconds", 45));
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String DEAD_LETTERS = "dead";
    private static final int NODES = 3;
    private static final int PARTITIONS = 3;
    private static final int WORKERS_PER_PROCESS = 25;
    private static final int KEYS = 211;
    private static final int SEND_INTERVAL_MS = 5;
    private static final int JOBS_BETWEEN_FAULTS = 300;

    private final List<Long> workerKillsMs = new ArrayList<>();
    private int rounds;
    private long lastNodeKillMs;

    @Test
    void everyRecordIsAcceptedOrDeadLetteredInKeyOrder(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        try (var cluster = ProcessCluster.start(directory, NODES);
                var client = cluster.connect()) {
            configure(cluster, client);
            try (var _ = VerifiableWorkload.startInBackground(cluster, client);
                    var first = startWorkers(cluster, directory.resolve("workers-1.log"));
                    var second = startWorkers(cluster, directory.resolve("workers-2.log"))) {
                int jobs =
                        produceDuring(
                                client,
                                () -> injectFaults(cluster, client, List.of(first, second)));
                long startNs = System.nanoTime();
                awaitCluster("the group finishes all records")
                        .atMost(TIMEOUT)
                        .until(() -> finishedPrefix(client) == jobs);
                Latency.reportSince("finishing the records after the last fault", startNs);
                first.assertAlive();
                second.assertAlive();
                assertThat(cluster.nodes()).allMatch(ClusterNodeProcess::isAlive);

                verify(
                        jobs,
                        ShareChaosWorkers.parse(first.output() + second.output()),
                        readDeadLetters(client));
            }
        }
    }

    private static void configure(ProcessCluster cluster, WeirClient client) {
        cluster.awaitServing(client);
        cluster.createTopic(client, TOPIC, PARTITIONS);
        cluster.createTopic(client, DEAD_LETTERS, 1);
        client.admin()
                .alterConfigs(
                        new ConfigResource.Topic(DEAD_LETTERS),
                        Map.of("errors.deadletterqueue.group.enable", "true"),
                        List.of());
        client.admin()
                .alterConfigs(
                        new ConfigResource.Group(GROUP),
                        Map.of(
                                "share.auto.offset.reset",
                                "earliest",
                                "share.ordering",
                                "key",
                                "share.retry.backoff.ms",
                                "20",
                                "errors.deadletterqueue.topic.name",
                                DEAD_LETTERS),
                        List.of());
    }

    private static JavaProcess startWorkers(ProcessCluster cluster, Path log) {
        return new JavaProcess(
                ShareChaosWorkers.class,
                log,
                cluster.bootstrap(),
                String.valueOf(WORKERS_PER_PROCESS));
    }

    /// Writes jobs that are numbered from 0 while `faults` runs, and returns their number.
    private static int produceDuring(WeirClient client, Runnable faults) {
        var receipts = Collections.synchronizedList(new ArrayList<CompletableFuture<Receipt>>());
        try (var producer =
                client.producer(
                        ProducerConfig.DEFAULT
                                .withMaxBlock(TIMEOUT)
                                .withDeliveryTimeout(TIMEOUT))) {
            try (var timer = Executors.newSingleThreadScheduledExecutor()) {
                var _ =
                        timer.scheduleWithFixedDelay(
                                () -> receipts.add(producer.send(recordOf(receipts.size()))),
                                0,
                                SEND_INTERVAL_MS,
                                TimeUnit.MILLISECONDS);
                faults.run();
            }
            receipts.forEach(CompletableFuture::join);
        }
        return receipts.size();
    }

    private static ProducerRecord recordOf(int job) {
        return ProducerRecord.of(
                TOPIC, ("key-" + job % KEYS).getBytes(UTF_8), String.valueOf(job).getBytes(UTF_8));
    }

    /// Each round kills a worker process, and then a node: alternately the coordinator and another
    /// one.
    private void injectFaults(
            ProcessCluster cluster, WeirClient client, List<JavaProcess> workers) {
        awaitProgress(client);
        long startNs = System.nanoTime();
        do {
            workers.get(rounds % workers.size()).killAndRestart();
            workerKillsMs.add(System.currentTimeMillis());
            int coordinator = awaitProgress(client).getCoordinator();
            int victim = rounds % 2 == 0 ? coordinator : coordinator % NODES + 1;
            cluster.node(victim).kill();
            lastNodeKillMs = System.currentTimeMillis();
            awaitProgress(client);
            cluster.restart(victim);
            for (var topic : List.of(TOPIC, DEAD_LETTERS, "__consumer_offsets")) {
                cluster.awaitInSync(client, topic);
            }
            rounds++;
        } while (System.nanoTime() - startNs < DURATION.toNanos());
    }

    private static DescribeShareGroupResponse awaitProgress(WeirClient client) {
        var polling =
                awaitCluster("the workers accept more records")
                        .pollInterval(Duration.ofMillis(250))
                        .atMost(TIMEOUT);
        long before = accepted(polling.until(() -> describe(client), _ -> true));
        return polling.until(
                () -> describe(client), group -> accepted(group) >= before + JOBS_BETWEEN_FAULTS);
    }

    private static DescribeShareGroupResponse describe(WeirClient client) {
        return client.admin().shareGroups().describe(GROUP);
    }

    private static long accepted(DescribeShareGroupResponse group) {
        return group.getPartitionsList().stream()
                .mapToLong(ShareGroupPartition::getTotalAccepted)
                .sum();
    }

    /// Returns the number of records below the group's start offsets.
    private static long finishedPrefix(WeirClient client) {
        return describe(client).getPartitionsList().stream()
                .mapToLong(ShareGroupPartition::getStartOffset)
                .sum();
    }

    /// Returns the timestamp of the first dead letter of each job that has one.
    private static Map<Integer, Long> readDeadLetters(WeirClient client) {
        int endMarker = -1;
        var timesMs = new HashMap<Integer, Long>();
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            producer.send(ProducerRecord.ofUtf8(DEAD_LETTERS, String.valueOf(endMarker))).join();
            reader.assign(new TopicPartition(DEAD_LETTERS, 0), StartPosition.EARLIEST);
            awaitCluster("all dead letters are read")
                    .until(
                            () -> {
                                for (var letter : reader.poll(Duration.ofMillis(200))) {
                                    timesMs.putIfAbsent(
                                            ShareChaosWorkers.jobOf(letter),
                                            letter.record().timestampMs());
                                }
                                return timesMs.remove(endMarker) != null;
                            });
        }
        return timesMs;
    }

    private void verify(int jobs, List<Event> events, Map<Integer, Long> deadLetterTimesMs) {
        System.out.printf(
                "share chaos: rounds=%d jobs=%d deadLetters=%d %s%n",
                rounds,
                jobs,
                deadLetterTimesMs.size(),
                events.stream()
                        .collect(
                                Collectors.groupingBy(
                                        event ->
                                                event.step()
                                                        + (event.isKafka() ? "(Kafka)" : "(gRPC)"),
                                        TreeMap::new,
                                        Collectors.counting())));
        assertThat(
                        withStep(events, Step.ACCEPT_CONFIRMED).stream()
                                .filter(event -> event.timeMs() > lastNodeKillMs)
                                .map(Event::isKafka)
                                .distinct())
                .as("workers of both protocols continue after a node is killed")
                .hasSize(2);
        var eventsByJob = events.stream().collect(Collectors.groupingBy(Event::job));
        var keyFinishedAtMs = new long[KEYS];
        for (int job = 0; job < jobs; job++) {
            var history = eventsByJob.getOrDefault(job, List.of());
            long previousMs = keyFinishedAtMs[job % KEYS];
            assertThat(history)
                    .as(
                            "job %d follows the previous job of its key, finished at %d",
                            job, previousMs)
                    .allMatch(event -> event.timeMs() >= previousMs);
            keyFinishedAtMs[job % KEYS] = verifyFinished(job, history, deadLetterTimesMs);
        }
    }

    /// Checks the deliveries of one job, and returns a time before which it was not finished.
    private long verifyFinished(
            int job, List<Event> history, Map<Integer, Long> deadLetterTimesMs) {
        var deliveries = withStep(history, Step.DELIVERED);
        assertThat(deliveries)
                .as("each attempt of job %d has one worker that stays alive: %s", job, history)
                .filteredOn(delivery -> !mayBeReturned(delivery, deliveries))
                .extracting(Event::deliveryCount)
                .doesNotHaveDuplicates();
        var confirmed = withStep(history, Step.ACCEPT_CONFIRMED);
        assertThat(confirmed).as("confirmed accepts of job %d", job).hasSizeLessThan(2);
        var deadLetterTimeMs = deadLetterTimesMs.get(job);
        if (deadLetterTimeMs != null) {
            assertThat(confirmed).as("confirmed accepts of dead letter %d", job).isEmpty();
            return deadLetterTimeMs;
        }
        int lastCount = history.stream().mapToInt(Event::deliveryCount).max().orElse(0);
        assertThat(confirmed)
                .as("no delivery follows a confirmed accept: %s", history)
                .allMatch(event -> event.deliveryCount() == lastCount);
        return withStep(history, Step.ACCEPT_SENT).stream()
                .filter(event -> event.deliveryCount() == lastCount)
                .findAny()
                .orElseThrow(() -> new AssertionError("job " + job + " was lost: " + history))
                .timeMs();
    }

    /// Returns whether the failure of a node may have ended a delivery, which keeps its count. A
    /// gRPC worker would resume it, unless it was killed before the next delivery too.
    private boolean mayBeReturned(Event delivery, List<Event> all) {
        long lastMs = all.stream().mapToLong(Event::timeMs).max().orElseThrow();
        return delivery.isKafka()
                || workerKillsMs.stream().anyMatch(ms -> delivery.timeMs() <= ms && ms <= lastMs);
    }

    private static List<Event> withStep(List<Event> events, Step step) {
        return events.stream().filter(event -> event.step() == step).toList();
    }
}
