// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.TreeSet;
import java.util.UUID;

/// Tests the registration of a broker with a data directory that previously failed with an I/O
/// error.
class RestoredDirectoryTest {

    private static final UUID NEXT = new UUID(300, 1);

    /// Returns node 1's registration after an operator removed the directory's failure marker.
    private static RegisterBroker cleared(boolean isSameBoot) {
        var plain = unmarked(isSameBoot);
        return new RegisterBroker(
                plain.nodeId(),
                plain.incarnation(),
                plain.replacesRegistration(),
                plain.clientEndpoint(),
                plain.internalEndpoint(),
                plain.rack(),
                plain.directories(),
                plain.weirVersionMin(),
                plain.weirVersionMax(),
                plain.isSameBoot(),
                plain.directories(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
    }

    /// Returns node 1's registration after a failure that left no marker on the disk.
    private static RegisterBroker unmarked(boolean isSameBoot) {
        return ControllerFixtures.register(1, NEXT, 1, isSameBoot, directory(1));
    }

    private static ClusterImage image(PartitionState state) {
        return withPartition(ControllerFixtures.live(3), state);
    }

    private static ClusterImage failed(ClusterImage image, int... nodes) {
        var failed = image;
        for (var node : nodes) {
            failed = failed.with(List.of(new DirectoryFailed(node, directory(node))));
        }
        return failed;
    }

    private static ClusterImage after(RegisterBroker command, ClusterImage image) {
        return image.with(
                accepted(RegisterBrokerDecider.decide(command, allLive(image))).records());
    }

    private static boolean isFailed(ClusterImage image) {
        return image.brokers().broker(1).orElseThrow().failedDirectories().contains(directory(1));
    }

    private static ClusterImage unfenced(ClusterImage image, Integer... connected) {
        var context = ControllerFixtures.context(image, connected);
        return image.with(
                ControllerMaintenance.nextBatch(
                        context,
                        new TreeSet<>(),
                        new TreeSet<>(),
                        ControllerMaintenance::reconcilePartitions));
    }

    @Test
    void restoredReplicaMayRejoinIsr() {
        var image = failed(image(partition(3, List.of(2, 3), List.of())), 1);

        var live = unfenced(after(cleared(true), image), 1, 2, 3);

        assertThat(isFailed(live)).isFalse();
        assertThat(p0(live).isr()).containsExactly(2, 3);
        assertThat(allLive(live).isLive(ControllerFixtures.P0, p0(live), 1)).isTrue();
    }

    @Test
    void soleMemberIsComparedWithTheOtherReplicas() {
        var image = failed(image(partition(3, List.of(1), List.of())), 1);
        assertThat(p0(unfenced(image, 1, 2, 3)).leader()).isEmpty();

        var live = unfenced(after(cleared(true), image), 1, 2, 3);

        assertThat(isFailed(live)).isFalse();
        assertThat(p0(live).leader()).isEmpty();
        assertThat(p0(live).recovering()).containsExactly(1, 2, 3);
    }

    @Test
    void unreportedFailureStillRemovesMember() {
        var inIsr = image(partition(3, List.of(1, 2, 3), List.of()));
        var inElr = image(partition(3, List.of(2), List.of(1)));

        assertThat(p0(after(cleared(true), inIsr)).isr()).containsExactly(2, 3);
        assertThat(p0(after(cleared(true), inIsr)).elr()).isEmpty();
        assertThat(p0(after(cleared(true), inElr)).elr()).isEmpty();
    }

    @Test
    void completeReplicaStaysInElrWhileDown() {
        var image = image(partition(3, List.of(1), List.of(2)));
        var down = image.with(List.of(new BrokerFenced(2, 2)));

        var next = p0(after(cleared(true), down));

        assertThat(next.isr()).isEmpty();
        assertThat(next.elr()).containsExactly(2);
        assertThat(next.leader()).isEmpty();
    }

    @Test
    void firstRestoredMemberWaitsForTheOtherFailedOne() {
        var image = failed(image(partition(3, List.of(1, 2), List.of())), 1, 2);

        var live = unfenced(after(cleared(true), image), 1, 2, 3);

        assertThat(p0(live).leader()).isEmpty();
        assertThat(p0(live).isr()).containsExactly(2);
        assertThat(p0(live).recovering()).containsExactly(1);
    }

    @Test
    void unmarkedFailureIsRestoredAfterReboot() {
        var image = failed(image(partition(3, List.of(2, 3), List.of())), 1);

        assertThat(isFailed(after(unmarked(true), image))).isTrue();
        assertThat(isFailed(after(unmarked(false), image))).isFalse();
    }

    @Test
    void onlyReplicaRecoversInAnUncleanElection() {
        var scope = new ConfigScope.Topic(ControllerFixtures.TOPIC);
        var relaxed = new ConfigSet(scope, ConfigKeys.DURABILITY.name(), ConfigKeys.REPLICATED);
        var image = failed(image(partition(1, List.of(1), List.of())), 1).with(List.of(relaxed));

        var registered = after(cleared(false), image);

        assertThat(p0(registered).recovering()).containsExactly(1);
        assertThat(p0(unfenced(registered, 1, 2, 3)).leader()).hasValue(1);
        assertThat(p0(unfenced(registered, 1, 2, 3)).uncleanEpoch()).isPositive();
    }
}
