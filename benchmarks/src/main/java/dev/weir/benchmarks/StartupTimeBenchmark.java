// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Measures a node's startup time: from launching `weir server` on a freshly formatted directory
/// until a waiting client has created a topic and had its first record acknowledged.
///
/// Usage: `StartupTimeBenchmark WEIR RUNS`. Each run uses a new directory and client. An extra
/// first run loads the client's classes and is not counted. The last line on standard output is
/// JSON, with times in milliseconds.
public final class StartupTimeBenchmark {

    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);

    private StartupTimeBenchmark() {}

    /// The times of one start, in milliseconds.
    private record StartupTime(double readyMs, double ackMs) {}

    /// Runs the benchmark.
    ///
    /// @param args the path of the `weir` binary and the number of runs
    public static void main(String... args) throws Exception {
        var results = new ArrayList<StartupTime>();
        for (var run = 0; run <= Integer.parseInt(args[1]); run++) {
            var result = measure(Path.of(args[0]));
            if (run > 0) {
                results.add(result);
                System.err.printf("ready %.0f ms, ack %.0f ms%n", result.readyMs, result.ackMs);
            }
        }
        System.out.printf(
                "{\"runs\":%d,\"readyMs\":%s,\"ackMs\":%s}%n",
                results.size(),
                summary(results.stream().map(StartupTime::readyMs).toList()),
                summary(results.stream().map(StartupTime::ackMs).toList()));
    }

    private static StartupTime measure(Path binary) throws Exception {
        try (var node = SingleNodeCluster.format(binary);
                var client = WeirClient.connect(node.bootstrap())) {
            return startAndProduce(node, client);
        }
    }

    private static StartupTime startAndProduce(SingleNodeCluster node, WeirClient client)
            throws Exception {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var startNs = System.nanoTime();
            var server = node.start();
            try {
                var ready = new ArrayList<Double>(1);
                var reader =
                        Thread.ofPlatform()
                                .start(
                                        () -> {
                                            if (SingleNodeCluster.lines(server)
                                                    .findFirst()
                                                    .isPresent()) {
                                                ready.add(msSince(startNs));
                                            }
                                        });
                createTopicWithRetry(client, server, startNs);
                producer.send(ProducerRecord.ofUtf8("first", "record")).get();
                var ackMs = msSince(startNs);
                reader.join();
                return new StartupTime(ready.getFirst(), ackMs);
            } finally {
                server.destroy();
                server.waitFor();
            }
        }
    }

    private static void createTopicWithRetry(WeirClient client, Process server, long startNs) {
        while (true) {
            try {
                client.admin().createTopic(NewTopic.of("first", 1), false);
                return;
            } catch (ClientException e) {
                if (!server.isAlive() || System.nanoTime() - startNs > TIMEOUT_NS) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NS);
            }
        }
    }

    private static double msSince(long startNs) {
        return (System.nanoTime() - startNs) / 1e6;
    }

    private static String summary(List<Double> values) {
        var sorted = new ArrayList<>(values);
        Collections.sort(sorted);
        return "{\"median\":%.0f,\"max\":%.0f}"
                .formatted(sorted.get(sorted.size() / 2), sorted.getLast());
    }
}
