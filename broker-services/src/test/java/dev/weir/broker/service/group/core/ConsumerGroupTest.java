// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.record.ConfigSet;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tests assignment, offset commits, expiry and coordinator failover for groups whose members use
/// gRPC streams, through a [GroupFixture].
class ConsumerGroupTest {

    private final GroupFixture groups = new GroupFixture();

    @Test
    void assignsAllPartitionsToFirstMember() {
        groups.createTopic("t", 4);

        long first = groups.join("t");

        assertThat(groups.partitions(first)).hasSize(4);
        assertThat(groups.assignment(first).isStandby()).isFalse();
    }

    @Test
    void reassignsPartitionOnlyAfterRevocationIsAcknowledged() {
        groups.createTopic("t", 2);
        long first = groups.join("t");

        long second = groups.join("t");

        assertThat(groups.partitions(first)).hasSize(1);
        assertThat(groups.partitions(second)).isEmpty();
        assertThat(groups.assignment(second).isStandby()).isFalse();
        groups.handle(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));
        assertThat(groups.partitions(second)).hasSize(1);
        assertThat(groups.partitions(second)).doesNotContainAnyElementsOf(groups.partitions(first));
    }

    @Test
    void staleAcknowledgementReleasesNothing() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long before = groups.assignment(first).epoch();
        long second = groups.join("t");

        groups.handle(new GroupEvent.Acknowledged(first, before));

        assertThat(groups.partitions(second)).isEmpty();
    }

    @Test
    void doesNotNotifyMembersWithUnchangedAssignment() {
        groups.createTopic("t", 6);
        long first = groups.join("t");
        long second = groups.join("t");
        groups.acknowledgeUntilStable();
        groups.createTopic("u", 1);
        int firstEffectCount = groups.effectsFor(first).size();
        int secondEffectCount = groups.effectsFor(second).size();

        long third = groups.join("u");

        assertThat(groups.partitions(third)).containsExactly(partition("u", 0));
        assertThat(groups.effectsFor(first)).hasSize(firstEffectCount);
        assertThat(groups.effectsFor(second)).hasSize(secondEffectCount);
    }

    @Test
    void surplusMemberBecomesStandby() {
        groups.createTopic("t", 1);
        groups.join("t");

        long second = groups.join("t");

        assertThat(groups.assignment(second).isStandby()).isTrue();
    }

    @Test
    void nextOwnerResumesAtLastCommittedOffset() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, groups.assignment(first).epoch(), partition("t", 0), 41);
        long second = groups.join("t");

        groups.commit(first, groups.assignment(first).epoch(), partition("t", 0), 42);
        groups.handle(new GroupEvent.Left(first));

        assertThat(groups.assignment(second).partitions().getFirst().committedOffset())
                .isEqualTo(OptionalLong.of(42));
        assertThat(groups.effectsFor(first).getLast()).isEqualTo(new GroupEffect.MemberLeft(first));
    }

    @Test
    void rejectsCommitFromEarlierOwnership() {
        // Given a partition that was revoked from a member and later assigned to it again
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long earlier = groups.assignment(first).epoch();
        long second = groups.join("t");
        groups.acknowledgeUntilStable();
        var moved = groups.partitions(second).iterator().next();
        groups.commit(second, groups.assignment(second).epoch(), moved, 70);
        groups.handle(new GroupEvent.Left(second));
        assertThat(groups.partitions(first)).contains(moved);

        // When a commit from its first period of ownership arrives late
        groups.commit(first, earlier, moved, 5);

        // Then
        assertThat(groups.effectsFor(first).getLast())
                .isEqualTo(new GroupEffect.StreamCommitResponse(first, 5, List.of(moved)));
        assertThat(offset("t", moved.partition())).isEqualTo(70);
    }

    @Test
    void acceptsCommitsUntilPartitionIsReleased() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long epoch = groups.assignment(first).epoch();
        groups.join("t");

        groups.commit(first, epoch, partition("t", 0), 5);
        groups.commit(first, epoch, partition("t", 1), 6);

        assertThat(offset("t", 0)).isEqualTo(5);
        assertThat(offset("t", 1)).isEqualTo(6);
    }

    @Test
    void withholdsEffectsUntilRecordsAreCommitted() {
        groups.createTopic("t", 1);
        groups.isLogSlow = true;

        long first = groups.join("t");

        assertThat(groups.effectsFor(first)).isEmpty();
        groups.commitLog();
        assertThat(groups.partitions(first)).hasSize(1);
        groups.commit(first, 1, partition("t", 0), 3);
        assertThat(groups.effectsFor(first)).hasSize(1);
        groups.commitLog();
        assertThat(groups.effectsFor(first)).hasSize(2);
    }

    @Test
    void rejoinGetsNoResponseUntilLogCommits() {
        // Given a coordinator that may have been replaced, so that its appends do not commit
        groups.createTopic("t", 1);
        var memberId = groups.assignment(groups.join("t")).memberId();
        groups.isLogSlow = true;

        long again = groups.rejoin(memberId, "t");

        assertThat(groups.effectsFor(again)).isEmpty();
        groups.commitLog();
        assertThat(groups.partitions(again)).hasSize(1);
    }

    @Test
    void noLogPrefixGivesPartitionTwoOwners() {
        // Given two members that swap their subscriptions
        groups.createTopic("t", 1);
        groups.createTopic("u", 1);
        var first = groups.assignment(groups.join("t")).memberId();
        var second = groups.assignment(groups.join("u")).memberId();
        long firstStream = groups.rejoin(first, "u");
        long secondStream = groups.rejoin(second, "t");

        // When both release their partitions before the log has committed an earlier append
        groups.isLogSlow = true;
        groups.commit(firstStream, 2, partition("t", 0), 5);
        groups.handle(new GroupEvent.Acknowledged(firstStream, 2));
        groups.handle(new GroupEvent.Acknowledged(secondStream, 2));
        groups.commitLog();

        // Then
        assertThat(groups.partitions(firstStream)).containsExactly(partition("u", 0));
        assertThat(groups.partitions(secondStream)).containsExactly(partition("t", 0));
        for (int end = 0; end <= groups.log.size(); end++) {
            var next = new GroupCoordinatorShard(GroupFixture.SETTINGS);
            groups.log.subList(0, end).forEach(next::replay);
            next.onLoaded(groups.image, groups.time());
            assertThatNoException().isThrownBy(() -> next.drain(groups.time()));
        }
    }

    @Test
    void stateSurvivesCoordinatorFailover() {
        // Given
        groups.createTopic("t", 3);
        long first = groups.join("t");
        long second = groups.join("t");
        groups.acknowledgeUntilStable();
        groups.commit(first, groups.assignment(first).epoch(), partition("t", 0), 8);
        var hadFirst = groups.partitions(first);
        var hadSecond = groups.partitions(second);
        var memberId = groups.assignment(first).memberId();

        // When
        groups.failOver();
        long again = groups.rejoin(memberId, "t");

        // Then
        assertThat(groups.partitions(again)).isEqualTo(hadFirst);
        assertThat(offset("t", 0)).isEqualTo(8);
        groups.advanceTime(9_999);
        assertThat(groups.partitions(again)).isEqualTo(hadFirst);
        groups.advanceTime(1);
        assertThat(groups.partitions(again)).containsAll(hadSecond).hasSize(3);
    }

    @Test
    void removesProxiedMemberWhenItsNodeIsFenced() {
        groups.createTopic("t", 2);
        long own = groups.join("t");
        groups.addNode(1, new UUID(1, 1));
        groups.incarnation = Optional.of(new UUID(1, 1));
        groups.join("t");
        groups.acknowledgeUntilStable();
        var memberId = groups.assignment(own).memberId();

        // The second member's node was also the group's coordinator.
        groups.failOver();
        long again = groups.rejoin(memberId, "t");
        groups.advanceTime(1);
        assertThat(groups.partitions(again)).as("the node is not fenced yet").hasSize(1);
        groups.fenceNode(1);
        groups.advanceTime(1);

        assertThat(groups.partitions(again)).hasSize(2);
    }

    @Test
    void removesConnectedMemberOfNodeThatStaysFencedForTheSessionTimeout() {
        groups.createTopic("t", 2);
        long own = groups.join("t");
        groups.addNode(1, new UUID(1, 1));
        groups.incarnation = Optional.of(new UUID(1, 1));
        long hung = groups.join("t");
        groups.acknowledgeUntilStable();
        long timeoutMs = GroupFixture.SETTINGS.sessionTimeoutMs();

        groups.fenceNode(1);
        groups.advanceTime(timeoutMs - 1);
        groups.unfenceNode(1);
        groups.advanceTime(timeoutMs);
        assertThat(groups.partitions(own)).as("the node has returned in time").hasSize(1);

        groups.fenceNode(1);
        groups.advanceTime(timeoutMs);

        assertThat(groups.partitions(own)).hasSize(2);
        assertThat(groups.effectsFor(hung))
                .endsWith(new GroupEffect.StreamEnded(hung, GroupError.UNKNOWN_MEMBER));
    }

    @Test
    void disconnectedMemberKeepsPartitionsUntilReconnectTimeout() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long second = groups.join("t");
        groups.acknowledgeUntilStable();
        var memberId = groups.assignment(second).memberId();
        var had = groups.partitions(second);

        groups.handle(new GroupEvent.Disconnected(second));
        groups.advanceTime(499);
        long again = groups.rejoin(memberId, "t");
        groups.advanceTime(1_000);

        assertThat(groups.partitions(again)).isEqualTo(had);
        groups.handle(new GroupEvent.Disconnected(again));
        groups.advanceTime(500);
        assertThat(groups.partitions(first)).hasSize(2);
        long late = groups.rejoin(memberId, "t");
        assertThat(groups.effectsFor(late))
                .containsExactly(new GroupEffect.StreamEnded(late, GroupError.UNKNOWN_MEMBER));
    }

    @Test
    void restartedStaticMemberKeepsItsPartitions() {
        groups.createTopic("t", 4);
        groups.joinStatic("a", "t");
        long second = groups.joinStatic("b", "t");
        groups.acknowledgeUntilStable();
        var had = groups.partitions(second);

        groups.handle(new GroupEvent.Disconnected(second));
        groups.advanceTime(9_000);
        long again = groups.joinStatic("b", "t");

        assertThat(groups.partitions(again)).isEqualTo(had);
        assertThat(groups.assignment(again).memberId())
                .isNotEqualTo(groups.assignment(second).memberId());
    }

    @Test
    void rejectsInstanceIdOfLiveMember() {
        groups.createTopic("t", 4);
        groups.joinStatic("a", "t");

        long second = groups.joinStatic("a", "t");

        assertThat(groups.effectsFor(second))
                .containsExactly(
                        new GroupEffect.StreamEnded(second, GroupError.INSTANCE_ID_IN_USE));
    }

    @Test
    void newStreamReplacesMembersOldStream() {
        groups.createTopic("t", 1);
        long first = groups.join("t");

        long again = groups.rejoin(groups.assignment(first).memberId(), "t");
        groups.handle(new GroupEvent.Disconnected(first));
        groups.advanceTime(20_000);

        assertThat(groups.effectsFor(first).getLast())
                .isEqualTo(new GroupEffect.StreamEnded(first, GroupError.MEMBER_MOVED));
        assertThat(groups.partitions(again)).hasSize(1);
        groups.commit(first, 1, partition("t", 0), 9);
        assertThat(groups.shard.groups().getFirst().offsets()).isEmpty();
    }

    @Test
    void removesMemberAfterRebalanceTimeout() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long second = groups.join("t");

        groups.advanceTime(4_999);
        assertThat(groups.partitions(second)).isEmpty();
        groups.advanceTime(1);

        assertThat(groups.effectsFor(first).getLast())
                .isEqualTo(new GroupEffect.StreamEnded(first, GroupError.REBALANCE_TIMED_OUT));
        assertThat(groups.partitions(second)).hasSize(2);
    }

    @Test
    void rebalanceTimeoutStartsWhenMemberIsNotified() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        groups.isLogSlow = true;
        long second = groups.join("t");

        groups.advanceTime(60_000);
        groups.commitLog();
        groups.isLogSlow = false;
        groups.advanceTime(4_999);
        groups.handle(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));

        assertThat(groups.partitions(first)).hasSize(1);
        assertThat(groups.partitions(second)).hasSize(1);
    }

    @Test
    void fullGroupRejectsJoin() {
        groups.createTopic("t", 1);
        for (int i = 0; i < GroupFixture.SETTINGS.maxMembers(); i++) {
            groups.join("t");
        }

        long last = groups.join("t");

        assertThat(groups.effectsFor(last))
                .containsExactly(new GroupEffect.StreamEnded(last, GroupError.GROUP_FULL));
    }

    @Test
    void altersOffsetsOnlyForUnownedPartitions() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        var offsets = new TreeMap<>(java.util.Map.of(partition("t", 0), committed(7)));

        groups.handle(new GroupEvent.AlterOffsets(100, offsets, new TreeSet<>()));
        groups.handle(new GroupEvent.DeleteGroup(101));
        groups.handle(new GroupEvent.Left(first));
        groups.handle(new GroupEvent.AlterOffsets(102, offsets, new TreeSet<>()));

        var inUse = Optional.of(GroupError.GROUP_NOT_EMPTY);
        assertThat(groups.effectsFor(100))
                .containsExactly(new GroupEffect.StatusResponse(100, inUse));
        assertThat(groups.effectsFor(101))
                .containsExactly(new GroupEffect.StatusResponse(101, inUse));
        assertThat(groups.effectsFor(102))
                .containsExactly(
                        new GroupEffect.OffsetCommitResponse(102, Optional.empty(), List.of()));
        assertThat(offset("t", 0)).isEqualTo(7);
    }

    @Test
    void deletedGroupLeavesNoState() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, 1, partition("t", 0), 9);
        groups.handle(new GroupEvent.Left(first));

        groups.handle(new GroupEvent.DeleteGroup(100));
        groups.handle(new GroupEvent.DeleteGroup(101));

        assertThat(groups.effectsFor(100))
                .containsExactly(new GroupEffect.StatusResponse(100, Optional.empty()));
        assertThat(groups.effectsFor(101))
                .containsExactly(
                        new GroupEffect.StatusResponse(101, Optional.of(GroupError.UNKNOWN_GROUP)));
        assertThat(groups.shard.groups()).isEmpty();
        groups.failOver();
        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void keepsOldOffsetsWhenFailoverInterruptsLeaveOfLastMember() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, 1, partition("t", 0), 9);
        groups.advanceTime(5_000_000);
        groups.handle(new GroupEvent.Left(first));

        while (!(groups.log.getLast() instanceof GroupStateRecord.MemberRemoved)) {
            groups.log.removeLast();
        }
        groups.failOver();
        groups.advanceTime(1);

        assertThat(offset("t", 0)).isEqualTo(9);
    }

    @Test
    void alteredOffsetIsLoggedAfterReleaseOfItsPartition() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        groups.isLogSlow = true;
        groups.join("t");
        groups.commitLog();
        var kept = groups.partitions(first);
        var released = partition("t", kept.contains(partition("t", 0)) ? 1 : 0);
        groups.commit(first, 1, kept.iterator().next(), 1);
        groups.log.clear();

        groups.handle(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));
        groups.setOffset(released, 7);
        groups.handle(new GroupEvent.Left(first));
        groups.commitLog();

        assertThat(groups.log.subList(0, 2))
                .hasExactlyElementsOfTypes(
                        GroupStateRecord.MemberSaved.class, GroupStateRecord.OffsetSaved.class);
    }

    @Test
    void expiresOffsetsOfEmptyGroupAfterRetention() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, 1, partition("t", 0), 9);
        groups.advanceTime(5_000_000);
        assertThat(offset("t", 0)).isEqualTo(9);
        groups.handle(new GroupEvent.Left(first));

        groups.advanceTime(999_999);
        groups.failOver();
        assertThat(offset("t", 0)).isEqualTo(9);
        groups.advanceTime(1);

        assertThat(groups.shard.groups()).isEmpty();
    }

    /// The node's own setting is 1,000,000 ms. An empty key means that no initial node's
    /// configuration file set a value.
    @ParameterizedTest
    @CsvSource({
        "initial.offsets.retention.ms, 3000000",
        "offsets.retention.ms, 3000000",
        "offsets.retention.ms, 5000",
        "'', 604800000"
    })
    void expiresOffsetsByTheClustersRetentionInsteadOfTheNodes(String key, long retentionMs) {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, 1, partition("t", 0), 9);
        groups.handle(new GroupEvent.Left(first));
        var cluster = new ConfigScope.Cluster();
        groups.image =
                groups.image.with(List.of(new ConfigSet(cluster, TopicDefaults.AWAITED_NODES, "")));
        if (!key.isEmpty()) {
            groups.image =
                    groups.image.with(
                            List.of(new ConfigSet(cluster, key, Long.toString(retentionMs))));
        }
        groups.createTopic("other", 1);

        groups.advanceTime(retentionMs - 1);
        assertThat(offset("t", 0)).isEqualTo(9);
        groups.advanceTime(1);

        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void topicDeletionRemovesOffsetsAndAssignments() {
        groups.createTopic("t", 1);
        groups.createTopic("u", 1);
        long first = groups.join("t", "u");
        groups.commit(first, 1, partition("t", 0), 9);

        groups.deleteTopic("t");

        assertThat(groups.partitions(first)).containsExactly(partition("u", 0));
        assertThat(groups.shard.groups().getFirst().offsets()).isEmpty();
    }

    @Test
    void removesLateCommitForDeletedTopic() {
        groups.createTopic("t", 1);
        groups.createTopic("u", 1);
        long first = groups.join("t", "u");
        groups.deleteTopic("t");

        groups.commit(first, 1, partition("t", 0), 9);
        groups.handle(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));

        assertThat(groups.shard.groups().getFirst().offsets()).isEmpty();
    }

    @Test
    void batchesRebalancesForThousandConcurrentJoins() {
        // Given
        var largeGroup = new GroupFixture();
        largeGroup.shard =
                new GroupCoordinatorShard(new GroupCoordinatorSettings(10_000, 500, 1_000, 1));
        largeGroup.createTopic("t", 900);
        largeGroup.isLogSlow = true;

        // When
        for (int i = 0; i < 1_000; i++) {
            largeGroup.join("t");
        }
        largeGroup.commitLog();
        largeGroup.isLogSlow = false;
        largeGroup.acknowledgeUntilStable();

        // Then
        var given = new HashSet<>();
        for (long stream = 1; stream <= 1_000; stream++) {
            assertThat(largeGroup.partitions(stream)).hasSizeLessThan(2);
            given.addAll(largeGroup.partitions(stream));
            assertThat(largeGroup.effectsFor(stream)).hasSizeLessThan(4);
        }
        assertThat(given).hasSize(900);
    }

    private long offset(String topic, int partition) {
        return groups.shard.groups().getFirst().offsets().get(partition(topic, partition)).offset();
    }

    private static CommittedOffset committed(long offset) {
        return new CommittedOffset(offset, "", 0);
    }
}
