// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRouter;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.broker.service.schema.wire.RemoteSchemaService;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/// Executes a request at the registry's coordinator, on this node or another, and follows the
/// coordinator when it changes.
///
/// Until the registry's topic exists, a request runs against an empty registry on this node. The
/// topic is created only if the request turns out to change something.
///
/// If a node has forwarded a change to the coordinator and does not learn the outcome, it sends the
/// change again, unless the change is a deletion. Deleting the latest version twice would remove
/// two versions.
///
/// Thread-safe; never blocks.
final class SchemaRouter {
    private static final long TIMEOUT_MS = 20_000;
    private static final int MAX_READS_PER_OWNER = 8;

    /// A response cannot be charged before it has arrived, so the heap limits their number. One
    /// owner cannot reach this limit.
    private static final int MAX_READS = HeapScale.of(12);

    /// Invokes one method of the service that holds the state.
    interface Call<T> {
        CompletableFuture<T> invoke(SchemaService target, RequestContext caller);
    }

    private final SchemaRegistry.Dependencies node;
    private final CoordinatorRouter routes;
    private final SchemaService local;
    private final SchemaService empty;
    private final SchemaService unconfirmedEmpty;
    private final SchemaTaskLimiter reads = new SchemaTaskLimiter(MAX_READS_PER_OWNER, MAX_READS);

    SchemaRouter(
            SchemaRegistry.Dependencies node,
            SchemaStore coordinator,
            Function<SchemaStore, SchemaService> services) {
        this.node = node;
        local = services.apply(coordinator);
        empty = services.apply(new SchemaStore.Empty(true));
        unconfirmedEmpty = services.apply(new SchemaStore.Empty(false));
        routes = new CoordinatorRouter(SchemaCoordinator.TOPIC, node.metadata(), node.leaders());
    }

    /// Executes a client's read whose response can have megabytes. Each owner has only a few in
    /// progress, because the responses of all users share one connection from the coordinator.
    ///
    /// A read waits for a turn only once, which prevents deadlocks: a forwarded one has had its
    /// turn on the first node, and the cache loads with [#call].
    <T> CompletableFuture<T> read(RequestContext caller, Call<T> call) {
        if (caller.isForwarded()) {
            return call(caller, call);
        }
        var bounded = caller.withTimeout(node.leaders().clock().monotonicMs(), TIMEOUT_MS);
        return SchemaFutures.withClientErrors(
                reads.submit(caller.owner(), node.remainingMs(bounded), () -> call(bounded, call)));
    }

    /// Executes a request that is safe to repeat.
    <T> CompletableFuture<T> call(RequestContext caller, Call<T> call) {
        return call(caller, Retry.ALWAYS, call);
    }

    <T> CompletableFuture<T> call(RequestContext caller, Retry retry, Call<T> call) {
        var bounded = caller.withTimeout(node.leaders().clock().monotonicMs(), TIMEOUT_MS);
        return SchemaFutures.start(
                        () ->
                                hasTopic()
                                        ? atCoordinator(bounded, retry, call)
                                        : withoutTopic(bounded, retry, call))
                .orTimeout(node.remainingMs(bounded), TimeUnit.MILLISECONDS)
                .exceptionally(
                        failure -> {
                            throw toCallerError(caller, retry, failure);
                        });
    }

    private boolean hasTopic() {
        return SchemaCoordinator.findTopic(node.metadata().image()).isPresent();
    }

    private <T> CompletableFuture<T> withoutTopic(
            RequestContext caller, Retry retry, Call<T> call) {
        return node.barrier()
                .confirmMetadata()
                .thenCompose(
                        isConfirmed -> {
                            if (hasTopic()) {
                                return atCoordinator(caller, retry, call);
                            }
                            if (!isConfirmed) {
                                return call.invoke(unconfirmedEmpty, caller);
                            }
                            return call.invoke(empty, caller)
                                    .exceptionallyCompose(
                                            failure ->
                                                    Failures.unwrap(failure)
                                                                    instanceof
                                                                    SchemaStore
                                                                            .TopicRequiredException
                                                            ? atCoordinator(caller, retry, call)
                                                            : CompletableFuture.failedFuture(
                                                                    failure));
                        });
    }

    /// Creates the topic if necessary.
    private <T> CompletableFuture<T> atCoordinator(
            RequestContext caller, Retry retry, Call<T> call) {
        LeaderRequest<T> request =
                LeaderRequest.of(
                        () ->
                                call.invoke(local, caller)
                                        .exceptionally(
                                                failure -> {
                                                    throw toAttemptError(retry, failure);
                                                }),
                        (nodeId, context) ->
                                call.invoke(
                                        new RemoteSchemaService(node.peers(), nodeId), context));
        return routes.target("")
                .thenCompose(target -> node.leaders().call(caller, target, retry, request));
    }

    /// Converts the failure of an attempt on this node to an error that tells [LeaderRouter]
    /// whether to try again.
    private static ApiException toAttemptError(Retry retry, Throwable failure) {
        if (Failures.unwrap(failure) instanceof TimeoutException) {
            return retry == Retry.ALWAYS ? SchemaErrors.timedOut() : SchemaErrors.outcomeUnknown();
        }
        if (retry == Retry.ALWAYS && isOutcomeUnknown(failure)) {
            return new ApiException(
                    ApiError.of(
                            ErrorReason.NOT_COORDINATOR, "its coordinator was interrupted; retry"));
        }
        return Failures.unwrap(failure) instanceof ApiException e
                ? e
                : SchemaFutures.toClientError(failure);
    }

    private static ApiException toCallerError(
            RequestContext caller, Retry retry, Throwable failure) {
        if (retry != Retry.ALWAYS && isOutcomeUnknown(failure)) {
            return SchemaErrors.outcomeUnknown();
        }
        // The forwarding node needs the original error to find the coordinator.
        return caller.isForwarded() && Failures.unwrap(failure) instanceof ApiException e
                ? e
                : SchemaFutures.toClientError(failure);
    }

    private static boolean isOutcomeUnknown(Throwable failure) {
        return Failures.unwrap(failure) instanceof TimeoutException
                || SchemaFutures.hasReason(failure, ErrorReason.OUTCOME_UNKNOWN)
                || SchemaFutures.hasReason(failure, ErrorReason.CHANGE_OUTCOME_UNKNOWN);
    }
}
