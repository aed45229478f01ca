// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Tests how [LeaderRouter] sends a request to a partition's leader and retries it. The test
/// supplies the leaders' responses.
class LeaderRouterTest {

    private static final int SELF = 9;
    private static final RouteTarget TARGET =
            new RouteTarget(
                    new TopicIdPartition(new UUID(1, 1), 0),
                    new PartitionErrors("t", 0, OptionalInt.empty()));

    private record Sent(int nodeId, CompletableFuture<String> response) {}

    private final ManualScheduler clock = new ManualScheduler();
    private final List<Sent> sent = new ArrayList<>();
    private Leadership leadership = new Leadership.Leader(1, 4);
    private final LeaderRouter router = new LeaderRouter(SELF, _ -> leadership, clock, clock);

    private CompletableFuture<String> call(Retry retry) {
        return call(TestCallers.ANONYMOUS, retry);
    }

    private CompletableFuture<String> call(RequestContext caller, Retry retry) {
        return router.call(
                caller,
                TARGET,
                retry,
                LeaderRequest.of(() -> send(SELF), (nodeId, _) -> send(nodeId)));
    }

    private CompletableFuture<String> send(int nodeId) {
        sent.add(new Sent(nodeId, new CompletableFuture<>()));
        return sent.getLast().response;
    }

    private void reject(ErrorReason reason, int epoch) {
        sent.getLast()
                .response
                .completeExceptionally(
                        new ApiException(ApiError.of(reason, "no").with("epoch", epoch)));
    }

    private void disconnect(boolean isSent) {
        sent.getLast()
                .response
                .completeExceptionally(new PeerUnavailableException(1, "test", isSent));
    }

    private static ErrorReason reason(CompletableFuture<String> result) {
        return ((ApiException) result.exceptionNow()).error().reason();
    }

    @Test
    void abandonsHungLeaderAndDropsItsLateResponse() {
        var result = call(Retry.ALWAYS);

        leadership = new Leadership.Leader(2, 5);
        clock.advance(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);

        assertThat(sent).extracting(Sent::nodeId).containsExactly(1, 2);
        assertThat(sent.getFirst().response).isCancelled();
        assertThat(result).isNotDone();
        sent.getLast().response.complete("new");
        assertThat(result).isCompletedWithValue("new");
    }

    @ParameterizedTest
    @EnumSource(names = "NEVER", mode = EnumSource.Mode.EXCLUDE)
    void retriesOnNewLeaderAfterNotLeader(Retry retry) {
        var result = call(retry);

        reject(ErrorReason.NOT_LEADER, 5);
        clock.advance(1_000);
        assertThat(sent).as("the metadata is older than the rejection").hasSize(1);
        leadership = new Leadership.Leader(SELF, 5);
        clock.advance(LeaderRetryPolicy.POLL_INTERVAL_MS);
        sent.getLast().response.complete("found");

        assertThat(sent).extracting(Sent::nodeId).containsExactly(1, SELF);
        assertThat(result).isCompletedWithValue("found");
    }

    @ParameterizedTest
    @EnumSource(names = "NEVER", mode = EnumSource.Mode.EXCLUDE)
    void retriesRequestThatWasNotSent(Retry retry) {
        var result = call(retry);

        disconnect(false);
        clock.advance(100);

        assertThat(sent).hasSize(2);
        assertThat(result).isNotDone();
    }

    @Test
    void retriesFreelyRetriableRequestAfterBrokenConnection() {
        var _ = call(Retry.ALWAYS);

        disconnect(true);
        clock.advance(100);

        assertThat(sent).hasSize(2);
    }

    @Test
    void doesNotRepeatRequestThatMayHaveBeenApplied() {
        var broken = call(Retry.IF_NOT_APPLIED);
        disconnect(true);
        var hung = call(Retry.IF_NOT_APPLIED);

        leadership = new Leadership.Leader(2, 5);
        clock.advance(10_000);

        assertThat(sent).extracting(Sent::nodeId).containsExactly(1, 1);
        assertThat(reason(broken)).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
        assertThat(reason(hung)).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
    }

    @Test
    void singleAttemptIsNeitherRepeatedNorDelayed() {
        var refused = call(Retry.NEVER);
        disconnect(false);
        var replaced = call(Retry.NEVER);
        leadership = new Leadership.Leader(2, 5);
        disconnect(false);
        leadership = new Leadership.NoLeader(6);
        var leaderless = call(Retry.NEVER);

        assertThat(sent).extracting(Sent::nodeId).containsExactly(1, 1);
        assertThat(List.of(refused, replaced, leaderless))
                .extracting(LeaderRouterTest::reason)
                .containsOnly(ErrorReason.NO_LEADER);
    }

    @Test
    void singleAttemptWaitsBrieflyForReplacedLeader() {
        var answered = call(Retry.NEVER);
        var hung = call(Retry.NEVER);
        leadership = new Leadership.Leader(2, 5);
        clock.advance(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);
        sent.getFirst().response.complete("stored");
        clock.advance(1_000);

        assertThat(answered).isCompletedWithValue("stored");
        assertThat(reason(hung)).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
        assertThat(sent).extracting(Sent::nodeId).containsExactly(1, 1);
        assertThat(sent.getLast().response).isCancelled();
    }

    @Test
    void takesOutcomeFromReplacedLeaderThatStillResponds() {
        var applied = call(Retry.IF_NOT_APPLIED);
        var refused = call(Retry.IF_NOT_APPLIED);
        leadership = new Leadership.Leader(2, 5);
        clock.advance(2 * LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);

        sent.getFirst().response.complete("applied");
        reject(ErrorReason.NOT_LEADER, 5);
        sent.getLast().response.complete("retried");

        assertThat(applied).isCompletedWithValue("applied");
        assertThat(refused).isCompletedWithValue("retried");
        assertThat(sent).extracting(Sent::nodeId).containsExactly(1, 1, 2);
    }

    @Test
    void singleAttemptReportsRejectionByReplacedLeader() {
        var result = call(Retry.NEVER);
        leadership = new Leadership.Leader(2, 5);
        clock.advance(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);

        reject(ErrorReason.NOT_LEADER, 5);

        assertThat(reason(result)).isEqualTo(ErrorReason.NO_LEADER);
        assertThat(sent).hasSize(1);
    }

    @Test
    void returnsNonRetriableErrorToCaller() {
        var result = call(Retry.ALWAYS);

        reject(ErrorReason.OFFSET_OUT_OF_RANGE, 5);

        assertThat(reason(result)).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void stopsWaitingForLeaderAtCallerDeadline() {
        leadership = new Leadership.NoLeader(4);
        var result = call(TestCallers.ANONYMOUS.withDeadline(30), Retry.ALWAYS);

        clock.advance(25);
        assertThat(result).isNotDone();
        clock.advance(5);

        assertThat(reason(result)).isEqualTo(ErrorReason.NO_LEADER);
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_LEADER", "FENCED_LEADER_EPOCH", "UNKNOWN_TOPIC_ID"})
    void reportsNoLeaderIfMetadataStaysStale(ErrorReason rejection) {
        var result = call(TestCallers.ANONYMOUS.withDeadline(30), Retry.ALWAYS);
        leadership = new Leadership.NoLeader(5);

        reject(rejection, 5);
        clock.advance(30);

        assertThat(reason(result)).isEqualTo(ErrorReason.NO_LEADER);
    }

    @Test
    void executesForwardedRequestOnceOnThisNode() {
        var result = call(TestCallers.node(), Retry.ALWAYS);

        reject(ErrorReason.NOT_LEADER, 4);

        assertThat(sent).extracting(Sent::nodeId).containsExactly(SELF);
        assertThat(reason(result)).isEqualTo(ErrorReason.NOT_LEADER);
    }

    @Test
    void cancellationCancelsAttemptAndStopsTimers() {
        call(Retry.ALWAYS).cancel(false);

        clock.advance(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);

        assertThat(sent.getFirst().response).isCancelled();
        assertThat(clock.pendingTimers()).isZero();
    }

    @Test
    void usesOneTimerForAllRemoteAttemptsAndNoneForLocalOnes() {
        leadership = new Leadership.Leader(SELF, 4);
        var _ = call(Retry.ALWAYS);
        assertThat(clock.pendingTimers()).isZero();

        leadership = new Leadership.Leader(1, 5);
        IntStream.range(0, 100).forEach(_ -> call(Retry.ALWAYS));
        assertThat(clock.pendingTimers()).isOne();
    }
}
