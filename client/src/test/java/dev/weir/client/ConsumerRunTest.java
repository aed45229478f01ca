// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// Tests [Consumer#run], which calls a handler concurrently for several partitions, against a
/// [FakeNode].
@Timeout(60)
class ConsumerRunTest {

    private static final int RECORDS = 400;
    private static final int PER_BATCH = 10;

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0, 1, 2, 3);
    private final Map<Integer, List<String>> handled = new ConcurrentHashMap<>();
    private final AtomicInteger remaining = new AtomicInteger(4 * RECORDS);
    private FakeNode node;
    private WeirClient client;
    private Consumer consumer;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(group);
        node.createTopic("t", 4);
        for (int partition = 0; partition < 4; partition++) {
            append(partition);
        }
        client = WeirClient.connect(node.address());
        consumer =
                client.consumer(
                        ConsumerConfig.builder("g")
                                .topics("t")
                                .autoCommitInterval(Duration.ofMillis(1))
                                .build());
    }

    @AfterEach
    void stop() {
        consumer.close();
        client.close();
        node.close();
    }

    @Test
    void handlesEachPartitionInOrderAndCommitsProgress() {
        consumer.run(this::collect, 4);

        for (int partition = 0; partition < 4; partition++) {
            assertThat(handled.get(partition)).isEqualTo(numbers(0, RECORDS));
        }
        consumer.close();
        assertThat(group.committed.values()).containsOnly((long) RECORDS);
    }

    @Test
    void handlesPartitionsUpToConcurrencyLimit() {
        var three = new CountDownLatch(3);
        var running = new AtomicInteger();
        var maxRunning = new AtomicInteger();

        consumer.run(
                records -> {
                    maxRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
                    three.countDown();
                    awaitZero(three);
                    running.decrementAndGet();
                    collect(records);
                },
                3);

        assertThat(maxRunning).hasValue(3);
    }

    @Test
    void blockedPartitionDoesNotBlockOthersOrCommit() {
        var others = new CountDownLatch(3 * RECORDS);

        consumer.run(
                records -> {
                    if (records.getFirst().partition().partition() == 2) {
                        awaitZero(others);
                        assertThat(group.committed.getOrDefault(2, 0L)).isZero();
                        consumer.wakeup();
                    } else {
                        records.forEach(_ -> others.countDown());
                    }
                },
                2);

        consumer.close();
        assertThat(group.committed).containsEntry(1, (long) RECORDS).containsKey(2);
    }

    @Test
    void redeliversRecordsAfterHandlerFailure() {
        assertThatThrownBy(
                        () ->
                                consumer.run(
                                        records -> {
                                            if (records.getFirst().offset() == 50) {
                                                throw new IllegalArgumentException("no");
                                            }
                                            collect(records);
                                        },
                                        1))
                .isInstanceOf(IllegalArgumentException.class);
        handled.values().forEach(values -> assertThat(values).hasSizeLessThanOrEqualTo(50));

        consumer.run(this::collect, 4);

        for (int partition = 0; partition < 4; partition++) {
            assertThat(handled.get(partition)).isEqualTo(numbers(0, RECORDS));
        }
    }

    @Test
    void revocationWaitsForRunningHandler() throws Exception {
        var begun = new CountDownLatch(1);
        var release = new CountDownLatch(1);
        var coordinator =
                Thread.startVirtualThread(
                        () -> {
                            awaitZero(begun);
                            var epoch = String.valueOf(group.assign(0, 1, 2));
                            LockSupport.parkNanos(20_000_000);
                            assertThat(group.received).doesNotContain(epoch);
                            release.countDown();
                            await().until(() -> group.received.contains(epoch));
                            consumer.wakeup();
                        });

        consumer.run(
                records -> {
                    if (records.getFirst().partition().partition() == 3) {
                        begun.countDown();
                        awaitZero(release);
                    }
                },
                4);

        coordinator.join();
        assertThat(group.committed.get(3)).isGreaterThanOrEqualTo(PER_BATCH);
    }

    private void collect(List<ConsumerRecord> records) {
        for (var record : records) {
            handled.computeIfAbsent(
                            record.partition().partition(), _ -> new CopyOnWriteArrayList<>())
                    .add(new String(record.record().valueBytes(), StandardCharsets.UTF_8));
            if (remaining.decrementAndGet() == 0) {
                consumer.wakeup();
            }
        }
    }

    private void append(int partition) {
        for (int first = 0; first < RECORDS; first += PER_BATCH) {
            var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
            for (int i = first; i < first + PER_BATCH; i++) {
                var value = String.valueOf(i).getBytes(StandardCharsets.UTF_8);
                builder.tryAppend(i, (byte[]) null, value, List.of());
            }
            var batch = builder.build();
            node.partition("t", partition)
                    .append(java.util.Arrays.copyOf(batch.array(), batch.limit()));
        }
    }

    private static void awaitZero(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }
}
