// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.kafka.ProducerBatchOrder.Position;
import dev.weir.broker.kafka.ProducerBatchOrder.Submission;
import dev.weir.time.Clock;

import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Tests how [ProducerBatchOrder] keeps a producer's batches in order after an error. When a batch
/// is refused, later batches for the same partition must not overtake the client's retry of that
/// batch.
class ProducerBatchOrderTest {

    private long nowMs;
    private final ProducerBatchOrder order =
            new ProducerBatchOrder(Clock.of(() -> nowMs * 1_000_000, () -> 0));

    @Test
    void batchesAfterARefusedOneWaitForItsRetry() {
        var first = submit(0, 10);
        var second = submit(0, 11);
        order.complete(first, Errors.KAFKA_STORAGE_ERROR);
        order.complete(second, ProducerBatchOrder.RETRY_IN_ORDER);

        assertThat(first.position()).isEqualTo(Position.FIRST);
        assertThat(second.position()).isEqualTo(Position.LATER);
        assertThat(send(1, 12, Errors.NONE)).as("another partition").isEqualTo(Position.FIRST);
        assertThat(send(0, 12, ProducerBatchOrder.RETRY_IN_ORDER))
                .isEqualTo(Position.AFTER_REFUSAL);
        assertThat(send(0, 10, Errors.NONE)).isEqualTo(Position.FIRST);
        assertThat(send(0, 11, Errors.NONE)).isEqualTo(Position.FIRST);
    }

    @Test
    void clientThatGivesUpABatchContinuesAfterOneRetry() {
        send(0, Integer.MAX_VALUE, Errors.NOT_LEADER_OR_FOLLOWER);

        assertThat(send(0, 0, ProducerBatchOrder.RETRY_IN_ORDER)).isEqualTo(Position.AFTER_REFUSAL);
        assertThat(send(0, 0, Errors.INVALID_RECORD)).isEqualTo(Position.FIRST);
        assertThat(send(0, 1, Errors.NONE)).isEqualTo(Position.FIRST);
    }

    @Test
    void retriesConfirmMorePartitionsThanRefusalsAreRemembered() {
        var waiting = new ArrayList<>(IntStream.range(0, 1_000).boxed().toList());

        waiting.removeIf(this::isAcceptedByNewLeader);
        assertThat(waiting).hasSize(1_000);

        for (int retry = 0; retry < 4; retry++) {
            waiting.removeIf(this::isAcceptedByNewLeader);
        }
        assertThat(waiting).isEmpty();
    }

    @Test
    void refusalsThatAreNeverRetriedTimeOut() {
        for (int partition = 0; partition < ProducerBatchOrder.MAX_REFUSALS; partition++) {
            send(partition, 0, Errors.NOT_LEADER_OR_FOLLOWER);
        }
        nowMs += ProducerBatchOrder.RETRY_TIMEOUT_MS;
        var partitions = List.of(1_000, 1_001, 1_002);

        assertThat(partitions).noneMatch(this::isAcceptedByNewLeader);
        assertThat(partitions).allMatch(this::isAcceptedByNewLeader);
    }

    @Test
    void forgottenRefusalStillHoldsBackTheRequestsInFlight() {
        for (int partition = 0; partition <= ProducerBatchOrder.MAX_REFUSALS; partition++) {
            send(partition, 0, Errors.KAFKA_STORAGE_ERROR);
            nowMs += ProducerBatchOrder.RETRY_TIMEOUT_MS;
        }

        for (int sequence = 1; sequence < 5; sequence++) {
            assertThat(send(0, sequence, Errors.NONE)).isEqualTo(Position.LATER);
        }
        assertThat(send(0, 5, Errors.NONE)).isEqualTo(Position.FIRST);
    }

    @Test
    void batchDroppedFromAnOversizedRequestHoldsBackTheNextOnes() {
        order.onRequest();
        assertThat(order.submit("topic", new PartitionProduceData().setRecords(null))).isNull();

        assertThat(send(0, 1, ProducerBatchOrder.RETRY_IN_ORDER)).isEqualTo(Position.LATER);
        assertThat(send(0, 0, Errors.NONE)).isEqualTo(Position.FIRST);
    }

    @Test
    void batchForANewLeaderWaitsForTheOneAtThePreviousLeader() {
        var first = submit(0, 0);
        var second = order.submit(first.writer(), 1, 2);
        order.complete(second, ProducerBatchOrder.RETRY_IN_ORDER);
        order.complete(first, Errors.NOT_LEADER_OR_FOLLOWER);

        assertThat(second.position()).isEqualTo(Position.AFTER_REFUSAL);
        assertThat(order.submit(first.writer(), 0, 2).position()).isEqualTo(Position.FIRST);
        assertThat(order.submit(first.writer(), 1, 2).position()).isEqualTo(Position.LATER);
    }

    private boolean isAcceptedByNewLeader(int partition) {
        var submission = submit(partition, 5);
        boolean isAccepted = submission.position() == Position.FIRST && !submission.isUnconfirmed();
        order.complete(submission, isAccepted ? Errors.NONE : ProducerBatchOrder.RETRY_IN_ORDER);
        return isAccepted;
    }

    private Position send(int partition, int sequence, Errors outcome) {
        var submission = submit(partition, sequence);
        order.complete(submission, outcome);
        return submission.position();
    }

    private Submission submit(int partition, int sequence) {
        order.onRequest();
        return order.submit(new ProducerBatchOrder.Writer(1, partition, 7, (short) 0), sequence, 1);
    }
}
