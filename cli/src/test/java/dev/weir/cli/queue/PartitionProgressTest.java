// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ShareGroupPartition;

import org.junit.jupiter.api.Test;

/// Tests the numbers and warnings that `weir queue describe` derives for a partition.
class PartitionProgressTest {
    private final ShareGroupPartition.Builder state =
            ShareGroupPartition.newBuilder()
                    .setTopic("orders")
                    .setStartOffset(2)
                    .setNextOffset(10)
                    .setAcquired(1)
                    .setDelayed(2)
                    .setArchiving(3);

    @Test
    void waitingExcludesRecordsInProgress() {
        state.getBacklogBuilder().setLag(20).setOldestTimestampMs(400);
        var progress = new PartitionProgress(state.build());

        assertThat(progress.waiting()).hasValue(14);
        assertThat(progress.oldestAgeMs(1_000)).hasValue(600);
        assertThat(progress.warnings("g")).isEmpty();
    }

    @Test
    void missingBacklogIsUnknown() {
        var progress = new PartitionProgress(state.build());

        assertThat(progress.waiting()).isEmpty();
        assertThat(progress.warnings("g"))
                .singleElement()
                .asString()
                .contains("backlog is unknown");
    }

    @Test
    void warnsOfDeletedRecordsThatCoordinatorHasNotCountedYet() {
        state.setTotalRemoved(4).getBacklogBuilder().setLogStartOffset(15).setLag(6);

        assertThat(new PartitionProgress(state.build()).warnings("g"))
                .singleElement()
                .asString()
                .startsWith("orders-0: 9 unfinished record(s) were deleted");
    }
}
