// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.FakeNode.Reaction;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Tests that closing a [Producer] or its client succeeds only if no record is lost unnoticed.
@Timeout(60)
class ProducerCloseTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final ProducerRecord RECORD = ProducerRecord.ofUtf8("t", "a");
    private static final ProducerConfig LINGERING = ProducerConfig.DEFAULT.withLinger(LONG);
    private static final ProducerConfig IMPATIENT =
            ProducerConfig.DEFAULT.withDeliveryTimeout(Duration.ofMillis(300));

    private FakeNode node;
    private WeirClient client;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode();
        node.createTopic("t", 1);
        client = WeirClient.connect(node.address());
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    @Test
    void closeWaitsForTheDeliveryTimeoutAndThrowsOnce() {
        node.reaction = _ -> Reaction.RETRIABLE_ERROR;
        var producer = client.producer(IMPATIENT);
        var _ = producer.send(RECORD);

        assertThatThrownBy(producer::close)
                .isInstanceOf(ClientException.UndeliveredRecords.class)
                .hasMessageContainingAll("1 record(s)", "NOT_ENOUGH_REPLICAS")
                .hasCauseInstanceOf(ClientException.DeliveryTimeout.class);
        producer.close();
    }

    @Test
    void closeThrowsIfAPendingRecordIsRejectedWhateverObservesIt() {
        node.reaction = _ -> Reaction.FATAL_ERROR;
        var producer = client.producer(LINGERING);
        producer.send(RECORD, (_, _) -> {});
        var _ = producer.send(RECORD).thenAccept(_ -> {});

        assertThatThrownBy(producer::close).hasMessageContainingAll("2 record(s)", "CORRUPT_BATCH");
    }

    /// https://github.com/dpkp/kafka-python/issues/2198: a loop of `send` and `flush` drops its
    /// records without any error.
    @Test
    void closeThrowsForAnEarlierFailureWhoseFutureWasIgnored() {
        node.reaction = _ -> Reaction.FATAL_ERROR;
        var producer = client.producer(LINGERING);
        var _ = producer.send(RECORD);
        producer.flush(LONG);
        node.reaction = _ -> Reaction.ACCEPT;
        var _ = producer.send(RECORD);

        assertThatThrownBy(producer::close).hasMessageContaining("1 record(s)");
    }

    @Test
    void closeDoesNotRepeatFailuresThatTheApplicationHasSeen() {
        node.reaction = _ -> Reaction.FATAL_ERROR;
        var producer = client.producer(LINGERING);
        producer.send(RECORD, (_, _) -> {});
        var handled = producer.send(RECORD).exceptionally(_ -> null);
        var combined = CompletableFuture.allOf(producer.send(RECORD));
        var joinedLater = producer.send(RECORD);
        producer.flush(LONG);

        assertThat(handled).isCompletedWithValue(null);
        assertThat(combined).isCompletedExceptionally();
        assertThatThrownBy(joinedLater::join).hasCauseInstanceOf(ClientException.Rejected.class);
        assertThat(producer.close(LONG)).isTrue();
    }

    @Test
    void closeWithTimeoutReturnsFalseIfAPendingRecordIsRejected() {
        node.reaction = _ -> Reaction.FATAL_ERROR;
        try (var producer = client.producer(LINGERING)) {
            var _ = producer.send(RECORD);

            assertThat(producer.close(LONG)).isFalse();
        }
    }

    /// https://github.com/apache/pulsar/pull/12195: closing the client drops buffered records.
    @Test
    void closingTheClientDeliversTheRecordsOfItsProducers() {
        var producer = client.producer(LINGERING);
        var _ = producer.send(RECORD);

        client.close();

        assertThat(node.partition("t", 0).values()).containsExactly("a");
        assertThatThrownBy(() -> producer.send(RECORD)).isInstanceOf(ClientException.Closed.class);
    }

    @Test
    void closingTheClientThrowsAfterItHasClosedAllProducers() {
        node.reaction = _ -> Reaction.IGNORE;
        var first = client.producer(IMPATIENT).send(RECORD);
        var second = client.producer(IMPATIENT).send(RECORD);

        assertThatThrownBy(client::close).isInstanceOf(ClientException.UndeliveredRecords.class);

        assertThat(first).isCompletedExceptionally();
        assertThat(second).isCompletedExceptionally();
    }
}
