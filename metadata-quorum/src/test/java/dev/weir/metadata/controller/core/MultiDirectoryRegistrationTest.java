// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.UUID;

/// Tests the registration of a broker with an offline or stale data directory. Node 1 has partition
/// 0 in its main directory and partition 1 in a second one.
class MultiDirectoryRegistrationTest {

    private static final UUID EXTRA_DIRECTORY = new UUID(77, 1);
    private static final List<UUID> NONE = List.of();

    private int incarnations;

    private ClusterImage register(
            ClusterImage image, boolean isSameBoot, List<UUID> stale, List<UUID> offline) {
        var number = image.brokers().broker(1).orElseThrow().registration().registrationNumber();
        var plain =
                ControllerFixtures.register(
                        1,
                        new UUID(300, ++incarnations),
                        number,
                        true,
                        directory(1),
                        EXTRA_DIRECTORY);
        var command =
                new RegisterBroker(
                        plain.nodeId(),
                        plain.incarnation(),
                        plain.replacesRegistration(),
                        plain.clientEndpoint(),
                        plain.internalEndpoint(),
                        plain.rack(),
                        plain.directories(),
                        plain.weirVersionMin(),
                        plain.weirVersionMax(),
                        isSameBoot,
                        plain.unprovenDirectories(),
                        plain.lastIncarnations(),
                        stale,
                        offline,
                        List.of());
        var registered =
                image.with(
                        accepted(RegisterBrokerDecider.decide(command, allLive(image))).records());
        var context = ControllerFixtures.context(registered, 1, 2, 3);
        return registered.with(
                ControllerMaintenance.nextBatch(
                        context,
                        new TreeSet<>(),
                        new TreeSet<>(),
                        ControllerMaintenance::reconcilePartitions));
    }

    private ClusterImage image(PartitionState state) {
        var image = register(withPartition(ControllerFixtures.live(3), state), true, NONE, NONE);
        var inExtraDirectory = state.withDirectory(1, EXTRA_DIRECTORY);
        return image.with(
                List.of(new PartitionCreated(ControllerFixtures.TOPIC, 1, inExtraDirectory)));
    }

    private static PartitionState partitionOf(ClusterImage image, int partition) {
        return image.topics()
                .topic(ControllerFixtures.TOPIC)
                .orElseThrow()
                .partitions()
                .get(partition);
    }

    @Test
    void offlineDirectoryRemovesOnlyItsReplicasAndGetsNoNewOnes() {
        var image = image(partition(3, List.of(2), List.of(1)));

        var without = register(image, true, NONE, List.of(EXTRA_DIRECTORY));

        assertThat(partitionOf(without, 0).elr()).containsExactly(1);
        assertThat(partitionOf(without, 1).elr()).isEmpty();
        assertThat(partitionOf(without, 1).leader()).hasValue(2);
        assertThat(partitionOf(without, 1).directoryOf(1)).isEqualTo(EXTRA_DIRECTORY);
        var broker = without.brokers().broker(1).orElseThrow();
        assertThat(broker.isFenced()).isFalse();
        assertThat(new ReplicaPlacer(without, List.of()).assignDirectory(broker))
                .isEqualTo(directory(1));
    }

    @Test
    void returningDirectoryLeadsWithoutUncleanElection() {
        var image = image(partition(3, List.of(1), List.of()));
        var without = register(image, true, NONE, List.of(EXTRA_DIRECTORY));
        assertThat(partitionOf(without, 1).leader()).isEmpty();
        assertThat(partitionOf(without, 1).isr()).containsExactly(1);

        var back = register(without, true, List.of(EXTRA_DIRECTORY), NONE);

        assertThat(back.brokers().broker(1).orElseThrow().failedDirectories()).isEmpty();
        assertThat(partitionOf(back, 1).leader()).hasValue(1);
        assertThat(partitionOf(back, 1).uncleanEpoch()).isZero();
    }

    @Test
    void staleDirectoryRemovesOnlyItsReplicas() {
        var image = image(partition(3, List.of(2), List.of(1)));

        var stale = register(image, true, List.of(EXTRA_DIRECTORY), NONE);

        assertThat(partitionOf(stale, 0).elr()).containsExactly(1);
        assertThat(partitionOf(stale, 1).elr()).isEmpty();
    }

    @Test
    void staleReplicaDoesNotLeadWhileAnotherIsRecovering() {
        var dropped = partition(3, List.of(1), List.of(), List.of(2), OptionalInt.of(1));

        var stale = register(image(dropped), true, List.of(EXTRA_DIRECTORY), NONE);

        assertThat(partitionOf(stale, 0).leader()).hasValue(1);
        assertThat(partitionOf(stale, 1).isr()).isEmpty();
        assertThat(partitionOf(stale, 1).recovering()).containsExactly(1, 2, 3);
    }

    @Test
    void rebootDoesNotRestoreOfflineDirectory() {
        var image = image(partition(3, List.of(1, 2, 3), List.of()));
        var without = register(image, true, NONE, List.of(EXTRA_DIRECTORY));

        var again = register(without, false, NONE, List.of(EXTRA_DIRECTORY));

        assertThat(again.brokers().broker(1).orElseThrow().failedDirectories())
                .containsExactly(EXTRA_DIRECTORY);
    }
}
