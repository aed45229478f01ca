// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import static dev.weir.broker.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.name.ConfigScope;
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

class ConsumerGroupTest {

    private final GroupFixture groups = new GroupFixture();

    @Test
    void givesTheFirstMemberEverything() {
        groups.createTopic("t", 4);

        long first = groups.join("t");

        assertThat(groups.partitions(first)).hasSize(4);
        assertThat(groups.assignment(first).isStandby()).isFalse();
    }

    @Test
    void givesAPartitionToTheNextOnlyWhenItsReaderHasLetGo() {
        groups.createTopic("t", 2);
        long first = groups.join("t");

        long second = groups.join("t");

        assertThat(groups.partitions(first)).hasSize(1);
        assertThat(groups.partitions(second)).isEmpty();
        assertThat(groups.assignment(second).isStandby()).isFalse();
        groups.on(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));
        assertThat(groups.partitions(second)).hasSize(1);
        assertThat(groups.partitions(second)).doesNotContainAnyElementsOf(groups.partitions(first));
    }

    @Test
    void anAcknowledgementOfAnEarlierAssignmentFreesNothing() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long before = groups.assignment(first).epoch();
        long second = groups.join("t");

        groups.on(new GroupEvent.Acknowledged(first, before));

        assertThat(groups.partitions(second)).isEmpty();
    }

    @Test
    void tellsMembersNothingWhosePartitionsStay() {
        groups.createTopic("t", 6);
        long first = groups.join("t");
        long second = groups.join("t");
        groups.settle();
        groups.createTopic("u", 1);
        int toldFirst = groups.saidTo(first).size();
        int toldSecond = groups.saidTo(second).size();

        long third = groups.join("u");

        assertThat(groups.partitions(third)).containsExactly(partition("u", 0));
        assertThat(groups.saidTo(first)).hasSize(toldFirst);
        assertThat(groups.saidTo(second)).hasSize(toldSecond);
    }

    @Test
    void aMemberForWhomNothingIsLeftStandsBy() {
        groups.createTopic("t", 1);
        groups.join("t");

        long second = groups.join("t");

        assertThat(groups.assignment(second).isStandby()).isTrue();
    }

    @Test
    void theNextReaderGoesOnAtWhatWasCommittedLast() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, groups.assignment(first).epoch(), partition("t", 0), 41);
        long second = groups.join("t");

        groups.commit(first, groups.assignment(first).epoch(), partition("t", 0), 42);
        groups.on(new GroupEvent.Left(first));

        assertThat(groups.assignment(second).partitions().getFirst().committedOffset())
                .isEqualTo(OptionalLong.of(42));
        assertThat(groups.saidTo(first).getLast()).isEqualTo(new GroupEffect.Departed(first));
    }

    @Test
    void refusesCommitsOfAnEarlierPossession() {
        // Given a partition that went away and came back
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long earlier = groups.assignment(first).epoch();
        long second = groups.join("t");
        groups.settle();
        var moved = groups.partitions(second).iterator().next();
        groups.commit(second, groups.assignment(second).epoch(), moved, 70);
        groups.on(new GroupEvent.Left(second));
        assertThat(groups.partitions(first)).contains(moved);

        // When a commit of the first possession arrives late
        groups.commit(first, earlier, moved, 5);

        // Then
        assertThat(groups.saidTo(first).getLast())
                .isEqualTo(new GroupEffect.CommitAnswered(first, 5, List.of(moved)));
        assertThat(offset("t", moved.partition())).isEqualTo(70);
    }

    @Test
    void takesCommitsUntilThePartitionIsLetGo() {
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
    void saysNothingBeforeItIsCommitted() {
        groups.createTopic("t", 1);
        groups.isLogSlow = true;

        long first = groups.join("t");

        assertThat(groups.saidTo(first)).isEmpty();
        groups.commitLog();
        assertThat(groups.partitions(first)).hasSize(1);
        groups.commit(first, 1, partition("t", 0), 3);
        assertThat(groups.saidTo(first)).hasSize(1);
        groups.commitLog();
        assertThat(groups.saidTo(first)).hasSize(2);
    }

    @Test
    void aMemberThatComesBackHearsNothingFromACoordinatorThatCannotCommit() {
        // Given one that was replaced, and does not know it
        groups.createTopic("t", 1);
        var memberId = groups.assignment(groups.join("t")).memberId();
        groups.isLogSlow = true;

        long again = groups.rejoin(memberId, "t");

        assertThat(groups.saidTo(again)).isEmpty();
        groups.commitLog();
        assertThat(groups.partitions(again)).hasSize(1);
    }

    @Test
    void aLogThatEndsBetweenTwoRecordsGivesNoPartitionTwoOwners() {
        // Given two members that want to exchange what they have
        groups.createTopic("t", 1);
        groups.createTopic("u", 1);
        var first = groups.assignment(groups.join("t")).memberId();
        var second = groups.assignment(groups.join("u")).memberId();
        long firstStream = groups.rejoin(first, "u");
        long secondStream = groups.rejoin(second, "t");

        // When both let go before the log has taken what was decided before
        groups.isLogSlow = true;
        groups.commit(firstStream, 2, partition("t", 0), 5);
        groups.on(new GroupEvent.Acknowledged(firstStream, 2));
        groups.on(new GroupEvent.Acknowledged(secondStream, 2));
        groups.commitLog();

        // Then
        assertThat(groups.partitions(firstStream)).containsExactly(partition("u", 0));
        assertThat(groups.partitions(secondStream)).containsExactly(partition("t", 0));
        for (int end = 0; end <= groups.log.size(); end++) {
            var next = new GroupShard(GroupFixture.SETTINGS);
            groups.log.subList(0, end).forEach(next::replay);
            assertThatNoException().isThrownBy(() -> next.begin(groups.image, groups.time()));
        }
    }

    @Test
    void anotherCoordinatorKnowsAllThatWasSaid() {
        // Given
        groups.createTopic("t", 3);
        long first = groups.join("t");
        long second = groups.join("t");
        groups.settle();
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
        groups.pass(9_999);
        assertThat(groups.partitions(again)).isEqualTo(hadFirst);
        groups.pass(1);
        assertThat(groups.partitions(again)).containsAll(hadSecond).hasSize(3);
    }

    @Test
    void aMemberThatANodeWasForSomebodyIsNotWaitedForWhenThatNodeIsGone() {
        groups.createTopic("t", 2);
        long own = groups.join("t");
        groups.addNode(1, new UUID(1, 1));
        groups.process = Optional.of(new UUID(1, 1));
        groups.join("t");
        groups.settle();
        var memberId = groups.assignment(own).memberId();

        // Its node coordinated the group, too
        groups.failOver();
        long again = groups.rejoin(memberId, "t");
        groups.pass(1);
        assertThat(groups.partitions(again)).as("the node may be there").hasSize(1);
        groups.loseNode(1);
        groups.pass(1);

        assertThat(groups.partitions(again)).hasSize(2);
    }

    @Test
    void aBrokenStreamKeepsItsMembersPlaceForAMoment() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long second = groups.join("t");
        groups.settle();
        var memberId = groups.assignment(second).memberId();
        var had = groups.partitions(second);

        groups.on(new GroupEvent.Disconnected(second));
        groups.pass(499);
        long again = groups.rejoin(memberId, "t");
        groups.pass(1_000);

        assertThat(groups.partitions(again)).isEqualTo(had);
        groups.on(new GroupEvent.Disconnected(again));
        groups.pass(500);
        assertThat(groups.partitions(first)).hasSize(2);
        long late = groups.rejoin(memberId, "t");
        assertThat(groups.saidTo(late))
                .containsExactly(new GroupEffect.StreamEnded(late, GroupRefusal.UNKNOWN_MEMBER));
    }

    @Test
    void aStaticMemberComesBackAsAnotherProcessToTheSamePartitions() {
        groups.createTopic("t", 4);
        groups.joinAs("a", "t");
        long second = groups.joinAs("b", "t");
        groups.settle();
        var had = groups.partitions(second);

        groups.on(new GroupEvent.Disconnected(second));
        groups.pass(9_000);
        long again = groups.joinAs("b", "t");

        assertThat(groups.partitions(again)).isEqualTo(had);
        assertThat(groups.assignment(again).memberId())
                .isNotEqualTo(groups.assignment(second).memberId());
    }

    @Test
    void twoLiveMembersCannotShareAnInstanceId() {
        groups.createTopic("t", 4);
        groups.joinAs("a", "t");

        long second = groups.joinAs("a", "t");

        assertThat(groups.saidTo(second))
                .containsExactly(
                        new GroupEffect.StreamEnded(second, GroupRefusal.INSTANCE_ID_IN_USE));
    }

    @Test
    void theNewerStreamOfAMemberCounts() {
        groups.createTopic("t", 1);
        long first = groups.join("t");

        long again = groups.rejoin(groups.assignment(first).memberId(), "t");
        groups.on(new GroupEvent.Disconnected(first));
        groups.pass(20_000);

        assertThat(groups.saidTo(first).getLast())
                .isEqualTo(new GroupEffect.StreamEnded(first, GroupRefusal.MEMBER_MOVED));
        assertThat(groups.partitions(again)).hasSize(1);
        groups.commit(first, 1, partition("t", 0), 9);
        assertThat(groups.shard.groups().getFirst().offsets()).isEmpty();
    }

    @Test
    void aMemberThatDoesNotLetGoIsRemoved() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        long second = groups.join("t");

        groups.pass(4_999);
        assertThat(groups.partitions(second)).isEmpty();
        groups.pass(1);

        assertThat(groups.saidTo(first).getLast())
                .isEqualTo(new GroupEffect.StreamEnded(first, GroupRefusal.REBALANCE_TIMED_OUT));
        assertThat(groups.partitions(second)).hasSize(2);
    }

    @Test
    void theTimeToLetGoBeginsWhenTheMemberIsTold() {
        groups.createTopic("t", 2);
        long first = groups.join("t");
        groups.isLogSlow = true;
        long second = groups.join("t");

        groups.pass(60_000);
        groups.commitLog();
        groups.isLogSlow = false;
        groups.pass(4_999);
        groups.on(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));

        assertThat(groups.partitions(first)).hasSize(1);
        assertThat(groups.partitions(second)).hasSize(1);
    }

    @Test
    void takesNoMoreMembersThanItMay() {
        groups.createTopic("t", 1);
        for (int i = 0; i < GroupFixture.SETTINGS.membersMax(); i++) {
            groups.join("t");
        }

        long last = groups.join("t");

        assertThat(groups.saidTo(last))
                .containsExactly(new GroupEffect.StreamEnded(last, GroupRefusal.GROUP_FULL));
    }

    @Test
    void offsetsAreSetFromOutsideOnlyWhereNobodyReads() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        var offsets = new TreeMap<>(java.util.Map.of(partition("t", 0), committed(7)));

        groups.on(new GroupEvent.OffsetsSet(100, offsets, new TreeSet<>()));
        groups.on(new GroupEvent.Deleted(101));
        groups.on(new GroupEvent.Left(first));
        groups.on(new GroupEvent.OffsetsSet(102, offsets, new TreeSet<>()));

        var inUse = Optional.of(GroupRefusal.GROUP_NOT_EMPTY);
        assertThat(groups.saidTo(100)).containsExactly(new GroupEffect.CallAnswered(100, inUse));
        assertThat(groups.saidTo(101)).containsExactly(new GroupEffect.CallAnswered(101, inUse));
        assertThat(groups.saidTo(102))
                .containsExactly(new GroupEffect.CallAnswered(102, Optional.empty()));
        assertThat(offset("t", 0)).isEqualTo(7);
    }

    @Test
    void aDeletedGroupLeavesNothing() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, 1, partition("t", 0), 9);
        groups.on(new GroupEvent.Left(first));

        groups.on(new GroupEvent.Deleted(100));
        groups.on(new GroupEvent.Deleted(101));

        assertThat(groups.saidTo(100))
                .containsExactly(new GroupEffect.CallAnswered(100, Optional.empty()));
        assertThat(groups.saidTo(101))
                .containsExactly(
                        new GroupEffect.CallAnswered(101, Optional.of(GroupRefusal.UNKNOWN_GROUP)));
        assertThat(groups.shard.groups()).isEmpty();
        groups.failOver();
        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void forgetsOffsetsWhenNobodyCameBackForThem() {
        groups.createTopic("t", 1);
        long first = groups.join("t");
        groups.commit(first, 1, partition("t", 0), 9);
        groups.pass(5_000_000);
        assertThat(offset("t", 0)).isEqualTo(9);
        groups.on(new GroupEvent.Left(first));

        groups.pass(999_999);
        groups.failOver();
        assertThat(offset("t", 0)).isEqualTo(9);
        groups.pass(1);

        assertThat(groups.shard.groups()).isEmpty();
    }

    /// The node's own value is 1,000,000 ms. An empty key means that no founding file had one.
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
        groups.on(new GroupEvent.Left(first));
        var cluster = new ConfigScope.Cluster();
        groups.image =
                groups.image.with(List.of(new ConfigSet(cluster, TopicDefaults.AWAITED_NODES, "")));
        if (!key.isEmpty()) {
            groups.image =
                    groups.image.with(
                            List.of(new ConfigSet(cluster, key, Long.toString(retentionMs))));
        }
        groups.createTopic("other", 1);

        groups.pass(retentionMs - 1);
        assertThat(offset("t", 0)).isEqualTo(9);
        groups.pass(1);

        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void forgetsOffsetsOfADeletedTopicAndGivesItsPartitionsUp() {
        groups.createTopic("t", 1);
        groups.createTopic("u", 1);
        long first = groups.join("t", "u");
        groups.commit(first, 1, partition("t", 0), 9);

        groups.deleteTopic("t");

        assertThat(groups.partitions(first)).containsExactly(partition("u", 0));
        assertThat(groups.shard.groups().getFirst().offsets()).isEmpty();
    }

    @Test
    void theLastCommitOfADeletedTopicsReaderIsForgottenToo() {
        groups.createTopic("t", 1);
        groups.createTopic("u", 1);
        long first = groups.join("t", "u");
        groups.deleteTopic("t");

        groups.commit(first, 1, partition("t", 0), 9);
        groups.on(new GroupEvent.Acknowledged(first, groups.assignment(first).epoch()));

        assertThat(groups.shard.groups().getFirst().offsets()).isEmpty();
    }

    @Test
    void aThousandMembersThatJoinAtOnceAreSpreadAFewTimes() {
        // Given
        var crowd = new GroupFixture();
        crowd.shard = new GroupShard(new GroupSettings(10_000, 500, 1_000, 1));
        crowd.createTopic("t", 900);
        crowd.isLogSlow = true;

        // When
        for (int i = 0; i < 1_000; i++) {
            crowd.join("t");
        }
        crowd.commitLog();
        crowd.isLogSlow = false;
        crowd.settle();

        // Then
        var given = new HashSet<>();
        for (long stream = 1; stream <= 1_000; stream++) {
            assertThat(crowd.partitions(stream)).hasSizeLessThan(2);
            given.addAll(crowd.partitions(stream));
            assertThat(crowd.saidTo(stream)).hasSizeLessThan(4);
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
