// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.RecordHandler;
import dev.weir.client.RemovedRecords;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/// Tests the members of a group whose unread records have been removed. Each test uses one name for
/// its topic and its group.
@Timeout(30)
class RemovedRecordsTest {

    private static final Duration LONG = Duration.ofSeconds(10);

    @SharedCluster private static TestCluster cluster;

    @AutoClose private final WeirClient client = WeirClient.connect(cluster.bootstrap());

    @Test
    void pollsFailWithTheLostRangeUntilASeek() {
        var partition = loseOffsets10To59("removed-poll");
        try (var consumer = client.consumer(config(partition).build())) {
            assertLoses(partition, 10, 60, () -> consumer.poll(LONG));
            assertLoses(partition, 10, 60, () -> consumer.poll(LONG));
            consumer.commitSync();
            assertThat(committed(partition)).isEqualTo(10);

            consumer.seek(partition, StartPosition.EARLIEST);

            assertThat(consumer.poll(LONG).getFirst().offset()).isEqualTo(60);
        }
    }

    /// https://github.com/confluentinc/confluent-kafka-dotnet/issues/2009: a consumer that starts
    /// at the latest offset jumps there after it was stopped for longer than the retention.
    @Test
    void onlyAnExplicitResetSkips() {
        var partition = loseOffsets10To59("removed-reset");
        var config = config(partition).startPosition(StartPosition.LATEST);
        try (var consumer = client.consumer(config.build())) {
            assertLoses(partition, 10, 60, () -> consumer.poll(LONG));
        }
        try (var consumer =
                client.consumer(config.autoOffsetReset(StartPosition.EARLIEST).build())) {
            assertThat(consumer.poll(LONG).getFirst().offset()).isEqualTo(60);
        }
    }

    @Test
    void runAndTransformStopWithoutCommittingPastTheRange() {
        var partition = loseOffsets10To59("removed-run");
        try (var consumer = client.consumer(config(partition).build())) {
            assertLoses(partition, 10, 60, () -> consumer.run(_ -> consumer.wakeup(), 1));
            assertLoses(partition, 10, 60, () -> consumer.transform(_ -> List.of(), 1));
        }
        assertThat(committed(partition)).isEqualTo(10);
    }

    @Test
    void runningConsumerStopsWhereTheDeletionOvertookIt() {
        var partition = create("removed-running", 40, 100_000);
        var next = new AtomicLong();
        try (var consumer = client.consumer(config(partition).build())) {
            RecordHandler handler =
                    records -> {
                        if (next.get() == 0) {
                            deleteBefore(partition, 39);
                        }
                        next.set(records.getLast().offset() + 1);
                        if (next.get() == 40) {
                            consumer.wakeup();
                        }
                    };

            var lost = lostRange(() -> consumer.run(handler, 1));

            assertThat(lost).containsExactly(partition, next.get(), 39L);
        }
        assertThat(committed(partition)).isEqualTo(next.get());
    }

    @Test
    void consumeStreamFailsWithTheLostRangeUnlessItSkips() throws Exception {
        var partition = loseOffsets10To59("removed-stream");
        var start = start(partition);
        start.getStartBuilder().setEarliest(true);
        var call = GroupServiceGrpc.newBlockingV2Stub(cluster.channel(2)).consume();
        call.write(ConsumeRequest.newBuilder().setStart(start).build());

        assertThatThrownBy(call::read)
                .hasMessageContainingAll(
                        "OUT_OF_RANGE",
                        "offsets 10 to 59",
                        "reset-offsets removed-stream --topic=removed-stream:0");

        start.getStartBuilder().setLatest(true);
        var skipping =
                new TestConsumeStream(cluster.channel(3), start.setSkipRemoved(true).build());
        assertThat(((ConsumeResponse) skipping.next()).getRecords(0).getOffset()).isEqualTo(60);
        skipping.end();
    }

    @Test
    void streamUntilEndDoesNotSucceedIfAllItsRecordsWereRemoved() throws InterruptedException {
        var partition = loseOffsets10To59("removed-end");
        deleteBefore(partition, 100);
        var start = start(partition).setUntilEnd(true);

        assertThat(new TestConsumeStream(cluster.channel(1), start.build()).next())
                .isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
        assertThat(
                        new TestConsumeStream(
                                        cluster.channel(1), start.setSkipRemoved(true).build())
                                .next())
                .isEqualTo("completed");
    }

    @Test
    void overtakenStreamCommitsTheResultsBeforeTheRange() throws InterruptedException {
        var partition = create("removed-results", 20, 100_000);
        var stream =
                new TestConsumeStream(
                        cluster.channel(2), start(partition).setMaxDeliveries(2).build());
        var event = stream.next();
        deleteBefore(partition, 19);

        long next = 0;
        for (; event instanceof ConsumeResponse delivery; event = stream.next()) {
            assertThat(delivery.getRecords(0).getOffset()).isEqualTo(next);
            next += delivery.getRecordsCount();
            stream.result(delivery.getDeliveryId());
        }

        assertThat(event).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
        assertThat(committed(partition)).isEqualTo(next);
    }

    private static void assertLoses(
            TopicPartition partition, long from, long to, ThrowingCallable read) {
        assertThat(lostRange(read)).containsExactly(partition, from, to);
    }

    private static List<Object> lostRange(ThrowingCallable read) {
        var failure = assertThatExceptionOfType(ClientException.class).isThrownBy(read).actual();
        var lost = RemovedRecords.of(failure).orElseThrow(() -> failure);
        return List.of(lost.partition(), lost.firstOffset(), lost.logStartOffset());
    }

    private TopicPartition loseOffsets10To59(String name) {
        var partition = create(name, 100, 1);
        client.admin().resetOffsets(name, List.of(partition), StartPosition.at(10), false);
        deleteBefore(partition, 60);
        return partition;
    }

    private TopicPartition create(String name, int records, int recordBytes) {
        cluster.createTopic(name, 1);
        cluster.awaitMetadataSync();
        try (var producer = client.producer(ProducerConfig.DEFAULT.withBatchBytes(16 << 10))) {
            for (int i = 0; i < records; i++) {
                var _ = producer.send(ProducerRecord.of(name, null, new byte[recordBytes]));
            }
        }
        return new TopicPartition(name, 0);
    }

    private void deleteBefore(TopicPartition partition, long offset) {
        client.admin().deleteRecords(Map.of(partition, StartPosition.at(offset)));
    }

    private long committed(TopicPartition partition) {
        var offsets = client.admin().listGroupOffsets(partition.topic(), Set.of(partition));
        return AdminResults.offsets(offsets).get(partition);
    }

    private static ConsumerConfig.Builder config(TopicPartition partition) {
        return ConsumerConfig.builder(partition.topic())
                .topics(partition.topic())
                .reader(new ReaderConfig(128 << 10, 128 << 10));
    }

    private static ConsumeStart.Builder start(TopicPartition partition) {
        var start = ConsumeStart.newBuilder().setGroup(partition.topic());
        start.getSubscriptionBuilder().addTopics(partition.topic());
        return start;
    }
}
