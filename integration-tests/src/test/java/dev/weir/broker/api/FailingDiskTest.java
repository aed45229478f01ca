// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.ElectLeadersRequest;
import dev.weir.api.v1.ElectionType;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.OffsetRange;
import dev.weir.api.v1.PartitionRef;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.SalvagePartitionRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.log.disk.Disk;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Tests the responses that gRPC clients get from a node whose simulated disk fails, hangs or
/// corrupts data.
@Tag("long")
class FailingDiskTest {

    private static final long TIMEOUT_SECONDS = 20;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final CountDownLatch hanging = new CountDownLatch(1);
    private final CountDownLatch resume = new CountDownLatch(1);

    @TempDir private Path directory;

    @Test
    void failedFlushRejectsWritesAndKeepsServingReads() {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var client = new TestApiClient(node.channel());
            var topic = client.createTopic("fails", 1);
            var other = client.createTopic("same-disk", 1);
            client.append(topic, batch("kept"));
            client.append(other, batch("kept too"));
            disk.inject(
                    operation ->
                            isLogFlush(operation) ? new DiskFault.IoError() : new DiskFault.None());

            var unknownOutcome = rejection(() -> client.append(topic, batch("lost")));
            disk.inject(_ -> new DiskFault.None());
            var later = rejection(() -> client.append(topic, batch("later")));

            assertThat(unknownOutcome.reason()).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
            assertThat(later.reason()).isEqualTo(ErrorReason.LOG_DIR_OFFLINE);
            assertThat(later.hasRetryInfo()).isTrue();
            assertThat(valuesOf(client.readAll(topic).getRecordsList())).containsExactly("kept");
            assertThat(valuesOf(client.readAll(other).getRecordsList()))
                    .containsExactly("kept too");
            assertThat(rejection(() -> client.append(other, batch("x"))).reason())
                    .isEqualTo(ErrorReason.LOG_DIR_OFFLINE);
            assertThat(node.halts()).isEmpty();
        }
    }

    @Test
    void startsWithoutRebootAfterFileSystemWasReadOnly() {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var client = new TestApiClient(node.channel());
            var topic = client.createTopic("read-only", 1);
            client.append(topic, batch("kept"));
            disk.inject(_ -> new DiskFault.IoError());
            rejection(() -> client.append(topic, batch("refused")));
            awaitNoLeader(client, topic);

            node.restart(() -> disk.inject(_ -> new DiskFault.None()));

            var restarted = new TestApiClient(node.channel());
            restarted.append(topic, batch("later"));
            assertThat(valuesOf(restarted.readAll(topic).getRecordsList()))
                    .containsExactly("kept", "later");
        }
    }

    @Test
    void onlyReplicaThatLostSegmentIsSalvagedInsteadOfElectedUncleanly() {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var topic = new TestApiClient(node.channel()).createTopic("lost", 1);
            new TestApiClient(node.channel()).append(topic, batch("deleted"));
            node.restart(() -> {});
            new TestApiClient(node.channel()).append(topic, batch("kept"));
            var partition = PartitionRef.newBuilder().setTopic(topic);
            var salvage =
                    SalvagePartitionRequest.newBuilder()
                            .setPartition(partition)
                            .setExecute(true)
                            .build();
            assertThat(
                            rejection(
                                            () ->
                                                    new TestApiClient(node.channel())
                                                            .admin()
                                                            .salvagePartition(salvage))
                                    .reason())
                    .isEqualTo(ErrorReason.SALVAGE_FAILED);

            node.restart(
                    () ->
                            disk.delete(
                                    files(disk, directory.toAbsolutePath().resolve("data"))
                                            .getFirst()));

            var client = new TestApiClient(node.channel());
            awaitNoLeader(client, topic);
            var unclean =
                    ElectLeadersRequest.newBuilder()
                            .addPartitions(partition)
                            .setType(ElectionType.ELECTION_TYPE_UNCLEAN)
                            .setAllowLoss(true)
                            .build();
            assertThat(rejection(() -> client.admin().electLeaders(unclean)).reason())
                    .isEqualTo(ErrorReason.SALVAGE_REQUIRED);
            assertThat(client.admin().salvagePartition(salvage).getLostList())
                    .containsExactly(OffsetRange.newBuilder().setEndOffset(1).build());
            await().until(
                            () ->
                                    catchThrowable(
                                                    () ->
                                                            assertThat(read(client, topic, 1))
                                                                    .containsExactly("kept"))
                                            == null);
        }
    }

    private static void awaitNoLeader(TestApiClient client, TopicRef topic) {
        var describe = DescribeTopicRequest.newBuilder().setTopic(topic).build();
        await().until(
                        () ->
                                !client.metadata()
                                        .describeTopic(describe)
                                        .getTopic()
                                        .getPartitions(0)
                                        .hasLeader());
    }

    @Test
    void reportsUnknownOutcomeBeforeCallerDeadline() throws Exception {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var client = new TestApiClient(node.channel());
            var topic = client.createTopic("hangs", 1);
            client.append(topic, batch("a"));
            hangAt(FailingDiskTest::isLogFlush);
            try {
                var request =
                        AppendRequest.newBuilder()
                                .setTopic(topic)
                                .setRecordBatch(ByteString.copyFrom(batch("b")))
                                .setPartition(0)
                                .build();
                var shortDeadlineStub =
                        ProduceServiceGrpc.newBlockingStub(node.channel())
                                .withDeadlineAfter(6, TimeUnit.SECONDS);

                assertThat(rejection(() -> shortDeadlineStub.append(request)).reason())
                        .isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
            } finally {
                resume.countDown();
            }
        }
    }

    @Test
    void neverServesCorruptStoredBatch() {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var topic = new TestApiClient(node.channel()).createTopic("rots", 1);
            for (var value : List.of("sound", "needle", "sound too")) {
                new TestApiClient(node.channel()).append(topic, batch(value));
            }
            node.restart(() -> flipBitIn("needle"));
            var client = new TestApiClient(node.channel());

            assertThat(read(client, topic, 0)).containsExactly("sound");
            var rejection = rejection(() -> read(client, topic, 1));
            assertThat(rejection.reason()).isEqualTo(ErrorReason.STORED_BATCH_CORRUPT);
            assertThat(rejection.metadata("offset")).isEqualTo("1");
            assertThat(read(client, topic, 2)).containsExactly("sound too");
            assertThat(offsetAt(client, topic, 0).getOffset()).isZero();
            var stream = RecordedStream.open(FetchServiceGrpc.newStub(node.channel())::fetch);
            stream.send(subscribe(topic, 1));
            assertThat(rejection(stream.next().getError()).reason())
                    .isEqualTo(ErrorReason.STORED_BATCH_CORRUPT);
            stream.complete();
        }
    }

    @Test
    void partitionHasNoLeaderWhileLogIsOpening() throws Exception {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var client = new TestApiClient(node.channel());
            var topic = TestApiClient.topic("opens");
            CompletableFuture<?> created;
            // Holding the disk's monitor blocks every disk operation.
            synchronized (disk) {
                created = CompletableFuture.runAsync(() -> client.createTopic("opens", 1));

                var rejection = rejectionOnceTopicExists(client, topic);

                assertThat(rejection.reason()).isEqualTo(ErrorReason.NO_LEADER);
                assertThat(rejection.hasRetryInfo()).isTrue();
            }
            created.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertThat(client.append(topic, batch("now")).getBaseOffset()).isZero();
        }
    }

    private static TestApiClient.Rejection rejectionOnceTopicExists(
            TestApiClient client, TopicRef topic) {
        return await("topic " + topic.getName() + " exists")
                .until(
                        () -> rejection(() -> client.append(topic, batch("early"))),
                        rejection -> rejection.reason() != ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void rejectsCallsUntilReadyAndEpochsFromBeforeRestart() throws Exception {
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var topic = new TestApiClient(node.channel()).createTopic("restarts", 1);
            int before =
                    new TestApiClient(node.channel()).append(topic, batch("a")).getLeaderEpoch();
            var port = node.node().port();
            var restarted = CompletableFuture.runAsync(() -> node.restart(this::hangOnNextSidecar));
            try {
                assertThat(hanging.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
                var channel =
                        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
                var early = new TestApiClient(channel);

                var rejection =
                        rejection(
                                () ->
                                        early.metadata()
                                                .getServerInfo(
                                                        GetServerInfoRequest.getDefaultInstance()));

                assertThat(rejection.reason()).isEqualTo(ErrorReason.NODE_NOT_READY);
                assertThat(rejection.hasRetryInfo()).isTrue();
                channel.shutdownNow();
            } finally {
                resume.countDown();
            }
            restarted.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            var client = new TestApiClient(node.channel());
            var stale =
                    AppendRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(0)
                            .setLeaderEpoch(before)
                            .setRecordBatch(ByteString.copyFrom(batch("b")))
                            .build();
            var rejection = rejection(() -> client.produce().append(stale));
            int now = client.append(topic, batch("b")).getLeaderEpoch();
            assertThat(rejection.reason()).isEqualTo(ErrorReason.FENCED_LEADER_EPOCH);
            assertThat(rejection.metadata("epoch")).isEqualTo(String.valueOf(now));
            assertThat(now).isGreaterThan(before);
        }
    }

    private interface Condition {
        boolean holds(DiskOperation operation);
    }

    private static boolean isLogOperation(DiskOperation operation) {
        return operation.path().toString().endsWith(".log");
    }

    /// Deletes the sidecar files and blocks the next operation on one. A log cannot finish opening
    /// until its missing sidecar has been rebuilt.
    private void hangOnNextSidecar() {
        for (var log : files(disk, directory.toAbsolutePath().resolve("data"))) {
            disk.delete(Path.of(log.toString().replace(".log", ".sidecar")));
        }
        hangAt(operation -> operation.path().toString().endsWith(".sidecar"));
    }

    private static boolean isLogFlush(DiskOperation operation) {
        return operation.kind() == DiskOperation.Kind.FLUSH
                && (isLogOperation(operation) || operation.path().endsWith(JournalFile.NAME));
    }

    /// Blocks the first matching disk operation, and all operations after it, until `resume` is
    /// counted down.
    private void hangAt(Condition condition) {
        disk.inject(
                operation -> {
                    if (condition.holds(operation)) {
                        hanging.countDown();
                        try {
                            resume.await(2 * TIMEOUT_SECONDS, TimeUnit.SECONDS);
                        } catch (InterruptedException e) {
                            throw new AssertionError(e);
                        }
                    }
                    return new DiskFault.None();
                });
    }

    private void flipBitIn(String value) {
        var pattern = ByteString.copyFromUtf8(value);
        for (var path : files(disk, directory.toAbsolutePath().resolve("data"))) {
            try (var file = disk.open(path)) {
                var bytes = ByteBuffer.allocate(Math.toIntExact(file.sizeBytes()));
                file.read(0, bytes);
                int at = indexOf(bytes.array(), pattern.toByteArray());
                if (at >= 0) {
                    file.write(at, ByteBuffer.wrap(new byte[] {(byte) (bytes.get(at) ^ 1)}));
                    file.flush();
                    return;
                }
            }
        }
        throw new AssertionError("no file contains " + value);
    }

    private static int indexOf(byte[] bytes, byte[] pattern) {
        for (int at = 0; at + pattern.length <= bytes.length; at++) {
            if (java.util.Arrays.mismatch(
                            bytes, at, at + pattern.length, pattern, 0, pattern.length)
                    < 0) {
                return at;
            }
        }
        return -1;
    }

    private static List<Path> files(Disk disk, Path root) {
        return disk.list(root).stream()
                .filter(disk::isDirectory)
                .flatMap(partition -> disk.list(partition).stream())
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
    }

    private static List<String> read(TestApiClient client, TopicRef topic, long offset) {
        return valuesOf(
                client.fetch()
                        .read(
                                ReadRequest.newBuilder()
                                        .setTopic(topic)
                                        .setStart(StartPosition.newBuilder().setOffset(offset))
                                        .build())
                        .getRecordsList());
    }

    private static ListOffsetsResponse offsetAt(TestApiClient client, TopicRef topic, long timeMs) {
        return client.fetch()
                .listOffsets(
                        ListOffsetsRequest.newBuilder()
                                .setTopic(topic)
                                .setPosition(StartPosition.newBuilder().setTimestampMs(timeMs))
                                .build());
    }

    private static List<String> valuesOf(List<StoredRecord> records) {
        return records.stream().map(record -> record.getValue().toStringUtf8()).toList();
    }

    private static FetchRequest subscribe(TopicRef topic, long offset) {
        return FetchRequest.newBuilder()
                .setSubscribe(
                        Subscribe.newBuilder()
                                .setSubscriptionId(1)
                                .setTopic(topic)
                                .setStart(StartPosition.newBuilder().setOffset(offset)))
                .build();
    }
}
