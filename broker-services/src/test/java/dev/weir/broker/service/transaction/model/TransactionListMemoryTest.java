// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/// Tests the reservation of memory for lists of transactional ids.
class TransactionListMemoryTest {

    @Test
    void partThatDoesNotFitFailsTheList() {
        var usedBytes = new AtomicLong();
        var memory = new TransactionListMemory(bytes -> usedBytes.addAndGet(bytes) <= 3_000);
        var entry =
                new TransactionDetails(
                        "x".repeat(1_000),
                        TransactionDetails.State.IDLE,
                        new ProducerIdentity(1, (short) 0),
                        1,
                        1_000,
                        "client",
                        OptionalLong.empty(),
                        List.of());
        var part = List.of(entry, entry);

        assertThat(memory.reserve(part)).isEqualTo(part);
        assertThatThrownBy(() -> memory.reserve(part)).isInstanceOf(ApiException.class);
    }
}
