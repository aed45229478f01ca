// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.TopicRef;
import dev.weir.client.SendCallback;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.PartitionAccumulator;
import dev.weir.client.internal.core.ProducerCore;
import dev.weir.client.internal.core.ProducerEffect;
import dev.weir.record.Compression;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/// Tests that [SenderLoop] does not block while an application thread holds a partition's lock to
/// append a record.
@Timeout(60)
class SenderLoopTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int BATCH_BYTES = 4 * 1024;
    private static final SendCallback IGNORE = (_, _) -> {};

    private final ProducerTopicState.Partition partition =
            new ProducerTopicState.Partition(
                    new TopicPartition("t", 0),
                    TopicRef.getDefaultInstance(),
                    new PartitionAccumulator.Settings(
                            Compression.NONE, BATCH_BYTES, 0, LONG.toNanos()));
    private final CompletableFuture<String> drained = new CompletableFuture<>();
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final SenderLoop loop =
            new SenderLoop(
                    new ProducerCore<>(
                            new ProducerCore.Settings(false, true, 5, LONG.toNanos(), 1)),
                    new RecordingTransport(),
                    new BufferPool(1 << 20),
                    new FlushBarrier(),
                    true,
                    executor);

    @BeforeEach
    void lockPartition() {
        partition.lock.lock();
    }

    @AfterEach
    void stop() {
        executor.shutdownNow();
    }

    @Test
    void drainsFullBatchWhilePartitionIsLocked() {
        beginBatch();
        beginBatch();

        loop.activate(partition);

        assertThat(drained).succeedsWithin(LONG);
    }

    @Test
    void skipsOpenBatchOfLockedPartitionWithoutBlocking() {
        beginBatch();

        loop.activate(partition);

        // Then the loop has released its executor thread
        assertThat(CompletableFuture.runAsync(() -> {}, executor)).succeedsWithin(LONG);
        assertThat(partition.wasSkipped).isTrue();
        assertThat(drained).isNotDone();
    }

    @Test
    void eventPostedDuringAnIterationIsAppliedBeforeItsNextBatch() {
        // Given an expired batch whose callback posts an event, as the start of a transaction does
        var wasDrainedFirst = new CompletableFuture<Boolean>();
        SenderLoop.Event event =
                (_, _) -> {
                    wasDrainedFirst.complete(drained.isDone());
                    return List.of();
                };
        long longAgoNs = System.nanoTime() - 2 * LONG.toNanos();
        partition.accumulator.offerBuffer(new byte[BATCH_BYTES], BATCH_BYTES, longAgoNs, 0);
        partition.accumulator.tryAppend(0, null, null, List.of(), (_, _) -> loop.post(event));
        beginBatch();
        beginBatch();

        loop.activate(partition);

        assertThat(wasDrainedFirst).succeedsWithin(LONG).isEqualTo(false);
    }

    /// Starts a new batch, which makes the previous batch count as full.
    private void beginBatch() {
        partition.accumulator.offerBuffer(new byte[BATCH_BYTES], BATCH_BYTES, System.nanoTime(), 0);
        assertThat(partition.accumulator.tryAppend(0, null, new byte[8], List.of(), IGNORE))
                .isTrue();
    }

    /// Detects that a batch was drained, because the core's first action for it is a leader lookup.
    private final class RecordingTransport implements SenderLoop.Transport {

        @Override
        public void findLeaders(SenderLoop sender, String topic) {
            drained.complete(topic);
        }

        @Override
        public void send(SenderLoop sender, ProducerEffect.Send<SendCallback> send) {
            throw new IllegalStateException("no leader is known");
        }

        @Override
        public void openStream(SenderLoop sender, String node, long streamId) {
            throw new IllegalStateException("no leader is known");
        }

        @Override
        public void endStream(long streamId) {
            throw new IllegalStateException("no stream is open");
        }

        @Override
        public void initProducerId(
                SenderLoop sender, ProducerEffect.InitProducerId<SendCallback> effect) {
            throw new IllegalStateException("not idempotent");
        }

        @Override
        public void probeNode(String node) {
            throw new IllegalStateException("no node is known");
        }

        @Override
        public void resendDisplaced(ProducerEffect.Displaced<SendCallback> displaced) {
            throw new IllegalStateException("no partition was deleted");
        }
    }
}
