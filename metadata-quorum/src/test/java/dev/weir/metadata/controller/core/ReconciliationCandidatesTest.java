// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;

/// Tests that [ReconciliationCandidates] finds the partitions that need a new leader or ISR, by
/// comparing its result with the result of running the leader election on every partition.
class ReconciliationCandidatesTest {

    @Test
    void neverOmitsAPartitionThatTheElectorWouldChange() {
        var random = new Random(1);
        var brokers = ControllerFixtures.live(3);
        for (int round = 0; round < 3_000; round++) {
            var state = randomState(random);
            var context =
                    ControllerFixtures.allLive(ControllerFixtures.withPartition(brokers, state));
            for (int node = 1; node <= 3; node++) {
                context = withRandomCondition(context, node, random);
            }

            var expected =
                    PartitionLeaderElector.reconcile(P0, state, context)
                            .map(next -> PartitionChanged.to(P0.topicId(), 0, next));

            assertThat(ControllerMaintenance.reconcilePartitions(context, 1))
                    .as("round %d", round)
                    .isEqualTo(expected.stream().toList());
        }
    }

    @Test
    void healthyPartitionsAreNoCandidatesWhileABrokerOutsideTheIsrIsDown() {
        var image =
                ControllerFixtures.withPartition(
                                ControllerFixtures.live(3),
                                ControllerFixtures.partition(3, List.of(1, 2), List.of()))
                        .with(List.of(new BrokerFenced(3, 3)));

        assertThat(new ReconciliationCandidates(ControllerFixtures.allLive(image)).maxCount())
                .isZero();
    }

    private static PartitionState randomState(Random random) {
        var isr = new ArrayList<Integer>();
        var elr = new ArrayList<Integer>();
        var recovering = new ArrayList<Integer>();
        var lists = List.of(isr, isr, isr, isr, elr, recovering, new ArrayList<Integer>());
        for (int node = 1; node <= 3; node++) {
            lists.get(random.nextInt(lists.size())).add(node);
        }
        var leader =
                isr.isEmpty() || random.nextInt(8) == 0
                        ? OptionalInt.empty()
                        : OptionalInt.of(isr.get(random.nextInt(isr.size())));
        return ControllerFixtures.partition(3, isr, elr, recovering, leader);
    }

    private static DecisionContext withRandomCondition(
            DecisionContext context, int node, Random random) {
        var records = new ArrayList<MetadataRecord>();
        var directory = ControllerFixtures.directory(node);
        switch (random.nextInt(20)) {
            case 0 -> records.add(new BrokerFenced(node, node));
            case 1 -> records.add(new BrokerShutdownStarted(node, node));
            case 2 -> records.add(new DirectoryFailed(node, directory));
            case 3 ->
                    records.add(
                            new BrokerMembershipChanged(
                                    node, directory, BrokerMembership.DECOMMISSIONING));
            case 4 ->
                    records.add(
                            new ConfigSet(new ConfigScope.Broker(node), "leader.drain", "true"));
            case 5 -> context.unfitBrokers().add(node);
            case 6 -> context.connectedBrokers().remove(node);
            case 7, 8, 9 -> {
                var fault = ReplicaFault.values()[random.nextInt(ReplicaFault.values().length)];
                context.faults()
                        .put(
                                new ControllerCommand.ReportFaultyReplicas(
                                        node,
                                        ControllerFixtures.incarnation(node),
                                        1,
                                        new TreeMap<>(Map.of(P0, fault))));
            }
            default -> {
                // The broker is healthy.
            }
        }
        return context.with(context.image().with(records));
    }
}
