// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;

import org.junit.jupiter.api.Test;

/// Tests the limit that the registry reports to the cluster's health.
class SchemaRegistryMonitorTest {

    @Test
    void warnsIfReplicasLeaveTooLittleHeapForTheState() {
        var heap = new ParentMemoryBudget(800);
        new HeapReservation(heap).resize(150);
        assertThat(SchemaRegistryMonitor.limitWithin(heap, 150, 300).isNearlyReached()).isFalse();

        new HeapReservation(heap).resize(600);

        var usage = SchemaRegistryMonitor.limitWithin(heap, 150, 300);
        assertThat(usage.limit()).isEqualTo(100);
        assertThat(usage.isNearlyReached()).isTrue();
    }
}
