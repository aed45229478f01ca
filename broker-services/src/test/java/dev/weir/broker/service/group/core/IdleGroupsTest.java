// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorImages;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tests that groups without members still react to the changes that concern them, although the
/// coordinator skips them in its periodic checks and for most metadata changes.
class IdleGroupsTest {
    private final GroupFixture groups = new GroupFixture();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offsetsOfADeletedTopicAreRemoved(boolean isAfterFailover) {
        commitOffset();
        if (isAfterFailover) {
            groups.shard = GroupFixture.newShard(new GroupMemoryBudget(Long.MAX_VALUE), 1);
            groups.log.forEach(groups.shard::replay);
            assertThat(groups.shard.usedBytes()).as("the size during the replay").isPositive();
            groups.shard.onLoaded(groups.image, groups.time());
            groups.advanceTime(1);
        }

        groups.deleteTopic("t");

        assertThat(groups.shard.groups()).isEmpty();
        assertThat(groups.shard.usedBytes()).isZero();
    }

    @Test
    void limitFollowsThePlacementOfTheOffsetsTopic() {
        var shard = GroupFixture.newShard(new GroupMemoryBudget(10_000), 0);

        shard.onLoaded(
                CoordinatorImages.spread(TopicNameValidator.CONSUMER_OFFSETS_TOPIC, 6, 3),
                groups.time());
        assertThat(shard.usage().limitBytes()).isEqualTo(20_000);
        shard.onMetadataChanged(
                CoordinatorImages.spread(TopicNameValidator.CONSUMER_OFFSETS_TOPIC, 24, 3),
                groups.time());
        assertThat(shard.usage().limitBytes()).isEqualTo(20_000);
        shard.onMetadataChanged(
                CoordinatorImages.spread(TopicNameValidator.CONSUMER_OFFSETS_TOPIC, 3, 3),
                groups.time());
        assertThat(shard.usage().limitBytes()).isEqualTo(10_000);
    }

    @Test
    void reserveForPendingOffsetsFollowsTheLimit() {
        var memory = new GroupMemoryBudget(10_000);
        var owner = ResourceOwner.user("anna");
        assertThat(memory.bytesBeyondReserve(owner, 5_000)).isEqualTo(3_000);

        memory.updateLimit(
                0, CoordinatorImages.spread(TopicNameValidator.CONSUMER_OFFSETS_TOPIC, 6, 3));

        assertThat(memory.bytesBeyondReserve(owner, 5_000)).isEqualTo(1_000);
    }

    private void commitOffset() {
        groups.createTopic("t", 1);
        var offsets =
                new TreeMap<>(
                        Map.of(
                                GroupFixture.partition("t", 0),
                                new CommittedOffset(1, "", groups.time().wallMs())));
        groups.handle(new GroupEvent.AlterOffsets(groups.nextCallId(), offsets, new TreeSet<>()));
    }
}
