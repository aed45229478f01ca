// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import static dev.weir.broker.service.transaction.session.ScriptedBackend.epoch;
import static dev.weir.broker.service.transaction.session.ScriptedBackend.offsets;
import static dev.weir.broker.service.transaction.session.ScriptedBackend.write;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

class TransactionSessionTest implements TransactionSession.Listener {

    private static final SessionRequest START = new SessionRequest.Start("id", 0, Optional.empty());
    private static final SessionRequest COMMIT = new SessionRequest.Commit();

    private final ScriptedBackend backend = new ScriptedBackend();
    private final TransactionSession session =
            new TransactionSession(backend, backend.limiter(QuotaEnforcer.none()), this);
    private final List<String> responses = new ArrayList<>();
    private boolean isReady = true;

    @Test
    void halfCloseThatDiscardsAWriteEndsWithAnError() {
        send(START, write(0, "a"));
        session.halfClose();
        backend.initialized("init", 0);

        assertThat(responses).containsExactly("started e0", "closed TRANSACTION_ABORTED");
    }

    @Test
    void pipelinedRequestsWaitForTheIdentityOfTheirTransaction() {
        send(START, write(0, "a"), COMMIT, write(0, "b"), COMMIT);
        session.halfClose();

        assertThat(backend.pending()).containsExactly("init");
        backend.initialized("init", 0);
        backend.complete("append e0 p0 s0 n1");
        assertThat(backend.pending()).containsExactly("commit e0");
        backend.ended("commit e0", true, 1);
        backend.complete("append e1 p0 s0 n1");
        backend.ended("commit e1", true, 2);

        assertThat(responses)
                .containsExactly("started e0", "committed e1", "committed e2", "closed");
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void laterRequestsWaitUntilJsonIsEncoded() {
        start();
        send(ScriptedBackend.jsonWrite(), write(0, "b", "c"), COMMIT);

        backend.fail("encode", ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE);
        backend.runTimers();
        assertThat(backend.pending()).containsExactly("encode");
        backend.encoded();
        backend.complete("append e0 p0 s0 n1");
        backend.complete("append e0 p0 s1 n2");

        assertThat(backend.pending()).containsExactly("commit e0");
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void closeDuringEncodingReleasesTheMemoryAndWritesNothing() {
        start();
        send(ScriptedBackend.jsonWrite(), COMMIT);

        session.close(ApiError.of(ErrorReason.NODE_STOPPING, "stopping"));
        backend.encoded();

        assertThat(backend.pending()).containsExactly("abandon e0");
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void commitWaitsForEveryWriteAndOffset() {
        start();
        send(write(0, "a"), write(1, "b"), offsets("first"), offsets("second"), COMMIT);

        backend.complete("append e0 p0 s0 n1");
        assertThat(backend.pending()).containsExactly("append e0 p1 s0 n1", "offsets e0 first");
        backend.complete("offsets e0 first");
        backend.complete("offsets e0 second");
        assertThat(backend.pending()).containsExactly("append e0 p1 s0 n1");
        backend.complete("append e0 p1 s0 n1");

        assertThat(backend.pending()).containsExactly("commit e0");
    }

    @Test
    void commitWaitsForOffsetsThatAreSlowerThanItsWrites() {
        start();
        send(offsets("g"), write(0, "a"), COMMIT);

        backend.complete("append e0 p0 s0 n1");

        assertThat(backend.pending()).containsExactly("offsets e0 g");
    }

    @Test
    void writesBehindABatchAreCombinedUpToTheTopicsLimit() {
        start();
        var large = "x".repeat(2 * ScriptedBackend.MAX_BATCH_BYTES);
        var half = "x".repeat(ScriptedBackend.MAX_BATCH_BYTES / 2);
        send(write(0, "a"), write(0, "b"), write(0, "c", half), write(0, half, large, "d"), COMMIT);

        for (var batch : List.of("s0 n1", "s1 n3", "s4 n1", "s5 n1", "s6 n1")) {
            assertThat(backend.pending()).containsExactly("append e0 p0 " + batch);
            backend.complete("append e0 p0 " + batch);
        }

        assertThat(backend.pending()).containsExactly("commit e0");
    }

    @Test
    void writeWithUnknownOutcomeIsRetriedWithItsSequenceUntilTheDeadline() {
        start();
        send(write(0, "a"), write(0, "b"), COMMIT);

        backend.fail("append e0 p0 s0 n1", ErrorReason.OUTCOME_UNKNOWN);
        backend.runTimers();
        assertThat(backend.pending()).containsExactly("append e0 p0 s0 n1");
        backend.nowMs += ApiLimits.ACK_TIMEOUT_MS;
        backend.fail("append e0 p0 s0 n1", ErrorReason.NO_LEADER);

        assertAborts("aborted e2 TRANSACTION_ABORTED");
    }

    @Test
    void failedWriteTurnsCommitIntoAbortAndSparesTheNextTransaction() {
        start();
        send(write(0, "a"), write(1, "b"));
        backend.complete("append e0 p0 s0 n1");
        backend.fail("append e0 p1 s0 n1", ErrorReason.INVALID_RECORD);
        send(write(0, "c"), COMMIT);

        assertAborts("aborted e2 INVALID_RECORD");
        send(write(1, "d"), COMMIT);
        backend.complete("append e2 p1 s0 n1");
        assertThat(backend.pending()).containsExactly("commit e2");
    }

    @Test
    void deniedWriteTurnsCommitIntoAbort() {
        start();
        send(write("secret", 0, "a"), COMMIT);

        assertAborts("aborted e2 ACL_DENIED");
    }

    @Test
    void rejectedOffsetsTurnCommitIntoAbort() {
        start();
        send(offsets("first"), offsets("second"), COMMIT);
        backend.fail("offsets e0 first", ErrorReason.FENCED_MEMBER_EPOCH);

        assertAborts("aborted e2 FENCED_MEMBER_EPOCH");
    }

    @Test
    void writeRefusedForLackOfMemoryTurnsCommitIntoAbort() {
        start();
        long limitBytes = backend.budget.limitBytes();
        backend.budget.charge(limitBytes);
        var _ = backend.budget.acquire(limitBytes, () -> backend.budget.release(limitBytes));

        send(write(0, "a"), COMMIT);

        backend.budget.release(limitBytes);
        assertAborts("aborted e2 TRANSACTION_ABORTED");
    }

    @Test
    void transactionAfterATimeoutDoesNotTakeOverTheCoordinatorsIdentity() {
        start();
        send(COMMIT, write(0, "a"));

        // Epoch 1 may belong to the client's next stream.
        backend.ended("commit e0", false, 1);
        backend.initialized("init after e0", 2);

        assertThat(responses).containsExactly("aborted e2 TRANSACTION_ABORTED");
        assertThat(backend.pending()).containsExactly("append e2 p0 s0 n1");
    }

    @Test
    void expiredIdCostsOneAbort() {
        start();
        send(COMMIT);

        backend.fail("commit e0", ErrorReason.UNKNOWN_TRANSACTIONAL_ID);
        backend.initialized("init after e0", 0);

        assertThat(responses).containsExactly("aborted e0 TRANSACTION_ABORTED");
    }

    @Test
    void fencedCommitEndsTheSession() {
        start();
        send(COMMIT);

        backend.fail("commit e0", ErrorReason.PRODUCER_FENCED);

        assertThat(responses).containsExactly("closed PRODUCER_FENCED");
    }

    @ParameterizedTest
    @EnumSource(names = {"PRODUCER_FENCED", "UNKNOWN_TRANSACTIONAL_ID"})
    void retriedCommitThatTheCoordinatorHasForgottenHasAnUnknownOutcome(ErrorReason reason) {
        start();
        send(COMMIT);

        backend.fail("commit e0", ErrorReason.NOT_COORDINATOR);
        backend.runTimers();
        backend.fail("commit e0", reason);

        assertThat(responses).containsExactly("closed OUTCOME_UNKNOWN");
    }

    @Test
    void startIsRetriedWhileTheCoordinatorChangesButFailsAtOnceIfItIsFull() {
        send(START);

        backend.fail("init", ErrorReason.NOT_COORDINATOR);
        backend.runTimers();
        backend.fail("init", ErrorReason.NODE_OVERLOADED);

        assertThat(responses).containsExactly("closed NODE_OVERLOADED");
    }

    @Test
    void brokenStreamAbortsAtOnceAlthoughItsCommitIsWaiting() {
        start();
        send(write(0, "a"), write(0, "b"), COMMIT, write(0, "c"));

        session.close(StreamErrors.stopping());

        assertThat(responses).containsExactly("closed NODE_STOPPING");
        backend.fail("abandon e0", ErrorReason.NOT_COORDINATOR);
        backend.runTimers();
        backend.complete("append e0 p0 s0 n1");
        assertThat(backend.pending()).containsExactly("abandon e0");
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void stoppedSessionStillReportsTheCommitInFlight() {
        start();
        send(COMMIT, write(0, "a"), COMMIT);

        session.close(StreamErrors.stopping());
        backend.ended("commit e0", true, 1);

        assertThat(responses).containsExactly("committed e1", "closed NODE_STOPPING");
        assertThat(backend.pending()).containsExactly("abandon e1");
    }

    @Test
    void repeatedCommitAbortsFirstBecauseWritesMayHaveBeenLost() {
        send(new SessionRequest.RepeatCommit("id", epoch(4)), START);

        assertThat(backend.pending()).containsExactly("abandon e4");
        backend.complete("abandon e4");
        backend.ended("commit e4", false, 5);

        assertThat(responses).containsExactly("aborted TRANSACTION_ABORTED");
        assertThat(backend.pending()).containsExactly("init");
    }

    @Test
    void repeatedCommitWithoutPermissionAbortsNothing() {
        send(new SessionRequest.RepeatCommit("foreign", epoch(4)));

        assertThat(responses).containsExactly("closed ACL_DENIED");
        assertThat(backend.pending()).isEmpty();
    }

    @Test
    void writeBeforeStartEndsTheSession() {
        send(write(0, "a"));

        assertThat(responses).containsExactly("closed INVALID_REQUEST");
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void streamIsNotReadWhileItHoldsTooMuchMemory() {
        start();
        send(write(0, "x".repeat(ScriptedBackend.STREAM_LIMIT_BYTES)));

        assertThat(isReady).isFalse();
        backend.complete("append e0 p0 s0 n1");
        assertThat(isReady).isTrue();
    }

    @Test
    void streamIsNotReadWhileTooManyRequestsWait() {
        send(START);
        for (int i = 0; i < TransactionSession.MAX_QUEUED_REQUESTS; i++) {
            send(COMMIT);
        }

        assertThat(isReady).isFalse();
        backend.initialized("init", 0);
        assertThat(isReady).isTrue();
    }

    @Test
    void waitingRequestsWithoutRecordsAlsoCountAsMemory() {
        send(START, write("x".repeat(ScriptedBackend.STREAM_LIMIT_BYTES), 0));

        assertThat(isReady).isFalse();
    }

    @Test
    void writeWaitsForTheNodesMemory() {
        start();
        backend.budget.charge(backend.budget.limitBytes());
        send(write(0, "a"));

        assertThat(isReady).isFalse();
        assertThat(backend.pending()).isEmpty();
        backend.budget.release(backend.budget.limitBytes());
        assertThat(isReady).isTrue();
        assertThat(backend.pending()).containsExactly("append e0 p0 s0 n1");
    }

    private void start() {
        send(START);
        backend.initialized("init", 0);
        responses.clear();
    }

    private void send(SessionRequest... requests) {
        for (var request : requests) {
            assertThat(isReady).isTrue();
            isReady = false;
            session.send(request);
        }
    }

    private void assertAborts(String response) {
        assertThat(backend.pending()).containsExactly("abort e0");
        backend.ended("abort e0", false, 1);
        backend.initialized("init after e0", 2);
        assertThat(responses).containsExactly(response);
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Override
    public void onReady() {
        isReady = true;
    }

    @Override
    public void onStarted(ProducerIdentity producer) {
        responses.add("started e" + producer.epoch());
    }

    @Override
    public void onEnded(TransactionSession.Outcome outcome) {
        var next = outcome.next().map(each -> " e" + each.epoch()).orElse("");
        responses.add(
                (outcome.isCommitted() ? "committed" : "aborted") + next + reason(outcome.error()));
    }

    @Override
    public void onClosed(Optional<ApiError> error) {
        responses.add("closed" + reason(error));
    }

    private static String reason(Optional<ApiError> error) {
        return error.map(each -> " " + each.reason()).orElse("");
    }
}
