// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests how [ForwardQueues] tracks active queues and removes idle ones.
class ForwardQueuesTest {

    private static final long NOW_MS = 50_000;

    private final ForwardQueues<String, String> queues = new ForwardQueues<>();

    @Test
    void removesIdleQueue() {
        complete(batch("one"), NOW_MS);
        var kept = batch("other");

        queues.removeIdle(NOW_MS + ForwardQueues.IDLE_TIMEOUT_MS);

        assertThat(queues.find("one")).isNull();
        assertThat(queues.all()).containsExactly(queues.find("other"));
        assertThat(queues.find("other").batches()).containsExactly(kept);
    }

    @Test
    void keepsBrieflyEmptyQueue() {
        complete(batch("one"), NOW_MS);
        var queue = queues.find("one");

        queues.removeIdle(NOW_MS + ForwardQueues.IDLE_TIMEOUT_MS - 1);
        batch("one");
        queues.removeIdle(NOW_MS + 2 * ForwardQueues.IDLE_TIMEOUT_MS);

        assertThat(queues.find("one")).isSameAs(queue);
    }

    @Test
    void onlyQueuesWithBatchesAreActive() {
        complete(batch("one"), NOW_MS);
        batch("other");

        assertThat(queues.active()).containsExactly(queues.find("other"));
        batch("one");
        assertThat(queues.active()).containsExactly(queues.find("other"), queues.find("one"));
    }

    @Test
    void isEmptyAfterAllQueuesAreRemoved() {
        complete(batch("one"), NOW_MS);
        complete(batch("other"), NOW_MS + 1);

        queues.removeIdle(NOW_MS + 1 + ForwardQueues.IDLE_TIMEOUT_MS);

        assertThat(queues.isEmpty()).isTrue();
    }

    private ForwardedBatch<String, String> batch(String partition) {
        var options = new ForwardedBatch.Options(7, NOW_MS, false);
        var batch = new ForwardedBatch<>(partition, "v", options, NOW_MS);
        queues.add(batch);
        return batch;
    }

    private void complete(ForwardedBatch<String, String> batch, long nowMs) {
        var queue = queues.find(batch.partition());
        queue.complete(batch);
        queues.onEmptied(queue, nowMs);
    }
}
