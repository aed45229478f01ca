// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests how the heap size limits the number of a node's replicas.
class TopicMemoryTest {

    @ParameterizedTest
    @CsvSource({"0, 1", "10, 1024", "100, 10240", "1000, 102400"})
    void replicasFitTheirMemory(long memoryMib, int expected) {
        assertThat(TopicMemory.maxReplicas(memoryMib << 20)).isEqualTo(expected);
    }

    @Test
    void partitionsOfOtherNodesAreCharged() {
        assertThat(TopicMemory.chargedReplicas(30_000, 30_000)).isEqualTo(30_000);
        assertThat(TopicMemory.chargedReplicas(1_000, 31_000)).isEqualTo(4_000);
    }
}
