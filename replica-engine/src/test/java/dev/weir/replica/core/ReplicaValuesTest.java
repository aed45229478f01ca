// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.assignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.replication.LogTail;
import dev.weir.replica.core.replication.ReplicaOffsets;
import dev.weir.replica.core.status.FlushActivity;
import dev.weir.replica.core.status.ReplicaProgress;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Tests the value types of the replica state machine, such as partition assignments and
/// configurations. They must reject invalid arguments, and their helper methods must return correct
/// results.
class ReplicaValuesTest {

    private static final List<Integer> ALL = List.of(1, 2, 3, 4);

    private static AssignmentBuilder valid() {
        return AssignmentBuilder.from(assignment(1, 1, 1, ALL, ALL));
    }

    @ParameterizedTest
    @CsvSource({"-1, -1, -1, 0", "-2, 0, 0, 1", "7, -1, 0, 1", "7, 0, -1, 1"})
    void rejectsInvalidBatch(long producerId, short epoch, int sequence, int recordCount) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new BatchSummary(producerId, epoch, sequence, recordCount, 0));
    }

    @Test
    void rejectsInconsistentAssignment() {
        for (var builder :
                List.of(
                        valid().leader(-2),
                        valid().epochs(-1, 1),
                        valid().epochs(1, -1),
                        valid().isr(List.of(1, 9)),
                        valid().elr(List.of(9)),
                        valid().replicationFactor(0),
                        valid().replicationFactor(5),
                        valid().isr(List.of(2)))) {
            assertThatIllegalArgumentException().isThrownBy(builder::build);
        }
        List<Integer> none = List.of();
        var deletion = DeletionBoundary.NONE;
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () ->
                                new PartitionAssignment(
                                        -1,
                                        1,
                                        1,
                                        List.of(),
                                        1,
                                        none,
                                        none,
                                        false,
                                        0,
                                        0,
                                        deletion,
                                        RemoteLogState.NONE))
                .withMessageContaining("non-empty replica list");
    }

    @Test
    void findsReplicaByNode() {
        assertThat(valid().build().replica(3).map(AssignedReplica::nodeId)).contains(3);
        assertThat(valid().build().replica(9)).isEmpty();
    }

    @Test
    void addedReplicaIsNewUntilItCanBeElected() {
        var adding = valid().replicationFactor(1).isr(List.of(1, 2)).elr(List.of(3)).build();

        assertThat(ALL.stream().filter(adding::isNewReplica)).containsExactly(4);
    }

    @ParameterizedTest
    @CsvSource({"LEADER, 1, 0, 0", "FSYNC, 0, 0, 0", "FSYNC, 1, -1, 0", "FSYNC, 1, 0, -1"})
    void rejectsInvalidConfig(Durability durability, int minIsr, long afterMs, long beforeMs) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new PartitionConfig(durability, minIsr, afterMs, beforeMs));
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1, 1", "1, 0, 1, 1", "1, 1, 0, 1", "1, 1, 1, 0"})
    void rejectsLimitOfZero(int produces, int perProducer, int fetches, long lagMs) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ReplicaLimits(produces, perProducer, fetches, lagMs));
    }

    @ParameterizedTest
    @CsvSource({"-1, 5, 5", "3, 5, 2", "0, 5, 6"})
    void rejectsRecoveredOffsetsThatAreOutOfOrder(long start, long end, long durableEnd) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new RecoveredLogState(start, end, durableEnd, 1, 0));
    }

    @Test
    void rejectsImpossibleOffsets() {
        assertThatIllegalStateException().isThrownBy(() -> new ReplicaOffsets(1, 5, -1));
        assertThatIllegalStateException().isThrownBy(() -> new ReplicaOffsets(1, 5, 6));
        assertThatIllegalArgumentException().isThrownBy(() -> new HighWatermark(-1));
    }

    @Test
    void progressIsMeasuredAtTheDurabilityOfTheTopic() {
        var progress =
                new ReplicaProgress(1, true, true, OptionalLong.of(9), OptionalLong.of(4), 0);

        assertThat(progress.end(Durability.FSYNC)).hasValue(4);
        assertThat(progress.end(Durability.REPLICATED)).hasValue(9);
    }

    @Test
    void combinesOldestFlushWithSlowFlushesOfBusierDisk() {
        var stalled = new FlushActivity(900, 1, 30, 30);
        var busy = new FlushActivity(10, 5, 40, 200);

        assertThat(List.of(stalled.max(busy), busy.max(stalled)))
                .containsOnly(new FlushActivity(900, 5, 40, 200));
    }

    @Test
    void ordersRegistrationsAndIdentitiesByTheirFirstField() {
        assertThat(new ParticipantRegistration(2, 1))
                .isGreaterThan(new ParticipantRegistration(1, 9))
                .isLessThan(new ParticipantRegistration(2, 2));
        assertThat(new ProducerIdentity(2, (short) 1))
                .isGreaterThan(new ProducerIdentity(1, (short) 9))
                .isLessThan(new ProducerIdentity(2, (short) 2));
    }

    @Test
    void outcomeCoversOnlyTheEpochsOfItsProducerId() {
        var run = new OutcomeRun(7, (short) 2, (short) 3, true, 1, false);

        assertThat(IntStream.range(0, 6).filter(epoch -> run.covers(7, epoch)))
                .containsExactly(2, 3);
        assertThat(run.covers(8, 2)).isFalse();
    }

    @Test
    void transactionalProducerIdsSpanAllShards() {
        long first = TransactionalProducerIds.of(0, 0);
        long end = TransactionalProducerIds.of(TransactionalProducerIds.SHARD_COUNT, 0);

        assertThat(
                        LongStream.of(first - 1, first, end - 1, end)
                                .filter(TransactionalProducerIds::contains))
                .containsExactly(first, end - 1);
        assertThat(TransactionalProducerIds.shardOf(end - 1)).isEqualTo(23);
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "2, 5", "3, 5", "4, 9"})
    void epochOfALogTailEndsAtTheNextEpochOrTheLogEnd(int epoch, long endOffset) {
        var tail = new LogTail(9, 8, LeaderEpochHistory.empty().assign(2, 2).assign(4, 5));

        assertThat(tail.endOfEpoch(epoch)).isEqualTo(endOffset);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "same log, 2, 4, 9, 0",
        "earlier start, 0, 4, 9, 0",
        "later start, 3, 4, 9, 0",
        "earlier end, 2, 4, 6, 2",
        "other last epoch, 2, 3, 9, 3"
    })
    void logTailCountsTheCommittedOffsetsThatAnotherLogLacks(
            String name, long startOffset, int lastEpoch, long endOffset, long missingCount) {
        var tail = new LogTail(9, 8, LeaderEpochHistory.empty().assign(2, 2).assign(4, 5));
        var epochs = LeaderEpochHistory.empty().assign(2, startOffset).assign(lastEpoch, 5);

        assertThat(tail.committedOffsetsMissingFrom(new LogTail(endOffset, 5, epochs)))
                .as(name)
                .isEqualTo(missingCount);
    }
}
