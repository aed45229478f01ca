// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests which fenced nodes stay in the metadata of Kafka clients.
class RecentlyFencedNodesTest {

    private long nowMs;
    private ClusterImage image = ClusterImage.EMPTY;
    private final RecentlyFencedNodes recentlyFenced = new RecentlyFencedNodes(() -> nowMs);

    @Test
    void containsAFailedNodeWithoutAGapUntilTheRetentionEnds() {
        apply(fencedNode(1), new BrokerUnfenced(1, 1));
        assertThat(recentlyFenced.contains(1)).as("the caller sees the failure first").isTrue();

        apply(new BrokerFenced(1, 1));
        nowMs += RecentlyFencedNodes.RETENTION_MS - 1;
        apply(fencedNode(2));
        assertThat(recentlyFenced.contains(1)).isTrue();

        nowMs++;
        assertThat(recentlyFenced.contains(1)).isFalse();
    }

    @Test
    void containsANodeThatHasShutDownButNoneThatIsStarting() {
        apply(fencedNode(1), fencedNode(2), new BrokerUnfenced(2, 2));
        apply(new BrokerShutdownStarted(2, 2), new BrokerFenced(2, 2));

        assertThat(recentlyFenced.contains(1)).isFalse();
        assertThat(recentlyFenced.contains(2)).isTrue();
    }

    private void apply(MetadataRecord... records) {
        image = image.with(List.of(records));
        recentlyFenced.onSnapshot(image);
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
