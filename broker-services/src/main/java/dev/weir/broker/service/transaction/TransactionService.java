// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRouter;
import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.ProducerConnection;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.broker.service.transaction.model.TransactionErrors;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.broker.service.transaction.model.TransactionListMemory;
import dev.weir.broker.service.transaction.wire.RemoteTransactionClient;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Lets a client send transaction requests, such as a commit or abort, to any node. If another node
/// is the transaction's coordinator, this service forwards the request there. It retries if the
/// coordinator changes. Both the forwarding node and the coordinator check the client's
/// permissions.
///
/// Thread-safe; never blocks or throws. The returned futures fail as described for
/// [LocalTransactionService].
public final class TransactionService {

    private final LocalTransactionService local;
    private final CoordinatorRouter routes;
    private final RemoteTransactionClient remote;
    private final AccessControl access;
    private final UUID incarnation;

    /// @param routes the router of `__transaction_state`
    /// @param incarnation the incarnation of this node
    public TransactionService(
            LocalTransactionService local,
            CoordinatorRouter routes,
            PeerClient peers,
            AccessControl access,
            UUID incarnation) {
        this.local = local;
        this.routes = routes;
        this.remote = new RemoteTransactionClient(peers);
        this.access = access;
        this.incarnation = incarnation;
    }

    /// Returns the service for the requests that are made at the coordinator.
    public LocalTransactionService local() {
        return local;
    }

    /// Returns the node id of a transactional id's coordinator. The id need not exist yet.
    ///
    /// @return fails with `NOT_COORDINATOR` while there is none
    public CompletableFuture<Integer> findCoordinator(String id, RequestContext caller) {
        return local.authorize(id, Operation.DESCRIBE, caller)
                .thenCompose(_ -> routes.findCoordinator(id))
                .thenApply(
                        leader ->
                                leader.orElseThrow(
                                        () ->
                                                new ApiException(
                                                        TransactionErrors.notCoordinator())));
    }

    /// Initializes a transactional id for a stream on this node; see
    /// [LocalTransactionService#init]. The coordinator aborts the open transaction if this node
    /// stops.
    ///
    /// @param previous an identity of the instance that wants to continue; empty for a new instance
    public CompletableFuture<ProducerIdentity> init(
            String id, int timeoutMs, Optional<ProducerIdentity> previous, RequestContext caller) {
        var request =
                LeaderRequest.of(
                        () ->
                                local.init(
                                        id,
                                        timeoutMs,
                                        previous,
                                        Optional.of(incarnation),
                                        "",
                                        caller),
                        (nodeId, context) ->
                                remote.init(nodeId, context, id, timeoutMs, previous, incarnation));
        return local.authorizeInit(id, timeoutMs, caller)
                .thenCompose(_ -> routes.call(caller, routes.target(id), Retry.ALWAYS, request));
    }

    /// Commits or aborts a transaction. Repeating the request is harmless.
    ///
    /// @return the actual outcome, which is durable, and the identity of the next transaction
    public CompletableFuture<TransactionResult.Ended> end(
            String id, ProducerIdentity identity, boolean isCommit, RequestContext caller) {
        return end(id, identity, isCommit, caller, () -> {});
    }

    /// Like [#end(String, ProducerIdentity, boolean, RequestContext)], and runs `onAttempt`, on any
    /// thread, each time the request is sent to a coordinator. An error describes only the last
    /// attempt.
    public CompletableFuture<TransactionResult.Ended> end(
            String id,
            ProducerIdentity identity,
            boolean isCommit,
            RequestContext caller,
            Runnable onAttempt) {
        return call(
                id,
                Operation.WRITE,
                caller,
                LeaderRequest.of(
                        () -> {
                            onAttempt.run();
                            return local.end(
                                    id, identity, isCommit, true, ProducerConnection.NONE, caller);
                        },
                        (nodeId, context) -> {
                            onAttempt.run();
                            return remote.end(nodeId, context, id, identity, isCommit);
                        }));
    }

    /// Aborts the transaction of a stream that has broken, unless it has ended. The application may
    /// continue on another stream.
    ///
    /// The node acts for itself, because the stream's caller may have lost its permissions.
    public CompletableFuture<Void> abortDisconnected(String id, ProducerIdentity identity) {
        return abort(id, identity, DecisionCause.DISCONNECTED, self()).thenAccept(_ -> {});
    }

    /// Aborts the current transaction of a transactional id for an operator, without fencing its
    /// application. The caller needs `WRITE` on the id, or `ALTER` or `OPERATE` on the cluster.
    ///
    /// @return the identity of the aborted transaction; empty if none was reported open, or it
    ///   ended first
    public CompletableFuture<Optional<ProducerIdentity>> abortCurrent(
            String id, RequestContext caller) {
        var node = self().withDeadline(caller.deadlineMs());
        // The coordinator requires WRITE, which would also let an operator take over the id.
        var requester = access.mayOperate(caller) ? node : caller;
        return local.authorize(id, Operation.WRITE, requester)
                .thenCompose(_ -> describe(id, node))
                .thenCompose(found -> abortIfOpen(found, requester));
    }

    /// Ending the epoch of an idle application would abort its next transaction.
    private CompletableFuture<Optional<ProducerIdentity>> abortIfOpen(
            TransactionDetails found, RequestContext caller) {
        if (found.state() != TransactionDetails.State.OPEN) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return abort(found.transactionalId(), found.identity(), DecisionCause.OPERATOR, caller)
                .thenApply(
                        isAborted -> isAborted ? Optional.of(found.identity()) : Optional.empty());
    }

    /// Aborts the transaction with this identity for an operator, who needs `ALTER` on the cluster,
    /// as for Kafka's WriteTxnMarkers.
    ///
    /// @return whether a transaction was aborted
    public CompletableFuture<Boolean> abortProducer(
            ProducerIdentity identity, RequestContext caller) {
        var node = self().withDeadline(caller.deadlineMs());
        return CompletableFuture.runAsync(
                        () -> access.requireCluster(caller, Operation.ALTER), Runnable::run)
                .thenCompose(_ -> describeProducer(identity.producerId(), node))
                .thenCompose(
                        found ->
                                abort(
                                        found.transactionalId(),
                                        identity,
                                        DecisionCause.OPERATOR,
                                        node));
    }

    private CompletableFuture<Boolean> abort(
            String id, ProducerIdentity identity, DecisionCause cause, RequestContext caller) {
        return call(
                id,
                Operation.WRITE,
                caller,
                LeaderRequest.of(
                        () -> local.abort(id, identity, cause, caller),
                        (nodeId, context) -> remote.abort(nodeId, context, id, identity, cause)));
    }

    /// Describes a transactional id, without the topics that the caller may not describe.
    public CompletableFuture<TransactionDetails> describe(String id, RequestContext caller) {
        return describer(caller).apply(id);
    }

    /// Returns [#describe] for all ids of one request.
    public Function<String, CompletableFuture<TransactionDetails>> describer(
            RequestContext caller) {
        var targets = routes.targetsOfExisting(TransactionErrors::unknown);
        return id -> {
            var request =
                    LeaderRequest.of(
                            () -> local.describe(id, caller),
                            (nodeId, context) -> remote.describe(nodeId, context, id));
            return local.authorize(id, Operation.DESCRIBE, caller)
                    .thenCompose(
                            _ -> routes.call(caller, targets.apply(id), Retry.ALWAYS, request));
        };
    }

    /// Describes the transactional id that has a producer id. One that the caller may not describe
    /// is reported as unknown.
    public CompletableFuture<TransactionDetails> describeProducer(
            long producerId, RequestContext caller) {
        Supplier<ApiError> unknown = () -> TransactionErrors.unknownProducer(producerId);
        if (!TransactionalProducerIds.contains(producerId)) {
            return CompletableFuture.failedFuture(new ApiException(unknown.get()));
        }
        var request =
                LeaderRequest.of(
                        () -> local.describeProducer(producerId, caller),
                        (nodeId, context) -> remote.describeProducer(nodeId, context, producerId));
        var target = routes.targetOfExisting(TransactionalProducerIds.shardOf(producerId), unknown);
        return routes.call(caller, target, Retry.ALWAYS, request);
    }

    /// Lists the cluster's transactional ids that the caller may describe, sorted and without their
    /// participants. Reserves no memory, so the filter must select a small page.
    public CompletableFuture<List<TransactionDetails>> list(
            TransactionFilter filter, RequestContext caller) {
        return list(filter, caller, new TransactionListMemory(_ -> true));
    }

    /// Like [#list(TransactionFilter, RequestContext)], for any number of ids.
    ///
    /// @return fails with `NODE_OVERLOADED` if they do not fit into `memory`
    public CompletableFuture<List<TransactionDetails>> list(
            TransactionFilter filter, RequestContext caller, TransactionListMemory memory) {
        var all = CompletableFuture.completedFuture(Stream.<TransactionDetails>empty());
        try {
            for (int nodeId : routes.coordinatorNodes()) {
                var listed =
                        nodeId == routes.leaders().nodeId()
                                ? local.list(filter, caller).thenApply(memory::reserve)
                                : remote.list(nodeId, caller, filter, memory);
                all =
                        all.thenCombine(
                                listed, (before, more) -> Stream.concat(before, more.stream()));
            }
        } catch (ApiException e) {
            return CompletableFuture.failedFuture(e);
        }
        return all.thenApply(filter::page);
    }

    /// Executes a request for an id that must exist at its coordinator.
    private <A> CompletableFuture<A> call(
            String id, Operation operation, RequestContext caller, LeaderRequest<A> request) {
        return local.authorize(id, operation, caller)
                .thenCompose(
                        _ ->
                                routes.call(
                                        caller,
                                        routes.targetOfExisting(
                                                id, () -> TransactionErrors.unknown(id)),
                                        Retry.ALWAYS,
                                        request));
    }

    private RequestContext self() {
        return RequestContext.ofNode(routes.leaders().nodeId());
    }
}
