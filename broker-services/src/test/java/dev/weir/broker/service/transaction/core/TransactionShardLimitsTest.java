// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests that the transaction coordinator's memory for one partition of `__transaction_state` stays
/// bounded, and that the coordinator recovers after reaching the limit.
class TransactionShardLimitsTest {

    private static final long WEEK_MS = 7 * 24 * 3_600_000L;
    private static final long MAX_BYTES = 2_800_000;
    private static final UUID TOPIC_ID = new UUID(1, 2);

    private final TransactionShard shard =
            new TransactionShard(
                    0, new TransactionSettings(WEEK_MS, TransactionSettings.MAX_EPOCH, MAX_BYTES));
    private CoordinatorTimestamp time = new CoordinatorTimestamp(0, 0, true);

    TransactionShardLimitsTest() {
        var state =
                PartitionState.builder(List.of(1), List.of(new UUID(3, 4)))
                        .isr(List.of(1))
                        .leader(OptionalInt.of(1))
                        .build();
        shard.onLoaded(
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(TOPIC_ID, "orders"),
                                new PartitionCreated(TOPIC_ID, 0, state))),
                time);
    }

    /// Flink takes a new transactional id for each checkpoint, until the broker runs out of memory
    /// (redpanda-data/redpanda 12424).
    @Test
    void hundredThousandIdsFillTheShardUntilTheyHaveBeenIdleForAnHour() {
        int accepted = 0;
        for (int i = 0; i < 100_000; i++) {
            accepted += init("checkpoint-" + i) instanceof TransactionResult.Initialized ? 1 : 0;
        }
        assertThat(shard.usedBytes()).isLessThan(MAX_BYTES);
        assertThat(shard.statistics().idCount()).isEqualTo(accepted).isGreaterThan(8_000);
        assertThat(shard.statistics().isFull()).isTrue();

        advanceTo(TransactionSettings.LOW_MEMORY_EXPIRATION_MS - 60_000);
        assertThat(init("new")).isInstanceOf(TransactionResult.Overloaded.class);
        assertThat(init("checkpoint-0")).isInstanceOf(TransactionResult.Initialized.class);

        advanceTo(TransactionSettings.LOW_MEMORY_EXPIRATION_MS);
        assertThat(init("new")).isInstanceOf(TransactionResult.Initialized.class);
        assertThat(shard.snapshots())
                .anyMatch(each -> each.state().transactionalId().equals("checkpoint-0"));
        assertThat(shard.usedBytes())
                .as("no more ids expire early than necessary")
                .isGreaterThan(MAX_BYTES / 2 - 2_000);
    }

    @Test
    void messagesDoNotAccumulateWhileNothingIsCommitted() {
        var query =
                new TransactionMessage.Query(
                        new TopicIdPartition(TOPIC_ID, 0),
                        TransactionalProducerIds.of(0, 0),
                        (short) 0,
                        ParticipantRegistration.NONE,
                        "id",
                        0,
                        false);
        for (int i = 0; i < 2 * ShardContext.MAX_WAITING_EFFECTS; i++) {
            shard.handle(new TransactionEvent.MessageReceived(query), time);
        }
        shard.handle(new TransactionEvent.Describe(1, "id"), time);

        assertThat(shard.drain(time).onCommitted(time))
                .hasSize(ShardContext.MAX_WAITING_EFFECTS + 1)
                .last()
                .isInstanceOf(TransactionEffect.Response.class);
    }

    @Test
    void ownerAddsFewIdsWhileTheDiskReserveIsLow() {
        var share = new DiskReserveShare();
        share.update(4 << 20, 12 << 20, 0);
        shard.setDiskShare(share);
        for (int i = 0; i < 200; i++) {
            init("id-" + i);
        }

        assertThat(shard.statistics().idCount()).isBetween(20, 50);
        assertThat(init("id-0")).isInstanceOf(TransactionResult.Initialized.class);
        share.update(1 << 30, 1 << 30, 0);
        assertThat(init("new")).isInstanceOf(TransactionResult.Initialized.class);
    }

    /// KAFKA-13099. <https://github.com/apache/kafka/pull/11098>
    @Test
    void idsThatExpireTogetherAreDeletedInSeveralAppends() {
        int step = IncrementalScan.MAX_IDS_PER_APPEND;
        for (int i = 0; i < 3 * step; i++) {
            init("id-" + i);
        }

        time = new CoordinatorTimestamp(WEEK_MS, WEEK_MS);
        shard.tick(time);
        shard.tick(time);
        assertThat(shard.drain(time).records()).hasSize(step);

        advanceTo(WEEK_MS + 100);
        assertThat(shard.snapshots()).isEmpty();
        assertThat(shard.usedBytes()).isZero();
        assertThat(shard.deadlineMs()).isEqualTo(Long.MAX_VALUE);
    }

    /// Redpanda 9145. <https://github.com/redpanda-data/redpanda/issues/9145>
    @Test
    void idFromAClockThatWasAheadExpiresAfterItIsInitializedAgain() {
        time = new CoordinatorTimestamp(0, 100 * WEEK_MS);
        init("id");
        advanceTo(WEEK_MS);
        init("id");

        advanceTo(2 * WEEK_MS);
        assertThat(shard.snapshots()).isEmpty();
    }

    private void advanceTo(long nowMs) {
        time = new CoordinatorTimestamp(nowMs, nowMs, true);
        shard.tick(time);
        while (shard.deadlineMs() <= nowMs) {
            var _ = shard.drain(time);
            shard.tick(time);
        }
    }

    private TransactionResult init(String id) {
        shard.handle(
                new TransactionEvent.Init(
                        1, id, 60_000, Optional.empty(), Optional.empty(), "anna at 10.0.0.1"),
                time);
        return ((TransactionEffect.Response) shard.drain(time).onCommitted(time).getLast())
                .result();
    }
}
