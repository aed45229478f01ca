// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.CliRunResult;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.diskspace.DiskShortage;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.disk.MappedBytes;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.testkit.Await;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that a node automatically resumes using a data directory that had run out of space (ADR
/// 0047).
@Tag("commands")
class NodeSupervisorTest {

    private static final String TOPIC = "orders";

    @TempDir private Path directory;

    private final FullDisk disk = new FullDisk();
    private final List<String> halts = new CopyOnWriteArrayList<>();
    private final AtomicInteger launches = new AtomicInteger();
    private TestCluster cluster;
    private NodeSupervisor supervisor;
    private FutureTask<Boolean> running;

    @AfterEach
    void stop() throws Exception {
        try {
            supervisor.close();
            running.get();
        } finally {
            cluster.close();
        }
        assertThat(halts).isEmpty();
    }

    @Test
    void soleNodeRecoversAfterAFlushHasRunOutOfSpace() {
        cluster = TestCluster.builder(directory).format();
        startWithRecords();
        var dataDir = cluster.config(1).dataDir();

        disk.withoutMarkers = dataDir;
        failFlushes(dataDir, DiskShortage.error());
        awaitWaitingForSpace(dataDir);
        disk.free();

        awaitRestart();
        assertThat(supervisor.node().directories().startupState().unverified()).hasSize(1);
        assertRecordsAndWrites();
    }

    @Test
    void voterRejoinsTheIsrAfterAFlushHasRunOutOfSpace() {
        cluster = TestCluster.builder(directory).nodes(3).format();
        cluster.startWithoutWaiting(2, 3);
        startWithRecords();
        var dataDir = cluster.config(1).dataDir();

        failFlushes(dataDir, DiskShortage.error());
        awaitWaitingForSpace(dataDir);
        assertThat(dataDir.resolve(DiskFailureMarker.FILE)).doesNotExist();
        disk.free();

        awaitRestart();
        assertThat(supervisor.node().directories().startupState().unverified()).hasSize(1);
        run("cluster health --wait --timeout 60").succeeded();
        assertRecordsAndWrites();
    }

    @Test
    void extraDirectoryThatIsFullAtAStartIsOpenedOnceThereIsSpace() throws Exception {
        var extra = startWithFullExtraDirectory();

        awaitWaitingForSpace(extra);
        disk.free();

        awaitRestart();
        assertThat(supervisor.node().directories().startupState().unverified()).isEmpty();
        assertRecordsAndWrites();
    }

    /// The start would end the process, because the main directory needs an operator.
    @Test
    void doesNotRestartAfterAnIoErrorOfTheMainDirectory() throws Exception {
        startWithFullExtraDirectory();
        var directories = supervisor.node().directories();
        failFlushes(cluster.config(1).dataDir(), new IOException("Input/output error"));
        disk.free();

        assertThat(directories.shortages()).hasSize(1);
        assertThat(directories.prepareRestart(disk)).isFalse();
    }

    @Test
    void restartWaitsForAHungFlush() throws Exception {
        startWithFullExtraDirectory();
        var directories = supervisor.node().directories();
        var config = ProducerConfig.DEFAULT.withDeliveryTimeout(Duration.ofSeconds(1));
        disk.flushGate = new CompletableFuture<>();
        try (var client = WeirClient.connect(address());
                var producer = client.producer(config)) {
            var _ = producer.send(record(0, "unacknowledged"));
            var _ = producer.send(record(1, "unacknowledged"));
            await("a flush hangs").until(() -> directories.oldestFlushMs() > 1_500);

            assertThat(directories.prepareRestart(new RealDisk())).isFalse();
            var _ = producer.close(Duration.ZERO);
        } finally {
            disk.flushGate.complete(null);
        }

        disk.free();
        awaitRestart();
    }

    @Test
    void hungFirstAppendCountsAsAHungFlush() {
        cluster = TestCluster.builder(directory).format();
        supervise();
        run("topic create " + TOPIC + " --partitions 2").succeeded();
        var directories = supervisor.node().directories();
        disk.segmentGate = new CompletableFuture<>();

        var written = CompletableFuture.runAsync(this::write, Thread::startVirtualThread);
        try {
            await("the append is reported").until(() -> directories.oldestFlushMs() > 500);
        } finally {
            disk.segmentGate.complete(null);
        }

        written.join();
        assertRecordsAndWrites();
    }

    private Path startWithFullExtraDirectory() throws Exception {
        var extra = directory.resolve("extra");
        cluster =
                TestCluster.builder(directory)
                        .settings(Map.of("data.extra.dirs", extra.toString()))
                        .format();
        startWithRecords();
        supervisor.close();
        running.get();
        disk.withoutWrites = extra;
        supervise();
        return extra;
    }

    private void startWithRecords() {
        supervise();
        cluster.runningIds().forEach(id -> cluster.node(id).awaitReady());
        run("topic create " + TOPIC + " --partitions 2").succeeded();
        write();
    }

    private void supervise() {
        launches.set(0);
        supervisor =
                new NodeSupervisor(
                        () -> {
                            launches.incrementAndGet();
                            return TestNodeLauncher.launch(
                                    cluster.config(1),
                                    disk,
                                    BootId.ofThisMachine(),
                                    (reason, _) -> halts.add(reason));
                        },
                        disk,
                        20);
        supervisor.node().awaitReady();
        running =
                new FutureTask<>(
                        () -> {
                            supervisor.run();
                            return true;
                        });
        Thread.ofPlatform().start(running);
    }

    /// Writes to both partitions until the flush of one of them has failed the directory.
    private void failFlushes(Path dataDir, IOException error) {
        var directories = supervisor.node().directories();
        long failed = directories.failedCount();
        disk.flushError = error;
        disk.withoutFlushes = dataDir;
        var config = ProducerConfig.DEFAULT.withDeliveryTimeout(Duration.ofSeconds(1));
        try (var client = WeirClient.connect(address());
                var producer = client.producer(config)) {
            Await.repeatUntil(
                    "the directory has failed",
                    Await.TIMEOUT,
                    () -> directories.failedCount() > failed,
                    () -> {
                        var _ = producer.send(record(0, "unacknowledged"));
                        producer.send(record(1, "unacknowledged")).handle((_, _) -> true).join();
                    });
            var _ = producer.close(config.deliveryTimeout());
        }
    }

    private void awaitWaitingForSpace(Path path) {
        await("health reports the wait")
                .until(
                        () -> run("explain cluster").out().replaceAll("\\s+", " "),
                        out -> out.contains("waiting for space in " + path));
        int before = disk.failedProbes.get();
        await("the node checks for space").until(() -> disk.failedProbes.get() > before + 1);
        assertThat(launches).hasValue(1);
    }

    private void awaitRestart() {
        await("the node has no offline directory")
                .until(() -> supervisor.node().directories().failedCount() == 0);
        supervisor.node().awaitReady();
        assertThat(launches).hasValue(2);
        assertThat(supervisor.node().problems().current())
                .noneMatch(problem -> problem.message().contains("waiting for space"));
    }

    private void write() {
        try (var client = WeirClient.connect(address());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(record(0, "")).join();
            producer.send(record(1, "")).join();
        }
    }

    private static ProducerRecord record(int partition, String value) {
        return ProducerRecord.ofUtf8(TOPIC, value).withPartition(partition);
    }

    /// Checks that the acknowledged records, which are empty, are readable together with new ones.
    private void assertRecordsAndWrites() {
        write();
        try (var client = WeirClient.connect(address());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(TOPIC, StartPosition.EARLIEST);
            var records = new ArrayList<ConsumerRecord>();
            Await.repeatUntil(
                    "all acknowledged records are read",
                    Await.TIMEOUT,
                    () ->
                            records.stream()
                                            .filter(read -> !read.record().value().hasRemaining())
                                            .count()
                                    == 4,
                    () -> records.addAll(reader.poll(Duration.ofSeconds(1))));
        }
    }

    private CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + address());
    }

    private String address() {
        return "127.0.0.1:" + supervisor.node().port();
    }

    /// A real disk that reports free space, but rejects operations below the chosen directories.
    private static final class FullDisk extends ForwardingDisk {
        final AtomicInteger failedProbes = new AtomicInteger();
        volatile Path withoutWrites;
        volatile Path withoutMarkers;
        volatile Path withoutFlushes;
        volatile IOException flushError;
        volatile CompletableFuture<Void> segmentGate = CompletableFuture.completedFuture(null);
        volatile CompletableFuture<Void> flushGate = CompletableFuture.completedFuture(null);

        FullDisk() {
            super(new RealDisk());
        }

        void free() {
            withoutMarkers = null;
            withoutFlushes = null;
            withoutWrites = null;
        }

        private boolean fails(Path file, Path directory) {
            boolean fails = directory != null && file.startsWith(directory);
            if (fails && file.endsWith("space-probe.tmp")) {
                failedProbes.incrementAndGet();
            }
            return fails;
        }

        @Override
        public DiskFile create(Path file) {
            if (file.toString().endsWith(".log")) {
                segmentGate.join();
            }
            if (fails(file, withoutWrites)
                    || (file.endsWith(DiskFailureMarker.UNVERIFIED_FILE)
                            && fails(file, withoutMarkers))) {
                throw new LogException.DiskFullException(file, 0, DiskShortage.error());
            }
            return new FullFile(disk.create(file), this);
        }

        @Override
        public DiskFile open(Path file) {
            return new FullFile(disk.open(file), this);
        }
    }

    private record FullFile(DiskFile file, FullDisk disk) implements DiskFile {

        @Override
        public void flush() {
            disk.flushGate.join();
            if (disk.fails(path(), disk.withoutFlushes)) {
                throw new LogException.DiskFailedException(path(), "flush", disk.flushError);
            }
            file.flush();
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public long sizeBytes() {
            return file.sizeBytes();
        }

        @Override
        public void allocate(long fromBytes, long toBytes) {
            file.allocate(fromBytes, toBytes);
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            file.write(position, sources);
        }

        @Override
        public int read(long position, ByteBuffer destination) {
            return file.read(position, destination);
        }

        @Override
        public void trimTo(long sizeBytes) {
            file.trimTo(sizeBytes);
        }

        @Override
        public MappedBytes map(long bytes) {
            return file.map(bytes);
        }

        @Override
        public void close() {
            file.close();
        }
    }
}
