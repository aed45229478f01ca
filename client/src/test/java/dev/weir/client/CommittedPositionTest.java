// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/// Tests that a consumer never commits past a record that the application has not processed. The
/// log has four batches of ten records, and the third batch is corrupt from its sixth record
/// onwards.
@Timeout(60)
class CommittedPositionTest {

    private static final Duration LONG = Duration.ofSeconds(20);
    private static final TopicPartition P0 = new TopicPartition("t", 0);

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0);
    private FakeNode node;
    private WeirClient client;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(group);
        node.createTopic("t", 1);
        client = WeirClient.connect(node.address());
        append(validBatch());
        append(validBatch());
        append(CorruptBatchFixtures.withRecords(10, 5));
        append(validBatch());
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    @Test
    void corruptBatchFailsEveryPollAndBlocksCommitsPastIt() {
        try (var consumer = client.consumer(config().build())) {
            assertThat(read(consumer, 25)).isEqualTo(25);
            for (int i = 0; i < 3; i++) {
                assertThatThrownBy(() -> consumer.poll(LONG))
                        .isInstanceOfSatisfying(
                                ClientException.CorruptBatch.class,
                                e -> assertThat(e.nextOffset()).hasValue(30))
                        .hasMessageStartingWith("t-0: the batch at offset 20 is corrupt");
            }
            assertThat(consumer.position(P0)).hasValue(25);
        }
        assertThat(group.committed).containsEntry(0, 25L);
    }

    @Test
    void skipCorruptReadsRemainingRecords() {
        try (var consumer = client.consumer(config().skipCorrupt().build())) {
            assertThat(read(consumer, 35)).isEqualTo(35);
            assertThat(consumer.skippedBatches()).isEqualTo(1);
        }
        assertThat(group.committed).containsEntry(0, 40L);
    }

    @Test
    void runCommitsUpToCorruptionAndResumesThere() {
        try (var consumer = client.consumer(config().build())) {
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> consumer.run(_ -> {}, 1))
                        .isInstanceOf(ClientException.CorruptBatch.class);
            }
        }
        assertThat(group.committed).containsEntry(0, 25L);
    }

    @Test
    void failedPollLoopCommitsUpToFailedRecord() {
        var orders = new TypedTopic<>("t", Serde.STRING, Serde.LONG);

        assertThatThrownBy(
                        () -> {
                            try (var consumer = client.consumer(config().build())) {
                                read(consumer, 10);
                                for (var fetched : consumer.poll(LONG)) {
                                    if (fetched.offset() == 13) {
                                        var _ = orders.value(fetched);
                                    }
                                }
                            }
                        })
                .isInstanceOf(IllegalArgumentException.class);

        assertThat(group.committed).containsEntry(0, 13L);
    }

    @Test
    void failedSubscriberCommitsUpToFailedRecord() throws Exception {
        var ended = new CompletableFuture<Throwable>();
        try (var publisher = new RecordPublisher(client.consumer(config().build()))) {
            publisher.subscribe(
                    new Flow.Subscriber<>() {
                        @Override
                        public void onSubscribe(Flow.Subscription subscription) {
                            subscription.request(Long.MAX_VALUE);
                        }

                        @Override
                        public void onNext(ConsumerRecord fetched) {
                            if (fetched.offset() == 17) {
                                throw new IllegalArgumentException("no such value");
                            }
                        }

                        @Override
                        public void onError(Throwable failure) {
                            ended.complete(failure);
                        }

                        @Override
                        public void onComplete() {
                            ended.complete(null);
                        }
                    });
            assertThat(ended.get()).isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(group.committed).containsEntry(0, 17L);
    }

    private static ConsumerConfig.Builder config() {
        return ConsumerConfig.builder("g").topics("t").autoCommitInterval(Duration.ofMillis(1));
    }

    private static int read(Consumer consumer, int count) {
        int read = 0;
        while (read < count) {
            int more = consumer.poll(LONG).size();
            assertThat(more).isPositive();
            read += more;
        }
        return read;
    }

    private void append(byte[] batch) {
        node.partition("t", 0).append(batch);
    }

    private static byte[] validBatch() {
        var builder = new RecordBatchBuilder(Compression.NONE, 10_000);
        for (int i = 0; i < 10; i++) {
            builder.tryAppend(0, (byte[]) null, new byte[] {(byte) i}, List.of());
        }
        var batch = builder.build();
        return Arrays.copyOf(batch.array(), batch.limit());
    }
}
