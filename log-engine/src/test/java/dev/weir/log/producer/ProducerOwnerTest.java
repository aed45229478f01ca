// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how a producer id identifies the user or client to which it was issued. The id contains a
/// hash of that user or client, called the owner tag.
class ProducerOwnerTest {

    private static final long FIRST_TRANSACTIONAL =
            RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    private static final ProducerOwner ALICE = new ProducerOwner(ResourceOwner.user("alice"));
    private static final ProducerOwner BOB = new ProducerOwner(ResourceOwner.user("bob"));
    private static final ProducerOwner SYSTEM = new ProducerOwner(ResourceOwner.SYSTEM);
    private static final ProducerOwner CLIENT =
            new ProducerOwner(ResourceOwner.address("10.0.0.1", "app"));

    @Test
    void storedTagsDoNotChange() {
        assertThat(ALICE.tag()).isEqualTo(38_883);
        assertThat(CLIENT.tag()).isEqualTo(73_314);
    }

    @Test
    void idsKeepTheirRangeAndContainTheirOwner() {
        long lastShard = FIRST_TRANSACTIONAL + (23L << 46);
        for (var owner : List.of(ALICE, SYSTEM, CLIENT)) {
            // The last number is from after a recovery of the quorum.
            for (long number : List.of(0L, (1L << 34) - 1, 1_000_000_000_000L)) {
                long id = owner.idempotentId(number);
                assertThat(id).isPositive().isLessThan(FIRST_TRANSACTIONAL);
                assertThat(owner.owns(id)).isTrue();
                assertThat(BOB.owns(id)).isFalse();
            }
            long id = owner.transactionalId(lastShard + (1L << 28) - 1);
            assertThat(id >> 46).isEqualTo(lastShard >> 46);
            assertThat(owner.owns(id)).isTrue();
            assertThat(owner.transactionalId(lastShard + (1L << 28)))
                    .isEqualTo(lastShard + (1L << 28));
        }
    }

    @Test
    void onlyTheOwnerAndSuperUsersMayWriteWithAUsersId() {
        long id = ALICE.idempotentId(7);

        assertThat(ALICE.mayWriteWith(id)).isTrue();
        assertThat(SYSTEM.mayWriteWith(id)).isTrue();
        assertThat(BOB.mayWriteWith(id)).isFalse();
        assertThat(CLIENT.mayWriteWith(id)).isFalse();
        assertThat(BOB.mayWriteWith(CLIENT.idempotentId(7))).isFalse();
        assertThat(BOB.mayWriteWith(ALICE.transactionalId(FIRST_TRANSACTIONAL + (30L << 46))))
                .as("an id above those of all coordinators")
                .isFalse();
    }

    @Test
    void retaggedIdBelongsToTheNewOwnerAndIdentifiesTheSameProducer() {
        long id = ALICE.idempotentId(7);

        assertThat(BOB.retag(id)).isEqualTo(BOB.idempotentId(7));
        assertThat(ProducerOwner.keyOf(BOB.retag(id))).isEqualTo(ProducerOwner.keyOf(id));
        assertThat(ProducerOwner.keyOf(id)).isNotEqualTo(ProducerOwner.keyOf(7));
        assertThat(BOB.retag(ALICE.transactionalId(FIRST_TRANSACTIONAL))).isEqualTo(-1);
    }

    @Test
    void earlierIdsAndClientsWhoseAddressChangesKeepWorking() {
        assertThat(List.of(-1L, 0L, 2_000L, 3_000_000_000_000L)).allMatch(BOB::mayWriteWith);
        var moved = new ProducerOwner(ResourceOwner.address("10.0.0.2", "app"));
        assertThat(moved.mayWriteWith(CLIENT.idempotentId(7))).isTrue();
    }
}
