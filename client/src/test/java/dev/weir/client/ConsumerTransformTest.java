// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.FakeTransactionCoordinator.Reaction;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// Tests [Consumer#transform] against a [FakeNode] that fails at chosen moments. The transformer
/// copies each partition of `t` to the same partition of `out`.
@Timeout(60)
class ConsumerTransformTest {

    private static final int PARTITIONS = 3;
    private static final int RECORDS = 40;
    private static final int PER_BATCH = 10;

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0, 1, 2);
    private final AtomicInteger calls = new AtomicInteger();
    private FakeNode node;
    private WeirClient client;
    private Consumer consumer;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(group);
        node.createTopic("t", PARTITIONS);
        node.createTopic("out", PARTITIONS);
        IntStream.range(0, PARTITIONS).forEach(this::append);
        client = WeirClient.connect(node.address());
        consumer =
                client.consumer(
                        ConsumerConfig.builder("g")
                                .topics("t")
                                .autoCommitInterval(Duration.ofMillis(1))
                                .build());
    }

    @AfterEach
    void assertEachRecordCopiedOnceWithoutPlainCommit() {
        consumer.close();
        client.close();
        node.close();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(node.transactions.committedValues(node.partition("out", partition)))
                    .isEqualTo(node.partition("t", partition).values());
        }
        assertThat(group.received).noneMatch(request -> request.contains("@"));
    }

    /// After an abort, the consumer is not rewound correctly in all of its partitions
    /// (confluentinc/librdkafka 3257).
    @ParameterizedTest
    @EnumSource
    void everyPartitionResumesAtItsFirstUncommittedRecord(Reaction reaction) {
        node.transactions.reactions.addAll(List.of(reaction, reaction, Reaction.COMMIT, reaction));

        transformAll(this::copy, ProducerConfig.DEFAULT);
    }

    @ParameterizedTest
    @EnumSource(names = {"COMMIT_THEN_DISCONNECT", "DISCONNECT"})
    void unknownOutcomeResumesAtTheGroupsOffsets(Reaction reaction) {
        node.transactions.losesRepeatedCommits = true;

        transformAll(
                records -> {
                    if (calls.get() == 0) {
                        node.transactions.reactions.add(reaction);
                    }
                    return copy(records);
                },
                ProducerConfig.DEFAULT.withDeliveryTimeout(Duration.ofMillis(400)));

        while (group.memberId().equals("member-1")) {
            assertThat(consumer.poll(Duration.ofMillis(10))).isEmpty();
        }
        assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
    }

    /// A consumer commits its transaction although it has lost its partitions
    /// (confluentinc/librdkafka 3257).
    @Test
    void resultsOfRemovedMemberAreNotCommitted() {
        var isRemoved = new AtomicBoolean();

        transformAll(
                records -> {
                    if (!isRemoved.getAndSet(true)) {
                        group.removeMember();
                    }
                    return copy(records);
                },
                ProducerConfig.DEFAULT);

        assertThat(calls).hasValueGreaterThan(PARTITIONS * RECORDS / PER_BATCH);
    }

    @Test
    void revokedPartitionDropsItsQueuedBatchesAndResumesWhenItReturns() {
        var isRevoked = new AtomicBoolean();
        var coordinator =
                Thread.ofVirtual()
                        .unstarted(
                                () -> {
                                    var epoch = String.valueOf(group.assign());
                                    await().until(
                                                    () ->
                                                            group.received.contains(epoch)
                                                                    || Thread.interrupted());
                                    group.assign(0, 1, 2);
                                });

        transformAll(
                records -> {
                    if (records.getFirst().offset() == PER_BATCH && !isRevoked.getAndSet(true)) {
                        coordinator.start();
                        // Outlasts the round, so that batches stay queued.
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(150));
                    }
                    return copy(records);
                },
                ProducerConfig.DEFAULT);

        coordinator.interrupt();
        assertThat(calls).hasValue(PARTITIONS * RECORDS / PER_BATCH);
    }

    @ParameterizedTest
    @ValueSource(longs = {PER_BATCH, RECORDS})
    void partitionThatReturnsResumesAfterTheLastTransaction(long assignedOffset) {
        transformAll(this::copy, ProducerConfig.DEFAULT);
        group.assign(1, 2);
        while (consumer.assignment().size() == PARTITIONS) {
            assertThat(consumer.poll(Duration.ofMillis(5))).isEmpty();
        }

        // When the assignment is made before the group has learned of the commit, or after it
        group.committed.put(0, assignedOffset);
        group.assign(0, 1, 2);
        group.committed.put(0, (long) RECORDS);
        while (consumer.assignment().size() < PARTITIONS) {
            assertThat(consumer.poll(Duration.ofMillis(5))).isEmpty();
        }

        assertThat(consumer.position(new TopicPartition("t", 0))).hasValue(RECORDS);
        assertThat(group.joins).hasSize(assignedOffset < RECORDS ? 2 : 1);
    }

    @Test
    void exceptionCommitsEarlierBatchesAndTheNextCallResumesAtTheFailedOne() {
        var failure = new IllegalStateException("a bug");
        RecordTransformer failing =
                records -> {
                    var first = records.getFirst();
                    if (first.partition().partition() == 1 && first.offset() == 2 * PER_BATCH) {
                        throw failure;
                    }
                    return copy(records);
                };

        assertThatThrownBy(() -> consumer.transform(failing, 2)).isSameAs(failure);

        assertThat(group.committed).containsEntry(1, 2L * PER_BATCH);
        transformAll(this::copy, ProducerConfig.DEFAULT);
    }

    @Test
    void rejectedResultStopsWithoutSkippingItsInput() {
        RecordTransformer misdirected = _ -> List.of(ProducerRecord.ofUtf8("missing", "x"));

        assertThatThrownBy(() -> consumer.transform(misdirected, 2))
                .hasMessageContaining("UNKNOWN_TOPIC_OR_PARTITION");

        transformAll(this::copy, ProducerConfig.DEFAULT);
    }

    @Test
    void offsetsAdvanceWithoutResults() {
        transformAll(_ -> List.of(), ProducerConfig.DEFAULT);
        assertThat(node.received).isEmpty();

        group.committed.clear();
        consumer.assignment().forEach(partition -> consumer.seek(partition, StartPosition.at(0)));
        transformAll(this::copy, ProducerConfig.DEFAULT);
    }

    /// Transforms until the group has committed all input.
    private void transformAll(RecordTransformer transformer, ProducerConfig producer) {
        var end = Map.of(0, (long) RECORDS, 1, (long) RECORDS, 2, (long) RECORDS);
        try (var watcher = Executors.newSingleThreadScheduledExecutor()) {
            var _ =
                    watcher.scheduleWithFixedDelay(
                            () -> {
                                if (group.committed.equals(end)) {
                                    watcher.shutdown();
                                    consumer.wakeup();
                                }
                            },
                            0,
                            5,
                            TimeUnit.MILLISECONDS);
            consumer.transform(transformer, 2, producer);
        }
    }

    private List<ProducerRecord> copy(List<ConsumerRecord> records) {
        calls.incrementAndGet();
        return records.stream()
                .map(
                        record ->
                                ProducerRecord.of("out", null, record.record().valueBytes())
                                        .withPartition(record.partition().partition()))
                .toList();
    }

    private void append(int partition) {
        for (int first = 0; first < RECORDS; first += PER_BATCH) {
            var builder = new RecordBatchBuilder(Compression.NONE, 1 << 10);
            for (int i = first; i < first + PER_BATCH; i++) {
                builder.tryAppend(i, (byte[]) null, Serde.STRING.serialize("" + i), List.of());
            }
            var batch = builder.build();
            node.partition("t", partition).append(Arrays.copyOf(batch.array(), batch.limit()));
        }
    }
}
