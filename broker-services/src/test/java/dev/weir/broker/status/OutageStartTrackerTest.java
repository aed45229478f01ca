// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests how [OutageStartTracker] applies metadata snapshots.
class OutageStartTrackerTest {

    @Test
    void snapshotForgetsOnlyRemovedNodes() {
        var tracker = new OutageStartTracker();
        tracker.onSnapshot(ClusterImage.EMPTY);
        tracker.onSnapshot(ClusterImage.EMPTY.with(List.of(fencedNode(1), fencedNode(2))));
        assertThat(tracker.fencedSince(1)).isPresent();
        long sinceMs = tracker.fencedSince(2).orElseThrow();

        tracker.onSnapshot(ClusterImage.EMPTY.with(List.of(fencedNode(2))));

        assertThat(tracker.fencedSince(1)).isEmpty();
        assertThat(tracker.fencedSince(2)).hasValue(sinceMs);
    }

    /// A node is fenced when it registers.
    private static BrokerRegistered fencedNode(int node) {
        var endpoint = new Endpoint("localhost", 9000);
        return new BrokerRegistered(
                new BrokerRegistration(
                        node,
                        new UUID(5, node),
                        node,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        List.of(new UUID(0, node)),
                        1,
                        1));
    }
}
