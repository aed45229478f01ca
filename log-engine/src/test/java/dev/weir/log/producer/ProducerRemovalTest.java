// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static dev.weir.log.producer.ProducerStates.RETRY_WINDOW_MS;
import static dev.weir.record.RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests which producers a partition refuses in two situations: when the memory for producer state
/// is nearly used up, and after the state of some producers has been discarded.
class ProducerRemovalTest {

    private static final long NOW_MS = 1_800_000_000_000L;
    private static final ProducerOwner ALICE = user("alice");
    private static final ProducerOwner TENANT = user("tenant");

    private final DroppedProducers dropped = new DroppedProducers();

    @Test
    void rangesOfDifferentCountersDoNotCoverNewIds() {
        long firstShard = FIRST_TRANSACTIONAL_PRODUCER_ID;
        drop(ALICE.idempotentId(1));
        drop(ALICE.transactionalId(firstShard + 1));
        drop(ALICE.transactionalId(firstShard + (1L << 46) + 9));

        assertThat(isRefused(ALICE.idempotentId(1))).isTrue();
        assertThat(isRefused(ALICE.transactionalId(firstShard + 1))).isTrue();
        assertThat(isRefused(ALICE.idempotentId(2))).isFalse();
        assertThat(isRefused(ALICE.transactionalId(firstShard + 2))).isFalse();
    }

    @Test
    void inventedIdsDoNotExtendTheSharedRange() {
        for (int i = 0; i < 100; i++) {
            drop(user("user" + i).idempotentId(i));
        }
        drop(TENANT.idempotentId(1L << 33));
        drop(Long.MAX_VALUE);

        for (int i = 0; i < 100; i++) {
            assertThat(isRefused(user("user" + i).idempotentId(i))).isTrue();
        }
        assertThat(isRefused(ALICE.idempotentId(100))).isFalse();
    }

    @Test
    void windowStartsAgainWhenTheClockIsSetBack() {
        long earlierMs = NOW_MS - 10 * RETRY_WINDOW_MS;
        drop(7);

        dropped.expire(earlierMs);

        assertThat(dropped.mayContain(7, (short) 0, earlierMs + RETRY_WINDOW_MS - 1)).isTrue();
        assertThat(dropped.mayContain(7, (short) 0, earlierMs + RETRY_WINDOW_MS)).isFalse();
    }

    @Test
    void fullPartitionRefusesItsLargestOwnerInsteadOfDropping() {
        var table = new ProducerTable(new ProducerPages(), 10_000);
        table.put(entry(ALICE.idempotentId(0)));
        for (int i = 1; i < 1_000 && table.admitProducer(TENANT.tag(), NOW_MS); i++) {
            table.put(entry(TENANT.idempotentId(i)));
            table.trim(Integer.MAX_VALUE, NOW_MS);
        }

        assertThat(table.hasDropped()).isFalse();
        assertThat(table.admitProducer(TENANT.tag(), NOW_MS)).isFalse();
        assertThat(table.admitProducer(ALICE.tag(), NOW_MS)).isTrue();
        assertThat(table.admitProducer(TENANT.tag(), NOW_MS + 2 * RETRY_WINDOW_MS)).isTrue();
    }

    @Test
    void fullPartitionOfAFollowerDropsOnlyTheOldestProducersOfItsLargestOwner() {
        var table = new ProducerTable(new ProducerPages(), 10_000);
        table.put(entry(ALICE.idempotentId(0)));
        for (int i = 1; i <= 1_000; i++) {
            table.put(entry(TENANT.idempotentId(i), i));
            table.trim(Integer.MAX_VALUE, NOW_MS);
        }

        assertThat(table.evictableBytes(_ -> true)).isBetween(8_000L, 10_000L);
        assertThat(table.get(ALICE.idempotentId(0))).isNotNull();
        int lastDropped = 1_000 - (table.size() - 1);
        assertThat(table.get(TENANT.idempotentId(lastDropped))).isNull();
        assertThat(table.mayHaveDropped(TENANT.idempotentId(1), (short) 0, NOW_MS)).isTrue();
        for (int i = lastDropped + 1; i <= 1_000; i++) {
            assertThat(table.get(TENANT.idempotentId(i))).isNotNull();
        }
    }

    private void drop(long producerId) {
        dropped.add(entry(producerId), NOW_MS);
    }

    private boolean isRefused(long producerId) {
        return dropped.mayContain(producerId, (short) 0, NOW_MS);
    }

    private static ProducerEntry entry(long producerId) {
        return entry(producerId, 0);
    }

    private static ProducerEntry entry(long producerId, long offset) {
        var batch = new ProducerBatchMetadata(0, 0, offset, offset, NOW_MS);
        return ProducerEntry.of(producerId, (short) 0, List.of(batch), NOW_MS, -1);
    }

    private static ProducerOwner user(String name) {
        return new ProducerOwner(ResourceOwner.user(name));
    }
}
