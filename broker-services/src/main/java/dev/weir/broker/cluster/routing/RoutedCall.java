// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.RequestContext;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Sends one [LeaderRequest] to its partition's leader, using a [Route] to find that leader and to
/// retry.
///
/// Thread-safe. Responses and the callbacks from the `Route` are processed one at a time, on the
/// threads that deliver them.
final class RoutedCall<A> implements Route.Listener {

    /// The time that a replaced leader has to respond to a request that is not freely retriable.
    /// Only that node knows the outcome, and after a planned change it responds.
    private static final long REPLACED_LEADER_WAIT_MS = 1_000;

    private final RequestContext caller;
    private final Retry retry;
    private final LeaderRequest<A> request;
    private final Executor executor;
    private final @Nullable RouteTarget onlyAttemptAt;
    private final CompletableFuture<A> result = new CompletableFuture<>();
    private final Route route;
    private @Nullable CompletableFuture<A> inFlight;

    RoutedCall(
            LeaderRouter router,
            RequestContext caller,
            RouteTarget target,
            Retry retry,
            LeaderRequest<A> request,
            Executor executor) {
        this.caller = caller;
        this.retry = retry == Retry.NEVER ? Retry.IF_NOT_APPLIED : retry;
        this.onlyAttemptAt = retry == Retry.NEVER ? target : null;
        this.executor = executor;
        this.request = request;
        var waiter = retry == Retry.NEVER ? caller.withDeadline(router.nowMs()) : caller;
        this.route = router.route(waiter, target, executor, this);
    }

    CompletableFuture<A> start() {
        executor.execute(route::start);
        var _ = result.whenComplete((_, _) -> executor.execute(this::close));
        return result;
    }

    @Override
    public void onAttempt(Route.Attempt attempt) {
        if (onlyAttemptAt != null && inFlight != null) {
            onFailed(onlyAttemptAt.errors().noLeader());
            return;
        }
        CompletableFuture<A> response;
        try {
            response =
                    attempt.isLocal()
                            ? request.executeLocal()
                            : request.executeRemote(attempt.nodeId(), caller);
        } catch (RuntimeException e) {
            response = CompletableFuture.failedFuture(e);
        }
        inFlight = response;
        var _ =
                response.whenComplete(
                        (value, failure) ->
                                executor.execute(() -> onResult(attempt, value, failure)));
    }

    private void onResult(Route.Attempt attempt, A value, @Nullable Throwable failure) {
        if (!attempt.isCurrent()) {
            return;
        }
        if (failure == null) {
            route.close();
            result.complete(value);
            return;
        }
        switch (Failures.unwrap(failure)) {
            // A stopping node does not stay to wait for its successor.
            case ApiException e
                    when attempt.isLocal() && e.error().reason() == ErrorReason.NODE_STOPPING ->
                    onFailed(e.error());
            case ApiException e -> attempt.onRejected(e.error());
            case PeerUnavailableException e when e.isSent() && retry == Retry.IF_NOT_APPLIED ->
                    onFailed(outcomeUnknown(attempt));
            case PeerUnavailableException _ -> attempt.onDisconnected();
            case Throwable unexpected -> onFailed(Failures.toError("a routed request", unexpected));
        }
    }

    @Override
    public long replacedLeaderWaitMs() {
        return retry == Retry.ALWAYS ? 0 : REPLACED_LEADER_WAIT_MS;
    }

    @Override
    public void onAbandoned(Route.Attempt attempt) {
        if (retry == Retry.IF_NOT_APPLIED) {
            onFailed(outcomeUnknown(attempt));
        }
        cancelAttempt();
    }

    @Override
    public void onFailed(ApiError error) {
        route.close();
        result.completeExceptionally(new ApiException(error));
    }

    private static ApiError outcomeUnknown(Route.Attempt attempt) {
        return ApiError.of(
                ErrorReason.OUTCOME_UNKNOWN,
                "the request was sent to node "
                        + attempt.nodeId()
                        + ", which did not respond; check whether it took effect before you retry");
    }

    private void close() {
        route.close();
        cancelAttempt();
    }

    private void cancelAttempt() {
        if (inFlight != null) {
            inFlight.cancel(false);
        }
    }
}
