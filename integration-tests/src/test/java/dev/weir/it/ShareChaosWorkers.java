// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Delivery;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/// A process with workers of the share group of [ShareChaosIT]. It prints each step before it takes
/// the next, so its output is complete even if it is killed.
///
/// Arguments: the bootstrap addresses and the number of workers. Five of them are Kafka share
/// consumers, and the others use gRPC.
final class ShareChaosWorkers {

    static final String GROUP = "workers";
    static final String TOPIC = "jobs";

    private static final Pattern LINE = Pattern.compile("<job (\\d+) (\\d+) (\\w+) (\\d+) (\\w+)>");
    private static final int KAFKA_WORKERS = 5;
    private static final Duration WORK_TIME = Duration.ofMillis(50);

    /// The steps of a delivery. An accept that is sent but not confirmed may have been applied.
    enum Step {
        DELIVERED,
        ACCEPT_SENT,
        ACCEPT_CONFIRMED
    }

    /// One line of the output.
    ///
    /// @param job the number in the record's value
    /// @param timeMs milliseconds since the Unix epoch
    record Event(int job, int deliveryCount, Step step, long timeMs, boolean isKafka) {}

    /// One delivery of a job to a worker of either protocol.
    private record Attempt(int job, int deliveryCount, boolean isKafka) {}

    private ShareChaosWorkers() {}

    public static void main(String[] arguments) {
        var terminations = new CompletableFuture<?>[Integer.parseInt(arguments[1])];
        var addresses = new ArrayList<>(List.of(arguments[0].split(",", -1)));
        var clients = new ArrayList<WeirClient>();
        // Each client starts with another node, so that all nodes have sessions.
        for (int i = 0; i < addresses.size(); i++) {
            Collections.rotate(addresses, 1);
            // Most workers do not follow the coordinator, so that some locks outlive its failure.
            var routing = i == 0 ? LeaderRouting.DIRECT : LeaderRouting.VIA_BOOTSTRAP;
            clients.add(
                    WeirClient.connect(
                            ConnectionConfig.of(String.join(",", addresses)).withRouting(routing)));
        }
        var config = WorkerConfig.of(GROUP, TOPIC).withConcurrency(2);
        for (int i = 0; i < terminations.length; i++) {
            terminations[i] =
                    i < KAFKA_WORKERS
                            ? CompletableFuture.runAsync(
                                    () -> runKafkaWorker(arguments[0]),
                                    Thread.ofPlatform().daemon()::start)
                            : clients.get(i % clients.size())
                                    .worker(config, ShareChaosWorkers::handle)
                                    .terminated();
        }
        CompletableFuture.anyOf(terminations).join();
    }

    private static void handle(Delivery delivery) {
        var attempt = new Attempt(jobOf(delivery.record()), delivery.deliveryCount(), false);

        var _ =
                switch (process(attempt)) {
                    case ACCEPT ->
                            delivery.accept().thenRun(() -> print(attempt, Step.ACCEPT_CONFIRMED));
                    case REJECT -> delivery.reject("the job is invalid");
                    default -> delivery.release();
                };
    }

    private static void runKafkaWorker(String bootstrap) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        GROUP,
                        "share.acknowledgement.mode",
                        "explicit",
                        "share.acquire.mode",
                        "record_limit",
                        "max.poll.records",
                        2);
        try (var consumer =
                new KafkaShareConsumer<>(
                        config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            while (true) {
                pollAndCommit(consumer);
            }
        }
    }

    private static void pollAndCommit(KafkaShareConsumer<String, String> consumer) {
        var partitionsOfAccepted = new HashMap<Attempt, Integer>();
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
            var attempt =
                    new Attempt(
                            Integer.parseInt(record.value()),
                            record.deliveryCount().orElseThrow(),
                            true);

            var outcome = process(attempt);
            consumer.acknowledge(record, outcome);
            if (outcome == AcknowledgeType.ACCEPT) {
                partitionsOfAccepted.put(attempt, record.partition());
            }
        }
        var confirmed =
                consumer.commitSync().entrySet().stream()
                        .filter(result -> result.getValue().isEmpty())
                        .map(result -> result.getKey().partition())
                        .toList();
        partitionsOfAccepted.values().retainAll(confirmed);
        partitionsOfAccepted.keySet().forEach(attempt -> print(attempt, Step.ACCEPT_CONFIRMED));
    }

    /// Rejects 1% of the jobs, always releases another 1%, and releases 8% at their first delivery.
    /// Accepts all other deliveries.
    private static AcknowledgeType process(Attempt attempt) {
        print(attempt, Step.DELIVERED);
        LockSupport.parkNanos(WORK_TIME.toNanos());
        int kind = attempt.job() % 100;
        if (kind == 0) {
            return AcknowledgeType.REJECT;
        }
        if (kind == 1 || (kind < 10 && attempt.deliveryCount() == 1)) {
            return AcknowledgeType.RELEASE;
        }
        print(attempt, Step.ACCEPT_SENT);
        return AcknowledgeType.ACCEPT;
    }

    static int jobOf(ConsumerRecord record) {
        return Integer.parseInt(
                new String(Objects.requireNonNull(record.record().valueBytes()), UTF_8));
    }

    private static void print(Attempt attempt, Step step) {
        System.out.println(
                String.format(
                        Locale.ROOT,
                        "<job %d %d %s %d %b>",
                        attempt.job(),
                        attempt.deliveryCount(),
                        step,
                        System.currentTimeMillis(),
                        attempt.isKafka()));
    }

    static List<Event> parse(String output) {
        return LINE.matcher(output)
                .results()
                .map(
                        line ->
                                new Event(
                                        Integer.parseInt(line.group(1)),
                                        Integer.parseInt(line.group(2)),
                                        Step.valueOf(line.group(3)),
                                        Long.parseLong(line.group(4)),
                                        Boolean.parseBoolean(line.group(5))))
                .toList();
    }
}
