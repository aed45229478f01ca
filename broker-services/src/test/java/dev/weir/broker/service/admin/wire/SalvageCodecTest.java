// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.salvage.IntactOffsetsSummary;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.replica.ReplicaSalvage;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests that the scans and plans of a salvage reach other nodes unchanged.
class SalvageCodecTest {

    private static final LeaderEpochHistory EPOCHS = LeaderEpochHistory.empty().assign(2, 3);
    private static final OffsetRange RANGE = new OffsetRange(4, 8);

    @Test
    void scanKeepsAllFields() {
        var log = new IntactOffsetsSummary("t-0", 3, 9, EPOCHS, List.of(RANGE));
        var scan = new ReplicaSalvage.Scan(true, List.of(log));

        assertThat(SalvageCodec.scan(SalvageCodec.scan(scan))).isEqualTo(scan);
    }

    @Test
    void planKeepsAllFields() {
        var ranges = List.of(new SalvagePlan.SourceRange(RANGE, 2, "t-0"));
        var plan = new SalvagePlan(1, 3, 9, EPOCHS, ranges);
        var id = new TopicIdPartition(new UUID(1, 1), 0);

        assertThat(SalvageCodec.plan(SalvageCodec.rebuild(id, 5, plan))).isEqualTo(plan);
    }
}
