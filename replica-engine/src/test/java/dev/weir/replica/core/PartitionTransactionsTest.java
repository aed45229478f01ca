// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.OpenTransaction;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.transaction.BlockingTransaction;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests how a partition leader appends transactional batches and commit or abort markers,
/// including when the log rejects an append or the replica loses its leadership.
class PartitionTransactionsTest {

    private static final long PID = 7;
    private static final PartitionConfig MIN_ISR_2 =
            new PartitionConfig(
                    Durability.FSYNC, 2, PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS);

    private final ReplicaHarness replica = new ReplicaHarness();

    @Test
    void rejectedMarkerIsRepeatedAfterABackoff() {
        replica.log.openTransactions =
                List.of(new OpenTransaction(TransactionalProducerIds.of(0, 0), (short) 3, 0));
        replica.image(ReplicaHarness.alone(1), PartitionConfig.DEFAULT);
        respondWithCommit();
        var rejected = replica.take(ReplicaEffect.AppendMarker.class);
        assertThat(rejected).hasSize(1);

        replica.step(new ReplicaEvent.AppendRejected("the disk is full"));
        respondWithCommit();
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).isEmpty();

        replica.tick(100);
        respondWithCommit();
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).isEqualTo(rejected);
    }

    @Test
    void rejectedPlainBatchDoesNotDelayAMarker() {
        lead();
        write("a", 0);
        grant();
        replica.holdAppends = true;
        replica.produce("plain", ReplicaHarness.plain(1), Acks.ALL);
        replica.step(new ReplicaEvent.AppendRejected("the disk is full"));

        commit(1);

        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).hasSize(1);
    }

    @Test
    void retryOfRejectedTransactionalBatchDoesNotDelayAMarker() {
        lead();
        write("a", 0);
        grant();
        replica.log.openTransactions = List.of(new OpenTransaction(PID, (short) 3, 0));
        replica.holdAppends = true;
        write("b", 1);
        replica.step(new ReplicaEvent.AppendRejected("the disk is full"));

        write("retry", 1);
        commit(1);

        assertThat(replica.outcome("retry")).containsInstanceOf(ProduceOutcome.LogDirFull.class);
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).hasSize(1);
    }

    @Test
    void leaderThatIsAloneWithAnElrWritesNoMarker() {
        replica.log.openTransactions = List.of(new OpenTransaction(PID, (short) 3, 0));
        var replicas = List.of(ReplicaHarness.NODE, ReplicaHarness.OTHER);
        var alone =
                ReplicaHarness.assignment(
                        ReplicaHarness.NODE, 1, 1, replicas, List.of(ReplicaHarness.NODE));
        replica.image(
                AssignmentBuilder.from(alone).elr(List.of(ReplicaHarness.OTHER)).build(),
                PartitionConfig.DEFAULT);

        respondWithCommit();
        replica.tick(LogComparisonWindow.TIMEOUT_MS);
        respondWithCommit();
        commit(1);

        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).isEmpty();
        assertThat(sent()).isEmpty();
    }

    private void respondWithCommit() {
        var sent = replica.take(ReplicaEffect.SendToCoordinator.class);
        var query = (TransactionMessage.Query) sent.getLast().message();
        var committed = new TransactionMessage.Denial(TransactionRejection.EPOCH_ENDED, true);
        replica.step(
                new ReplicaEvent.FromCoordinator(
                        new TransactionMessage.QueryResponse(query, committed)));
    }

    private void lead() {
        replica.image(ReplicaHarness.alone(1), PartitionConfig.DEFAULT);
    }

    private void write(String name, int sequence) {
        var batch = ReplicaHarness.sequenced(PID, 3, sequence, 1);
        replica.produce(name, batch, OptionalLong.empty(), "app");
    }

    private List<TransactionMessage.ToCoordinator> sent() {
        return replica.take(ReplicaEffect.SendToCoordinator.class).stream()
                .map(ReplicaEffect.SendToCoordinator::message)
                .toList();
    }

    private void respond(TransactionMessage.Verdict verdict) {
        var query = (TransactionMessage.Query) sent().getLast();
        replica.step(
                new ReplicaEvent.FromCoordinator(
                        new TransactionMessage.QueryResponse(query, verdict)));
    }

    private void grant() {
        respond(new TransactionMessage.Grant("app", 60_000, OptionalLong.empty()));
    }

    private void commit(long sequence) {
        var run = new OutcomeRun(PID, (short) 3, (short) 3, true, sequence, false);
        replica.step(
                new ReplicaEvent.FromCoordinator(
                        new TransactionMessage.Outcomes(
                                replica.log.partition(), PID, List.of(run))));
    }

    private void appendMarker() {
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).hasSize(1);
        replica.step(new ReplicaEvent.Appended(++replica.endOffset));
    }

    private Optional<BlockingTransaction> blocking() {
        return replica.replica.report(replica.nowMs).blockingTransaction();
    }

    @Test
    void acknowledgesOutcomeOnlyWhenItsMarkerIsCommitted() {
        lead();
        write("a", 0);
        assertThat(replica.appends).isEmpty();
        grant();
        replica.flush();
        assertThat(replica.receipt("a").baseOffset()).isZero();

        commit(1);
        appendMarker();
        assertThat(sent()).isEmpty();
        replica.flush();

        assertThat(sent()).hasExactlyElementsOfTypes(TransactionMessage.Acknowledgement.class);
        assertThat(replica.replica.view().wantsTicks()).isFalse();
    }

    @Test
    void rejectedBatchOpensNoTransaction() {
        lead();
        write("gap", 5);
        grant();

        commit(1);

        assertThat(replica.outcome("gap")).contains(new ProduceOutcome.UnknownProducerId(PID));
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).isEmpty();
    }

    @Test
    void deniedBatchIsRejectedWithTheReason() {
        lead();
        write("a", 0);

        respond(new TransactionMessage.Denial(TransactionRejection.NOT_OPEN, false));

        assertThat(replica.outcome("a"))
                .contains(
                        new ProduceOutcome.TransactionRejected(
                                PID, (short) 3, TransactionRejection.NOT_OPEN));
    }

    @Test
    void newLeaderIsRecoveredWhenTheMarkersOfOpenTransactionsAreCommitted() {
        replica.log.openTransactions =
                List.of(
                        new OpenTransaction(PID, (short) 3, 0),
                        new OpenTransaction(PID + 1, (short) 3, 0));
        lead();
        assertThat(replica.replica.view().wantsTicks()).isTrue();
        grant();
        assertThat(replica.replica.view().areTransactionsRecovered()).isFalse();

        commit(1);
        appendMarker();
        assertThat(replica.replica.view().areTransactionsRecovered()).isFalse();

        replica.flush();
        assertThat(replica.replica.view().areTransactionsRecovered()).isTrue();
    }

    @Test
    void reportsOpenTransactionOnlyWhileItHoldsBackReaders() {
        lead();
        replica.produce("plain", ReplicaHarness.plain(1), Acks.ALL);
        write("a", 0);
        grant();
        replica.log.openTransactions = List.of(new OpenTransaction(PID, (short) 3, 1));
        replica.log.firstOpenOffset = 1;
        assertThat(blocking()).isEmpty();
        replica.step(new ReplicaEvent.FlushDone(1));
        assertThat(blocking()).isEmpty();

        replica.flush();

        assertThat(blocking().map(BlockingTransaction::transactionalId)).contains("app");
    }

    @Test
    void drainRejectsWaitingBatchAndIgnoresItsGrant() {
        lead();
        write("a", 0);

        replica.step(new ReplicaEvent.Drain());
        grant();

        assertThat(replica.outcome("a")).contains(new ProduceOutcome.Closed(false));
        assertThat(replica.appends).isEmpty();
    }

    @Test
    void lostLeadershipRejectsWaitingBatchAndIgnoresItsGrant() {
        lead();
        write("a", 0);

        replica.image(
                ReplicaHarness.assignment(2, 2, 2, List.of(1, 2), List.of(2)),
                PartitionConfig.DEFAULT);
        grant();

        assertThat(replica.outcome("a"))
                .contains(new ProduceOutcome.Rejected(new NotLeaderHint(2, 2), false));
        assertThat(replica.appends).isEmpty();
    }

    @Test
    void appendsNothingUntilARejectedFlushSucceeds() {
        lead();
        write("a", 0);
        replica.step(new ReplicaEvent.FlushRejected("the disk is full"));
        grant();
        assertThat(replica.appends).isEmpty();

        replica.flush();
        replica.tick(100);
        grant();

        assertThat(replica.appends).hasSize(1);
    }

    @Test
    void limitsAcknowledgementsThatWaitForACommit() {
        lead();
        write("a", 0);
        grant();
        commit(1);
        appendMarker();

        for (int sequence = 2; sequence <= 10_001; sequence++) {
            commit(sequence);
        }

        replica.flush();

        assertThat(sent()).hasSize(10_000);
    }

    @Test
    void reportsTheAbortOfATransactionThatBeganBeforeAnUncleanElection() {
        assertThat(endRecoveredTransaction(1, false))
                .containsExactly(
                        new ReplicaEffect.ReportAbortAfterUncleanElection(
                                TransactionalProducerIds.of(0, 0), 0));
    }

    @Test
    void doesNotReportAnAbortAfterACleanElection() {
        assertThat(endRecoveredTransaction(0, false)).isEmpty();
    }

    @Test
    void doesNotReportACommitAfterAnUncleanElection() {
        assertThat(endRecoveredTransaction(1, true)).isEmpty();
    }

    private List<ReplicaEffect.ReportAbortAfterUncleanElection> endRecoveredTransaction(
            int uncleanEpoch, boolean isCommitted) {
        replica.log.openTransactions =
                List.of(new OpenTransaction(TransactionalProducerIds.of(0, 0), (short) 3, 0));
        replica.image(
                AssignmentBuilder.from(ReplicaHarness.alone(1)).uncleanEpoch(uncleanEpoch).build(),
                PartitionConfig.DEFAULT);
        respond(new TransactionMessage.Denial(TransactionRejection.EPOCH_ENDED, isCommitted));
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).hasSize(1);
        return replica.take(ReplicaEffect.ReportAbortAfterUncleanElection.class);
    }

    @Test
    void acknowledgementDoesNotWaitForTheRecordsOfOtherProducers() {
        lead();
        write("a", 0);
        grant();
        commit(1);
        appendMarker();
        replica.flush();
        assertThat(sent()).hasSize(1);
        replica.produce("uncommitted", ReplicaHarness.plain(1), Acks.ALL);

        commit(2);

        assertThat(sent()).hasExactlyElementsOfTypes(TransactionMessage.Acknowledgement.class);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, true"})
    void leaderBelowTheMinimumIsrAcknowledgesProvisionallyIfItMayHaveLostRecords(
            int reopenedEpoch, boolean isProvisional) {
        var replicas = List.of(ReplicaHarness.NODE, ReplicaHarness.OTHER);
        var alone =
                ReplicaHarness.assignment(
                        ReplicaHarness.NODE, 1, 1, replicas, List.of(ReplicaHarness.NODE));
        replica.image(
                AssignmentBuilder.from(alone)
                        .elr(List.of(ReplicaHarness.OTHER))
                        .reopenedEpoch(reopenedEpoch)
                        .build(),
                PartitionConfig.DEFAULT);
        commit(1);
        assertThat(sent()).isEmpty();

        replica.tick(LogComparisonWindow.TIMEOUT_MS);
        commit(1);

        assertThat(sent())
                .map(TransactionMessage.Acknowledgement.class::cast)
                .extracting(TransactionMessage.Acknowledgement::isProvisional)
                .containsExactly(isProvisional);
    }

    @ParameterizedTest
    @CsvSource({"-1, 0, 0", "0, 0, 1", "1, 0, 0", "0, 1, 0"})
    void newLeaderWaitsForUncommittedRecordsThatMayBeTheProducersMarker(
            long markerOffset, long logStartOffset, int acknowledgementCount) {
        lead();
        replica.produce("committed", ReplicaHarness.plain(1), Acks.ALL);
        replica.flush();
        replica.produce("uncommitted", ReplicaHarness.plain(1), Acks.ALL);
        replica.log.startOffset = logStartOffset;
        replica.log.lastProducerOffset =
                markerOffset < 0 ? OptionalLong.empty() : OptionalLong.of(markerOffset);
        replica.image(ReplicaHarness.alone(2), PartitionConfig.DEFAULT);

        commit(1);

        assertThat(sent()).hasSize(acknowledgementCount);
    }

    @Test
    void newLeaderBelowTheMinimumIsrAcknowledgesProvisionallyWhileItReportsNoStableOffset() {
        lead();
        replica.produce("uncommitted", ReplicaHarness.plain(1), Acks.ALL);
        leadBelowTheMinimumIsr(2);

        commit(1);

        assertThat(sent()).singleElement().matches(PartitionTransactionsTest::isProvisional);
        assertThat(replica.replica.view().isEndOffsetCurrent(IsolationLevel.READ_COMMITTED))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void uncommittedMarkerIsAcknowledgedProvisionallyOnlyDuringRecovery(boolean isGranted) {
        replica.log.openTransactions = List.of(new OpenTransaction(PID, (short) 3, 0));
        leadBelowTheMinimumIsr(1);
        if (isGranted) {
            grant();
        }
        var _ = sent();

        commit(1);

        assertThat(sent())
                .hasSize(isGranted ? 0 : 1)
                .allMatch(PartitionTransactionsTest::isProvisional);
        assertThat(replica.replica.view().areTransactionsRecovered()).isEqualTo(isGranted);
    }

    private void leadBelowTheMinimumIsr(int epoch) {
        var replicas = List.of(ReplicaHarness.NODE, ReplicaHarness.OTHER);
        replica.image(
                ReplicaHarness.assignment(
                        ReplicaHarness.NODE, epoch, epoch, replicas, List.of(ReplicaHarness.NODE)),
                MIN_ISR_2);
    }

    private static boolean isProvisional(TransactionMessage.ToCoordinator message) {
        return message instanceof TransactionMessage.Acknowledgement sent && sent.isProvisional();
    }

    @Test
    void grantFromBeforeAProvisionalAcknowledgementDoesNotEndTheRecovery() {
        replica.log.openTransactions = List.of(new OpenTransaction(PID, (short) 3, 0));
        var replicas = List.of(ReplicaHarness.NODE, ReplicaHarness.OTHER);
        var alone =
                ReplicaHarness.assignment(
                        ReplicaHarness.NODE, 1, 1, replicas, List.of(ReplicaHarness.NODE));
        replica.image(
                AssignmentBuilder.from(alone).elr(List.of(ReplicaHarness.OTHER)).build(),
                MIN_ISR_2);
        replica.tick(LogComparisonWindow.TIMEOUT_MS);
        var query = (TransactionMessage.Query) sent().getLast();
        commit(1);
        assertThat(sent()).singleElement().matches(PartitionTransactionsTest::isProvisional);

        replica.image(
                ReplicaHarness.assignment(ReplicaHarness.NODE, 1, 2, replicas, replicas),
                MIN_ISR_2);
        var grant = new TransactionMessage.Grant("app", 60_000, OptionalLong.empty());
        replica.step(
                new ReplicaEvent.FromCoordinator(
                        new TransactionMessage.QueryResponse(query, grant)));

        assertThat(replica.replica.view().areTransactionsRecovered()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void markerOfAnotherProducerDoesNotChangeWhenAnOutcomeIsAcknowledged(boolean isCommitted) {
        replica.log.openTransactions =
                List.of(
                        new OpenTransaction(PID, (short) 3, 0),
                        new OpenTransaction(PID + 1, (short) 3, 0));
        lead();
        var queryOfOther = (TransactionMessage.Query) sent().getLast();
        commit(1);
        appendMarker();
        if (isCommitted) {
            replica.flush();
            assertThat(sent()).hasSize(1);
        }
        var aborted = new TransactionMessage.Denial(TransactionRejection.EPOCH_ENDED, false);
        replica.step(
                new ReplicaEvent.FromCoordinator(
                        new TransactionMessage.QueryResponse(queryOfOther, aborted)));
        appendMarker();

        commit(1);

        assertThat(sent()).hasSize(isCommitted ? 1 : 0);
    }

    @Test
    void rejectedPlainBatchDropsOnlyTheAcknowledgementsThatWaitForIt() {
        lead();
        write("a", 0);
        grant();
        commit(1);
        appendMarker();
        replica.holdAppends = true;
        replica.produce("plain", ReplicaHarness.plain(1), Acks.ALL);
        commit(2);
        replica.step(new ReplicaEvent.AppendRejected("the disk is full"));

        replica.step(new ReplicaEvent.FlushDone(2));

        assertThat(sent()).hasSize(1);
    }

    @Test
    void transactionalBatchIsAdmittedAgainAfterTheBackoff() {
        lead();
        replica.holdAppends = true;
        write("a", 0);
        grant();
        replica.step(new ReplicaEvent.AppendRejected("the disk is full"));

        replica.tick(1_000);
        write("retry", 0);

        assertThat(replica.outcome("retry")).isEmpty();
        assertThat(sent()).hasExactlyElementsOfTypes(TransactionMessage.Query.class);
    }
}
