// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.produce.core.ForwardQueue.Rejection;

import org.junit.jupiter.api.Test;

/// Tests the queue of produce batches that a node forwards to a partition's leader, such as when a
/// batch is retried or times out after a leader change. The tests drive the queue directly, one
/// event at a time. `ForwardedProduceTest` covers forwarding end to end, and the simulator covers
/// concurrent leader changes.
class ForwardQueueTest {

    private static final long DEADLINE_MS = 30_000;

    private final ForwardQueue<ForwardedBatch> queue = new ForwardQueue<>();

    private ForwardedBatch add(long producerId) {
        var batch = new ForwardedBatch(producerId, DEADLINE_MS, 0);
        queue.add(batch, false);
        return batch;
    }

    private void send(ForwardedBatch expected) {
        assertThat(queue.next()).isSameAs(expected);
        queue.onSent(expected, 0);
    }

    private void confirmLeader() {
        var batch = add(7);
        send(batch);
        queue.onStored(batch);
    }

    @Test
    void conflictResolvesAnUnknownOutcome() {
        var batch = add(7);
        send(batch);
        queue.onRejected(batch, ForwardQueue.Rejection.UNKNOWN);
        send(batch);

        assertThat(queue.onRejected(batch, ForwardQueue.Rejection.CONFLICT)).isFalse();
        assertThat(batch.mayBeStored()).isFalse();
    }

    @Test
    void responseOfReplacedLeaderDoesNotConfirmNewOne() {
        var first = add(7);
        var second = add(7);
        add(7);
        send(first);

        queue.onNewTarget(true);
        queue.onStored(first);
        send(second);

        assertThat(queue.next()).isNull();
    }

    @Test
    void batchIsOverdueEarlyOnlyIfItsLeaderWasReplaced() {
        var batch = add(7);
        send(batch);

        queue.onNewTarget(false);
        assertThat(batch.isOverdue(DEADLINE_MS - 1)).isFalse();
        queue.onNewTarget(true);

        assertThat(batch.isOverdue(ForwardQueue.LEADER_TIMEOUT_MS)).isFalse();
        assertThat(batch.isOverdue(ForwardQueue.LEADER_TIMEOUT_MS + 1)).isTrue();
    }

    @Test
    void onlyIdempotentBatchIsRetriedAfterUnknownOutcome() {
        confirmLeader();
        var plain = add(-1);
        var idempotent = add(7);
        send(plain);
        send(idempotent);

        assertThat(queue.onRejected(plain, Rejection.UNKNOWN)).isFalse();
        assertThat(queue.onRejected(idempotent, Rejection.UNKNOWN)).isTrue();

        assertThat(plain.mayBeStored()).isTrue();
        assertThat(queue.clear()).containsExactly(idempotent);
    }

    @Test
    void gapInEarlierAttemptDoesNotHideUnknownOutcome() {
        confirmLeader();
        var first = add(7);
        var second = add(7);
        send(first);
        send(second);
        queue.onRejected(first, Rejection.NOT_LEADER);
        queue.onRejected(second, Rejection.GAP);
        send(first);
        queue.onStored(first);
        send(second);

        queue.onRejected(second, Rejection.UNKNOWN);

        assertThat(second.mayBeStored()).isTrue();
    }
}
