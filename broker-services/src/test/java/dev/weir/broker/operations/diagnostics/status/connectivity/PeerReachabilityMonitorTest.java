// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.connectivity;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Listener;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.UnreachablePeer;
import dev.weir.common.Endpoint;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// Tests which unreachable client addresses [PeerReachabilityMonitor] reports.
class PeerReachabilityMonitorTest {

    /// A closed port. The address is probed because it is not a loopback address, but the
    /// connection stays on this machine.
    private static final Endpoint CLOSED = new Endpoint("0.0.0.0", 1);

    @Test
    void reportsOnlyOutlierClientAddressWhenNoneWasEverReached() {
        var image = new AtomicReference<>(image(CLOSED.host(), "node-2"));
        try (var timers = new StreamTimer()) {
            var monitor =
                    new PeerReachabilityMonitor(
                            1,
                            image::get,
                            _ -> CompletableFuture.completedFuture(Optional.of(0L)),
                            timers);
            monitor.start();
            await("an unreachable peer").until(() -> !monitor.unreachable().isEmpty());
            assertThat(monitor.unreachable())
                    .extracting(UnreachablePeer::nodeId, UnreachablePeer::listener)
                    .containsExactly(tuple(2, Listener.CLIENT));

            image.set(image("node-1", "node-2"));
            assertThat(monitor.unreachable()).as("all client addresses are external").isEmpty();

            image.set(image(CLOSED.host(), CLOSED.host()));
            assertThat(monitor.unreachable()).as("a firewall closes all client ports").isEmpty();
        }
    }

    /// Returns an image with one node for each internal host, numbered from 1. Every node's client
    /// address is a closed port.
    private static ClusterImage image(String... internalHosts) {
        var records = new ArrayList<MetadataRecord>();
        for (int node = 1; node <= internalHosts.length; node++) {
            records.add(
                    new BrokerRegistered(
                            new BrokerRegistration(
                                    node,
                                    new UUID(5, node),
                                    node,
                                    CLOSED,
                                    new Endpoint(internalHosts[node - 1], 9402),
                                    Optional.empty(),
                                    List.of(new UUID(9, node)),
                                    1,
                                    1)));
            records.add(new BrokerUnfenced(node, node));
        }
        return ClusterImage.EMPTY.with(records);
    }
}
