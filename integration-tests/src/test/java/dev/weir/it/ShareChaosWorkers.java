// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Delivery;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/// A process with workers of the share group of [ShareChaosIT]. It prints each step before it takes
/// the next, so its output is complete even if it is killed.
///
/// Arguments: the bootstrap addresses and the number of workers.
final class ShareChaosWorkers {

    static final String GROUP = "workers";
    static final String TOPIC = "jobs";

    private static final Pattern LINE = Pattern.compile("<job (\\d+) (\\d+) (\\w+) (\\d+)>");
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
    record Event(int job, int deliveryCount, Step step, long timeMs) {}

    private ShareChaosWorkers() {}

    public static void main(String[] arguments) {
        var terminations = new CompletableFuture<?>[Integer.parseInt(arguments[1])];
        var addresses = new ArrayList<>(List.of(arguments[0].split(",", -1)));
        var clients = new ArrayList<WeirClient>();
        // Each client starts with another node, so that all nodes have sessions.
        for (int i = 0; i < addresses.size(); i++) {
            Collections.rotate(addresses, 1);
            clients.add(WeirClient.connect(ConnectionConfig.of(String.join(",", addresses))));
        }
        var config = WorkerConfig.of(GROUP, TOPIC).withConcurrency(2);
        for (int i = 0; i < terminations.length; i++) {
            terminations[i] =
                    clients.get(i % clients.size())
                            .worker(config, ShareChaosWorkers::handle)
                            .terminated();
        }
        CompletableFuture.anyOf(terminations).join();
    }

    /// Of 100 jobs, one is rejected, one always fails, and eight fail once.
    private static void handle(Delivery delivery) throws InterruptedException {
        print(delivery, Step.DELIVERED);
        Thread.sleep(WORK_TIME);
        int kind = jobOf(delivery.record()) % 100;
        if (kind == 0) {
            var _ = delivery.reject("the job is invalid");
        } else if (kind == 1 || (kind < 10 && delivery.deliveryCount() == 1)) {
            var _ = delivery.release();
        } else {
            print(delivery, Step.ACCEPT_SENT);
            var _ = delivery.accept().thenRun(() -> print(delivery, Step.ACCEPT_CONFIRMED));
        }
    }

    static int jobOf(ConsumerRecord record) {
        return Integer.parseInt(
                new String(Objects.requireNonNull(record.record().valueBytes()), UTF_8));
    }

    private static void print(Delivery delivery, Step step) {
        System.out.println(
                String.format(
                        Locale.ROOT,
                        "<job %d %d %s %d>",
                        jobOf(delivery.record()),
                        delivery.deliveryCount(),
                        step,
                        System.currentTimeMillis()));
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
                                        Long.parseLong(line.group(4))))
                .toList();
    }
}
