// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests the registration of a broker with an outdated copy of its data directory, such as a
/// restored backup.
class StaleDirectoryRegistrationTest {

    private static final UUID NEXT = new UUID(300, 1);

    /// An incarnation older than the registered one.
    private static final UUID EARLIER = new UUID(300, 0);

    private static PartitionState after(PartitionState state, UUID... lastIncarnations) {
        var image = withPartition(ControllerFixtures.live(3), state);
        var plain = ControllerFixtures.register(1, NEXT, 1, true, directory(1));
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
                        plain.isSameBoot(),
                        plain.unprovenDirectories(),
                        List.of(lastIncarnations),
                        List.of(),
                        List.of(),
                        List.of());
        var decision = accepted(RegisterBrokerDecider.decide(command, allLive(image)));
        return p0(image.with(decision.records()));
    }

    private static UUID registered() {
        return ControllerFixtures.live(3).brokers().broker(1).orElseThrow().incarnation();
    }

    @Test
    void staleReplicaLeavesIsrAndElrIfAnotherIsComplete() {
        var inIsr = partition(3, List.of(1, 2, 3), List.of());
        var inElr = partition(3, List.of(2), List.of(1));

        assertThat(after(inIsr, EARLIER, NEXT).isr()).containsExactly(2, 3);
        assertThat(after(inElr, EARLIER, NEXT).elr()).isEmpty();
        assertThat(after(inIsr, NEXT).isr()).containsExactly(2, 3);
    }

    @Test
    void staleReplicaIsComparedWithAllOthersIfNoneIsComplete() {
        var alone = partition(3, List.of(1), List.of());

        assertThat(after(alone, EARLIER, NEXT).recovering()).containsExactly(1, 2, 3);
    }

    @Test
    void currentOrUnknownDirectoryKeepsMembership() {
        var inElr = partition(3, List.of(2), List.of(1));

        assertThat(after(inElr, EARLIER, registered(), NEXT).elr()).containsExactly(1);
        assertThat(after(inElr).elr()).containsExactly(1);
    }
}
