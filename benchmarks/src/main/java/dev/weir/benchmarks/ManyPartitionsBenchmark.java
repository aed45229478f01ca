// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Measures the time, CPU and memory that many partitions cost a single node with a low open-file
/// limit.
///
/// It creates the partitions and durably writes one record to each. It then times a restart after a
/// clean shutdown and another after `kill -9`, and prints one line per measurement.
///
/// Usage: `ManyPartitionsBenchmark WEIR PARTITIONS`. `PARTITIONS` must be a multiple of 2,000, the
/// size of each topic.
public final class ManyPartitionsBenchmark {

    private static final int TOPIC_PARTITIONS = 2_000;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(120);

    private ManyPartitionsBenchmark() {}

    /// Runs the benchmark.
    ///
    /// @param args the path of the `weir` binary and the number of partitions
    public static void main(String... args) throws Exception {
        var topics = Integer.parseInt(args[1]) / TOPIC_PARTITIONS;
        try (var node = SingleNodeCluster.format(Path.of(args[0]));
                var client = WeirClient.connect(node.bootstrap())) {
            var server = node.start();
            try {
                var _ = SingleNodeCluster.lines(server).findFirst();
                fill(client, server, topics);
                server.destroy();
                server.waitFor();
                var startNs = System.nanoTime();
                server = node.start();
                sendOne(client, server, topic(0));
                System.out.printf("start to first ack: %.1f s%n", secondsSince(startNs));
                server.destroyForcibly().waitFor();
                startNs = System.nanoTime();
                server = node.start();
                sendOne(client, server, topic(topics - 1));
                System.out.printf("the same after kill -9: %.1f s%n", secondsSince(startNs));
            } finally {
                server.destroy();
                server.waitFor();
            }
        }
    }

    private static void fill(WeirClient client, Process server, int topics) throws Exception {
        var residentBefore = residentKib(server);
        var cpuBefore = cpuSeconds(server);
        var startNs = System.nanoTime();
        for (var i = 0; i < topics; i++) {
            client.admin().createTopic(NewTopic.of(topic(i), TOPIC_PARTITIONS), false);
        }
        System.out.printf("created: %.1f s%n", secondsSince(startNs));
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var acks = new ArrayList<CompletableFuture<?>>();
            for (var i = 0; i < topics; i++) {
                for (var partition = 0; partition < TOPIC_PARTITIONS; partition++) {
                    acks.add(
                            producer.send(
                                            ProducerRecord.ofUtf8(topic(i), "record")
                                                    .withPartition(partition))
                                    .toCompletableFuture());
                }
            }
            for (var ack : acks) {
                ack.get(TIMEOUT_NS, TimeUnit.NANOSECONDS);
            }
        }
        System.out.printf("created, a record in each: %.1f s%n", secondsSince(startNs));
        System.out.printf("node CPU time: %.1f s%n", cpuSeconds(server) - cpuBefore);
        System.out.printf(
                "resident memory (RssAnon) per partition: %.1f KiB%n",
                (residentKib(server) - residentBefore) / (double) (topics * TOPIC_PARTITIONS));
    }

    /// Sends a record to the topic, retrying until it is acknowledged.
    private static void sendOne(WeirClient client, Process server, String topic) throws Exception {
        var startNs = System.nanoTime();
        while (true) {
            try (var producer = client.producer(ProducerConfig.DEFAULT)) {
                producer.send(ProducerRecord.ofUtf8(topic, "record").withPartition(0)).get();
                return;
            } catch (ClientException e) {
                if (!server.isAlive() || System.nanoTime() - startNs > TIMEOUT_NS) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NS);
            }
        }
    }

    private static String topic(int index) {
        return "many" + index;
    }

    private static double residentKib(Process process) throws IOException {
        try (var lines = Files.lines(Path.of("/proc/" + process.pid() + "/status"))) {
            var line = lines.filter(l -> l.startsWith("RssAnon")).findFirst().orElseThrow();
            return Double.parseDouble(line.replaceAll("\\D", ""));
        }
    }

    private static double cpuSeconds(Process process) {
        return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
    }

    private static double secondsSince(long startNs) {
        return (System.nanoTime() - startNs) / 1e9;
    }
}
