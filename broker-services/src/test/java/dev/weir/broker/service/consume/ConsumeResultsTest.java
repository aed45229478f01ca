// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.P0;
import static dev.weir.broker.service.consume.ConsumeFixture.options;
import static dev.weir.broker.service.consume.InMemoryConsumeBackend.rejection;
import static dev.weir.broker.service.transaction.session.ScriptedTransactions.oneRecord;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.transaction.session.ScriptedTransactions;
import dev.weir.client.ClientException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Tests a `Consume` stream whose client sends back output records, which are committed in
/// transactions.
class ConsumeResultsTest {

    @AutoClose private final ConsumeFixture fixture = new ConsumeFixture();
    private final InMemoryConsumeBackend backend = fixture.backend;
    private final ScriptedTransactions transactions = fixture.transactions;

    @Test
    void resultsThatArriveDuringTransactionShareTheNextOne() {
        var stream = startWithThreeDeliveries();
        stream.onResult(1, oneRecord());
        fixture.awaitIdle();
        stream.onResult(2, List.of());
        fixture.awaitIdle();
        stream.onResult(3, oneRecord());

        transactions.initialize();
        finishTransaction(0);
        finishTransaction(1);
        fixture.awaitIdle();

        assertThat(backend.transactionalCommits).containsExactly(Map.of(P0, 1L), Map.of(P0, 3L));
        assertThat(backend.commits).isEmpty();
        assertThat(fixture.requested).hasValue(4);
    }

    @Test
    void resultAfterTenMinutesOfHeartbeatsIsCommittedOnce() {
        var stream = startWithThreeDeliveries();

        fixture.sendHeartbeats(stream, Duration.ofMinutes(10));
        stream.onResult(3, oneRecord());
        stream.halfClose();
        transactions.initialize();
        finishTransaction(0);

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.transactionalCommits).containsExactly(Map.of(P0, 3L));
    }

    @Test
    void halfCloseCommitsResultThatStillWaitsForMemory() {
        var stream = startWithThreeDeliveries();
        var budget = transactions.budget();
        budget.charge(budget.limitBytes());
        stream.onResult(3, oneRecord());
        stream.halfClose();
        fixture.awaitIdle();
        assertThat(fixture.requested).hasValue(1);
        assertThat(fixture.ends).isEmpty();

        budget.release(budget.limitBytes());
        transactions.initialize();
        finishTransaction(0);

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.transactionalCommits).containsExactly(Map.of(P0, 3L));
    }

    @Test
    void abortedTransactionEndsStreamWithoutCommittingLaterResults() {
        var stream = startWithThreeDeliveries();
        stream.onResult(1, List.of());
        fixture.awaitIdle();
        stream.onResult(2, oneRecord());

        transactions.initialize();
        transactions.fail("offsets e0 g", ErrorReason.FENCED_MEMBER_EPOCH);
        transactions.abort(0);

        assertThat(fixture.awaitEnd()).startsWith("TRANSACTION_ABORTED");
        assertThat(transactions.pending()).containsExactly("abandon e2");
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void cancellationDoesNotCommitOpenTransaction() {
        startWithThreeDeliveries().onResult(1, List.of());
        fixture.awaitIdle();
        transactions.initialize();

        fixture.cancel();
        transactions.complete("offsets e0 g");

        assertThat(transactions.pending()).containsExactly("abandon e0");
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void timedOutMemberLeavesWithoutWaitingForOpenTransaction() {
        startWithThreeDeliveries().onResult(1, List.of());
        fixture.awaitIdle();
        transactions.initialize();

        fixture.timers.advance(Duration.ofMinutes(5).toMillis());

        assertThat(fixture.awaitEnd()).startsWith("PROCESSING_TIMED_OUT");
        assertThat(backend.hasLeftPermanently).isTrue();
        transactions.complete("offsets e0 g");
        assertThat(transactions.pending()).containsExactly("abandon e0");
    }

    @Test
    void losingPartitionWithUnprocessedDeliveriesEndsStream() {
        startWithThreeDeliveries().onResult(1, oneRecord());
        transactions.initialize();
        finishTransaction(0);
        fixture.awaitIdle();

        backend.lose(P0);

        assertThat(fixture.awaitEnd()).startsWith("TRANSACTION_ABORTED");
    }

    @Test
    void rejectsFirstResultIfItsPartitionWasLost() {
        var stream = startWithThreeDeliveries();
        backend.lose(P0);
        fixture.awaitIdle();

        stream.onResult(1, oneRecord());

        assertThat(fixture.awaitEnd()).startsWith("TRANSACTION_ABORTED");
        assertThat(transactions.pending()).isEmpty();
    }

    @Test
    void revocationWaitsForResultsToBeCommitted() {
        var stream = startWithThreeDeliveries();
        backend.revoke(P0);
        fixture.awaitWaitingForClient();

        stream.onResult(3, oneRecord());
        transactions.initialize();
        assertThat(backend.positions()).containsKey(P0);
        finishTransaction(0);
        fixture.awaitIdle();

        assertThat(backend.positions()).isEmpty();
        assertThat(fixture.ends).isEmpty();
    }

    @Test
    void fencedMemberStartsNoTransaction() {
        var stream = startWithThreeDeliveries();
        backend.groupFailure = rejection(ErrorReason.FENCED_MEMBER_EPOCH);

        stream.onResult(1, oneRecord());

        assertThat(fixture.awaitEnd()).startsWith("TRANSACTION_ABORTED");
        assertThat(transactions.pending()).isEmpty();
    }

    @Test
    void startsNoTransactionThatTimedOutCommitCouldOverwrite() {
        backend.commitResponse =
                CompletableFuture.failedFuture(new ClientException.Unreachable("timed out", null));
        backend.appendCorrupt(P0, 1);
        var stream = fixture.start(options().skipCorrupt(true), P0);
        backend.append(P0, 1);
        fixture.awaitIdle();

        stream.onResult(1, oneRecord());

        assertThat(fixture.awaitEnd()).startsWith("TRANSACTION_ABORTED");
        assertThat(transactions.pending()).isEmpty();
    }

    @Test
    void rejectsResultForUnsentDelivery() {
        startWithThreeDeliveries().onResult(4, oneRecord());

        assertThat(fixture.awaitEnd()).startsWith("INVALID_REQUEST").contains("result.delivery_id");
        assertThat(fixture.requested).hasValue(1);
    }

    @Test
    void rejectsSecondResultForSameDelivery() {
        var stream = startWithThreeDeliveries();
        stream.onResult(1, oneRecord());

        stream.onResult(1, oneRecord());
        transactions.initialize();
        finishTransaction(0);

        assertThat(fixture.awaitEnd()).startsWith("INVALID_REQUEST").contains("result.delivery_id");
    }

    @Test
    void rejectsResultAfterProcessed() {
        var stream = startWithThreeDeliveries();
        stream.onProcessed(1);

        stream.onResult(2, oneRecord());

        assertThat(fixture.awaitEnd()).startsWith("INVALID_REQUEST").contains("after processed");
        assertThat(backend.commits).containsExactly(Map.of(P0, 1L));
    }

    @Test
    void rejectsProcessedAfterResult() {
        var stream = startWithThreeDeliveries();
        stream.onResult(1, oneRecord());

        stream.onProcessed(2);
        transactions.initialize();
        finishTransaction(0);

        assertThat(fixture.awaitEnd()).startsWith("INVALID_REQUEST").contains("after a result");
        assertThat(backend.transactionalCommits).containsExactly(Map.of(P0, 1L));
    }

    private ConsumeStream startWithThreeDeliveries() {
        backend.append(P0, 3);
        return fixture.start(options().maxRecords(1), P0);
    }

    /// Completes all calls of a transaction that writes one record.
    private void finishTransaction(int epoch) {
        transactions.complete("append e" + epoch + " p0 s0 n1");
        transactions.complete("offsets e" + epoch + " g");
        transactions.commit(epoch);
    }
}
