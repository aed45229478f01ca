// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.broker.service.group.model.GroupDetails;
import dev.weir.broker.service.group.model.GroupDetails.Member;
import dev.weir.broker.service.group.model.GroupDetails.PartitionProgress;
import dev.weir.broker.service.group.model.GroupProtocolInfo;
import dev.weir.replica.core.fetch.LogBounds;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/// Tests the conversion of group summaries and descriptions to and from protobuf messages.
class GroupDescriptionMessagesTest {

    @ParameterizedTest
    @EnumSource
    void summaryAndDescriptionRoundTrip(GroupSummary.State state) {
        var summary = new GroupSummary("g", state, 2, true);
        var description = description(state, new LogBounds(10, 50, 50));

        assertThat(GroupDescriptionMessages.fromMessage(GroupDescriptionMessages.listing(summary)))
                .isEqualTo(summary);
        assertThat(
                        GroupDescriptionMessages.fromMessage(
                                GroupDescriptionMessages.toResponse(description)))
                .isEqualTo(description);
    }

    @Test
    void lagIsAbsentWithoutACommittedOffset() {
        var bounds = new LogBounds(10, 50, 50);

        var group =
                GroupDescriptionMessages.toResponse(description(GroupSummary.State.STABLE, bounds));

        assertThat(group.getPartitions(0).getLag()).isEqualTo(8);
        assertThat(group.getPartitions(1).hasLag()).isFalse();
        assertThat(group.getPartitions(1).getHighWatermark()).isEqualTo(50);
    }

    private static GroupDetails description(GroupSummary.State state, LogBounds bounds) {
        var none = OptionalLong.empty();
        var topics = new TreeSet<>(List.of("a", "b"));
        var subscription = new GroupSubscription(topics, "c.*", AssignmentStrategy.RANGE, "rack-1");
        return new GroupDetails(
                "g",
                state,
                3,
                AssignmentStrategy.UNIFORM,
                List.of(
                        new Member(
                                "m", "instance", "client", 4, true, true, subscription, "/host")),
                List.of(
                        new PartitionProgress("a", 0, "m", OptionalLong.of(42), "words", none, none)
                                .withBounds(bounds),
                        new PartitionProgress("a", 1, "", none, "", none, none).withBounds(bounds)),
                new GroupProtocolInfo(true, "consumer", "range"),
                Optional.of("offset > 1"));
    }
}
