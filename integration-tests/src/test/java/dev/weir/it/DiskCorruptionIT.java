// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Receipt;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// Flips bits in sealed segments on all three nodes while clients read and write, and checks that
/// corrupt records are never served and that every replica is repaired. One replica of each
/// partition is left intact.
@Tag("disk-faults")
class DiskCorruptionIT {

    private static final int FLIPS = Integer.getInteger("weir.it.flips", 500);
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 6_000;
    private static final int VALUE_BYTES = 1_000;
    private static final long PAUSE_NS = 20_000_000;

    private static final ProcessCluster.NodeEnvironment FREQUENT_SCRUB =
            new ProcessCluster.NodeEnvironment() {
                @Override
                public String host(int node) {
                    return ProcessCluster.LOOPBACK.host(node);
                }

                @Override
                public List<String> commandPrefix(int node) {
                    return ProcessCluster.LOOPBACK.commandPrefix(node);
                }

                @Override
                public String extraConfig(int node) {
                    return "log.scrub.bytes.per.second=100000000\nlog.scrub.interval.ms=3000\n";
                }
            };

    /// A sealed segment file and its correct contents.
    private record SealedSegment(int node, int partition, Path path, ByteBuffer bytes) {}

    @Test
    void corruptRecordsAreNeverServedAndAllReplicasAreRepaired(@TempDir Path directory)
            throws Exception {
        try (var cluster = ProcessCluster.start(directory, 3, FREQUENT_SCRUB);
                var client = cluster.connect()) {
            cluster.awaitServing(client);
            cluster.createTopic(client, "moving", PARTITIONS);
            fill(cluster, client);
            var all = sealedSegments(cluster, client);
            var errors = new ConcurrentLinkedQueue<String>();
            var rounds = new AtomicInteger();
            var isStopped = new AtomicBoolean();
            var readerThread =
                    Thread.ofPlatform()
                            .name("reads-all")
                            .start(() -> readRepeatedly(client, isStopped, rounds, errors));
            try (var load = VerifiableWorkload.start("moving", PARTITIONS, cluster.connection())) {
                var random = new Random(7);
                for (var flip = 0; flip < FLIPS; flip++) {
                    flipOneBit(all.get(random.nextInt(all.size())), random);
                    LockSupport.parkNanos(PAUSE_NS);
                }
                var lastNs = System.nanoTime();
                awaitCluster("all segments are repaired")
                        .until(() -> all.stream().allMatch(DiskCorruptionIT::isIntact));
                Latency.reportSince("repair of all segments after the last flip", lastNs);
                var before = rounds.get();
                awaitCluster("a complete read after the repair")
                        .until(() -> rounds.get() > before + 1 || !errors.isEmpty());
                load.stopAndVerify();
                System.out.printf(
                        "%d flipped bits in %d segments, read %d times%n",
                        FLIPS, all.size(), rounds.get());
            } finally {
                isStopped.set(true);
                readerThread.join();
            }
            assertThat(errors).isEmpty();
        }
    }

    private static void fill(ProcessCluster cluster, WeirClient client) throws Exception {
        client.admin()
                .createTopic(
                        new NewTopic("still", PARTITIONS, 3, Map.of("segment.bytes", "1048576")),
                        false);
        cluster.awaitInSync(client, "still");
        var random = new Random(3);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var sent = new ArrayList<CompletableFuture<Receipt>>();
            for (var i = 0; i < RECORDS * PARTITIONS; i++) {
                var value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                ByteBuffer.wrap(value).putInt(i / PARTITIONS);
                sent.add(
                        producer.send(
                                ProducerRecord.of("still", null, value)
                                        .withPartition(i % PARTITIONS)));
            }
            CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new)).join();
        }
    }

    /// Returns the sealed segments of two replicas of each partition. The third replica stays
    /// intact.
    private static List<SealedSegment> sealedSegments(ProcessCluster cluster, WeirClient client)
            throws IOException {
        var topic =
                AdminResults.hex(client.admin().describeTopic("still").getTopic().getId())
                        .replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
        var all = new ArrayList<SealedSegment>();
        for (var node : cluster.nodes()) {
            for (var partition = 0; partition < PARTITIONS; partition++) {
                if (node.id() == partition + 1) {
                    continue;
                }
                var log = node.dataDir().resolve(topic + "-" + partition);
                var segments = new TreeMap<String, Path>();
                try (var files = Files.list(log)) {
                    files.filter(file -> file.toString().endsWith(".log"))
                            .forEach(file -> segments.put(file.getFileName().toString(), file));
                }
                segments.pollLastEntry(); // The active segment.
                for (var path : segments.values()) {
                    all.add(new SealedSegment(node.id(), partition, path, read(path)));
                }
            }
        }
        return all;
    }

    private static boolean isIntact(SealedSegment segment) {
        return read(segment.path()).equals(segment.bytes());
    }

    /// Reads a segment without its trailing preallocated zeros, which the node may trim at any
    /// time.
    private static ByteBuffer read(Path path) {
        try {
            var bytes = Files.readAllBytes(path);
            var end = bytes.length;
            while (end > 0 && bytes[end - 1] == 0) {
                end--;
            }
            return ByteBuffer.wrap(bytes, 0, end);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void flipOneBit(SealedSegment segment, Random random) throws IOException {
        try (var file = new RandomAccessFile(segment.path().toFile(), "rw")) {
            var position = random.nextInt(segment.bytes().limit());
            file.seek(position);
            var original = file.read();
            file.seek(position);
            file.write(original ^ 1 << random.nextInt(Byte.SIZE));
        }
    }

    private static void readRepeatedly(
            WeirClient client,
            AtomicBoolean isStopped,
            AtomicInteger rounds,
            Queue<String> errors) {
        while (!isStopped.get()) {
            try (var reader = client.reader(ReaderConfig.DEFAULT)) {
                var next = new int[PARTITIONS];
                for (var partition = 0; partition < PARTITIONS; partition++) {
                    reader.assign(new TopicPartition("still", partition), StartPosition.EARLIEST);
                }
                for (var remaining = RECORDS * PARTITIONS; remaining > 0; ) {
                    for (var fetched : reader.poll(Duration.ofMillis(200))) {
                        var partition = fetched.partition().partition();
                        var number = fetched.record().value().getInt(0);
                        if (number != next[partition]++) {
                            errors.add(
                                    fetched.partition()
                                            + " returned unexpected record number "
                                            + number);
                            return;
                        }
                        remaining--;
                    }
                    if (isStopped.get()) {
                        return;
                    }
                }
                rounds.incrementAndGet();
            } catch (RuntimeException e) {
                errors.add(e.toString());
                return;
            }
        }
    }
}
