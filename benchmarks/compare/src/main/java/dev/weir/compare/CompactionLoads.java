// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.GrowthLoadGenerator.Work;
import dev.weir.compare.metrics.BenchmarkMetric;

import org.apache.kafka.clients.producer.ProducerRecord;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/// The workloads with which the `growth` benchmark measures log compaction on a single partition.
/// Not thread-safe.
final class CompactionLoads {
    private static final BenchmarkMetric SIZE_RATIO =
            new BenchmarkMetric("maxSizeRatio", "max size / live data", 2);
    private static final int MAX_SEGMENT_BYTES = 32 << 20;
    private static final int MIN_SEGMENT_BYTES = 1 << 20;
    private static final int VALUE_BYTES = 20;
    private static final int UPDATES_PER_SECOND = 30_000;
    private static final int BURSTS_PER_SECOND = 50;

    /// Makes the updates of 5 million keys last ten minutes.
    private static final double UPDATES_PER_KEY = 3.6;

    /// About the stored size of a record.
    private static final long RECORD_BYTES = 45;

    /// Half of the records are superseded, but the active segment is not compacted.
    private static final double COMPACTED_FRACTION = 0.65;

    private final BenchmarkSession session;
    private final GrowthClients clients;

    CompactionLoads(BenchmarkSession session, GrowthClients clients) {
        this.session = session;
        this.clients = clients;
    }

    /// Prepares [GrowthLoad#KEYS].
    Work keys(int count) throws Exception {
        createTable(count);
        writeEachKey(count);
        double targetBytes = COMPACTED_FRACTION * clients.largestReplicaBytes();
        return _ -> {
            clients.configure("cleanup.policy", "compact");
            for (long startNs = System.nanoTime();
                    clients.largestReplicaBytes() > targetBytes;
                    clients.checkTimeout(startNs)) {
                Thread.sleep(GrowthClients.POLL_INTERVAL);
            }
        };
    }

    /// Prepares [GrowthLoad#UPDATES]. If the cluster cannot sustain the rate, the load takes
    /// longer.
    Work updates(int keys) throws Exception {
        createTable(keys);
        double liveBytes = clients.largestReplicaBytes();
        clients.configure("cleanup.policy", "compact");
        return results -> {
            var random = new SplittableRandom(1);
            long startNs = System.nanoTime();
            for (long sent = 0; sent < UPDATES_PER_KEY * keys; sent++) {
                if (sent % (UPDATES_PER_SECOND / BURSTS_PER_SECOND) == 0) {
                    Thread.sleep(
                            Duration.ofSeconds(sent)
                                    .dividedBy(UPDATES_PER_SECOND)
                                    .minusNanos(System.nanoTime() - startNs));
                }
                if (sent % UPDATES_PER_SECOND == 0) {
                    results.merge(SIZE_RATIO, clients.largestReplicaBytes() / liveBytes, Math::max);
                }
                write(random.nextInt(keys));
            }
            clients.flush();
        };
    }

    private void createTable(int keys) throws Exception {
        long tableBytes = keys * RECORD_BYTES;
        if (tableBytes < 4 * MIN_SEGMENT_BYTES) {
            throw new ComparisonException(
                    keys + " keys fill too few segments: use --sizes 100000 or more");
        }
        session.checkDisk(3 * tableBytes * BenchmarkClusterOptions.NODES / 1e9);
        clients.createTopic(1);
        clients.configure(
                "segment.bytes", String.valueOf(Math.min(tableBytes / 4, MAX_SEGMENT_BYTES)));
        // Kafka would otherwise stop halfway if it needs several passes.
        clients.configure("min.cleanable.dirty.ratio", "0.01");
        writeEachKey(keys);
    }

    private void writeEachKey(int keys) throws ExecutionException {
        IntStream.range(0, keys).forEach(this::write);
        clients.flush();
    }

    private void write(int key) {
        clients.send(
                new ProducerRecord<>(
                        GrowthClients.TOPIC,
                        ("customer-" + key).getBytes(StandardCharsets.UTF_8),
                        new byte[VALUE_BYTES]));
    }
}
