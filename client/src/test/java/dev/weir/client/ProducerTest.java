// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.FakeNode.Reaction;
import dev.weir.client.internal.producer.DefaultProducer;
import dev.weir.record.Compression;
import dev.weir.record.Murmur2;

import io.grpc.Status;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests [Producer] over loopback gRPC against a [FakeNode] that injects faults.
@Timeout(60)
class ProducerTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final ProducerConfig QUICK =
            ProducerConfig.DEFAULT.withBatchBytes(2_048).withLinger(Duration.ofMillis(1));

    private FakeNode node;
    private WeirClient client;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode();
        node.createTopic("t", 1);
        node.createTopic("six", 6);
        client = WeirClient.connect(node.address());
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        node.close();
    }

    @Test
    void storesRecordsInOrderAndReportsOffsets() throws Exception {
        try (var producer = client.producer(QUICK)) {
            var receipts = send(producer, "t", 5_000);

            for (int i = 0; i < receipts.size(); i++) {
                var receipt = receipts.get(i).get(30, TimeUnit.SECONDS);
                assertThat(receipt.offset()).isEqualTo(i);
                assertThat(receipt.durability()).isEqualTo(Durability.FSYNC);
                assertThat(receipt.durableReplicas()).containsExactly(1);
            }
        }
        assertThat(node.partition("t", 0).values()).isEqualTo(numbers(5_000));
        assertThat(node.partition("t", 0).batches()).hasSizeGreaterThan(20);
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void supportsEveryCompressionCodec(Compression codec) {
        try (var producer = client.producer(QUICK.withCompression(codec))) {
            send(producer, "t", 2_000);
            assertThat(producer.flush(LONG)).isTrue();
        }
        assertThat(node.partition("t", 0).values()).isEqualTo(numbers(2_000));
        assertThat(node.partition("t", 0).batches())
                .extracting(batch -> batch.compression())
                .contains(codec);
    }

    @Test
    void resendsBatchWithSameSequenceAfterLostResponse() throws Exception {
        var count = new AtomicInteger();
        node.reaction =
                _ ->
                        count.incrementAndGet() == 3
                                ? Reaction.APPEND_THEN_DISCONNECT
                                : Reaction.ACCEPT;
        try (var producer = client.producer(QUICK)) {
            var receipts = send(producer, "t", 2_000);
            assertThat(producer.flush(LONG)).isTrue();
            for (int i = 0; i < receipts.size(); i++) {
                assertThat(receipts.get(i).get().offset()).isEqualTo(i);
            }
        }
        assertThat(node.partition("t", 0).values()).isEqualTo(numbers(2_000));
        assertThat(node.received).extracting(FakeNode.ReceivedRequest::epoch).containsOnly(0);
        assertThat(new HashSet<>(node.received)).hasSizeLessThan(node.received.size());
    }

    @Test
    void transientInitProducerFailuresAreRetried() throws Exception {
        node.initProducerFailures.add(
                Status.INTERNAL
                        .withDescription("Encountered end-of-stream mid-frame")
                        .asException());

        try (var producer = client.producer(QUICK)) {
            assertThat(send(producer, "t", 1).getFirst().get().offset()).isZero();
        }
        assertThat(node.initProducerFailures).isEmpty();
    }

    @Test
    void preservesOrderAcrossRetriableErrors() {
        var count = new AtomicInteger();
        node.reaction =
                _ -> count.incrementAndGet() % 7 == 2 ? Reaction.RETRIABLE_ERROR : Reaction.ACCEPT;
        try (var producer = client.producer(QUICK)) {
            send(producer, "t", 5_000);
            assertThat(producer.flush(LONG)).isTrue();
        }
        assertThat(node.partition("t", 0).values()).isEqualTo(numbers(5_000));
        assertThat(node.received).extracting(FakeNode.ReceivedRequest::epoch).containsOnly(0);
    }

    @Test
    void noLossDuplicationOrReorderingAcrossNodeRestarts() throws Exception {
        int records = 60_000;
        try (var producer =
                client.producer(QUICK.withBufferMemoryBytes(2L << 20).withMaxBlock(LONG))) {
            var killer = Thread.ofPlatform().start(() -> killAndRestart(records));
            var receipts = new ArrayList<CompletableFuture<Receipt>>();
            for (int i = 0; i < records; i++) {
                receipts.add(
                        producer.send(
                                new ProducerRecord(
                                        "six",
                                        i % 6,
                                        null,
                                        bytes(String.valueOf(i)),
                                        List.of(),
                                        null)));
            }
            killer.join();
            assertThat(producer.flush(LONG)).isTrue();
            for (var receipt : receipts) {
                assertThat(receipt.get().offset()).isNotNegative();
            }
        }
        for (int p = 0; p < 6; p++) {
            int partition = p;
            var expected =
                    numbers(records).stream()
                            .filter(n -> Integer.parseInt(n) % 6 == partition)
                            .toList();
            assertThat(node.partition("six", p).values()).isEqualTo(expected);
        }
    }

    @Test
    void bumpsEpochWhenNodeLostProducerState() throws Exception {
        try (var producer = client.producer(QUICK)) {
            assertThat(
                            producer.send(ProducerRecord.ofUtf8("t", "0"))
                                    .get(30, TimeUnit.SECONDS)
                                    .offset())
                    .isZero();
            node.partition("t", 0).clearProducerState();

            assertThat(
                            producer.send(ProducerRecord.ofUtf8("t", "1"))
                                    .get(30, TimeUnit.SECONDS)
                                    .offset())
                    .isEqualTo(1);
        }
        assertThat(node.received)
                .extracting(FakeNode.ReceivedRequest::epoch)
                .containsExactly(0, 0, 1);
        assertThat(node.received)
                .extracting(FakeNode.ReceivedRequest::baseSequence)
                .containsExactly(0, 1, 0);
    }

    @Test
    void fatalErrorFailsOnlyThatBatch() throws Exception {
        var count = new AtomicInteger();
        node.reaction = _ -> count.incrementAndGet() == 2 ? Reaction.FATAL_ERROR : Reaction.ACCEPT;
        try (var producer =
                client.producer(
                        ProducerConfig.DEFAULT.withBatchBytes(1_024).withLinger(Duration.ZERO))) {
            var receipts = new ArrayList<CompletableFuture<Receipt>>();
            for (int i = 0; i < 20; i++) {
                receipts.add(producer.send(ProducerRecord.of("t", null, new byte[900])));
            }
            assertThat(producer.flush(LONG)).isTrue();

            assertThat(receipts.get(1))
                    .failsWithin(Duration.ZERO)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(ClientException.Rejected.class)
                    .satisfies(
                            e ->
                                    assertThat(((ClientException) e.getCause()).reason())
                                            .isEqualTo("CORRUPT_BATCH"));
            assertThat(receipts.stream().filter(receipt -> !receipt.isCompletedExceptionally()))
                    .hasSize(19);
            assertThat(receipts.get(19).get().offset()).isEqualTo(18);
        }
    }

    @Test
    void neverExceedsCredit() {
        node.creditBytes = 300_000;
        try (var producer =
                client.producer(
                        ProducerConfig.DEFAULT
                                .withBatchBytes(64 * 1024)
                                .withLinger(Duration.ZERO))) {
            for (int i = 0; i < 20_000; i++) {
                producer.send(ProducerRecord.of("six", null, new byte[1_000]));
            }
            assertThat(producer.flush(LONG)).isTrue();
        }
        assertThat(node.overruns).hasValue(0);
        assertThat(node.topics.get("six").stream().mapToLong(FakePartition::endOffset).sum())
                .isEqualTo(20_000);
    }

    @Test
    void sendBlocksThenFailsWhenBufferIsFull() {
        node.reaction = _ -> Reaction.IGNORE;
        long limitBytes = 2L << 20;
        var config =
                ProducerConfig.DEFAULT
                        .withBufferMemoryBytes(limitBytes)
                        .withMaxBlock(Duration.ofMillis(150));
        var producer = (DefaultProducer) client.producer(config);
        assertThatThrownBy(
                        () -> {
                            for (int i = 0; i < 10_000; i++) {
                                producer.send(ProducerRecord.of("t", null, new byte[1_000]));
                                assertThat(producer.usedMemoryBytes())
                                        .isLessThanOrEqualTo(limitBytes);
                            }
                        })
                .isInstanceOf(ClientException.BufferExhausted.class);
        assertThat(producer.close(Duration.ofMillis(10))).isFalse();
        assertThat(producer.usedMemoryBytes()).isZero();
    }

    @Test
    void unacknowledgedRecordsFailAfterDeliveryTimeout() {
        node.reaction = _ -> Reaction.IGNORE;
        var config = QUICK.withDeliveryTimeout(Duration.ofMillis(300));
        try (var producer = client.producer(config)) {
            assertThat(producer.send(ProducerRecord.ofUtf8("t", "x")))
                    .failsWithin(LONG)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(ClientException.DeliveryTimeout.class)
                    .satisfies(
                            e ->
                                    assertThat(
                                                    ((ClientException.DeliveryTimeout) e.getCause())
                                                            .isOutcomeUnknown())
                                            .isTrue());
        }
    }

    @Test
    void unsentRecordsTimeOutWithKnownOutcome() throws Exception {
        var config = QUICK.withDeliveryTimeout(Duration.ofMillis(300));
        try (var producer = client.producer(config)) {
            producer.send(ProducerRecord.ofUtf8("t", "0")).get(30, TimeUnit.SECONDS);
            node.kill();
            var unsent = new ArrayList<CompletableFuture<Receipt>>();
            for (int i = 0; i < 10; i++) {
                unsent.add(producer.send(ProducerRecord.of("t", null, new byte[1_500])));
            }
            assertThat(unsent.getLast())
                    .failsWithin(LONG)
                    .withThrowableOfType(ExecutionException.class)
                    .satisfies(
                            e ->
                                    assertThat(
                                                    ((ClientException.DeliveryTimeout) e.getCause())
                                                            .isOutcomeUnknown())
                                            .isFalse());
            assertThat(producer.close(LONG)).isFalse();
        }
    }

    @Test
    void rejectsUnknownTopicWithServerReason() {
        try (var producer = client.producer(QUICK)) {
            assertThatThrownBy(() -> producer.send(ProducerRecord.ofUtf8("missing", "x")))
                    .isInstanceOfSatisfying(
                            ClientException.Rejected.class,
                            e -> {
                                assertThat(e.reason()).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
                                assertThat(e.metadata()).containsEntry("who", "fake");
                            });
            assertThatThrownBy(
                            () -> producer.send(ProducerRecord.ofUtf8("t", "x").withPartition(9)))
                    .isInstanceOf(ClientException.Rejected.class);
        }
    }

    @Test
    void rejectsOversizedRecordAndBatchesLargeOneAlone() throws Exception {
        try (var producer = client.producer(QUICK)) {
            assertThatThrownBy(
                            () ->
                                    producer.send(
                                            ProducerRecord.of(
                                                    "t",
                                                    null,
                                                    new byte[ProducerConfig.MAX_BATCH_BYTES])))
                    .isInstanceOf(ClientException.RecordTooLarge.class);
            producer.send(ProducerRecord.ofUtf8("t", "small"));
            producer.send(ProducerRecord.of("t", null, new byte[1_000_000]))
                    .get(30, TimeUnit.SECONDS);
        }
        assertThat(node.partition("t", 0).batches()).hasSize(2);
    }

    @Test
    void partitionsByKeyHashAndSpreadsKeylessRecords() {
        try (var producer = client.producer(QUICK)) {
            for (int i = 0; i < 3_000; i++) {
                var key = bytes("key" + i);
                producer.send(
                        ProducerRecord.of(
                                "six", key, bytes(String.valueOf(Murmur2.partition(key, 6)))));
            }
            assertThat(producer.flush(LONG)).isTrue();
            for (int p = 0; p < 6; p++) {
                assertThat(node.partition("six", p).values()).containsOnly(String.valueOf(p));
            }
            node.createTopic("six", 6);
            send(producer, "six", 20_000);
            assertThat(producer.flush(LONG)).isTrue();
        }
        assertThat(node.topics.get("six")).allMatch(partition -> partition.endOffset() > 0);
    }

    @Test
    void roundRobinDistributesRecordsEvenly() {
        var config = QUICK.withPartitioner(Partitioner.roundRobin());
        try (var producer = client.producer(config)) {
            for (int i = 0; i < 60; i++) {
                producer.send(ProducerRecord.of("six", bytes("one key"), bytes("v")));
                producer.send(ProducerRecord.ofUtf8("t", "between"));
            }
            assertThat(producer.flush(LONG)).isTrue();
        }
        assertThat(node.topics.get("six")).allMatch(partition -> partition.endOffset() == 10);
    }

    @Test
    void customPartitionerChoosesOrDefersToProducer() {
        Partitioner lastForVip =
                (record, count) ->
                        Arrays.equals(record.key(), bytes("vip")) ? count - 1 : Partitioner.ANY;
        try (var producer = client.producer(QUICK.withPartitioner(lastForVip))) {
            producer.send(ProducerRecord.of("six", bytes("vip"), bytes("v")));
            producer.send(ProducerRecord.of("six", bytes("other"), bytes("w")));
            assertThat(producer.flush(LONG)).isTrue();
            assertThat(node.partition("six", 5).values()).contains("v");
            assertThat(node.topics.get("six").stream().mapToLong(FakePartition::endOffset).sum())
                    .isEqualTo(2);
        }
    }

    @Test
    void rejectsNonexistentPartitionFromPartitioner() {
        try (var producer = client.producer(QUICK.withPartitioner((_, count) -> count))) {
            assertThatThrownBy(() -> producer.send(ProducerRecord.ofUtf8("six", "v")))
                    .isInstanceOf(ClientException.Rejected.class)
                    .hasMessage("topic six has no partition that the partitioner chose");
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Acks.class,
            names = {"LEADER", "NONE"})
    void deliversWithAcksLeaderAndNone(Acks acks) throws Exception {
        var config = QUICK.withAcks(acks).withIdempotent(false);
        try (var producer = client.producer(config)) {
            var receipts = send(producer, "t", 3_000);
            assertThat(producer.flush(LONG)).isTrue();
            assertThat(receipts.getLast().get().offset())
                    .isEqualTo(acks == Acks.NONE ? Receipt.NO_OFFSET : 2_999);
            assertThat(node.partition("t", 0).endOffset()).isEqualTo(3_000);
        }
        assertThat(node.partition("t", 0).values()).isEqualTo(numbers(3_000));
        assertThat(node.received)
                .extracting(FakeNode.ReceivedRequest::producerId)
                .containsOnly(-1L);
    }

    @Test
    void closeFlushesAndRejectsLaterSends() {
        var producer = client.producer(QUICK);
        send(producer, "t", 10);
        assertThat(producer.close(LONG)).isTrue();

        assertThat(node.partition("t", 0).values()).isEqualTo(numbers(10));
        assertThatThrownBy(() -> producer.send(ProducerRecord.ofUtf8("t", "x")))
                .isInstanceOf(ClientException.Closed.class);
    }

    @Test
    void stopsRefreshingDeletedTopicOnReconnect() throws Exception {
        int reconnects = 6;
        node.createTopic("gone", 1);
        try (var producer = client.producer(QUICK)) {
            sendWithLeaderLookup(producer, "gone");
            sendWithLeaderLookup(producer, "t");
            node.topics.remove("gone");
            long before = describeCount("gone");

            for (int i = 0; i < reconnects; i++) {
                long known = describeCount("t");
                node.kill();
                node.start();
                await("a metadata refresh").until(() -> describeCount("t") != known);
                send(producer, "t", 1).getFirst().get();
            }

            assertThat(describeCount("gone") - before).isBetween(1L, reconnects / 2L);
            assertThatThrownBy(() -> send(producer, "gone", 1))
                    .isInstanceOf(ClientException.Rejected.class);
            node.createTopic("gone", 1);
            assertThat(send(producer, "gone", 1).getFirst().get().offset()).isZero();
        }
    }

    /// Sends a record that the node first rejects with `NOT_LEADER`, so that the producer looks up
    /// the leader.
    private void sendWithLeaderLookup(Producer producer, String topic) throws Exception {
        var isRejected = new AtomicBoolean();
        node.reaction =
                _ -> isRejected.compareAndSet(false, true) ? Reaction.NOT_LEADER : Reaction.ACCEPT;
        send(producer, topic, 1).getFirst().get();
        node.reaction = _ -> Reaction.ACCEPT;
    }

    private long describeCount(String topic) {
        return node.describedNames.stream().filter(topic::equals).count();
    }

    private void killAndRestart(int records) {
        try {
            for (int kills = 1; kills <= 4; kills++) {
                long target = (long) records * kills / 6;
                while (node.topics.get("six").stream().mapToLong(FakePartition::endOffset).sum()
                        < target) {
                    Thread.onSpinWait();
                }
                node.kill();
                node.start();
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<CompletableFuture<Receipt>> send(
            Producer producer, String topic, int count) {
        var receipts = new ArrayList<CompletableFuture<Receipt>>();
        for (int i = 0; i < count; i++) {
            receipts.add(producer.send(ProducerRecord.ofUtf8(topic, String.valueOf(i))));
        }
        return receipts;
    }

    private static List<String> numbers(int count) {
        var numbers = new ArrayList<String>();
        for (int i = 0; i < count; i++) {
            numbers.add(String.valueOf(i));
        }
        return numbers;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
