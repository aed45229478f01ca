// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.TopicMemory;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests how much of the registry's state fits beside a node's replicas.
class RegistryCapacityTest {

    /// A node for 5,400 replicas can reserve the memory of 6,300, of which the cache takes 200.
    @ParameterizedTest
    @CsvSource({"0, 6100", "4500, 1600", "5400, 700", "9000, 700"})
    void stateGetsWhatTheReplicasAndTheCacheLeave(int replicas, long freeReplicas) {
        assertThat(RegistryCapacity.ofNode(5_400, replicas))
                .isEqualTo(freeReplicas * TopicMemory.REPLICA_BYTES);
    }
}
