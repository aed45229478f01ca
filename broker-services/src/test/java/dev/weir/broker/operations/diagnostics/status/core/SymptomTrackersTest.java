// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault.Kind;
import dev.weir.broker.operations.diagnostics.status.core.ReplicaFaultTracker.Observation;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Tests how [ReplicaFaultTracker] and [RequestFailureTracker] measure the duration of a fault.
class SymptomTrackersTest {

    private static final TopicIdPartition FIRST = new TopicIdPartition(new UUID(1, 1), 0);
    private static final TopicIdPartition SECOND = new TopicIdPartition(new UUID(1, 1), 1);

    private static Observation uncommitted(TopicIdPartition partition, long highWatermark) {
        return new Observation(Kind.STALLED, partition, highWatermark);
    }

    @Test
    void measuresStallOnlyWhileTheHighWatermarkStandsStill() {
        var tracker = new ReplicaFaultTracker();
        tracker.sample(List.of(uncommitted(FIRST, 5), uncommitted(SECOND, 5)), 0);

        assertThat(tracker.sample(List.of(uncommitted(FIRST, 6), uncommitted(SECOND, 5)), 4_000))
                .containsExactly(new ReplicaFault(Kind.STALLED, 2, SECOND, 4_000));
        assertThat(tracker.sample(List.of(uncommitted(FIRST, 7)), 6_000))
                .containsExactly(new ReplicaFault(Kind.STALLED, 1, FIRST, 0));
        assertThat(tracker.sample(List.of(), 8_000)).isEmpty();
    }

    @Test
    void seriesOfFailuresLastsFromItsFirstToItsLatestFailure() {
        var tracker = new RequestFailureTracker();

        assertThat(tracker.sample(Map.of("E", 0L), 0)).isEmpty();
        tracker.sample(Map.of("E", 100L), 2_000);
        assertThat(tracker.sample(Map.of("E", 100L), 4_000))
                .containsExactly(new FailingRequests("E", 0));
        assertThat(tracker.sample(Map.of("E", 101L), 6_000))
                .containsExactly(new FailingRequests("E", 4_000));
        assertThat(tracker.sample(Map.of("E", 101L), 12_000)).isEmpty();
    }
}
