// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.LOCK_MS;
import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.core.ShareGroupFixture.demand;
import static dev.weir.broker.service.group.core.ShareGroupFixture.heartbeat;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tests that a share group skips no record that has taken the offset of a lost one.
class ShareTruncationTest {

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
    void kafkaConsumersWaitUntilTheLossIsAcknowledged() {
        acquireOffsetOne();

        replaceOffsetOne();

        assertThat(kafka.acquire(10)).isEmpty();
        assertThat(kafka.tryAcknowledge(ACCEPT, 1, 1)).isFalse();
        group.advance(86_400_000);
        group.failOver();
        assertKafkaConsumersWaitFor(() -> group.acknowledgeLoss(PARTITION));
    }

    @Test
    void grpcMembersContinueDuringTheHold() {
        acquireOffsetOne();

        replaceOffsetOne();

        assertThat(grpc.acquire(10)).containsExactly(new AcquiredRange(1, 5, 1));
        grpc.acknowledge(ACCEPT, 1, 5);
    }

    @Test
    void holdAffectsOnlyThePartitionWithTheLoss() {
        acquireOffsetOne();
        replaceOffsetOne();
        var intact = ShareGroupFixture.newPartition(1).state().toBuilder().leaderEpoch(1).build();
        group.apply(new PartitionCreated(PARTITION.topicId(), 1, intact));
        group.call(new ShareEvent.Await(kafka.id, demand(20, false), 0));

        assertThat(kafka.poll(demand(20, false), false).acquired())
                .extracting(each -> each.partition().partition())
                .containsExactly(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"ACCEPT", "RELEASE", "REJECT"})
    void acknowledgementOfASurvivingRecordFailsAndUsesNoAttempt(Acknowledgement.Type type) {
        group.configure("share.delivery.count.limit", 2);
        acquireOffsetOne();
        group.electUncleanly(2, 0);

        assertThat(kafka.tryAcknowledge(type, 1, 1)).isFalse();

        assertThat(grpc.acquire(10)).containsExactly(new AcquiredRange(1, 1, 1));
    }

    @Test
    void acknowledgingTheLossWakesAWaitingConsumer() {
        acquireOffsetOne();
        replaceOffsetOne();
        long callId = kafka.await();
        group.advance(1_000);

        group.acknowledgeLoss(PARTITION);
        group.advance(100);

        assertThat(((GroupEffect.ShareReply) group.coordinator.responseTo(callId)).result())
                .isEqualTo(new ShareResult.Awaited(true));
    }

    @ParameterizedTest
    @EnumSource
    void holdSurvivesALossOfTheGroupsState(StateLoss loss) {
        loseStateAfterElection(loss);

        assertKafkaConsumersWaitFor(() -> group.acknowledgeLoss(PARTITION));
    }

    @ParameterizedTest
    @EnumSource
    void lossOfStateAloneRefusesNothing(StateLoss loss) {
        loseState(loss, deliverOffsetOne());

        kafka.acquire(1);
        kafka.acknowledge(ACCEPT, 1, 1);
    }

    @Test
    void replacementIsNotDeliveredBeforeTheMetadataReportsTheElection() {
        group.delaysElections = true;
        loseStateAfterElection(StateLoss.DELETED_GROUP);
        assertThat(kafka.acquire(10)).isEmpty();

        group.announceLeader();

        assertKafkaConsumersWaitFor(() -> group.acknowledgeLoss(PARTITION));
    }

    @Test
    void kafkaConsumersWaitUntilAQuorumRecoveryIsAcknowledged() {
        group.append(1, 1);
        kafka.acquire(1);

        group.recoverQuorum();
        group.append(5, 1);

        assertKafkaConsumersWaitFor(() -> group.apply(RecoveryAcknowledgement.toRecord(1)));
    }

    @Test
    void unrecordedLossIsReportedUntilTheMetadataHasIt() {
        acquireOffsetOne();
        var report = new ShareTask.ReportLoss(GroupFixture.GROUP, PARTITION);

        group.electUnnoticed(1, 0);
        group.append(5, 1);

        assertThat(group.lossReports).containsExactly(report);
        group.failOver();
        assertThat(kafka.acquire(10)).isEmpty();
        assertThat(group.lossReports).containsExactly(report, report);
        assertThat(group.state().scanFailure()).contains("has not recorded the loss");

        group.recordLoss();

        assertKafkaConsumersWaitFor(() -> group.acknowledgeLoss(PARTITION));
        assertThat(group.lossReports).hasSize(2);
    }

    @Test
    void lossIsNotReportedWhileAnotherReplicaMayHaveTheRecords() {
        group.addLaggingReplica();
        acquireOffsetOne();

        group.electUnnoticed(1, 0);
        group.append(5, 1);

        assertThat(kafka.acquire(10)).isEmpty();
        assertThat(group.lossReports).isEmpty();
        assertThat(group.state().scanFailure())
                .contains("'weir cluster elect-leaders --topic t --partition 0 --unclean'");
    }

    @Test
    void onlyKafkaConsumersWaitWhileALossCannotBeRecorded() {
        group.addLaggingReplica();
        acquireOffsetOne();

        group.electUnnoticed(1, 0);
        group.append(5, 1);
        group.failOver();

        assertThat(kafka.acquire(10)).isEmpty();
        assertThat(kafka.tryAcknowledge(ACCEPT, 1, 1)).isFalse();
        assertThat(grpc.acquire(10)).containsExactly(new AcquiredRange(1, 5, 1));
        grpc.acknowledge(ACCEPT, 1, 5);
    }

    @Test
    void resetBeyondTheEndOfTheLogIsNoLoss() {
        group.append(1, 1);
        group.call(heartbeat(-1));
        group.call(new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(PARTITION, 9L))));
        group.changeLeader();
        assertThat(kafka.acquire(10)).isEmpty();

        group.append(1, 1);

        assertThat(kafka.acquire(10)).containsExactly(new AcquiredRange(1, 1, 1));
        assertThat(group.lossReports).isEmpty();
    }

    @Test
    void epochThatCompactionHasRemovedIsNoLoss() {
        group.append(1, 1);
        kafka.acquire(1);
        group.changeLeader();
        group.append(1, 1);
        kafka.acquire(1);
        kafka.acknowledge(ACCEPT, 1, 1);

        group.forgetEpoch(1);
        group.changeLeader();

        // The fixture keeps the record, so its second delivery shows that the group has rewound.
        assertThat(kafka.acquire(10)).containsExactly(new AcquiredRange(1, 1, 1));
        assertThat(group.lossReports).isEmpty();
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
    private int deliverOffsetOne() {
        group.configure("share.auto.offset.reset", "earliest");
        group.logStartOffset = 1;
        group.append(1, 1);
        kafka.acquire(1);
        int records = group.coordinator.log.size();
        group.append(1, 1);
        assertThat(kafka.acquire(1)).containsExactly(new AcquiredRange(1, 1, 1));
        group.advance(LOCK_MS);
        group.call(heartbeat(1));
        return records;
    }

    private void loseStateAfterElection(StateLoss loss) {
        int keptRecords = deliverOffsetOne();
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

    /// Checks that a new consumer gets the offsets 1 to 5 only after the operator's action.
    private void assertKafkaConsumersWaitFor(Runnable acknowledgeLoss) {
        var restarted = group.kafkaSession();
        assertThat(restarted.acquire(10)).isEmpty();

        acknowledgeLoss.run();

        assertThat(restarted.acquire(10)).containsExactly(new AcquiredRange(1, 5, 1));
        restarted.acknowledge(ACCEPT, 1, 5);
    }
}
