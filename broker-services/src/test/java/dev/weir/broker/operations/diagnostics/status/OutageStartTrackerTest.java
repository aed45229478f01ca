// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestRegistrations;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Tests how [OutageStartTracker] applies metadata snapshots.
class OutageStartTrackerTest {

    private static final int PARTITIONS = 2_000;

    @Test
    void snapshotForgetsOnlyRemovedNodes() {
        var tracker = new OutageStartTracker();
        tracker.onSnapshot(ClusterImage.EMPTY);
        tracker.onSnapshot(
                ClusterImage.EMPTY.with(List.of(TestRegistrations.of(1), TestRegistrations.of(2))));
        assertThat(tracker.fencedSince(1)).isPresent();
        long sinceMs = tracker.fencedSince(2).orElseThrow();

        tracker.onSnapshot(ClusterImage.EMPTY.with(List.of(TestRegistrations.of(2))));

        assertThat(tracker.fencedSince(1)).isEmpty();
        assertThat(tracker.fencedSince(2)).hasValue(sinceMs);
    }

    @Test
    void copiesUnhealthyPartitionsWhileTheyRecover() {
        var offline = partitionsLedBy(OptionalInt.empty());
        var online = partitionsLedBy(OptionalInt.of(1));
        var tracker = new OutageStartTracker();
        tracker.onSnapshot(offline);
        var before = tracker.unhealthyPartitions();

        var recoveries =
                CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; i < 20; i++) {
                                tracker.onSnapshot(offline);
                                tracker.onSnapshot(online);
                            }
                        });
        while (!recoveries.isDone()) {
            assertThat(tracker.unhealthyPartitions()).hasSizeLessThanOrEqualTo(PARTITIONS);
        }
        recoveries.join();

        assertThat(tracker.unhealthyPartitions()).isEmpty();
        assertThat(before).hasSize(PARTITIONS);
    }

    private static ClusterImage partitionsLedBy(OptionalInt leader) {
        var topicId = new UUID(1, 1);
        var state =
                PartitionState.builder(List.of(1), List.of(new UUID(0, 1))).leader(leader).build();
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(topicId, "orders"));
        for (int i = 0; i < PARTITIONS; i++) {
            records.add(new PartitionCreated(topicId, i, state));
        }
        return ClusterImage.EMPTY.with(records);
    }
}
