// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;
import static dev.weir.broker.service.group.core.TransactionFixture.NO_MEMBER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.core.SkipTracker.Advance;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tests how a consumer group remembers the records that left the log before it had committed them.
class SkipTrackerTest {

    private static final TopicIdPartition T0 = partition("t", 0);

    private final GroupFixture groups = new GroupFixture();

    @BeforeEach
    void commitOffsetTen() {
        groups.createTopic("t", 1);
        groups.setOffset(T0, 10);
    }

    @Test
    void skipSurvivesLaterCommitsCompactionAndAFailover() {
        groups.deleteRecords(T0, 60);
        assertThat(skipped()).isEqualTo(new SkippedRange(10, 60, 50));

        groups.commitOffset(NO_MEMBER, T0, 70);
        var producer = new TransactionFixture(groups, 1);
        producer.send(NO_MEMBER, T0, 80);
        producer.commit();
        groups.compact();
        groups.failOver();

        assertThat(groups.snapshot().offsets().get(T0).offset()).isEqualTo(80);
        assertThat(skipped()).isEqualTo(new SkippedRange(10, 60, 50));
    }

    @Test
    void transactionThatJumpsIsASkip() {
        var producer = new TransactionFixture(groups, 1);
        groups.deleteRecords(T0, 60);

        producer.send(NO_MEMBER, T0, 61);
        producer.commit();

        assertThat(skipped()).isEqualTo(new SkippedRange(10, 60, 50));
    }

    /// Kafka Streams purges its repartition topics in this way.
    @Test
    void deletingWhatWasCommittedIsNoSkip() {
        groups.setOffset(T0, 20);
        groups.deleteRecords(T0, 20);
        var producer = new TransactionFixture(groups, 1);
        producer.send(NO_MEMBER, T0, 30);
        var outcome = producer.decide(true);
        groups.deleteRecords(T0, 30);
        assertThat(skipped().isEmpty()).isTrue();

        producer.deliver(outcome);
        groups.setOffset(T0, 40);

        assertThat(skipped().isEmpty()).isTrue();
    }

    @Test
    void recordsThatWereFetchedBeforeTheirDeletionAreNotCounted() {
        groups.deleteRecords(T0, 60);

        groups.setOffset(T0, 25);
        groups.setOffset(T0, 61);

        assertThat(skipped()).isEqualTo(new SkippedRange(25, 60, 35));
    }

    @Test
    void firstCommitOfAGroupIsNoSkip() {
        groups.request(GroupEvent.DeleteGroup::new);
        groups.deleteRecords(T0, 60);

        groups.setOffset(T0, 70);

        assertThat(skipped().isEmpty()).isTrue();
        assertThat(groups.shard.takeAdvances()).isEmpty();
    }

    @Test
    void acknowledgementCoversALaterJumpButNoLaterLoss() {
        groups.deleteRecords(T0, 60);
        groups.request(call -> new GroupEvent.AcknowledgeSkipped(call, Map.of(T0, 60L)));
        groups.failOver();
        assertThat(skipped().isEmpty()).isTrue();
        groups.setOffset(T0, 70);
        assertThat(skipped().isEmpty()).isTrue();

        groups.deleteRecords(T0, 90);
        groups.setOffset(T0, 95);
        groups.request(call -> new GroupEvent.AcknowledgeSkipped(call, Map.of(T0, 60L)));

        assertThat(skipped()).isEqualTo(new SkippedRange(70, 90, 20));
    }

    @Test
    void resetEndsTheReportAndIsNoSkipItself() {
        groups.deleteRecords(T0, 60);
        groups.setOffset(T0, 70);
        groups.deleteRecords(T0, 90);
        var offsets = new TreeMap<>(Map.of(T0, new CommittedOffset(100, "", 0)));

        groups.request(call -> new GroupEvent.AlterOffsets(call, offsets, new TreeSet<>(), true));

        assertThat(skipped().isEmpty()).isTrue();
        assertThat(groups.shard.takeAdvances()).isEmpty();
    }

    @Test
    void commitsAreCheckedForRetentionOnce() {
        groups.setOffset(T0, 70);
        groups.setOffset(T0, 80);

        assertThat(groups.shard.takeAdvances())
                .containsExactly(new Advance(groups.snapshot().name(), T0, 10, 80));
        groups.setOffset(T0, 80);
        assertThat(groups.shard.takeAdvances()).isEmpty();
    }

    private SkippedRange skipped() {
        return groups.snapshot().offsets().get(T0).skipped();
    }
}
