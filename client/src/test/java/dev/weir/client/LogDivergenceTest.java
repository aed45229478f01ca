// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.internal.consumer.RecordHandlerDispatcher;
import dev.weir.client.internal.reader.DefaultReader;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;

/// Tests that, after a leader change, a reader moves back to the offset at which the new leader's
/// log diverges from the records already read. If the log has not diverged, the reader must
/// continue without repeating a record.
@Timeout(20)
class LogDivergenceTest {

    private static final Duration LONG = Duration.ofSeconds(10);
    private static final TopicPartition P0 = new TopicPartition("t", 0);

    private FakeNode node;
    private WeirClient client;
    private Reader reader;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode();
        node.createTopic("t", 1);
        client = WeirClient.connect(node.address());
        produce(3);
        reader = client.reader(ReaderConfig.DEFAULT);
        reader.assign(P0, StartPosition.EARLIEST);
    }

    @AfterEach
    void stop() {
        reader.close();
        client.close();
        node.close();
    }

    @Test
    void leaderChangeWithoutLossRepeatsNothing() {
        assertThat(List.of(next(), next(), next())).containsExactly(0L, 1L, 2L);
        changeLeader(-1);
        assertThat(next()).isEqualTo(3);
    }

    @Test
    void readerMovesBackToWhereTheLogDiverged() {
        assertThat(List.of(next(), next(), next())).containsExactly(0L, 1L, 2L);
        changeLeader(1);
        assertThat(List.of(next(), next(), next())).containsExactly(1L, 2L, 3L);
    }

    @Test
    void queuedBatchesDoNotHideTheNewRecordsFromCommits() {
        assertThat(List.of(next(), next())).containsExactly(0L, 1L);
        var gate = new Semaphore(0);
        try (var lanes =
                new RecordHandlerDispatcher(
                        (DefaultReader) reader, _ -> gate.acquireUninterruptibly(), 1, LONG)) {
            try {
                lanes.add(reader.pollBatch(LONG).orElseThrow());
                changeLeader(1);
                lanes.add(reader.pollBatch(LONG).orElseThrow());
                assertThat(lanes.processedOffset(P0)).hasValue(1);
            } finally {
                gate.release(2);
            }
        }
    }

    private void changeLeader(long divergedOffset) {
        node.fetch.leaderEpoch = 1;
        node.fetch.divergedOffset = divergedOffset;
        produce(1);
        node.fetch.pushMore();
    }

    private long next() {
        return reader.poll(LONG).getFirst().offset();
    }

    private void produce(int count) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < count; i++) {
                producer.send(ProducerRecord.of("t", null, new byte[1])).join();
            }
        }
    }
}
