// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.LogConfig;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;

/// Tests the memory limit for the key hashes of batches that wait in a partition's queue.
class QueuedKeyHashesTest {

    private final PartitionFixture fixture = PartitionFixture.leading();
    private int nextKey;

    @BeforeEach
    void trackKeys() {
        var durability = PartitionConfig.DEFAULT.durability();
        fixture.lead(
                2,
                new PartitionConfig(durability, 1, 1_000, 1_000, 1 << 20, false, true),
                new LogConfig(1 << 20, 1_000_000_000L, 4 << 10));
        fixture.firstAppends = fixture.workers::add;
    }

    @Test
    void rejectsOnlyConditionsOfTheOwnerUntilItsBatchesAreWritten() {
        produce("tenant", 10_000, null);
        var refused = produce("tenant", 10_000, since(0));
        var other = produce("alice", 100, since(0));
        fixture.settle();
        var retry = produce("tenant", 10_000, since(0));
        fixture.settle();

        assertThat(refused.get()).isInstanceOf(ProduceOutcome.Overloaded.class);
        assertThat(other.get()).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(retry.get()).isInstanceOf(ProduceOutcome.Accepted.class);
    }

    @Test
    void batchWithoutConditionIsStoredWithUnknownKeys() {
        produce("tenant", 10_000, null);
        var stored = produce("tenant", 10_000, null);
        var conflict = produce("alice", 1, since(19_999));
        fixture.settle();

        assertThat(stored.get()).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(conflict.get()).isInstanceOf(ProduceOutcome.Conflict.class);
    }

    @Test
    void onlyConditionalBatchIsLimitedTo10000Records() {
        var invalid = produce("tenant", 10_001, since(0));
        produce("tenant", 10_001, null);
        var other = produce("alice", 1, since(0));
        fixture.settle();

        assertThat(invalid.get()).isInstanceOf(ProduceOutcome.InvalidCondition.class);
        assertThat(other.get()).isInstanceOf(ProduceOutcome.Accepted.class);
    }

    private static ProduceCondition since(long offset) {
        return new ProduceCondition(ProduceCondition.Kind.KEY_UNCHANGED, offset, null);
    }

    /// Queues a batch whose key is in no other batch.
    private AtomicReference<ProduceOutcome> produce(
            String user, int records, @Nullable ProduceCondition condition) {
        var batch = new RecordBatchBuilder(Compression.GZIP, 1 << 20, new byte[1 << 20]);
        var key = ByteBuffer.allocate(Integer.BYTES).putInt(0, nextKey++);
        for (int i = 0; i < records; i++) {
            assertThat(batch.tryAppend(fixture.wallMs, key.duplicate(), null, List.of())).isTrue();
        }
        var outcome = new AtomicReference<ProduceOutcome>();
        fixture.partition.produce(
                new ProduceParams(
                        batch.build(),
                        Acks.ALL,
                        OptionalInt.empty(),
                        Long.MAX_VALUE,
                        false,
                        "",
                        new ProducerOwner(ResourceOwner.user(user)),
                        false,
                        condition),
                outcome::set);
        return outcome;
    }
}
