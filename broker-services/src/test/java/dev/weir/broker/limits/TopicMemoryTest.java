// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests how the heap size limits the number of a node's replicas.
class TopicMemoryTest {

    /// With `-Xmx512m`, the JVM reports a usable heap of at least 455 MiB.
    @ParameterizedTest
    @CsvSource({"64, 1424", "256, 5698", "455, 10000", "65536, 10000"})
    void replicasFitHalfOfTheHeap(long heapMib, int expected) {
        assertThat(TopicMemory.maxReplicas(heapMib << 20)).isEqualTo(expected);
    }
}
