// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests the advice that the CLI prints for a partition without a leader.
class OfflinePartitionAdviceTest {

    private static final List<Integer> NONE = List.of();

    @Test
    void noAdviceForPartitionWithLeader() {
        assertThat(OfflinePartitionAdvice.of(partition(OptionalInt.of(1), List.of(1), NONE, NONE)))
                .isEmpty();
    }

    @Test
    void advisesStartingOneIsrOrElrMember() {
        assertThat(OfflinePartitionAdvice.of(offline(List.of(3), List.of(2), List.of(1))))
                .contains(
                        "partition 5 is offline: start node 2 or 3 with its disks; one is enough");
    }

    @Test
    void advisesStartingAllRecoveringReplicas() {
        assertThat(OfflinePartitionAdvice.of(offline(NONE, NONE, List.of(3, 1))))
                .contains(
                        "partition 5 is offline: start node 1 and 3; all of them are needed,"
                                + " because the replica with the longest log becomes the leader");
    }

    @Test
    void advisesUncleanElectionWithoutCandidates() {
        assertThat(OfflinePartitionAdvice.of(offline(NONE, NONE, NONE)).orElseThrow())
                .contains("elect-leaders --unclean", "weir topic salvage");
    }

    @Test
    void refersToExplainPartitionOnlyIfAPartitionIsOffline() {
        var led = partition(OptionalInt.of(1), List.of(1), NONE, NONE);

        assertThat(OfflinePartitionAdvice.ifRunning("t", List.of(led))).isEmpty();
        assertThat(
                        OfflinePartitionAdvice.ifRunning(
                                        "t", List.of(offline(List.of(1), NONE, NONE)))
                                .orElseThrow())
                .contains("already running", "weir explain partition t 5");
    }

    private static PartitionDescription offline(
            List<Integer> isr, List<Integer> elr, List<Integer> recovering) {
        return partition(OptionalInt.empty(), isr, elr, recovering);
    }

    private static PartitionDescription partition(
            OptionalInt leader, List<Integer> isr, List<Integer> elr, List<Integer> recovering) {
        var partition =
                PartitionDescription.newBuilder()
                        .setPartition(5)
                        .addAllReplicas(List.of(1, 2, 3))
                        .addAllIsr(isr)
                        .addAllElr(elr)
                        .addAllRecovering(recovering);
        leader.ifPresent(partition::setLeader);
        return partition.build();
    }
}
