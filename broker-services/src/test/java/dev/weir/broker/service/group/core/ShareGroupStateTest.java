// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.core.ShareGroupFixture.demand;
import static dev.weir.broker.service.group.core.ShareGroupFixture.heartbeat;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tests the life cycle, the budgets and the stored records of a share group.
class ShareGroupStateTest {

    private final ShareGroupFixture group = new ShareGroupFixture();
    private final GroupFixture coordinator = group.coordinator;
    private final ShareGroupFixture.Session session = group.grpcSession();

    @Test
    void readingAllGroupsOmitsPartitionsWithoutState() {
        group.apply(ShareGroupFixture.newPartition(1));

        assertThat(group.snapshot().partitions()).hasSize(2);
        assertThat(coordinator.shard.shareGroups(_ -> true, each -> each.partitions().size()))
                .containsExactly(0);
    }

    @Test
    void resendPositionSurvivesFailoverWithOrWithoutItsEpoch() {
        for (var epoch : List.of(OptionalInt.empty(), OptionalInt.of(0))) {
            var position = new ResendPosition(3, epoch);
            group.call(new ShareEvent.SaveResendOffset(PARTITION, position, Optional.empty()));

            group.failOver();

            assertThat(group.snapshot().resendOffsets()).containsEntry(PARTITION, position);
        }
    }

    @Test
    void epochRisesOnlyWithTheAssignment() {
        assertThat(((ShareResult.Membership) group.call(heartbeat(1))).epoch()).isOne();
        assertThat(group.errorOf(heartbeat(2))).isEqualTo(GroupError.FENCED_EPOCH);

        group.apply(ShareGroupFixture.newPartition(1));

        var topic = new ShareResult.AssignedTopic("t", PARTITION.topicId(), 2);
        assertThat(group.call(heartbeat(1)))
                .isEqualTo(new ShareResult.Membership(2, 5_000, List.of(topic)));
        group.advance(45_000);
        assertThat(group.errorOf(heartbeat(2))).isEqualTo(GroupError.UNKNOWN_MEMBER);
    }

    @Test
    void idBelongsToOneKindOfGroupUntilItIsDeleted() {
        long stream = coordinator.join("t");
        assertThat(coordinator.effectsFor(stream))
                .containsExactly(
                        new GroupEffect.StreamEnded(stream, GroupError.GROUP_TYPE_MISMATCH));
        coordinator.handle(new GroupEvent.Disconnected(stream));
        coordinator.setOffset(PARTITION, 1);
        assertThat(coordinator.shard.groups()).isEmpty();
        assertThat(delete()).contains(GroupError.GROUP_NOT_EMPTY);

        group.call(heartbeat(-1));
        assertThat(delete()).isEmpty();
        coordinator.setOffset(PARTITION, 1);

        assertThat(group.errorOf(heartbeat(0))).isEqualTo(GroupError.GROUP_TYPE_MISMATCH);
    }

    @Test
    void deletionLeavesNoMemoryRecordOrWaiter() {
        group.append(300, 1);
        session.acquire(300);
        long callId = session.await();
        group.call(
                new ShareEvent.SaveResendOffset(
                        PARTITION, new ResendPosition(3, OptionalInt.of(0)), Optional.empty()));
        group.call(heartbeat(-1));

        assertThat(delete()).isEmpty();

        assertThat(coordinator.effectsFor(callId)).hasSize(1);
        assertThat(coordinator.shard.usedBytes()).isZero();
        group.failOver();
        assertThat(group.errorOf(new ShareEvent.Describe())).isEqualTo(GroupError.UNKNOWN_GROUP);
    }

    @Test
    void deletionOfATopicReleasesItsRecords() {
        session.poll(ShareDemand.NONE, false);
        long usedBytes = coordinator.shard.usedBytes();
        group.append(300, 1);
        session.acquire(100);

        coordinator.deleteTopic("t");

        assertThat(session.tryAcknowledge(ACCEPT, 0, 0)).isFalse();
        assertThat(coordinator.shard.usedBytes()).isEqualTo(usedBytes);
    }

    @Test
    void idleGroupWritesNothingAndFinallyHasNoDeadline() {
        session.acquire(1);
        int written = coordinator.log.size();
        session.acquire(1);
        group.call(heartbeat(1));
        assertThat(coordinator.log).hasSize(written);

        group.advance(60_000);

        assertThat(coordinator.shard.deadlineMs()).isEqualTo(Long.MAX_VALUE);
        assertThat(group.state().scanFailure()).isEmpty();
    }

    @Test
    void groupWithoutMembersDoesNotExpire() {
        group.append(2, 1);
        session.acquire(1);
        session.acknowledge(ACCEPT, 0, 0);
        group.call(heartbeat(-1));

        for (int year = 0; year < 2; year++) {
            group.advance(Duration.ofDays(365).toMillis());
            group.failOver();
        }

        assertThat(group.state().startOffset()).isOne();
    }

    @Test
    void retentionBetweenAResetAndTheFirstScanIsCounted() {
        group.append(10, 1);
        group.call(heartbeat(-1));
        group.call(new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(PARTITION, 2L))));
        group.failOver();

        group.logStartOffset = 7;

        assertThat(session.acquire(1)).containsExactly(new AcquiredRange(7, 7, 1));
        assertThat(group.state().totals().removed()).isEqualTo(5);
        assertThat(group.state().lastRemovalMs()).isPositive();
    }

    @Test
    void invalidStartDurationIsReported() {
        group.configure("share.auto.offset.reset", "by_duration:PTT");

        assertThat(session.acquire(1)).isEmpty();

        assertThat(group.state().scanFailure()).contains("by_duration:PTT");
    }

    @Test
    void memoryLimitPausesAdmissionWithoutSkippingRecords() {
        coordinator.failOver(new GroupMemoryBudget(40_000));
        group.append(1_000, 1);
        long next = 0;
        for (var ranges = session.acquire(500); !ranges.isEmpty(); ranges = session.acquire(500)) {
            next = ranges.getLast().lastOffset() + 1;
        }
        assertThat(group.state().limit()).isEqualTo(Limit.MEMORY);
        assertThat(coordinator.shard.usedBytes()).isLessThan(100_000);
        assertThat(next).isLessThan(1_000);

        session.acknowledge(ACCEPT, 0, next - 1);

        assertThat(session.acquire(1)).containsExactly(new AcquiredRange(next, next, 1));
    }

    @Test
    void everyPrefixOfTheLogKeepsUnfinishedRecordsAndKeyOrder() {
        group.configure("share.ordering", "key");
        int from = coordinator.log.size();
        group.append(400, 130);
        session.acquire(130);
        session.poll(demand(130, false), false, Acknowledgement.of(PARTITION, 0, 129, ACCEPT));

        forEachPrefix(
                from,
                () -> {
                    for (long offset : List.of(0L, 127L, 129L)) {
                        if (group.inspect(offset + 130).state() == RecordState.ACQUIRED) {
                            assertThat(group.inspect(offset).state())
                                    .isEqualTo(RecordState.FINISHED);
                        }
                    }
                    assertNoneFinished(130, 256, 399);
                });

        assertThat(group.state().counts()).isEqualTo(new Counts(0, 140, 130, 0, 0));
    }

    @Test
    void everyPrefixOfATruncationResetOrDeletionSkipsNoRecord() {
        group.append(400, 1);
        session.acquire(10);
        int from = coordinator.log.size();
        group.keys.subList(200, 400).clear();
        group.changeLeader();
        var reset = new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(PARTITION, 5L)));
        assertThat(group.errorOf(reset)).isEqualTo(GroupError.GROUP_NOT_EMPTY);
        group.call(heartbeat(-1));
        group.call(reset);
        assertThat(session.acquire(1)).containsExactly(new AcquiredRange(5, 5, 1));
        group.call(new ShareEvent.DeleteOffsets(new TreeSet<>(List.of(PARTITION.topicId()))));

        forEachPrefix(from, () -> assertNoneFinished(5, 199, 200, 399));

        assertThat(group.snapshot().partitions()).isEmpty();
    }

    @Test
    void everyPrefixOfDroppingTheReadAheadSkipsAndRepeatsNoRecord() {
        group.append(900, 1);
        session.acquire(200);
        session.acknowledge(ACCEPT, 150, 150);
        session.poll(
                ShareDemand.NONE,
                false,
                Acknowledgement.of(PARTITION, 0, 149, Acknowledgement.Type.UNDELIVERED),
                Acknowledgement.of(PARTITION, 151, 199, Acknowledgement.Type.UNDELIVERED));
        int from = coordinator.log.size();
        group.call(heartbeat(-1));
        group.advance(40_000);

        forEachPrefix(
                from,
                () -> {
                    assertNoneFinished(0, 149, 151, 256, 899);
                    assertThat(group.inspect(150).state()).isEqualTo(RecordState.FINISHED);
                });

        assertThat(group.state().nextOffset()).isEqualTo(151);
    }

    @Test
    void pagesOfAnInterruptedAppendDoNotReturn() {
        group.append(300, 1);
        session.await();
        coordinator.log.removeLast();
        group.failOver();
        group.logStartOffset = 300;
        session.await();

        group.failOver();

        assertThat(group.state().startOffset()).isEqualTo(300);
    }

    private void assertNoneFinished(long... offsets) {
        for (long offset : offsets) {
            assertThat(group.inspect(offset).state())
                    .as("offset %d", offset)
                    .isNotEqualTo(RecordState.FINISHED);
        }
    }

    /// Runs a check after loading each prefix, and again after a compaction and another failover.
    private void forEachPrefix(int minLength, Runnable check) {
        group.answersScans = false;
        var all = List.copyOf(coordinator.log);
        for (int length = minLength; length <= all.size(); length++) {
            coordinator.log.clear();
            coordinator.log.addAll(all.subList(0, length));
            group.failOver();
            check.run();
            var loaded = group.snapshot();
            coordinator.compact();
            group.failOver();
            check.run();
            assertThat(group.snapshot()).isEqualTo(loaded);
        }
    }

    private Optional<GroupError> delete() {
        return ((GroupEffect.StatusResponse) coordinator.request(GroupEvent.DeleteGroup::new))
                .error();
    }
}
