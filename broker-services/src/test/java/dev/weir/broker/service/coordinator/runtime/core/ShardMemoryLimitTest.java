// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests the memory limit for the state in one partition of a coordinator's internal topic, such as
/// `__consumer_offsets`. The limit must be low enough that a node can load the state of all
/// partitions that it replicates, in case it becomes their leader.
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
        var image = CoordinatorImages.spread("t", nodes, replicationFactor);

        assertThat(new ShardMemoryLimit(900).bytes(100, "t", 0, image)).isEqualTo(expectedBytes);
    }

    /// A replica limit of 0 stands for a node that reports none.
    @ParameterizedTest
    @CsvSource({"40, 40, 1800", "40, 10, 450", "10, 40, 1800", "40, 0, 900", "0, 10, 900"})
    void limitFollowsTheSmallestHeap(int leaderLimit, int followerLimit, long expectedBytes) {
        var image =
                CoordinatorImages.spread("t", 6, 3)
                        .with(List.of(registered(1, leaderLimit), registered(2, followerLimit)));

        assertThat(new ShardMemoryLimit(900).bytes(100, "t", 0, image)).isEqualTo(expectedBytes);
    }

    private static BrokerRegistered registered(int node, int replicaLimit) {
        var endpoint = new Endpoint("localhost", 9000 + node);
        return new BrokerRegistered(
                new BrokerRegistration(
                        node,
                        new UUID(1, node),
                        node,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        List.of(new UUID(0, node)),
                        1,
                        9,
                        replicaLimit == 0 ? OptionalInt.empty() : OptionalInt.of(replicaLimit)));
    }
}
