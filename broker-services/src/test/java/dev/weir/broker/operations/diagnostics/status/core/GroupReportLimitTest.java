// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorImages;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;

/// Tests which consumer groups a coordinator includes in its status report when the requesting node
/// has too little memory for all of them.
class GroupReportLimitTest {
    @Test
    void largestGroupsAreOmitted() {
        var small = group("small", 1);
        var groups = List.of(group("large", 100), small);

        assertThat(GroupReportLimit.select(groups, 30_000)).isEqualTo(groups);
        assertThat(GroupReportLimit.select(groups, 22_000)).containsExactly(small);
        assertThat(GroupReportLimit.select(groups, 0)).isEmpty();
    }

    @Test
    void threeNodesWithHeapsOfTwoGigabytesReportFiftyThousandGroups() {
        var image = CoordinatorImages.spread(TopicNameValidator.CONSUMER_OFFSETS_TOPIC, 3, 3);
        long bytes = GroupReportLimit.bytesOfNode(1, 180_000_000, image);
        var groups = Collections.nCopies(17_000, group("group-49999", 1));

        assertThat(bytes).isEqualTo(60_000_000);
        assertThat(GroupReportLimit.select(groups, bytes)).hasSameSizeAs(groups);
    }

    private static GroupReport group(String name, int partitions) {
        var offsets = new HashMap<TopicIdPartition, CommittedOffset>();
        for (int i = 0; i < partitions; i++) {
            offsets.put(new TopicIdPartition(new UUID(1, 1), i), new CommittedOffset(1, "", 1));
        }
        return new GroupReport(
                new GroupSummary(name, GroupSummary.State.EMPTY, 0, false),
                offsets,
                Map.of(),
                new TreeSet<>(),
                Map.of(),
                0);
    }
}
