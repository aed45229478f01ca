// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestRegistrations;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests that a node that has failed or shut down stays listed in Kafka `Metadata` responses for a
/// short time after it is fenced.
class RecentlyFencedNodesTest {

    private long nowMs;
    private ClusterImage image = ClusterImage.EMPTY;
    private final RecentlyFencedNodes recentlyFenced =
            new RecentlyFencedNodes(Clock.of(() -> nowMs * 1_000_000, () -> 0));

    @Test
    void containsAFailedNodeWithoutAGapUntilTheRetentionEnds() {
        apply(TestRegistrations.of(1), new BrokerUnfenced(1, 1));
        assertThat(recentlyFenced.contains(1)).as("the caller sees the failure first").isTrue();

        apply(new BrokerFenced(1, 1));
        nowMs += RecentlyFencedNodes.RETENTION_MS - 1;
        apply(TestRegistrations.of(2));
        assertThat(recentlyFenced.contains(1)).isTrue();

        nowMs++;
        assertThat(recentlyFenced.contains(1)).isFalse();
    }

    @Test
    void containsANodeThatHasShutDownButNoneThatIsStarting() {
        apply(TestRegistrations.of(1), TestRegistrations.of(2), new BrokerUnfenced(2, 2));
        apply(new BrokerShutdownStarted(2, 2), new BrokerFenced(2, 2));

        assertThat(recentlyFenced.contains(1)).isFalse();
        assertThat(recentlyFenced.contains(2)).isTrue();
    }

    @Test
    void tellsAShutdownFromAFailureUntilTheNextProcessRuns() {
        apply(TestRegistrations.of(1), TestRegistrations.of(2));
        apply(new BrokerUnfenced(1, 1), new BrokerUnfenced(2, 2));
        apply(new BrokerFenced(1, 1), new BrokerShutdownStarted(2, 2), new BrokerFenced(2, 2));
        apply(TestRegistrations.of(2, 3));

        assertThat(recentlyFenced.hasShutDown(1)).isFalse();
        assertThat(recentlyFenced.hasShutDown(2)).isTrue();

        apply(new BrokerUnfenced(2, 3));
        assertThat(recentlyFenced.hasShutDown(2)).isFalse();
    }

    private void apply(MetadataRecord... records) {
        image = image.with(List.of(records));
        recentlyFenced.onSnapshot(image);
    }
}
