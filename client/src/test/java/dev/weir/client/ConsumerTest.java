// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.FakeGroupCoordinator.Reaction;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.testkit.Await;

import io.grpc.Status;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/// Tests [Consumer] over loopback gRPC against a [FakeNode] and a [FakeGroupCoordinator].
@Timeout(60)
class ConsumerTest {

    private static final Duration LONG = Duration.ofSeconds(20);
    private static final Duration SHORT = Duration.ofMillis(5);
    private static final TopicPartition P0 = new TopicPartition("t", 0);
    private static final TopicPartition P1 = new TopicPartition("t", 1);
    private static final int PER_BATCH = 10;

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0);
    private final List<String> listenerEvents = new CopyOnWriteArrayList<>();
    private FakeNode node;
    private WeirClient client;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(group);
        node.createTopic("t", 2);
        client = WeirClient.connect(node.address());
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    @Test
    void startsAtEarliestWithoutCommittedOffset() {
        append(0, 0, 30);
        try (var consumer = consumer(manual())) {
            assertThat(values(consumer, 30)).isEqualTo(numbers(0, 30));
            assertThat(consumer.assignment()).containsExactly(P0);
            assertThat(consumer.position(P0)).hasValue(30);
            assertThat(consumer.lag(P0)).hasValue(0);
        }
    }

    @Test
    void resumesFromCommittedOffset() {
        append(0, 0, 30);
        group.committed.put(0, 15L);
        try (var consumer = consumer(manual())) {
            assertThat(values(consumer, 15)).isEqualTo(numbers(15, 30));
        }
    }

    @Test
    void autoCommitCoversOnlyEarlierPolls() {
        append(0, 0, 30);
        try (var consumer = consumer(automatic())) {
            assertThat(values(consumer, 10)).hasSize(10);
            long commitDueNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2);
            await(() -> System.nanoTime() - commitDueNs >= 0);
            assertThat(consumer.poll(LONG)).hasSize(10);

            await(() -> group.received.contains("0@10"));

            assertThat(group.received).doesNotContain("0@20");
        }
        assertThat(group.committed).as("after closing").containsEntry(0, 20L);
    }

    @Test
    void autoCommitsWhilePollWaits() {
        append(0, 0, 10);
        try (var consumer = consumer(automatic())) {
            assertThat(values(consumer, 10)).hasSize(10);

            assertThat(consumer.poll(Duration.ofMillis(200))).isEmpty();

            assertThat(group.committed).containsEntry(0, 10L);
        }
    }

    @Test
    void manualModeCommitsOnlyOnRequest() {
        append(0, 0, 30);
        try (var consumer = consumer(manual())) {
            values(consumer, 20);
            consumer.commitSync();
            assertThat(group.committed).containsExactly(Map.entry(0, 20L));
            consumer.commitSync(Map.of(P0, 7L));
            assertThat(group.committed).containsExactly(Map.entry(0, 7L));
            values(consumer, 10);
        }
        assertThat(group.committed).containsExactly(Map.entry(0, 7L));
    }

    @Test
    void commitsRevokedPartitionBeforeAcknowledging() {
        group.assign(0, 1);
        append(0, 0, 10);
        append(1, 0, 10);
        try (var consumer = consumer(automatic(Duration.ofHours(1)))) {
            values(consumer, 20);
            int epoch = group.assign(1);
            pollUntil(consumer, () -> group.received.contains(String.valueOf(epoch)));

            assertThat(consumer.assignment()).containsExactly(P1);
            assertThat(group.received).endsWith("0@10", String.valueOf(epoch));
            assertThat(listenerEvents).contains("revoked [t-0]");
        }
    }

    @Test
    void listenerCanCommitOnRevocation() {
        append(0, 0, 10);
        var consumers = new ArrayList<Consumer>();
        var listener =
                new ConsumerRebalanceListener() {
                    @Override
                    public void onPartitionsRevoked(Set<TopicPartition> partitions) {
                        consumers.getFirst().commitSync();
                    }
                };
        try (var consumer = client.consumer(manual().build(), listener)) {
            consumers.add(consumer);
            values(consumer, 10);
            int epoch = group.assign();
            pollUntil(consumer, () -> group.received.contains(String.valueOf(epoch)));
        }
        assertThat(group.committed).containsEntry(0, 10L);
    }

    @Test
    void keepsMembershipAndAcceptsPartitionsWithoutPolling() {
        try (var consumer = consumer(manual())) {
            pollUntil(consumer, () -> !consumer.assignment().isEmpty());

            int epoch = group.assign(0, 1);
            await(() -> group.received.contains(String.valueOf(epoch)));
            group.disconnectAll();

            await(() -> group.joins.size() == 2);
            assertThat(group.joins.getLast().getMemberId()).isEqualTo("member-1");
        }
    }

    @Test
    void keepsFetchingWhileGroupStreamIsDown() {
        append(0, 0, 30);
        try (var consumer = consumer(manual())) {
            values(consumer, 10);
            group.rejection = FakeNode.status(Status.Code.UNAVAILABLE, "NO_LEADER", 1);
            group.disconnectAll();

            assertThat(values(consumer, 20)).isEqualTo(numbers(10, 30));

            group.rejection = null;
            consumer.commitSync();
            assertThat(group.committed).containsEntry(0, 30L);
        }
        assertThat(listenerEvents).doesNotContain("lost [t-0]");
    }

    @Test
    void survivesTakeoverByOwnStaleStream() {
        append(0, 0, 20);
        try (var consumer = consumer(manual())) {
            values(consumer, 10);

            group.moveMember();

            assertThat(values(consumer, 10)).isEqualTo(numbers(10, 20));
            consumer.commitSync();
            assertThat(group.committed).containsEntry(0, 20L);
            assertThat(group.joins.getLast().getMemberId()).isEqualTo("member-1");
        }
    }

    @Test
    void resendsCommitWhenResponseIsLost() {
        append(0, 0, 10);
        try (var consumer = consumer(manual())) {
            values(consumer, 10);
            group.reaction =
                    _ -> {
                        group.reaction = _ -> Reaction.STORE;
                        return Reaction.STORE_THEN_DISCONNECT;
                    };

            consumer.commitSync();

            assertThat(group.received).filteredOn(each -> each.equals("0@10")).hasSize(2);
        }
    }

    @Test
    void retriesCommitAfterRetriableError() {
        append(0, 0, 10);
        try (var consumer = consumer(manual())) {
            values(consumer, 10);
            group.reaction =
                    _ -> {
                        group.reaction = _ -> Reaction.STORE;
                        return Reaction.RETRIABLE_ERROR;
                    };

            consumer.commitSync();

            assertThat(group.committed).containsEntry(0, 10L);
        }
    }

    @Test
    void commitFailsForUnownedPartition() {
        append(0, 0, 10);
        try (var consumer = consumer(manual())) {
            values(consumer, 10);
            group.reaction = _ -> Reaction.FENCED;

            assertThatThrownBy(consumer::commitSync).satisfies(ConsumerTest::assertFenced);
            assertThat(consumer.commitAsync(Map.of(P1, 1L)))
                    .failsWithin(LONG)
                    .withThrowableOfType(ExecutionException.class)
                    .satisfies(failure -> assertFenced(failure.getCause()));
        }
    }

    @Test
    void removedMemberLosesPartitionsAndRejoins() {
        append(0, 0, 30);
        try (var consumer = consumer(manual())) {
            values(consumer, 10);
            group.committed.put(0, 20L); // committed by another member in the meantime
            group.removeMember();

            pollUntil(consumer, () -> listenerEvents.size() == 3);

            assertThat(listenerEvents)
                    .containsExactly("assigned [t-0]", "lost [t-0]", "assigned [t-0]");
            assertThat(group.joins.getLast().getMemberId()).isEmpty();
            assertThat(consumer.position(P0).orElseThrow()).isGreaterThanOrEqualTo(20);
        }
    }

    @Test
    void pollFailsWhenJoinIsRejected() {
        group.rejection = FakeNode.status(Status.Code.ALREADY_EXISTS, "INSTANCE_ID_IN_USE", 0);
        try (var consumer = consumer(manual().groupInstanceId("one"))) {
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> consumer.poll(LONG))
                        .isInstanceOfSatisfying(
                                ClientException.Rejected.class,
                                e -> assertThat(e.reason()).isEqualTo("INSTANCE_ID_IN_USE"));
            }
        }
        assertThat(group.joins).hasSize(1);
    }

    @Test
    void pollFailsAfterClientIsClosed() {
        var consumer = consumer(manual());
        pollUntil(consumer, () -> !consumer.assignment().isEmpty());

        client.close();

        assertThatThrownBy(
                        () -> {
                            while (true) {
                                consumer.poll(SHORT);
                            }
                        })
                .isInstanceOf(ClientException.Closed.class);
        consumer.close();
    }

    @Test
    void pollFailsUntilSeekWithoutAutoOffsetReset() {
        append(0, 0, 30);
        try (var consumer = consumer(manual().noAutoOffsetReset())) {
            assertThatThrownBy(() -> consumer.poll(LONG))
                    .isInstanceOfSatisfying(
                            ClientException.NoOffsetForPartition.class,
                            e -> assertThat(e.partitions()).containsExactly(P0));

            consumer.seek(P0, StartPosition.at(20));

            assertThat(values(consumer, 10)).isEqualTo(numbers(20, 30));
        }
    }

    @Test
    void pausesAndResumesPartitionsThatAwaitSeek() {
        group.assign(0, 1);
        append(0, 0, 10);
        append(1, 100, 110);
        try (var consumer = consumer(manual().noAutoOffsetReset())) {
            assertThatThrownBy(() -> consumer.poll(LONG))
                    .isInstanceOf(ClientException.NoOffsetForPartition.class);

            consumer.pause(Set.of(P0, P1));
            consumer.resume(Set.of(P1));
            consumer.seek(P0, StartPosition.at(0));
            consumer.seek(P1, StartPosition.at(0));

            assertThat(values(consumer, 10)).isEqualTo(numbers(100, 110));
            assertThat(consumer.poll(SHORT)).isEmpty();
            consumer.resume(Set.of(P0));
            assertThat(values(consumer, 10)).isEqualTo(numbers(0, 10));
        }
    }

    @Test
    void resetsOutOfRangeOffset() {
        append(0, 0, 30);
        group.committed.put(0, 31L);
        try (var consumer = consumer(manual())) {
            assertThat(values(consumer, 30)).isEqualTo(numbers(0, 30));
        }
    }

    @Test
    void outOfRangeOffsetFailsUntilSeekWithoutAutoOffsetReset() {
        append(0, 0, 30);
        group.committed.put(0, 31L);
        try (var consumer = consumer(manual().noAutoOffsetReset())) {
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> consumer.poll(LONG))
                        .isInstanceOfSatisfying(
                                ClientException.Rejected.class,
                                e -> assertThat(e.reason()).isEqualTo("OFFSET_OUT_OF_RANGE"));
            }
            consumer.seek(P0, StartPosition.EARLIEST);

            assertThat(values(consumer, 30)).isEqualTo(numbers(0, 30));
        }
    }

    @Test
    void readsTopicOnceNodeLearnsOfIt() {
        var partitions = node.topics.remove("t");
        try (var consumer = consumer(manual())) {
            pollUntil(consumer, () -> node.describeCalls.get() > 1);

            node.topics.put("t", partitions);
            append(0, 0, 10);

            assertThat(values(consumer, 10)).hasSize(10);
        }
    }

    /// The topic is deleted and re-created after the consumer has looked up its leader.
    @Test
    void topicDeletionDuringSubscribeDoesNotFailPoll() {
        append(0, 0, 10);
        node.fetch.nextRejection.set(FakeNode.status(Status.Code.NOT_FOUND, "UNKNOWN_TOPIC_ID", 0));
        try (var consumer = consumer(manual())) {
            assertThat(values(consumer, 10)).hasSize(10);
        }
    }

    @Test
    void resumesPausedPartitionAtItsPosition() {
        group.assign(0, 1);
        append(0, 0, 30);
        append(1, 100, 110);
        try (var consumer = consumer(manual().autoOffsetReset(StartPosition.EARLIEST))) {
            pollUntil(consumer, () -> consumer.assignment().size() == 2);
            consumer.seek(P0, StartPosition.at(10));
            consumer.seek(P1, StartPosition.EARLIEST);
            consumer.pause(Set.of(P0));
            assertThat(values(consumer, 10)).isEqualTo(numbers(100, 110));
            assertThat(consumer.poll(SHORT)).isEmpty();
            assertThat(consumer.position(P0)).hasValue(10);

            consumer.resume(Set.of(P0));

            assertThat(values(consumer, 20)).isEqualTo(numbers(10, 30));
        }
    }

    @Test
    void wakeupEndsBlockedPoll() {
        try (var consumer = consumer(manual())) {
            pollUntil(consumer, () -> !consumer.assignment().isEmpty());
            var waker = Thread.startVirtualThread(consumer::wakeup);

            assertThat(consumer.poll(Duration.ofHours(1))).isEmpty();

            assertThat(waker).satisfies(Thread::join);
        }
    }

    @Test
    void closeLeavesGroupUnlessMemberIsStatic() {
        try (var consumer = consumer(manual())) {
            pollUntil(consumer, () -> !consumer.assignment().isEmpty());
        }
        assertThat(group.received).endsWith("leave");
        assertThat(listenerEvents).endsWith("revoked [t-0]");

        try (var consumer = consumer(manual().groupInstanceId("one"))) {
            pollUntil(consumer, () -> !consumer.assignment().isEmpty());
        }
        assertThat(group.received).filteredOn(each -> each.equals("leave")).hasSize(1);
        assertThat(group.joins.getLast().getInstanceId()).isEqualTo("one");
    }

    @Test
    void rejoinsThroughAnotherNodeOnNodeFailure() throws Exception {
        try (var other = new FakeNode(group)) {
            other.topics.putAll(node.topics);
            append(0, 0, 10);
            try (var two = WeirClient.connect(node.address() + "," + other.address());
                    var consumer = two.consumer(manual().build())) {
                pollUntil(consumer, () -> !consumer.assignment().isEmpty());

                node.kill();

                await(() -> group.joins.size() == 2);
                assertThat(group.joins.getLast().getMemberId()).isEqualTo("member-1");
            }
        }
    }

    private static void assertFenced(Throwable failure) {
        assertThat(failure)
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo("FENCED_MEMBER_EPOCH"));
    }

    private static ConsumerConfig.Builder manual() {
        return ConsumerConfig.builder("g").topics("t").manualCommit();
    }

    private static ConsumerConfig.Builder automatic() {
        return automatic(Duration.ofMillis(1));
    }

    private static ConsumerConfig.Builder automatic(Duration interval) {
        return ConsumerConfig.builder("g").topics("t").autoCommitInterval(interval);
    }

    private Consumer consumer(ConsumerConfig.Builder config) {
        return client.consumer(
                config.build(),
                new ConsumerRebalanceListener() {
                    @Override
                    public void onPartitionsAssigned(Set<TopicPartition> partitions) {
                        listenerEvents.add("assigned " + partitions);
                    }

                    @Override
                    public void onPartitionsRevoked(Set<TopicPartition> partitions) {
                        listenerEvents.add("revoked " + partitions);
                    }

                    @Override
                    public void onPartitionsLost(Set<TopicPartition> partitions) {
                        listenerEvents.add("lost " + partitions);
                    }
                });
    }

    private void append(int partition, int from, int to) {
        for (int first = from; first < to; first += PER_BATCH) {
            var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
            for (int i = first; i < Math.min(to, first + PER_BATCH); i++) {
                builder.tryAppend(
                        i,
                        (byte[]) null,
                        String.valueOf(i).getBytes(StandardCharsets.UTF_8),
                        List.of());
            }
            var batch = builder.build();
            node.partition("t", partition)
                    .append(java.util.Arrays.copyOf(batch.array(), batch.limit()));
        }
    }

    private static List<String> values(Consumer consumer, int count) {
        var values = new ArrayList<String>();
        while (values.size() < count) {
            var records = consumer.poll(LONG);
            if (records.isEmpty()) {
                throw new AssertionError("only " + values.size() + " of " + count);
            }
            records.forEach(
                    record ->
                            values.add(
                                    new String(
                                            record.record().valueBytes(), StandardCharsets.UTF_8)));
        }
        return values;
    }

    private static void pollUntil(Consumer consumer, BooleanSupplier condition) {
        await(
                () -> {
                    var _ = consumer.poll(SHORT);
                    return condition.getAsBoolean();
                });
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(LONG).until(condition::getAsBoolean);
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }
}
