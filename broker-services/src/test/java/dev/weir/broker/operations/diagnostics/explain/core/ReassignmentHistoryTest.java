// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests how partition reassignments and node decommissions are described in the human-readable
/// history of metadata changes. The tests use one topic with two partitions.
class ReassignmentHistoryTest {

    private static final UUID TOPIC = PartitionScenario.TOPIC;
    private static final Optional<MetadataChangeAuthor> ADMIN =
            Optional.of(new MetadataChangeAuthor("admin", "10.0.9.14", "grpc"));
    private static final Optional<MetadataChangeAuthor> AUTOMATIC = Optional.empty();

    private final List<String> history = new ArrayList<>();
    private ClusterImage image = new PartitionScenario().facts().image();

    ReassignmentHistoryTest() {
        image = image.with(List.of(new PartitionCreated(TOPIC, 1, state(0))));
    }

    private PartitionState state(int partition) {
        return image.topics().partition(new TopicIdPartition(TOPIC, partition)).orElseThrow();
    }

    private void apply(Optional<MetadataChangeAuthor> author, MetadataRecord... records) {
        var after = image.with(List.of(records));
        var batch = new MetadataBatch(1, 1, List.of(records), author);
        ChangeDescription.of(new MetadataHistoryEntry(8, 1_000, batch, image, after))
                .ifPresent(description -> history.add(description.text()));
        image = after;
    }

    private ReplicasChanged change(
            int partition, List<Integer> replicas, List<Integer> isr, List<Integer> target) {
        var state = state(partition);
        return new ReplicasChanged(
                TOPIC,
                partition,
                state.toBuilder()
                        .replicas(
                                replicas, replicas.stream().map(node -> new UUID(2, node)).toList())
                        .isr(isr)
                        .leader(OptionalInt.of(isr.getFirst()))
                        .targetReplicas(target)
                        .leaderEpoch(state.leaderEpoch() + 1)
                        .partitionEpoch(state.partitionEpoch() + 1)
                        .build());
    }

    private static BrokerMembershipChanged membership(BrokerMembership membership) {
        return new BrokerMembershipChanged(4, new UUID(2, 4), membership);
    }

    @Test
    void showsRequestLeaderChangesAndEndButNoIntermediateSteps() {
        var original = List.of(1, 2, 3);
        var all = List.of(1, 2, 3, 4);
        var targets = List.of(List.of(4, 2, 3), List.of(1, 2, 4));
        apply(
                ADMIN,
                change(0, original, original, targets.get(0)),
                change(1, original, original, targets.get(1)));
        for (int partition = 0; partition < 2; partition++) {
            var target = targets.get(partition);
            apply(AUTOMATIC, change(partition, all, original, target));
            apply(
                    AUTOMATIC,
                    PartitionChanged.to(
                            TOPIC, partition, change(partition, all, all, target).state()));
            apply(AUTOMATIC, change(partition, target, target, List.of()));
        }

        assertThat(history)
                .containsExactly(
                        "admin started reassigning 2 partitions of t",
                        "Node 4 now leads t-0",
                        "The reassignment of topic t finished");
    }

    @Test
    void showsCancelOnceEvenIfItCompletesLater() {
        var original = List.of(1, 2, 3);
        var all = List.of(1, 2, 3, 4);
        apply(ADMIN, change(0, all, original, List.of(1, 2, 4)));
        apply(ADMIN, change(0, all, original, original));
        apply(AUTOMATIC, change(0, original, original, List.of()));

        assertThat(history)
                .containsExactly(
                        "admin started reassigning t-0 from [1,2,3] to [1,2,4]",
                        "admin cancelled the reassignment of t-0");
    }

    @Test
    void describesDecommissionAndRemovalThatBeginsWithConfigRecords() {
        var scope = new ConfigScope.Broker(4);
        image = image.with(List.of(new ConfigSet(scope, "leader.drain", "true")));
        apply(ADMIN, membership(BrokerMembership.DECOMMISSIONING));
        apply(ADMIN, membership(BrokerMembership.ACTIVE));
        apply(ADMIN, membership(BrokerMembership.DECOMMISSIONED));
        apply(AUTOMATIC, new ConfigRemoved(scope, "leader.drain"), new BrokerRemoved(4, 4));

        assertThat(history)
                .containsExactly(
                        "admin started to decommission node 4",
                        "admin cancelled the decommission of node 4",
                        "Node 4 was decommissioned and can be switched off",
                        "The cluster removed the decommissioned node 4");
    }
}
