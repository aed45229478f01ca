// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview.NoResponse;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview.NodeDown;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview.Replica;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview.Reported;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.replica.core.replication.LogTail;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests the preview of an unclean election, which predicts the new leader and the loss of records.
class UncleanElectionPreviewTest {

    /// Returns a replica whose records are of epoch 0 below `epochStart`, and of `epoch` from
    /// there.
    private static Replica replica(
            int node, long end, long highWatermark, int epoch, long epochStart) {
        var epochs = LeaderEpochHistory.empty().assign(0, 0).assign(epoch, epochStart);
        return new Reported(node, new LogTail(end, highWatermark, epochs));
    }

    private static Replica empty(int node) {
        return new Reported(node, new LogTail(0, 0, LeaderEpochHistory.empty()));
    }

    private static UncleanElectionPreview offline(Replica... replicas) {
        return new UncleanElectionPreview("t", 0, OptionalInt.empty(), List.of(replicas));
    }

    @Test
    void electsTheFirstOfTheLongestLogs() {
        var preview =
                offline(empty(1), replica(3, 9, 8, 0, 0), replica(2, 9, 7, 0, 0), new NodeDown(4));

        assertThat(preview.leader()).hasValue(3);
        assertThat(preview.highWatermark()).hasValue(8);
        assertThat(preview.minLostRecords()).hasValue(0);
    }

    @Test
    void laterEpochWinsAndLosesTheCommittedRecordsFromWhereTheLogsDiverge() {
        var preview = offline(replica(1, 100, 90, 0, 0), replica(2, 70, 60, 3, 50));

        assertThat(preview.leader()).hasValue(2);
        assertThat(preview.minLostRecords()).hasValue(40);
    }

    @Test
    void currentLeaderStaysAndLosesWhatOnlyOthersHave() {
        var preview =
                new UncleanElectionPreview(
                        "t", 0, OptionalInt.of(1), List.of(empty(1), replica(2, 12, 10, 0, 0)));

        assertThat(preview.leader()).hasValue(1);
        assertThat(preview.minLostRecords()).hasValue(10);
    }

    @Test
    void resultIsUnknownWithoutAReportOfEveryRunningNode() {
        var preview = offline(empty(1), new NoResponse(2));

        assertThat(preview.leader()).isEmpty();
        assertThat(preview.minLostRecords()).isEmpty();
        assertThat(offline(new NodeDown(1)).highWatermark()).isEmpty();
    }
}
