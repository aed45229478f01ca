// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogConfig;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// Tests a replica that was offline while its partition was rebuilt from damaged data on node 1 (a
/// salvage). When the replica (node 3) returns, it must copy the rebuilt log. It must also keep its
/// own intact log on disk, so that an operator can recover the records.
class SalvagedLeaderTest {

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);

    /// A gap in the middle leaves the end offset unchanged, and one at the end raises it.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void absentReplicaQuarantinesItsLogAndCopiesTheSalvagedOne(boolean isNewestLost) {
        cluster.logConfig = new LogConfig(1_000, 1_000_000_000L, 4_096);
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        for (int i = 0; i < 50; i++) {
            cluster.leader().produce("r" + i, TestBatches.of("value-" + i), Acks.ALL);
            cluster.settle();
        }
        var written = cluster.node(3).records();
        cluster.start(1, salvageWithoutSegment(cluster.node(1), isNewestLost));
        cluster.start(2, new SimulatedDisk());
        cluster.start(3, cluster.node(3).disk.crashed(CrashPolicy.all()));

        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.elect(1, 1);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.node(3).records())
                .hasSizeBetween(1, written.size() - 1)
                .isEqualTo(cluster.leader().records());
        assertThat(cluster.node(3).quarantined()).isEqualTo(written);

        cluster.elect(2, 1, 2, 3);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.node(2).quarantined()).isEmpty();
        assertThat(cluster.node(3).quarantined()).isEqualTo(written);
    }

    /// Returns the node's disk after the salvage and a power loss.
    private SimulatedDisk salvageWithoutSegment(InMemoryReplicaNode node, boolean isNewest) {
        var segments = node.log.segments();
        long highWatermark = node.log.logEndOffset();
        node.log.close();
        node.disk.delete((isNewest ? segments.getLast() : segments.get(1)).file());
        var id = PartitionFixture.ID;
        var logs = node.directory.scanIntact(id, highWatermark, () -> {});
        var source = new SalvagePlan.Source(node.id, true, true, logs.getFirst().summary());
        var plan = SalvagePlan.of(List.of(source)).orElseThrow();
        var staged =
                node.directory.stage(
                        id,
                        plan,
                        logs,
                        _ -> {
                            throw new AssertionError("no other replica takes part");
                        },
                        cluster.logConfig);
        node.directory.install(id, staged, 0);
        return node.disk.crashed(CrashPolicy.none());
    }
}
