// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.DelayedRequests.MAX_DELAY_MS;
import static dev.weir.broker.service.group.core.GroupFixture.partition;
import static dev.weir.broker.service.group.core.TransactionFixture.NO_MEMBER;
import static dev.weir.broker.service.group.core.TransactionFixture.TIMEOUT_MS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests when a newly loaded group coordinator may serve committed offsets. In these tests, it
/// learns the outcome of a transaction while its node is the only in-sync replica of its
/// `__consumer_offsets` partition. It must refuse offset fetches until its log is known to be
/// complete, for example because a follower has been in sync with it.
class GroupTransactionsLoadingTest {

    private static final TopicIdPartition T0 = partition("t", 0);
    private static final int LEADER_EPOCH = 2;

    private final GroupFixture groups = new GroupFixture();
    private final TransactionFixture producer = new TransactionFixture(groups, 1);
    private final TransactionFixture other = new TransactionFixture(groups, 2);
    private ClusterImage withoutShard = ClusterImage.EMPTY;

    @BeforeEach
    void commitOffset() {
        groups.createTopic("t", 1);
        groups.setOffset(T0, 1);
        withoutShard = groups.image;
    }

    @Test
    void logThatWasConfirmedDuringTheLoadServesOffsetsAfterTheIsrShrinks() {
        acknowledgeWhileLoading();
        groups.image = imageWith(List.of(1, 2, 3), List.of());
        finishLoading();

        publish(imageWith(List.of(1), List.of(2)));

        assertThat(isFetchRefused()).isFalse();
    }

    @Test
    void offsetsAreRefusedOnlyUntilTheLogIsFirstConfirmed() {
        acknowledgeWhileLoading();
        finishLoading();
        publish(imageWith(List.of(1), List.of(2, 3)));
        assertThat(isFetchRefused()).isTrue();

        publish(imageWith(List.of(1, 2), List.of()));
        publish(imageWith(List.of(1), List.of(2)));

        assertThat(isFetchRefused()).isFalse();
    }

    @Test
    void timeoutOfARecoveredTransactionCountsFromTheEndOfTheLoad() {
        producer.send(NO_MEMBER, T0, 5);
        acknowledgeWhileLoading();
        groups.nowMs += TIMEOUT_MS;
        finishLoading();
        producer.grant();

        groups.advanceTime(TIMEOUT_MS - 1);
        assertThat(producer.isAbortRequested()).isFalse();
        groups.advanceTime(1);

        assertThat(producer.isAbortRequested()).isTrue();
    }

    @Test
    void outcomeDoesNotStopOffsetFetchesIfAFollowerWasInSyncBefore() {
        groups.shard = GroupFixture.newShard(new GroupMemoryBudget(Long.MAX_VALUE), LEADER_EPOCH);
        groups.image = imageWith(List.of(1, 2, 3), List.of());
        finishLoading();
        publish(imageWith(List.of(1), List.of(2)));

        other.commit();

        assertThat(isFetchRefused()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1, false", "0, true"})
    void newLeaderServesOffsetsOnlyIfARecordWasCommittedSinceTheReopenedEpoch(
            int lastEpoch, boolean isRefused) {
        acknowledgeWhileLoading();
        groups.shard.onReplayed(lastEpoch);
        finishLoading();

        other.commit();

        assertThat(isFetchRefused()).isEqualTo(isRefused);
    }

    /// Replaces the shard with one whose node is alone in the ISR, and sends it an outcome.
    private void acknowledgeWhileLoading() {
        groups.shard = GroupFixture.newShard(new GroupMemoryBudget(Long.MAX_VALUE), LEADER_EPOCH);
        groups.image = imageWith(List.of(1), List.of(2));
        var outcome = GroupCoordinatorShard.Input.of(other.decide(true));
        groups.shard.onEventWhileLoading(outcome, groups.image, groups.time());
        assertThat(groups.shard.takeImmediateEffects()).hasSize(1);
    }

    private void finishLoading() {
        groups.log.forEach(groups.shard::replay);
        groups.shard.onLoaded(groups.image, groups.time());
        groups.advanceTime(0);
    }

    private ClusterImage imageWith(List<Integer> isr, List<Integer> elr) {
        var directories = List.of(new UUID(0, 1), new UUID(0, 2), new UUID(0, 3));
        var state =
                PartitionState.builder(List.of(1, 2, 3), directories)
                        .isr(isr)
                        .elr(elr)
                        .leaderEpoch(LEADER_EPOCH)
                        .partitionEpoch(LEADER_EPOCH)
                        .reopenedEpoch(1)
                        .build();
        var id = GroupFixture.SHARD.topicId();
        var topic = new TopicCreated(id, "__consumer_offsets");
        return withoutShard.with(List.of(topic, new PartitionCreated(id, 0, state)));
    }

    private void publish(ClusterImage image) {
        groups.image = image;
        groups.shard.onMetadataChanged(image, groups.time());
    }

    private boolean isFetchRefused() {
        long callId = groups.nextCallId();
        groups.handle(new GroupEvent.OffsetFetch(callId));
        groups.advanceTime(MAX_DELAY_MS);
        var error = Optional.of(GroupError.TRANSACTIONS_RECOVERING);
        assertThat(groups.effectsFor(callId)).hasSize(1);
        return groups.responseTo(callId).equals(new GroupEffect.StatusResponse(callId, error));
    }
}
