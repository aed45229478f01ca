// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import dev.weir.api.internal.v1.TransactionAbortRequest;
import dev.weir.api.internal.v1.TransactionAbortResponse;
import dev.weir.api.internal.v1.TransactionCoordinatorServiceGrpc;
import dev.weir.api.internal.v1.TransactionDescribeRequest;
import dev.weir.api.internal.v1.TransactionEndRequest;
import dev.weir.api.internal.v1.TransactionInitRequest;
import dev.weir.api.internal.v1.TransactionListRequest;
import dev.weir.api.v1.ListTransactionsResponse;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.broker.service.transaction.model.TransactionErrors;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.broker.service.transaction.model.TransactionListMemory;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Sends requests to transaction coordinators on other nodes. Results fail as described for
/// [PeerClient#call].
public record RemoteTransactionClient(PeerClient peers) {

    private static final long LIST_TIMEOUT_MS = 5_000;

    /// Keeps a response below the limit for messages between nodes, even with the longest ASCII
    /// ids.
    private static final int MAX_IDS_PER_CALL = 20_000;

    /// @param owner the incarnation of this node
    public CompletableFuture<ProducerIdentity> init(
            int nodeId,
            RequestContext caller,
            String transactionalId,
            int timeoutMs,
            Optional<ProducerIdentity> previous,
            UUID owner) {
        var request =
                TransactionInitRequest.newBuilder()
                        .setTransactionalId(transactionalId)
                        .setTimeoutMs(timeoutMs)
                        .setOwner(TopicRefs.bytes(owner));
        previous.map(TransactionProtos::encode).ifPresent(request::setPrevious);
        return peers.call(
                nodeId,
                caller,
                TransactionCoordinatorServiceGrpc.getInitMethod(),
                request.build(),
                TransactionProtos::decode);
    }

    public CompletableFuture<TransactionResult.Ended> end(
            int nodeId,
            RequestContext caller,
            String transactionalId,
            ProducerIdentity identity,
            boolean isCommit) {
        var request =
                TransactionEndRequest.newBuilder()
                        .setTransactionalId(transactionalId)
                        .setIdentity(TransactionProtos.encode(identity))
                        .setCommit(isCommit);
        return peers.call(
                nodeId,
                caller,
                TransactionCoordinatorServiceGrpc.getEndMethod(),
                request.build(),
                response ->
                        new TransactionResult.Ended(
                                response.getCommitted(),
                                TransactionProtos.decode(response.getNext())));
    }

    /// @return whether an operator's request ended a transaction
    public CompletableFuture<Boolean> abort(
            int nodeId,
            RequestContext caller,
            String transactionalId,
            ProducerIdentity identity,
            DecisionCause cause) {
        var request =
                TransactionAbortRequest.newBuilder()
                        .setTransactionalId(transactionalId)
                        .setIdentity(TransactionProtos.encode(identity))
                        .setByOperator(cause == DecisionCause.OPERATOR);
        return peers.call(
                nodeId,
                caller,
                TransactionCoordinatorServiceGrpc.getAbortMethod(),
                request.build(),
                TransactionAbortResponse::getAborted);
    }

    public CompletableFuture<TransactionDetails> describe(
            int nodeId, RequestContext caller, String transactionalId) {
        return describe(
                nodeId,
                caller,
                TransactionDescribeRequest.newBuilder().setTransactionalId(transactionalId));
    }

    private CompletableFuture<TransactionDetails> describe(
            int nodeId, RequestContext caller, TransactionDescribeRequest.Builder request) {
        return peers.call(
                nodeId,
                caller,
                TransactionCoordinatorServiceGrpc.getDescribeMethod(),
                request.build(),
                TransactionDescriptionMessages::fromMessage);
    }

    public CompletableFuture<TransactionDetails> describeProducer(
            int nodeId, RequestContext caller, long producerId) {
        return describe(
                nodeId, caller, TransactionDescribeRequest.newBuilder().setProducerId(producerId));
    }

    /// Lists the transactional ids that a node coordinates.
    ///
    /// @param memory is charged for each page; the list fails at the first that does not fit
    /// @return fails with `NOT_COORDINATOR` if the node does not provide them in time
    public CompletableFuture<List<TransactionDetails>> list(
            int nodeId,
            RequestContext caller,
            TransactionFilter filter,
            TransactionListMemory memory) {
        return listInto(new ArrayList<>(), nodeId, caller, filter, memory);
    }

    private CompletableFuture<List<TransactionDetails>> listInto(
            List<TransactionDetails> found,
            int nodeId,
            RequestContext caller,
            TransactionFilter filter,
            TransactionListMemory memory) {
        var next =
                new TransactionFilter(
                        found.isEmpty() ? filter.afterId() : found.getLast().transactionalId(),
                        Math.min(MAX_IDS_PER_CALL, filter.maxCount() - found.size()),
                        filter.minOpenForMs());
        return listPage(nodeId, caller, next)
                .thenCompose(
                        page -> {
                            found.addAll(memory.reserve(page));
                            return page.size() < next.maxCount()
                                            || found.size() >= filter.maxCount()
                                    ? CompletableFuture.completedFuture(found)
                                    : listInto(found, nodeId, caller, filter, memory);
                        });
    }

    private CompletableFuture<List<TransactionDetails>> listPage(
            int nodeId, RequestContext caller, TransactionFilter filter) {
        var request =
                TransactionListRequest.newBuilder()
                        .setAfterId(filter.afterId())
                        .setMaxCount(filter.maxCount());
        filter.minOpenForMs().ifPresent(request::setMinOpenForMs);
        var bounded = caller.withTimeout(Clock.SYSTEM.monotonicMs(), LIST_TIMEOUT_MS);
        return peers.call(
                        nodeId,
                        bounded,
                        TransactionCoordinatorServiceGrpc.getListMethod(),
                        request.build(),
                        ListTransactionsResponse::getTransactionsList)
                .thenApply(
                        listed ->
                                listed.stream()
                                        .map(TransactionDescriptionMessages::fromMessage)
                                        .toList())
                .exceptionally(
                        _ -> {
                            throw new ApiException(
                                    TransactionErrors.coordinatorUnavailable(nodeId));
                        });
    }
}
