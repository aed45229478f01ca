// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.LOCK_MS;
import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.core.ShareGroupFixture.demand;
import static dev.weir.broker.service.group.core.ShareGroupFixture.heartbeat;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RELEASE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests that a share group skips no record that has taken the offset of a lost one.
class ShareTruncationTest {

    private static final int MAX_COPIES = 25;

    /// The ways in which a group loses its knowledge of deliveries.
    enum StateLoss {
        TRUNCATED_LOG,
        EMPTY_LOG,
        DELETED_OFFSETS,
        DELETED_GROUP
    }

    private final ShareGroupFixture group = new ShareGroupFixture();
    private final ShareGroupFixture.Session grpc = group.grpcSession();
    private final ShareGroupFixture.Session kafka = group.kafkaSession();

    @Test
    void lateAcknowledgementInAnotherSessionDoesNotFinishTheReplacement() {
        acquireOffsetOne();
        kafka.close();
        replaceOffsetOne();
        group.failOver();
        for (int i = 0; i < 10; i++) {
            group.advance(LOCK_MS);
            group.call(heartbeat(1));
        }

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @Test
    void abandonedPrefetchesDuringVerificationDoNotExhaustTheAttempts() {
        group.configure("share.delivery.count.limit", 5);
        loseStateAfterElection(StateLoss.DELETED_GROUP);

        for (int i = 0; i <= MAX_COPIES; i++) {
            assertThat(acquireAndClose()).isOne();
            pollOnce("none");
        }

        assertThat(group.state().totals().accepted()).isOne();
    }

    @Test
    void recordThatUnverifiedMembersAlwaysAbandonIsGivenUp() {
        loseStateAfterElection(StateLoss.DELETED_GROUP);
        int deliveryLimit = 5;
        group.configure("share.delivery.count.limit", deliveryLimit);

        for (int i = 0; i < deliveryLimit * (MAX_COPIES + 1); i++) {
            assertThat(acquireAndClose()).isOne();
        }

        assertThat(acquireAndClose()).isEqualTo(2);
    }

    @Test
    void retriedAcknowledgementDoesNotVerifyItsMember() {
        acquireOffsetOne();
        replaceOffsetOne();
        kafka.acquire(1);
        long received = kafka.receivedSequence;

        for (var demand : List.of(ShareDemand.NONE, demand(1, false), demand(1, false))) {
            kafka.receivedSequence = received;
            assertThat(
                            kafka.poll(demand, false, Acknowledgement.of(PARTITION, 1, 1, ACCEPT))
                                    .refused())
                    .containsExactly(0);
        }
    }

    @Test
    void memberThatWasRemovedDuringTheElectionIsUnverified() {
        acquireOffsetOne();
        group.advance(45_000);
        replaceOffsetOne();

        assertThat(group.errorOf(heartbeat(1))).isEqualTo(GroupError.UNKNOWN_MEMBER);
        group.call(heartbeat(0));

        assertOnlySecondAcknowledgementCounts(kafka);
    }

    static Stream<Arguments> stateLosses() {
        var cases = Stream.<Arguments>builder();
        for (var loss : StateLoss.values()) {
            for (boolean precedesElection : List.of(true, false)) {
                cases.add(Arguments.of(loss, precedesElection, 2, false));
                cases.add(Arguments.of(loss, precedesElection, 1, true));
            }
        }
        return cases.build();
    }

    @ParameterizedTest
    @MethodSource("stateLosses")
    void forgottenDeliveriesDoNotFinishTheReplacement(
            StateLoss loss, boolean precedesElection, int copies, boolean joinsAsNew) {
        int keptRecords = deliverOffsetOne(copies);
        if (precedesElection) {
            loseState(loss, keptRecords);
            replaceOffsetOne();
        } else {
            replaceOffsetOne();
            loseState(loss, keptRecords);
        }
        if (joinsAsNew) {
            joinAsNewMember();
        }

        for (int i = 0; i < copies; i++) {
            kafka.acquire(1);
            assertThat(kafka.tryAcknowledge(ACCEPT, 1, 1)).as("late acknowledgement").isFalse();
        }

        assertVerifiedAfter(MAX_COPIES - copies, kafka);
    }

    @ParameterizedTest
    @EnumSource
    void consumersThatPollOnceAdvanceAfterALossOfState(StateLoss loss) {
        loseStateAfterElection(loss);

        for (int i = 0; i < MAX_COPIES; i++) {
            pollOnce("none");
        }
        assertThat(group.state().totals().accepted()).isZero();
        for (int i = 0; i < MAX_COPIES + 2; i++) {
            pollOnce("none");
        }

        assertThat(group.state().totals().accepted()).isEqualTo(5);
        assertThat(group.state().totals().redelivered()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void acknowledgingTheLossEndsTheRepetitions(StateLoss loss) {
        loseStateAfterElection(loss);

        group.acknowledgeLoss(PARTITION);
        group.acknowledgeLoss(GroupFixture.SHARD);

        assertThat(kafka.acquire(10)).containsExactly(new AcquiredRange(1, 5, 1));
        kafka.acknowledge(ACCEPT, 1, 5);
    }

    @Test
    void acknowledgingTheLossKeepsTheStoredBounds() {
        acquireOffsetOne();
        replaceOffsetOne();

        group.acknowledgeLoss(PARTITION);

        assertOnlySecondAcknowledgementCounts(kafka);
    }

    @ParameterizedTest
    @EnumSource
    void lossOfStateAloneRefusesNothing(StateLoss loss) {
        loseState(loss, deliverOffsetOne(1));

        kafka.acquire(1);
        kafka.acknowledge(ACCEPT, 1, 1);
    }

    @Test
    void refusalsOfOtherSessionsDoNotRestartAVerification() {
        loseStateAfterElection(StateLoss.DELETED_GROUP);
        pollOnce("none");

        assertVerifiedAfter(MAX_COPIES, kafka);
    }

    @Test
    void highDeliveryLimitRaisesTheNumberOfCopies() {
        group.configure("share.delivery.count.limit", 40);
        deliverOffsetOne(30);

        replaceOffsetOne();

        assertVerifiedAfter(30, kafka);
    }

    @Test
    void replacementIsNotDeliveredBeforeTheMetadataReportsTheElection() {
        group.delaysElections = true;
        loseStateAfterElection(StateLoss.DELETED_GROUP);
        assertThat(kafka.acquire(10)).isEmpty();

        group.announceLeader();

        assertVerifiedAfter(MAX_COPIES, kafka);
    }

    @Test
    void lateGrpcAcknowledgementDoesNotFinishALockThatWasNeverReceived() {
        group.append(1, 1);
        grpc.acquire(1);
        long received = grpc.sequence;
        group.electUncleanly(0, 0);
        group.append(1, 1);
        assertThat(grpc.acquire(1)).containsExactly(new AcquiredRange(0, 0, 1));
        int keptRecords = group.coordinator.log.size();
        grpc.receivedSequence = received;
        grpc.poll(ShareDemand.NONE, false);

        group.truncateState(keptRecords);

        var late = new Acknowledgement(PARTITION, 0, 0, ACCEPT, 1, 0, "", received);
        assertThat(grpc.poll(ShareDemand.NONE, false, late).refused()).containsExactly(0);
    }

    @Test
    void removedMemberThatJoinsLikeANewOneIsUnverified() {
        acquireOffsetOne();
        group.advance(600_000);
        replaceOffsetOne();
        group.failOver();

        group.call(heartbeat(0));

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @Test
    void inventedMemberIdsDoNotHideAReturningMember() {
        acquireOffsetOne();
        group.advance(600_000);
        replaceOffsetOne();
        group.advance(3_600_000);
        for (int i = 0; i < 2_100; i++) {
            group.send(heartbeat("invented-" + i, 1));
        }

        assertThat(group.errorOf(heartbeat(1))).isEqualTo(GroupError.UNKNOWN_MEMBER);
        group.failOver();
        group.call(heartbeat(0));
        group.failOver();

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @Test
    void memberWhoseReturnIsDelayedByAFullCoordinatorIsUnverified() {
        acquireOffsetOne();
        group.advance(600_000);
        replaceOffsetOne();
        group.advance(3_600_000);
        group.coordinator.failOver(new GroupMemoryBudget(1));
        assertThat(group.errorOf(heartbeat(1))).isEqualTo(GroupError.UNKNOWN_MEMBER);
        for (int i = 0; i < 10; i++) {
            group.advance(600_000);
            assertThat(group.errorOf(heartbeat(0))).isEqualTo(GroupError.COORDINATOR_FULL);
        }

        group.failOver();
        group.call(heartbeat(0));

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @Test
    void memberThatLeavesAndJoinsAgainStaysUnverified() {
        acquireOffsetOne();
        replaceOffsetOne();

        group.call(heartbeat(-1));
        group.failOver();
        group.call(heartbeat(0));

        assertOnlySecondAcknowledgementCounts(kafka);
    }

    @Test
    void memberThatJoinsLaterIsTrustedAboveTheAmbiguousOffsets() {
        acquireOffsetOne();
        replaceOffsetOne();
        grpc.acquire(1);
        grpc.acknowledge(ACCEPT, 1, 1);
        joinAsNewMember();

        assertThat(kafka.acquire(10)).containsExactly(new AcquiredRange(2, 5, 1));
        group.call(heartbeat(-1));
        kafka.acknowledge(ACCEPT, 2, 5);
    }

    @Test
    void removedMemberThatJoinsADayLaterIsUnverified() {
        acquireOffsetOne();
        replaceOffsetOne();

        joinAsNewMember();

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void resetKeepsOffsetsAmbiguous(boolean precedesLoss) {
        acquireOffsetOne();
        group.call(heartbeat(-1));
        if (!precedesLoss) {
            replaceOffsetOne();
        }
        group.call(new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(PARTITION, 1L))));
        if (precedesLoss) {
            replaceOffsetOne();
        }

        joinAsNewMember();

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @Test
    void twoBufferedDeliveriesOfALostRecordDoNotVerifyTheirMember() {
        acquireOffsetOne();
        group.advance(LOCK_MS);
        assertThat(kafka.acquire(1)).containsExactly(new AcquiredRange(1, 1, 2));
        replaceOffsetOne();

        kafka.acquire(1);
        assertThat(kafka.tryAcknowledge(ACCEPT, 1, 1)).isFalse();

        assertOnlySecondAcknowledgementCounts(kafka);
    }

    @Test
    void refusedReleaseDoesNotConfirmALateAccept() {
        acquireOffsetOne();
        replaceOffsetOne();
        joinAsNewMember();
        var other = group.kafkaSession();
        other.acquire(1);
        assertThat(other.tryAcknowledge(RELEASE, 1, 1)).isFalse();
        other.close();

        assertOnlySecondAcknowledgementCounts(group.kafkaSession());
    }

    @Test
    void refusalsSurviveAFailover() {
        acquireOffsetOne();
        replaceOffsetOne();
        joinAsNewMember();
        pollOnce("none");

        joinAsNewMember();
        pollOnce("none");

        assertThat(group.state().totals().accepted()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"none, true, 4", "dropped, true, 4", "none, false, 12", "released, false, 12"})
    void consumersThatPollOnceAdvanceWithoutUsingAttempts(
            String prefetch, boolean joinsLater, int maxRuns) {
        acquireOffsetOne();
        group.append(4, 1);
        kafka.acquire(4);
        replaceOffsetOne();
        if (joinsLater) {
            joinAsNewMember();
        }

        for (int i = 0; i < maxRuns; i++) {
            pollOnce(prefetch);
        }

        assertThat(group.state().totals().accepted()).isEqualTo(5);
        assertThat(group.state().totals().redelivered()).isZero();
    }

    @Test
    void resetDoesNotVerifyAFormerMember() {
        acquireOffsetOne();
        replaceOffsetOne();
        group.call(heartbeat(-1));

        group.call(new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(PARTITION, 1L))));
        group.call(heartbeat(0));
        group.call(new ShareEvent.Await(kafka.id, demand(10, false), 0));

        assertThat(kafka.acquire(10)).containsExactly(new AcquiredRange(1, 1, 1));
        assertThat(kafka.tryAcknowledge(ACCEPT, 1, 1)).isFalse();
    }

    @Test
    void verificationDoesNotCoverTheNextLoss() {
        acquireOffsetOne();
        replaceOffsetOne();
        assertOnlySecondAcknowledgementCounts(kafka);

        replaceOffsetOne();

        assertOnlySecondAcknowledgementCounts(kafka);
    }

    @Test
    void quorumRecoveryAddsNoMemoryAndWritesOnlyHeaders() {
        for (int i = 1; i < 10; i++) {
            group.apply(ShareGroupFixture.newPartition(i));
            group.call(heartbeat("m" + i, 0));
        }
        kafka.acquire(1);
        long usedBytes = group.coordinator.shard.usedBytes();
        int written = group.coordinator.log.size();

        group.recoverQuorum();

        assertThat(group.coordinator.shard.usedBytes()).isEqualTo(usedBytes);
        assertThat(group.coordinator.log).hasSize(written + 10);
    }

    @Test
    void memberIsVerifiedOnceInEachPartition() {
        recoverQuorumWithTwoPartitions();

        assertThat(acceptAllAndCountRefusals()).isEqualTo(2 * MAX_COPIES);
    }

    @Test
    void memberWithoutMemoryForProofsIsVerifiedAgainAndAdvances() {
        var memory = new GroupMemoryBudget(1 << 20);
        group.coordinator.failOver(memory);
        recoverQuorumWithTwoPartitions();
        memory.add(group.scans.get(PARTITION).owner(), 2 << 20);

        assertThat(acceptAllAndCountRefusals()).isGreaterThan(2 * MAX_COPIES);
    }

    @Test
    void cleanElectionsRepeatNothing() {
        acquireOffsetOne();
        for (int i = 0; i < 20; i++) {
            group.changeLeader();
            group.changeLeader();
            group.append(1, 1);
        }

        kafka.acknowledge(ACCEPT, 1, 1);
        assertThat(kafka.acquire(50)).containsExactly(new AcquiredRange(2, 21, 1));
    }

    @Test
    void groupWithoutMembersLaterReceivesTheRecordsOfAReturningLeader() {
        group.append(2, 1);
        group.electUncleanly(2, 0);
        group.append(3, 1);
        grpc.acquire(5);
        grpc.acknowledge(ACCEPT, 0, 4);
        group.call(heartbeat(-1));
        group.failOver();

        group.electUncleanly(2, 6);

        assertThat(grpc.acquire(10)).containsExactly(new AcquiredRange(2, 7, 1));
    }

    @Test
    void idleGroupRewindsWithoutWaitingForAMember() {
        group.append(5, 1);
        grpc.acquire(5);
        grpc.acknowledge(ACCEPT, 0, 4);
        group.advance(86_400_000);

        replaceOffsetOne();

        assertThat(group.state().startOffset()).isEqualTo(1);
        assertThat(group.scans).isEmpty();
    }

    @Test
    void membersAreUnverifiedUntilAQuorumRecoveryIsAcknowledged() {
        group.append(1, 1);
        kafka.acquire(1);

        group.recoverQuorum();
        group.append(5, 1);
        assertVerifiedAfter(MAX_COPIES, kafka);

        group.apply(RecoveryAcknowledgement.toRecord(1));
        group.failOver();
        group.append(1, 1);
        kafka.acquire(1);
        kafka.acknowledge(ACCEPT, 6, 6);
    }

    @Test
    void groupThatIsPausedAtALimitRewinds() {
        group.configure("share.ordering", "key");
        group.configure("share.partition.max.pending.records", 100);
        group.append(200, 1);
        grpc.acquire(1);
        assertThat(group.state().limit()).isEqualTo(Limit.PENDING_RECORDS);

        group.electUncleanly(50, 0);

        assertThat(group.state().nextOffset()).isEqualTo(50);
    }

    @Test
    void resetDoesNotSkipRecordsThatAreWrittenAfterIt() {
        group.append(5, 1);
        group.call(heartbeat(-1));
        group.call(new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(PARTITION, 5L))));
        group.failOver();

        replaceOffsetOne();

        assertThat(grpc.acquire(10)).containsExactly(new AcquiredRange(1, 5, 1));
    }

    @Test
    void startAtTheEndDoesNotSkipRecordsThatAreWrittenAfterIt() {
        group.append(5, 1);
        assertThat(kafka.acquire(1)).isEmpty();
        group.failOver();

        replaceOffsetOne();

        assertThat(grpc.acquire(10)).containsExactly(new AcquiredRange(1, 5, 1));
    }

    @Test
    void recreatedTopicIsReadFromItsStart() {
        acquireOffsetOne();
        group.coordinator.deleteTopic("t");
        var id = new UUID(7, 7);
        group.apply(
                new TopicCreated(id, "t"),
                new PartitionCreated(id, 0, ShareGroupFixture.newPartition(0).state()));
        var demand = new ShareDemand(new TreeSet<>(List.of(id)), new TreeSet<>(), 10, 1_000, false);
        group.call(new ShareEvent.Await(kafka.id, demand, 0));

        assertThat(kafka.poll(demand, false).acquired().getFirst().ranges())
                .containsExactly(new AcquiredRange(0, 1, 1));
        assertThat(kafka.tryAcknowledge(ACCEPT, 1, 1)).isFalse();
    }

    @Test
    void logWithoutEvidenceOfCommonRecordsIsReadFromItsStart() {
        var read =
                new LogVersion(
                        3,
                        LeaderEpochHistory.empty().assign(3, 50),
                        Optional.of(new LogVersion.Batch(60, 1)));
        var sameEpoch = new EpochEnd(3, 90);
        int recovered = RecoveredLeaderEpochs.SKIPPED;

        assertThat(read.commonEndOffset(4, 10, _ -> new EpochEnd(2, 90), _ -> true)).isEqualTo(10);
        assertThat(read.commonEndOffset(recovered, 10, _ -> sameEpoch, _ -> false)).isEqualTo(10);
        assertThat(read.commonEndOffset(recovered, 10, _ -> sameEpoch, _ -> true)).isEqualTo(90);
        assertThat(read.commonEndOffset(4, 10, _ -> sameEpoch, _ -> false)).isEqualTo(90);
    }

    /// Delivers the log's only record, and returns the size of the group's log before that.
    private int deliverOffsetOne(int copies) {
        group.configure("share.auto.offset.reset", "earliest");
        group.logStartOffset = 1;
        group.append(1, 1);
        kafka.acquire(1);
        int records = group.coordinator.log.size();
        group.append(1, 1);
        for (int count = 1; count <= copies; count++) {
            assertThat(kafka.acquire(1)).containsExactly(new AcquiredRange(1, 1, count));
            group.advance(LOCK_MS);
            group.call(heartbeat(1));
        }
        return records;
    }

    private void loseStateAfterElection(StateLoss loss) {
        int keptRecords = deliverOffsetOne(1);
        replaceOffsetOne();
        loseState(loss, keptRecords);
    }

    /// Loses the state, and lets the group start in the partition again.
    private void loseState(StateLoss loss, int keptRecords) {
        group.call(heartbeat(-1));
        switch (loss) {
            case TRUNCATED_LOG -> group.truncateState(keptRecords);
            case EMPTY_LOG -> group.truncateState(0);
            case DELETED_OFFSETS ->
                    group.call(
                            new ShareEvent.DeleteOffsets(
                                    new TreeSet<>(List.of(PARTITION.topicId()))));
            case DELETED_GROUP ->
                    group.coordinator.handle(
                            new GroupEvent.DeleteGroup(group.coordinator.nextCallId()));
        }
        group.call(heartbeat(0));
        group.call(new ShareEvent.Await(kafka.id, demand(1, false), 0));
    }

    /// Joins long after the group has forgotten the member.
    private void joinAsNewMember() {
        group.call(heartbeat(-1));
        group.advance(86_400_000);
        group.failOver();
        group.call(heartbeat(0));
        group.failOver();
    }

    /// Accepts the records of one poll in a new session, and closes it.
    ///
    /// @param prefetch the fate of a repetition: `none`, `dropped` or `released`
    private void pollOnce(String prefetch) {
        var session = group.kafkaSession();
        for (var range : session.acquire(10)) {
            long first = range.firstOffset();
            if (!session.tryAcknowledge(ACCEPT, first, range.lastOffset())
                    && !prefetch.equals("none")) {
                session.acquire(10);
                if (prefetch.equals("released")) {
                    session.tryAcknowledge(RELEASE, first, first);
                }
            }
        }
        session.close();
    }

    private void recoverQuorumWithTwoPartitions() {
        group.apply(ShareGroupFixture.newPartition(1));
        kafka.acquire(1);
        group.recoverQuorum();
        group.append(10, 1);
    }

    private int acceptAllAndCountRefusals() {
        int refusals = 0;
        for (int i = 0; i < 20 * (MAX_COPIES + 1); i++) {
            for (var acquired : kafka.poll(demand(1, false), false).acquired()) {
                long offset = acquired.ranges().getFirst().firstOffset();
                var accept = Acknowledgement.of(acquired.partition(), offset, offset, ACCEPT);
                refusals += kafka.poll(ShareDemand.NONE, false, accept).refused().size();
            }
        }
        assertThat(group.snapshot().partitions())
                .extracting(each -> each.totals().accepted())
                .containsExactly(10L, 10L);
        return refusals;
    }

    /// Returns the offset of the record that a new session has acquired and abandoned.
    private long acquireAndClose() {
        var session = group.kafkaSession();
        long offset = session.acquire(1).getFirst().firstOffset();
        session.close();
        return offset;
    }

    private void acquireOffsetOne() {
        group.append(1, 1);
        kafka.acquire(1);
        group.append(1, 1);
        assertThat(kafka.acquire(1)).containsExactly(new AcquiredRange(1, 1, 1));
    }

    private void replaceOffsetOne() {
        group.electUncleanly(1, 0);
        group.append(5, 1);
    }

    private void assertOnlySecondAcknowledgementCounts(ShareGroupFixture.Session session) {
        assertVerifiedAfter(1, session);
    }

    private void assertVerifiedAfter(int refusals, ShareGroupFixture.Session session) {
        for (int i = 0; i < refusals; i++) {
            assertThat(session.acquire(10)).containsExactly(new AcquiredRange(1, 1, 1));
            assertThat(session.tryAcknowledge(ACCEPT, 1, 1)).isFalse();
        }
        assertThat(session.acquire(10)).containsExactly(new AcquiredRange(1, 1, 1));
        session.acknowledge(ACCEPT, 1, 1);

        assertThat(session.acquire(10)).containsExactly(new AcquiredRange(2, 5, 1));
        session.acknowledge(ACCEPT, 2, 5);
    }
}
