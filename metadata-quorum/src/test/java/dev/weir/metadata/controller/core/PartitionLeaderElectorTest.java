// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.context;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;

/// Tests how [PartitionLeaderElector] changes the leader, ISR and ELR when brokers are fenced, shut
/// down, become unfit or lose a directory.
class PartitionLeaderElectorTest {

    private static final PartitionState ALL_IN_SYNC = partition(3, List.of(1, 2, 3), List.of());

    @Test
    void leavesHealthyPartitionUnchanged() {
        assertThat(reconciled(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 1, 2, 3))
                .isEmpty();
    }

    @Test
    void replacesFencedLeaderWithLiveIsrMember() {
        // Given
        var image = fence(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 1);

        // When
        var next = reconciled(image, 2, 3).orElseThrow();

        // Then
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2, 3);
        assertThat(next.elr()).as("the minimum of 2 is still met").isEmpty();
        assertThat(next.leaderEpoch()).isEqualTo(6);
        assertThat(next.partitionEpoch()).isEqualTo(9);
    }

    @Test
    void membersLeavingBelowMinIsrEnterElr() {
        // Given
        var image = fence(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 1, 2);

        // When
        var next = reconciled(image, 3).orElseThrow();

        // Then
        assertThat(next.isr()).containsExactly(3);
        assertThat(next.elr()).containsExactly(1, 2);
        assertThat(next.leader()).hasValue(3);
    }

    @Test
    void stoppingMemberLeavesIsrOnlyIfMinIsrIsMet() {
        // Given
        var three = stopping(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 2);
        var two = partition(3, List.of(1, 2), List.of());

        // When
        var next = reconciled(three, 1, 2, 3).orElseThrow();

        // Then
        assertThat(next.isr()).containsExactly(1, 3);
        assertThat(next.leader()).hasValue(1);
        assertThat(reconciled(stopping(withPartition(ControllerFixtures.live(3), two), 2), 1, 2, 3))
                .isEmpty();
    }

    @Test
    void stoppingLeaderHandsOverAndLeavesIsrInOneChange() {
        // Given
        var image = stopping(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 1);

        // When
        var next = reconciled(image, 1, 2, 3).orElseThrow();

        // Then
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2, 3);
        assertThat(next.leaderEpoch()).isEqualTo(6);
    }

    @Test
    void stoppingMemberStaysWhenNoOtherCanLead() {
        // Given: the other brokers are disconnected but not fenced.
        var image = stopping(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 1);

        assertThat(reconciled(image, 1)).isEmpty();
    }

    private static ClusterImage stopping(ClusterImage image, int nodeId) {
        var number = image.brokers().broker(nodeId).orElseThrow().registration();
        return image.with(List.of(new BrokerShutdownStarted(nodeId, number.registrationNumber())));
    }

    @Test
    void fencedMemberStaysInIsrWhileNoOtherIsLive() {
        // Given: broker 2 is disconnected but not fenced.
        var isr = partition(3, List.of(1, 2), List.of());
        var image = fence(withPartition(ControllerFixtures.live(3), isr), 1);

        // When
        var next = reconciled(image, 3).orElseThrow();

        // Then
        assertThat(next.isr()).containsExactly(1, 2);
        assertThat(next.leader()).isEmpty();
        assertThat(next.leaderEpoch()).isEqualTo(6);
    }

    @Test
    void disconnectedButUnfencedLeaderKeepsLeading() {
        var image = withPartition(ControllerFixtures.live(3), partition(3, List.of(1), List.of(2)));

        assertThat(reconciled(image, 2, 3)).isEmpty();
    }

    @Test
    void electsElrMemberAndMovesOldIsrToElr() {
        // Given
        var image =
                fence(
                        withPartition(
                                ControllerFixtures.live(3), partition(3, List.of(1), List.of(2))),
                        1);

        // When
        var next = reconciled(image, 2, 3).orElseThrow();

        // Then
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.elr()).containsExactly(1);
    }

    @Test
    void electsFirstMemberToReturn() {
        // Given
        var leaderless = partition(3, List.of(1, 2), List.of(3), List.of(), OptionalInt.empty());
        var image = withPartition(ControllerFixtures.live(3), leaderless);

        // When, Then
        assertThat(reconciled(fence(image, 1, 2, 3))).isEmpty();
        var byIsr = reconciled(fence(image, 1, 3), 2).orElseThrow();
        assertThat(byIsr.leader()).hasValue(2);
        assertThat(byIsr.isr()).containsExactly(2);
        assertThat(byIsr.elr()).containsExactly(1, 3);
        var byElr = reconciled(fence(image, 1, 2), 3).orElseThrow();
        assertThat(byElr.leader()).hasValue(3);
        assertThat(byElr.elr()).containsExactly(1, 2);
    }

    @Test
    void clearsElrWhenMinIsrIsMet() {
        // Given: `min.insync.replicas` is 1.
        var image =
                fence(withPartition(ControllerFixtures.live(3), ALL_IN_SYNC), 1)
                        .with(
                                List.of(
                                        new ConfigSet(
                                                new ConfigScope.Topic(ControllerFixtures.TOPIC),
                                                ConfigKeys.MIN_INSYNC_REPLICAS.name(),
                                                "1")));

        // When, Then
        assertThat(reconciled(image, 2, 3).orElseThrow().elr()).isEmpty();
    }

    /// The new leader commits on its own, so no other replica is known to have all committed
    /// records.
    @Test
    void elrElectionWithMinIsrOneClearsElr() {
        // Given: `min.insync.replicas` is 1.
        var state = partition(3, List.of(1), List.of(2, 3));
        var image =
                fence(withPartition(ControllerFixtures.live(3), state), 1, 3)
                        .with(
                                List.of(
                                        new ConfigSet(
                                                new ConfigScope.Topic(ControllerFixtures.TOPIC),
                                                ConfigKeys.MIN_INSYNC_REPLICAS.name(),
                                                "1")));

        // When
        var next = reconciled(image, 2).orElseThrow();

        // Then
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.elr()).isEmpty();
    }

    @Test
    void electsSoleRecoveringMemberOnReturn() {
        // Given
        var lost = partition(1, List.of(), List.of(), List.of(1), OptionalInt.empty());
        var image = withPartition(ControllerFixtures.live(1), lost);

        // When
        var next = reconciled(image, 1).orElseThrow();

        // Then
        assertThat(next.leader()).hasValue(1);
        assertThat(next.isr()).containsExactly(1);
        assertThat(next.recovering()).isEmpty();
    }

    @Test
    void electsLongestLogOnceAllRecoveringMembersReport() {
        // Given
        var lost = partition(3, List.of(), List.of(), List.of(1, 2, 3), OptionalInt.empty());
        var image = withPartition(ControllerFixtures.live(3), lost);
        var all = context(image, 1, 2, 3);
        all.logEnds().put(P0, 1, incarnation(1), new LogEnd(4, 100));
        all.logEnds().put(P0, 2, incarnation(2), new LogEnd(5, 50));

        // When, Then
        assertThat(PartitionLeaderElector.reconcile(P0, lost, all))
                .as("3 has not reported")
                .isEmpty();
        all.logEnds().put(P0, 3, incarnation(9), new LogEnd(5, 90));
        assertThat(PartitionLeaderElector.reconcile(P0, lost, all))
                .as("the report is from another incarnation")
                .isEmpty();
        all.logEnds().put(P0, 3, incarnation(3), new LogEnd(5, 60));
        assertThat(PartitionLeaderElector.reconcile(P0, lost, all).orElseThrow().leader())
                .hasValue(3);
        var oneDown =
                new DecisionContext(
                        image,
                        new TreeSet<>(List.of(2, 3)),
                        new TreeSet<>(),
                        all.logEnds(),
                        all.faults(),
                        all.minProducerId(),
                        all.settings(),
                        all.configValidator());
        assertThat(PartitionLeaderElector.reconcile(P0, lost, oneDown))
                .as("1 is not live")
                .isEmpty();
    }

    @Test
    void unfitOrStoppingLeaderHandsOverOnlyToFitMember() {
        // Given
        var image = withPartition(ControllerFixtures.live(3), ALL_IN_SYNC);
        var stopping = image.with(List.of(new BrokerShutdownStarted(1, 1)));

        // When, Then
        assertThat(reconciled(stopping, 1, 2, 3).orElseThrow().leader()).hasValue(2);
        assertThat(overloaded(image, 1, 2).orElseThrow().leader()).hasValue(3);
        assertThat(overloaded(image, 1, 2, 3)).isEmpty();
        assertThat(overloaded(image, 2, 3)).isEmpty();
    }

    @Test
    void memberWithFailedDirectoryLeavesIsrWithoutEnteringElr() {
        // Given: an ISR of {1, 2}, so that removing a member puts it below the minimum.
        var image =
                withPartition(ControllerFixtures.live(3), partition(3, List.of(1, 2), List.of()))
                        .with(List.of(new DirectoryFailed(1, ControllerFixtures.directory(1))));

        // When
        var next = reconciled(image, 1, 2, 3).orElseThrow();

        // Then
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.elr()).isEmpty();
    }

    @Test
    void elrElectionDropsMemberWithFailedDirectory() {
        // Given: the directory of the only ISR member has failed, and ELR member 3 is only fenced.
        var image =
                fence(
                                withPartition(
                                        ControllerFixtures.live(3),
                                        partition(3, List.of(1), List.of(2, 3))),
                                3)
                        .with(List.of(new DirectoryFailed(1, ControllerFixtures.directory(1))));

        // When
        var next = reconciled(image, 1, 2).orElseThrow();

        // Then
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.elr()).containsExactly(3);
    }

    @Test
    void clearsLeftoverElrWhenIsrIsLargeEnough() {
        // Given
        var healthy =
                withPartition(ControllerFixtures.live(3), partition(3, List.of(1, 2), List.of(3)));
        var small = withPartition(ControllerFixtures.live(3), partition(3, List.of(1), List.of(3)));

        // When
        var next = reconciled(healthy, 1, 2, 3).orElseThrow();

        // Then
        assertThat(next.elr()).isEmpty();
        assertThat(next.isr()).containsExactly(1, 2);
        assertThat(next.leader()).hasValue(1);
        assertThat(next.leaderEpoch()).isEqualTo(5);
        assertThat(reconciled(small, 1, 2, 3)).isEmpty();
    }

    @Test
    void soleMemberStaysInIsrWhenDirectoryFails() {
        // Given
        var image =
                withPartition(ControllerFixtures.live(1), partition(1, List.of(1), List.of()))
                        .with(List.of(new DirectoryFailed(1, ControllerFixtures.directory(1))));

        // When
        var next = reconciled(image, 1).orElseThrow();

        // Then
        assertThat(next.leader()).isEmpty();
        assertThat(next.isr()).containsExactly(1);
    }

    private static Optional<PartitionState> reconciled(ClusterImage image, Integer... connected) {
        return PartitionLeaderElector.reconcile(
                P0, ControllerFixtures.p0(image), context(image, connected));
    }

    private static Optional<PartitionState> overloaded(ClusterImage image, Integer... unfit) {
        var base = context(image, 1, 2, 3);
        var context =
                new DecisionContext(
                        image,
                        base.connectedBrokers(),
                        new TreeSet<>(List.of(unfit)),
                        base.logEnds(),
                        base.faults(),
                        base.minProducerId(),
                        base.settings(),
                        base.configValidator());
        return PartitionLeaderElector.reconcile(P0, ControllerFixtures.p0(image), context);
    }

    private static ClusterImage fence(ClusterImage image, int... nodes) {
        var fenced = image;
        for (var node : nodes) {
            fenced = fenced.with(List.of(new BrokerFenced(node, node)));
        }
        return fenced;
    }
}
