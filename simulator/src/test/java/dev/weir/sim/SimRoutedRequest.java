// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.Route;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// A simulated request or stream that [LeaderSearchSimulation] sends to a partition's leader
/// through one node's [LeaderRouter]. A stream has no final response, so it is modeled as a request
/// that stays pending until it fails.
final class SimRoutedRequest implements Route.Listener {

    /// The three cases of the router.
    enum Kind {
        RETRIABLE,
        IF_NOT_APPLIED,
        STREAM
    }

    private static final RouteTarget TARGET =
            new RouteTarget(
                    new TopicIdPartition(new UUID(7, 7), 0),
                    new PartitionErrors("t", 0, OptionalInt.empty()));

    private final RequestContext caller;
    private final LeaderRequest<Integer> request;
    private final SerialExecutor executor = new SerialExecutor(Runnable::run);
    private final CompletableFuture<Integer> streamResult = new CompletableFuture<>();
    private Route.@Nullable Attempt latest;

    SimRoutedRequest(RequestContext.Source source, LeaderRequest<Integer> request) {
        this.caller = RequestContext.ofConnection(Principal.ANONYMOUS, "simulator", null, source);
        this.request = request;
    }

    CompletableFuture<Integer> start(LeaderRouter router, Kind kind) {
        return switch (kind) {
            case RETRIABLE -> router.call(caller, TARGET, Retry.ALWAYS, request);
            case IF_NOT_APPLIED -> router.call(caller, TARGET, Retry.IF_NOT_APPLIED, request);
            case STREAM -> {
                executor.run(router.route(caller, TARGET, executor::run, this)::start);
                yield streamResult;
            }
        };
    }

    /// Returns the action that reports the stream's latest attempt as served.
    Runnable servedAction() {
        var attempt = latest;
        return attempt == null ? () -> {} : () -> executor.run(attempt::onServed);
    }

    @Override
    public void onAttempt(Route.Attempt attempt) {
        latest = attempt;
        var response =
                attempt.isLocal()
                        ? request.executeLocal()
                        : request.executeRemote(attempt.nodeId(), caller);
        var _ = response.whenComplete((_, failure) -> executor.run(() -> report(attempt, failure)));
    }

    /// Reports late failures too; the route must ignore them.
    private static void report(Route.Attempt attempt, Throwable failure) {
        if (failure instanceof ApiException rejection) {
            attempt.onRejected(rejection.error());
        } else {
            attempt.onDisconnected();
        }
    }

    @Override
    public void onAbandoned(Route.Attempt attempt) {}

    @Override
    public void onFailed(ApiError error) {
        streamResult.completeExceptionally(new ApiException(error));
    }
}
