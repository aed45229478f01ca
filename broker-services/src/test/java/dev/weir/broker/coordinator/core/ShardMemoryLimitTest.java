// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that a node has memory for all partitions of which it has a replica.
class ShardMemoryLimitTest {
    @ParameterizedTest
    @CsvSource({
        "1, 1, 900",
        "3, 1, 900",
        "3, 3, 900",
        "4, 3, 1200",
        "6, 3, 1800",
        "6, 6, 900",
        "100, 3, 7200"
    })
    void limitFollowsTheNodeWithTheMostReplicas(
            int nodes, int replicationFactor, long expectedBytes) {
        assertThat(
                        ShardMemoryLimit.of(
                                900, "t", CoordinatorImages.spread("t", nodes, replicationFactor)))
                .isEqualTo(expectedBytes);
    }
}
