// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import static dev.weir.broker.service.transaction.core.TransactionProtocolFixture.EXPIRATION_MS;
import static dev.weir.broker.service.transaction.core.TransactionProtocolFixture.ID;
import static dev.weir.broker.service.transaction.core.TransactionProtocolFixture.MAX_EPOCH;
import static dev.weir.broker.service.transaction.core.TransactionProtocolFixture.TIMEOUT_MS;
import static dev.weir.broker.service.transaction.core.TransactionProtocolFixture.endRequest;
import static dev.weir.broker.service.transaction.core.TransactionProtocolFixture.initRequest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.weir.broker.service.transaction.core.TransactionProtocolFixture.Leader;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// Tests the rules of the transaction protocol, with the coordinator and the participating
/// partitions running together.
class TransactionProtocolTest {
    private final TransactionProtocolFixture cluster =
            new TransactionProtocolFixture(Long.MAX_VALUE);
    private final Leader first = cluster.first;
    private final Leader second = cluster.second;

    @Test
    void transactionCostsOneRecordAndNoQueryOnceItsParticipantsAreRegistered() {
        var identity = cluster.init();
        first.produce(identity, "a");
        second.produce(identity, "b");
        identity = cluster.end(identity, true);
        cluster.log.clear();
        cluster.delivered.clear();

        first.produce(identity, "c");
        second.produce(identity, "d");
        cluster.end(identity, true);

        assertThat(cluster.log).singleElement().isInstanceOf(TransactionRecord.StateSaved.class);
        assertThat(cluster.delivered).noneMatch(TransactionMessage.Query.class::isInstance);
        assertThat(first.entries).containsExactly("a", "commit", "c", "commit");
        assertThat(second.entries).containsExactly("b", "commit", "d", "commit");
    }

    @Test
    void nextTransactionWaitsForTheMarkerOfThePreviousOne() {
        var identity = cluster.init();
        first.produce(identity, "a");
        var ended =
                (TransactionResult.Ended)
                        cluster.response(cluster.submit(endRequest(identity, true))).orElseThrow();

        first.offer(ended.next(), "b");
        first.offer(ended.next(), "c");
        assertThat(first.entries).containsExactly("a");
        cluster.deliverAll();

        assertThat(first.entries).containsExactly("a", "commit", "b", "c");
    }

    @Test
    void newInstanceAbortsAndFencesTheOldOne() {
        var old = cluster.init();
        first.produce(old, "a");

        var current = cluster.init();
        first.produce(old, "late");
        second.produce(old, "late");

        assertThat(first.entries).containsExactly("a", "abort");
        assertThat(second.entries).isEmpty();
        assertThat(second.rejections).containsOnly(entry("late", TransactionRejection.EPOCH_ENDED));
        assertThat(cluster.call(endRequest(old, true)))
                .isInstanceOf(TransactionResult.Fenced.class);
        assertThat(cluster.call(initRequest(ID, Optional.of(old))))
                .isInstanceOf(TransactionResult.Fenced.class);
        assertThat(cluster.snapshot().state().identity()).isEqualTo(current);
    }

    @Test
    void initializationWaitsUntilEarlierCommitsAreVisible() {
        var identity = cluster.init();
        first.produce(identity, "a");
        first.isReachable = false;
        cluster.end(identity, true);

        long init = cluster.submit(initRequest(ID, Optional.empty()));
        cluster.advance(1_000);
        assertThat(cluster.response(init)).isEmpty();
        first.isReachable = true;
        cluster.advance(200);

        assertThat(cluster.response(init)).containsInstanceOf(TransactionResult.Initialized.class);
        assertThat(first.entries).containsExactly("a", "commit");
    }

    @Test
    void repeatedEndGetsTheSameResponseAfterFailoverAndAnotherInstance() {
        var identity = cluster.init();
        first.produce(identity, "a");
        var response = cluster.call(endRequest(identity, true));

        cluster.failOver();
        cluster.init();

        assertThat(cluster.call(endRequest(identity, true))).isEqualTo(response);
        assertThat(cluster.call(endRequest(identity, false))).isEqualTo(response);
    }

    @Test
    void newLeaderAndNewCoordinatorCompleteACommitWhoseOutcomeWasLost() {
        var identity = cluster.init();
        first.produce(identity, "a");
        cluster.submit(endRequest(identity, true));
        cluster.failOver();
        cluster.network.clear();

        first.elect();
        assertThat(first.participant.isRecovering()).isTrue();
        cluster.deliverAll();

        assertThat(first.entries).containsExactly("a", "commit");
        assertThat(first.participant.isRecovering()).isFalse();
    }

    @Test
    void timeoutAbortsTheTransactionAndItsProducerContinues() {
        var identity = cluster.init();
        first.produce(identity, "a");

        cluster.advance(TIMEOUT_MS - 100);
        assertThat(first.entries).containsExactly("a");
        cluster.advance(100);

        var ended = (TransactionResult.Ended) cluster.call(endRequest(identity, true));
        assertThat(ended.isCommitted()).isFalse();
        first.produce(ended.next(), "b");
        cluster.end(ended.next(), true);
        assertThat(first.entries).containsExactly("a", "abort", "b", "commit");
    }

    @Test
    void transactionTimesOutAlthoughItsParticipantKeepsRestarting() {
        first.produce(cluster.init(), "a");

        for (int i = 0; i < 4; i++) {
            cluster.advance(TIMEOUT_MS / 2);
            first.elect();
        }

        assertThat(first.entries).containsExactly("a", "abort");
    }

    @Test
    void transactionThatNoParticipantHoldsStillTimesOut() {
        first.produce(cluster.init(), "a");
        cluster.deleteTopic();

        cluster.advance(TIMEOUT_MS - 100);
        assertThat(cluster.snapshot().openSinceMs()).isPresent();
        cluster.advance(100);

        assertThat(cluster.snapshot().openSinceMs()).isEmpty();
    }

    @Test
    void idDoesNotExpireWhileItsTransactionIsOpen() {
        var identity = cluster.init();
        cluster.advance(EXPIRATION_MS - TIMEOUT_MS / 4);
        first.produce(identity, "a");

        cluster.advance(TIMEOUT_MS / 2);
        cluster.end(identity, true);

        assertThat(first.entries).containsExactly("a", "commit");
    }

    @Test
    void writeWithFutureEpochOrForeignIdIsRejectedWithoutAffectingTheTransaction() {
        var identity = cluster.init();
        first.produce(identity, "a");

        second.produce(new ProducerIdentity(identity.producerId(), (short) 3), "future");
        second.produce(new ProducerIdentity(identity.producerId() + 1, (short) 0), "unassigned");
        for (var leader : List.of(first, second)) {
            leader.participant.onWrite(
                    new Leader.Write(identity, "foreign"), "another-id", identity, 1_000);
        }
        cluster.deliverAll();
        cluster.end(identity, true);

        assertThat(first.entries).containsExactly("a", "commit");
        assertThat(first.rejections)
                .containsOnly(entry("foreign", TransactionRejection.UNKNOWN_PRODUCER));
        assertThat(second.entries).isEmpty();
        assertThat(second.rejections.values())
                .hasSize(3)
                .containsOnly(TransactionRejection.UNKNOWN_PRODUCER);
    }

    @Test
    void waitingWritesAreRejectedAsRetriableWithoutCoordinator() {
        var identity = cluster.init();
        first.isReachable = false;

        first.offer(identity, "a");
        cluster.advance(500);
        first.offer(identity, "b");
        cluster.advance(4_000);
        assertThat(first.rejections).as("rejections during a stall of 4.5 s").isEmpty();
        cluster.advance(500);

        assertThat(first.rejections)
                .containsOnly(
                        entry("a", TransactionRejection.PENDING),
                        entry("b", TransactionRejection.PENDING));
        assertThat(first.participant.isActive()).isFalse();
    }

    @Test
    void exhaustedEpochsContinueWithNewProducerIdAtEpochOne() {
        var identity = cluster.init();
        var last = identity;
        for (int i = 0; i <= MAX_EPOCH; i++) {
            last = identity;
            first.produce(identity, "record");
            identity = cluster.end(identity, true);
            cluster.failOver();
        }

        assertThat(identity).isEqualTo(new ProducerIdentity(last.producerId() + 1, (short) 1));
        assertThat(TransactionalProducerIds.shardOf(identity.producerId())).isEqualTo(3);
        assertThat(cluster.call(endRequest(last, true)))
                .isEqualTo(new TransactionResult.Ended(true, identity));
        assertThat(first.entries).filteredOn("commit"::equals).hasSize(MAX_EPOCH + 1);
    }

    @Test
    void grantEndsWithTheLastEpochOfItsProducerId() {
        var identity = cluster.init();
        long producerId = identity.producerId();
        while (identity.producerId() == producerId) {
            first.produce(identity, "a");
            identity = cluster.end(identity, true);
        }

        first.produce(
                new ProducerIdentity(
                        producerId, (short) (TransactionProtocolFixture.MAX_EPOCH + 1)),
                "beyond");

        assertThat(first.entries).doesNotContain("beyond");
        assertThat(first.rejections).containsKey("beyond");
    }

    @Test
    void lateCopiesOfAllMessagesChangeNothing() {
        var identity = cluster.init();
        for (boolean isCommit : List.of(true, false, false, true)) {
            first.produce(identity, "record");
            cluster.replayAllMessages();
            identity = cluster.end(identity, isCommit);
        }

        assertThat(first.entries)
                .containsExactly(
                        "record", "commit", "record", "abort", "record", "abort", "record",
                        "commit");
    }

    @Test
    void outcomesForUnreachableParticipantAreMergedAndDroppedWithItsTopic() {
        var identity = cluster.init();
        second.produce(identity, "a");
        second.isReachable = false;
        for (int i = 0; i < MAX_EPOCH; i++) {
            identity = cluster.end(identity, true);
        }

        assertThat(cluster.snapshot().state().outcomes()).hasSize(1);
        assertThat(cluster.snapshot().unacknowledged()).containsExactly(second.partition);
        cluster.deleteTopic();
        assertThat(cluster.snapshot().state().outcomes()).isEmpty();
    }

    @Test
    void expiredIdLeavesNoGrantAndItsProducerIdIsNotReused() {
        var identity = cluster.init();
        first.produce(identity, "a");
        var next = cluster.end(identity, true);

        cluster.advance(2 * EXPIRATION_MS);
        cluster.failOver();
        first.produce(next, "b");

        assertThat(cluster.idCount()).isZero();
        assertThat(first.rejections)
                .containsOnly(entry("b", TransactionRejection.UNKNOWN_PRODUCER));
        assertThat(cluster.init().producerId()).isGreaterThan(identity.producerId());
    }

    @Test
    void fullShardRefusesNewIdsAndServesExistingOnes() {
        var small = new TransactionProtocolFixture(8_000);
        var identity = small.init();

        var results =
                IntStream.range(0, 40)
                        .mapToObj(i -> small.call(initRequest("other-" + i, Optional.empty())))
                        .toList();
        small.first.produce(identity, "a");
        small.end(identity, true);

        assertThat(results.getLast()).isInstanceOf(TransactionResult.Overloaded.class);
        assertThat(small.idCount()).isLessThan(25);
        assertThat(small.first.entries).containsExactly("a", "commit");
    }

    @Test
    void legacyWriteNeedsAnOpenTransactionWithItsPartition() {
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        second.produce(identity, "not added");
        cluster.endLegacy(identity, 1, true);
        first.produce(identity, "late");

        assertThat(first.entries).containsExactly("a", "commit");
        assertThat(first.rejections).containsOnly(entry("late", TransactionRejection.NOT_OPEN));
        assertThat(second.rejections)
                .containsOnly(entry("not added", TransactionRejection.NOT_OPEN));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newCoordinatorRefusesTheFirstEndOnlyIfItsClientRetries(boolean canRetry) {
        cluster.canRetry = canRetry;
        var identity = cluster.init();
        cluster.add(identity, 2, first);
        cluster.failOver();
        var committed = new TransactionResult.Ended(true, identity);

        assertThat(cluster.endLegacy(identity, 1, true))
                .isEqualTo(canRetry ? new TransactionResult.Retry() : committed);
        assertThat(cluster.endLegacy(identity, 1, true)).isEqualTo(committed);
    }

    @Test
    void delayedEndIsRefusedAfterItsClientHasMovedToAnOlderConnection() {
        cluster.canRetry = false;
        var identity = cluster.init();
        cluster.add(identity, 9, first);
        cluster.endLegacy(identity, 5, true);
        cluster.endLegacy(identity, 5, true);
        cluster.add(identity, 5, first);
        first.produce(identity, "a");

        cluster.endLegacy(identity, 7, true);
        cluster.endLegacy(identity, 9, true);

        assertThat(first.entries).containsExactly("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void delayedLegacyEndDoesNotEndTheNextTransaction(boolean canRetry) {
        cluster.canRetry = canRetry;
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        // The commit on connection 1 is delayed, so the client repeats it on connection 2.
        assertThat(cluster.endLegacy(identity, 2, true))
                .isInstanceOf(
                        canRetry ? TransactionResult.Retry.class : TransactionResult.Ended.class);
        cluster.endLegacy(identity, 2, true);
        cluster.add(identity, 2, first);
        first.produce(identity, "b");

        assertThat(cluster.endLegacy(identity, 1, true))
                .isInstanceOf(TransactionResult.Retry.class);

        assertThat(first.entries).containsExactly("a", "commit", "b");
    }

    @Test
    void newCoordinatorDoesNotWaitForTheParticipantsOfACompletedLegacyTransaction() {
        cluster.canRetry = false;
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 1, true);
        cluster.advance(100);

        first.isReachable = false;
        cluster.failOver();

        assertThat(cluster.add(identity, 2, second)).isInstanceOf(TransactionResult.Done.class);
    }

    @Test
    void delayedLegacyAddDoesNotTurnARetriedCommitIntoAnAbort() {
        var identity = cluster.init();
        // The request on connection 1 is delayed, so the client repeats it on connection 2.
        cluster.add(identity, 2, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 2, true);

        cluster.add(identity, 1, first);
        cluster.advance(2 * TransactionProtocolFixture.TIMEOUT_MS);

        assertThat(cluster.endLegacy(identity, 3, true))
                .isEqualTo(new TransactionResult.Ended(true, identity));
        assertThat(cluster.add(identity, 3, first)).isInstanceOf(TransactionResult.Retry.class);
        assertThat(cluster.add(identity, 3, first)).isInstanceOf(TransactionResult.Done.class);
    }

    @Test
    void newLeaderIgnoresLateOutcomeOfEarlierLegacyTransaction() {
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 1, true);
        cluster.add(identity, 1, first);
        first.produce(identity, "b");

        first.elect();
        cluster.network.clear();
        cluster.replayAllMessages();
        cluster.endLegacy(identity, 1, false);
        cluster.advance(100);

        assertThat(first.entries).containsExactly("a", "commit", "b", "abort");
    }

    @Test
    void timedOutLegacyClientCannotCommitAndContinuesAfterItsAbort() {
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        cluster.advance(TIMEOUT_MS);

        assertThat(cluster.add(identity, 1, second)).isInstanceOf(TransactionResult.Aborted.class);
        assertThat(cluster.endLegacy(identity, 1, true))
                .isEqualTo(new TransactionResult.Ended(false, identity));
        cluster.endLegacy(identity, 1, false);
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 1, true);

        assertThat(first.entries).containsExactly("a", "commit");
    }

    @Test
    void legacyCommitAfterAnAbortIsNotReportedAsCommitted() {
        var identity = cluster.init();
        var aborted = new TransactionResult.Ended(false, identity);
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 1, false);
        assertThat(cluster.endLegacy(identity, 1, true)).isEqualTo(aborted);

        cluster.add(identity, 1, first);
        first.produce(identity, "b");
        cluster.advance(TIMEOUT_MS);
        cluster.endLegacy(identity, 1, false);

        assertThat(cluster.endLegacy(identity, 1, true)).isEqualTo(aborted);
        assertThat(first.entries).containsExactly("a", "abort", "b", "abort");
    }

    @Test
    void legacyInstanceDoesNotInheritTheGrantOfItsPredecessor() {
        var old = cluster.init();
        first.produce(old, "a");
        cluster.end(old, true);

        var identity = cluster.init();
        cluster.add(identity, 1, second);
        first.produce(identity, "not added");

        assertThat(first.rejections)
                .containsOnly(entry("not added", TransactionRejection.NOT_OPEN));
    }

    @Test
    void endWithoutWritesKeepsTheIdentityOfLegacyClient() {
        var identity = cluster.init();

        assertThat(cluster.endLegacy(identity, 1, true))
                .isEqualTo(new TransactionResult.Ended(true, identity));
        assertThat(cluster.endLegacy(identity, 1, false))
                .isEqualTo(new TransactionResult.Ended(false, identity));
    }

    /// Elects a leader whose log ends after the first entry, a write of `identity`.
    private void electLeaderThatLacksTheMarker(ProducerIdentity identity) {
        first.entries.subList(1, first.entries.size()).clear();
        first.open.put(identity.producerId(), identity);
        first.elect();
        cluster.deliverAll();
    }

    @Test
    void lostMarkerOfTheLastCommitIsWrittenAgain() {
        var identity = cluster.init();
        first.produce(identity, "a");
        cluster.end(identity, true);
        cluster.advance(31_000);
        cluster.failOver();

        electLeaderThatLacksTheMarker(identity);

        assertThat(first.entries).containsExactly("a", "commit");
    }

    @Test
    void lostAbortMarkerDoesNotBecomeTheCommitOfALaterTransaction() {
        var identity = cluster.init();
        first.produce(identity, "a");
        var next = cluster.end(identity, false);
        first.produce(next, "b");
        cluster.end(next, true);

        electLeaderThatLacksTheMarker(identity);

        assertThat(first.entries).containsExactly("a", "abort");
    }

    @Test
    void lostMarkerOfALegacyClientThatOnlyCommittedIsWrittenAgain() {
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 1, true);

        electLeaderThatLacksTheMarker(identity);

        assertThat(first.entries).containsExactly("a", "commit");
    }

    @Test
    void lostAbortMarkerOfALegacyClientDoesNotBecomeItsLaterCommit() {
        var identity = cluster.init();
        cluster.add(identity, 1, first);
        first.produce(identity, "a");
        cluster.endLegacy(identity, 1, false);
        cluster.add(identity, 1, first);
        first.produce(identity, "b");
        cluster.endLegacy(identity, 1, true);

        electLeaderThatLacksTheMarker(identity);

        assertThat(first.entries).containsExactly("a", "abort");
    }

    @Test
    void provisionalAcknowledgementCompletesAnInitializationButKeepsTheOutcomes() {
        var identity = cluster.init();
        first.produce(identity, "a");
        first.open.clear();
        first.mayHaveLostRecords = true;
        first.elect();
        cluster.end(cluster.end(identity, true), true);

        cluster.init();

        assertThat(cluster.snapshot().unacknowledged()).containsExactly(first.partition);
        first.mayHaveLostRecords = false;
        electLeaderThatLacksTheMarker(identity);
        cluster.advance(200);
        assertThat(first.entries).containsExactly("a", "commit");
        assertThat(cluster.snapshot().state().outcomes()).isEmpty();
    }

    @Test
    void legacyTransactionsDoNotWaitForAFormerParticipant() {
        var identity = restartWhileFirstLacksACommit();

        for (boolean isCommit : List.of(true, false, true)) {
            assertThat(cluster.add(identity, 1, second)).isEqualTo(new TransactionResult.Done());
            second.produce(identity, "b");
            cluster.failOver();
            cluster.add(identity, 1, second);
            cluster.endLegacy(identity, 1, isCommit);
        }

        assertThat(second.entries).containsExactly("b", "commit", "b", "abort", "b", "commit");
        assertThat(cluster.snapshot().state().outcomes()).hasSize(2);
        first.isReachable = true;
        cluster.advance(400);
        assertThat(first.entries).containsExactly("a", "commit");
        assertThat(cluster.snapshot().state().outcomes()).isEmpty();
        assertThat(cluster.snapshot().participants()).isEmpty();
    }

    @Test
    void formerParticipantAcceptsLegacyWritesOnlyAfterItIsAdded() {
        var identity = restartWhileFirstLacksACommit();
        cluster.add(identity, 1, second);
        first.mayHaveLostRecords = true;
        first.isReachable = true;
        first.produce(identity, "early");
        cluster.advance(400);
        assertThat(first.rejections).containsEntry("early", TransactionRejection.NOT_OPEN);

        cluster.add(identity, 1, first);
        first.produce(identity, "b");
        cluster.endLegacy(identity, 1, false);

        assertThat(first.entries).containsExactly("a", "commit", "b", "abort");
        assertThat(cluster.snapshot().state().outcomes().getLast().keepsEpoch()).isTrue();
    }

    /// Initializes with a provisional acknowledgement, and then elects an unreachable leader whose
    /// log has the committed transaction open.
    private ProducerIdentity restartWhileFirstLacksACommit() {
        var before = cluster.init();
        first.produce(before, "a");
        first.open.clear();
        first.mayHaveLostRecords = true;
        first.elect();
        cluster.end(before, true);
        var identity = cluster.init();
        first.mayHaveLostRecords = false;
        first.isReachable = false;
        first.open.put(before.producerId(), before);
        first.elect();
        return identity;
    }
}
