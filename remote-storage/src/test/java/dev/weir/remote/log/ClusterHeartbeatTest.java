// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.timeline.TimelineHistory;
import dev.weir.remote.format.HeartbeatObject;
import dev.weir.remote.store.InMemoryObjectStore;

import org.junit.jupiter.api.Test;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

/// The original cluster stays on the first timeline. Another one branches off at offset 10.
class ClusterHeartbeatTest {

    private static final TimelineHistory FIRST = TimelineHistory.NONE.branch(new UUID(1, 1), 0);
    private static final TimelineHistory SECOND = FIRST.branch(new UUID(2, 2), 10);

    private final InMemoryObjectStore store = new InMemoryObjectStore();
    private long nowMs;
    private long originalOffset = 10;
    private final ClusterHeartbeat original =
            new ClusterHeartbeat(
                    store,
                    () -> new ClusterHeartbeat.NodeView(FIRST, originalOffset, nowMs, nowMs));
    private final ClusterHeartbeat branch =
            new ClusterHeartbeat(
                    store, () -> new ClusterHeartbeat.NodeView(SECOND, 20, nowMs, nowMs));

    private ClusterHeartbeat onTimeline(TimelineHistory timelines) {
        return new ClusterHeartbeat(
                store, () -> new ClusterHeartbeat.NodeView(timelines, 30, nowMs, nowMs));
    }

    private void run(int minutes, ClusterHeartbeat... controllers) {
        for (int i = 0; i < minutes; i++) {
            nowMs += ClusterHeartbeat.INTERVAL_MS;
            for (var each : controllers) {
                each.poll(true);
            }
        }
    }

    @Test
    void copyStopsAtOnceAndNeverStopsTheOriginalsUploads() {
        originalOffset = 11;
        run(10, original);
        assertThat(branch.findOtherCluster()).isPresent();
        run(100, original, branch);
        // The original is down for half an hour, and then the store for a day.
        run(30, branch);
        run(24 * 60);
        run(1, branch);
        assertThat(branch.findOtherCluster()).isPresent();
        assertThat(original.findOtherCluster()).isEmpty();
    }

    @Test
    void copyNoticesAnOriginalWhoseMetadataNeverChanges() {
        run(10, original);
        run(3, original, branch);
        assertThat(branch.findOtherCluster()).isPresent();
        run(10, original, branch);
        assertThat(original.findOtherCluster()).isEmpty();
    }

    @Test
    void restartedOriginalStopsTheDeletionsOfACopyUntilTheMarkerIsRemoved() {
        run(10, original);
        run(60, branch);
        assertThat(branch.findConflictMarker()).isEmpty();

        var restarted = onTimeline(FIRST.branch(new UUID(3, 3), 10));
        run(1, restarted, branch);
        assertThat(restarted.findOtherCluster()).isPresent();
        assertThat(branch.findConflictMarker()).isPresent();
        run(48 * 60, branch);
        assertThat(branch.findConflictMarker()).isPresent();

        store.delete(HeartbeatObject.conflictKey(FIRST.formationId().orElseThrow()));
        run(1, branch);
        assertThat(branch.findConflictMarker()).isEmpty();
    }

    @Test
    void resumedOriginalWithUnchangedMetadataStopsTheDeletionsOfACopy() {
        run(10, original);
        run(60, branch);
        run(30, original, branch);
        assertThat(branch.findConflictMarker()).isPresent();
    }

    @Test
    void rolledBackClusterIgnoresItsOwnMarker() {
        originalOffset = 11;
        run(10, original);
        run(9, branch);
        assertThat(store.objects()).hasSize(2);
        assertThat(branch.findConflictMarker()).isEmpty();
        run(10, branch);
        assertThat(onTimeline(SECOND.branch(new UUID(3, 3), 20)).findConflictMarker()).isEmpty();
    }

    @Test
    void secondRollbackFindsNoMarkerOfTheFirst() {
        originalOffset = 11;
        run(10, original);
        run(12, branch);

        var second = onTimeline(FIRST.branch(new UUID(3, 3), 10));
        run(12, second);
        assertThat(store.objects()).hasSize(1);
        assertThat(branch.findConflictMarker()).isEmpty();
    }

    @Test
    void lateWritesOfSuccessiveControllersAreNoConflict() {
        var timelines = new AtomicReference<>(FIRST);
        var node =
                new ClusterHeartbeat(
                        store,
                        () -> new ClusterHeartbeat.NodeView(timelines.get(), 30, nowMs, nowMs));
        run(10, original);
        node.poll(false);

        run(1, original);
        timelines.set(SECOND);
        node.poll(false);
        run(5, branch);
        timelines.set(SECOND.branch(new UUID(3, 3), 20));
        node.poll(false);

        assertThat(node.findOtherCluster()).isEmpty();
    }

    @Test
    void newControllerDoesNotWaitDespiteALateWrite() {
        run(10, original);
        run(2, original, branch);
        for (int i = 0; i < 10; i++) {
            assertThat(branch.findOtherCluster()).isEmpty();
            run(1, branch);
        }
    }

    @Test
    void rolledBackClusterContinuesWhenTheHeartbeatHasExpired() {
        originalOffset = 11;
        run(10, original);
        run(8);
        run(1, branch);
        assertThat(branch.findOtherCluster()).isPresent();
        run(1, branch);
        assertThat(branch.findOtherCluster()).isEmpty();
    }
}
