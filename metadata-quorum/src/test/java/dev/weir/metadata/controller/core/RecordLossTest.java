// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Tests the controller's response when a share group reports that a partition has lost records.
class RecordLossTest {

    @Test
    void recordsTheLossOnceAndKeepsTheLeaderAndTheIsr() {
        var before = partition(3, List.of(1, 2, 3), List.of());

        var after = afterReport(before);

        assertThat(after.hasUnacknowledgedLoss()).isTrue();
        assertThat(after.uncleanEpoch()).isEqualTo(before.leaderEpoch() + 1);
        assertThat(after.leader()).isEqualTo(before.leader());
        assertThat(after.isr()).isEqualTo(before.isr());
        assertThat(afterReport(after)).isEqualTo(after);
    }

    @Test
    void changesNothingWhileAnotherReplicaMayHaveTheRecords() {
        assertThat(
                        List.of(
                                partition(3, List.of(1, 2), List.of()),
                                partition(3, List.of(1), List.of(2, 3)),
                                partition(3, List.of(), List.of(1))))
                .allSatisfy(state -> assertThat(afterReport(state)).isEqualTo(state));
    }

    private static PartitionState afterReport(PartitionState state) {
        var image = withPartition(ControllerFixtures.live(3), state);
        var command = new ElectLeaders(new TreeSet<>(Set.of(P0)), ElectionKind.RECORD_LOSS);
        return p0(
                image.with(accepted(RequestedElection.decide(command, allLive(image))).records()));
    }
}
