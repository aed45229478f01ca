// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRouter;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.ProducerConnection;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.core.TransactionSnapshot;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.broker.service.transaction.model.TransactionErrors;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.GroupIdValidator;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/// Handles the transaction requests that must be made at the coordinator: those of Kafka clients,
/// which find the coordinator themselves, and those that [TransactionService] has routed. Each
/// method authorizes its caller.
///
/// Thread-safe; never blocks or throws. Results may complete on the coordinator thread, which
/// callers must not block. They fail with an [ApiException]:
///
/// | Reason | Cause |
/// |---|---|
/// | `NOT_COORDINATOR` | This node is not the coordinator, or is still loading. |
/// | `CONCURRENT_TRANSACTIONS` | The client must repeat the request on the same connection. |
/// | `PRODUCER_FENCED` | Another producer instance holds the transactional id. |
/// | `TRANSACTION_ABORTED` | The transaction was aborted without the client asking for it. |
/// | `UNKNOWN_TRANSACTIONAL_ID` | The id does not exist, or has another producer id. |
/// | `NODE_OVERLOADED`, `ACL_DENIED`, `INVALID_REQUEST` | As for any request. |
public final class LocalTransactionService {

    private static final int MAX_CLIENT_LENGTH = 200;

    private final TransactionCoordinator coordinator;
    private final CoordinatorRouter routes;
    private final CoordinatorRouter groupRoutes;
    private final AccessControl access;
    private final int maxTimeoutMs;

    /// @param routes the router of `__transaction_state`
    /// @param groupRoutes the router of `__consumer_offsets`
    /// @param maxTimeoutMs the value of `transaction.max.timeout.ms`
    public LocalTransactionService(
            TransactionCoordinator coordinator,
            CoordinatorRouter routes,
            CoordinatorRouter groupRoutes,
            AccessControl access,
            int maxTimeoutMs) {
        this.coordinator = coordinator;
        this.routes = routes;
        this.groupRoutes = groupRoutes;
        this.access = access;
        this.maxTimeoutMs = maxTimeoutMs;
    }

    /// Aborts the id's open transaction and assigns a new identity; see [TransactionEvent.Init].
    ///
    /// @param owner the incarnation of the node that holds the client's stream; empty for a Kafka
    ///   client
    /// @param clientId shown to operators and to the instances that this one fences; may be empty
    /// @return also fails with `INVALID_TRANSACTION_TIMEOUT`
    public CompletableFuture<ProducerIdentity> init(
            String id,
            int timeoutMs,
            Optional<ProducerIdentity> previous,
            Optional<UUID> owner,
            String clientId,
            RequestContext caller) {
        return authorizeInit(id, timeoutMs, caller)
                .thenCompose(
                        _ ->
                                submit(
                                        id,
                                        caller,
                                        callId ->
                                                new TransactionEvent.Init(
                                                        callId,
                                                        id,
                                                        timeoutMs,
                                                        previous,
                                                        owner,
                                                        describeClient(caller, clientId),
                                                        caller.owner())))
                .thenApply(
                        result ->
                                TransactionErrors.expect(
                                                TransactionResult.Initialized.class, result, id)
                                        .identity());
    }

    /// Initializes an id that has expired for a Kafka client that does not repeat its timeout. It
    /// gets the maximum, so that no transaction is aborted earlier than the client has asked for.
    ///
    /// @return fails with `PRODUCER_FENCED` if another instance has initialized the id meanwhile
    public CompletableFuture<ProducerIdentity> initExpired(
            String id, ProducerIdentity previous, String clientId, RequestContext caller) {
        return init(id, maxTimeoutMs, Optional.of(previous), Optional.empty(), clientId, caller);
    }

    private static String describeClient(RequestContext caller, String clientId) {
        var text =
                caller.principal().name()
                        + (caller.host().isEmpty() ? "" : " at " + caller.host())
                        + (clientId.isEmpty() ? "" : " (" + clientId + ")");
        return text.substring(0, Math.min(text.length(), MAX_CLIENT_LENGTH));
    }

    /// Adds partitions to the transaction of a legacy client, either all of them or none. The
    /// caller needs `WRITE` on their topics.
    ///
    /// @return the errors of the partitions that are denied or unknown; empty if all were added.
    ///   Also fails with `PARTITION_LIMIT`
    public CompletableFuture<Map<RequestedPartition, ApiError>> addPartitions(
            String id,
            ProducerIdentity identity,
            ProducerConnection connection,
            List<RequestedPartition> partitions,
            RequestContext caller) {
        return authorize(id, Operation.WRITE, caller)
                .thenCompose(
                        _ -> {
                            TransactionErrors.requireParticipantCount(partitions.size());
                            var errors = new LinkedHashMap<RequestedPartition, ApiError>();
                            var resolved = resolve(partitions, caller, errors);
                            return errors.isEmpty()
                                    ? add(id, identity, connection, resolved, caller)
                                            .thenApply(_ -> errors)
                                    : CompletableFuture.completedFuture(errors);
                        });
    }

    private List<TopicIdPartition> resolve(
            List<RequestedPartition> partitions,
            RequestContext caller,
            Map<RequestedPartition, ApiError> errors) {
        var image = routes.metadata().image();
        var resolved = new ArrayList<TopicIdPartition>();
        for (var partition : partitions) {
            try {
                var topic = access.resolveTopic(image, partition.topic(), caller, Operation.WRITE);
                resolved.add(ResolvedTopic.of(topic).partition(partition.number()));
            } catch (ApiException e) {
                errors.put(partition, e.error());
            }
        }
        return resolved;
    }

    /// Adds a group's offsets to the transaction of a legacy client. The caller needs `READ` on the
    /// group.
    public CompletableFuture<Void> addGroup(
            String id,
            ProducerIdentity identity,
            ProducerConnection connection,
            String group,
            RequestContext caller) {
        return authorize(id, Operation.WRITE, caller)
                .thenCompose(
                        _ -> {
                            var problem = GroupIdValidator.validate(group);
                            if (problem.isPresent()) {
                                throw new ApiException(ApiError.badField("group", problem.get()));
                            }
                            access.requireGroup(caller, Operation.READ, group);
                            return groupRoutes.target(group);
                        })
                .thenCompose(
                        target ->
                                add(id, identity, connection, List.of(target.partition()), caller));
    }

    private CompletableFuture<Void> add(
            String id,
            ProducerIdentity identity,
            ProducerConnection connection,
            List<TopicIdPartition> participants,
            RequestContext caller) {
        return submit(
                        id,
                        caller,
                        callId ->
                                new TransactionEvent.AddParticipants(
                                        callId, id, identity, connection, participants))
                .thenAccept(
                        result ->
                                TransactionErrors.expect(TransactionResult.Done.class, result, id));
    }

    /// Commits or aborts a transaction; see [TransactionEvent.End].
    ///
    /// @return the actual outcome, which is durable
    public CompletableFuture<TransactionResult.Ended> end(
            String id,
            ProducerIdentity identity,
            boolean isCommit,
            boolean acceptsNewEpoch,
            ProducerConnection connection,
            RequestContext caller) {
        return authorize(id, Operation.WRITE, caller)
                .thenCompose(
                        _ ->
                                submit(
                                        id,
                                        caller,
                                        callId ->
                                                new TransactionEvent.End(
                                                        callId,
                                                        id,
                                                        identity,
                                                        isCommit,
                                                        acceptsNewEpoch,
                                                        connection)))
                .thenApply(
                        result ->
                                TransactionErrors.expect(
                                        TransactionResult.Ended.class, result, id));
    }

    /// Aborts the transaction with this identity unless it has ended; see [TransactionEvent.Abort].
    ///
    /// @return whether an operator's request ended a transaction
    public CompletableFuture<Boolean> abort(
            String id, ProducerIdentity identity, DecisionCause cause, RequestContext caller) {
        return authorize(id, Operation.WRITE, caller)
                .thenCompose(
                        _ ->
                                submit(
                                        id,
                                        caller,
                                        callId ->
                                                new TransactionEvent.Abort(
                                                        callId, id, Optional.of(identity), cause)))
                .thenApply(
                        result -> {
                            if (result instanceof TransactionResult.Aborted) {
                                return true;
                            }
                            TransactionErrors.expect(TransactionResult.Done.class, result, id);
                            return false;
                        });
    }

    /// Describes a transactional id.
    public CompletableFuture<TransactionDetails> describe(String id, RequestContext caller) {
        return authorize(id, Operation.DESCRIBE, caller)
                .thenCompose(
                        _ ->
                                submit(
                                        id,
                                        caller,
                                        callId -> new TransactionEvent.Describe(callId, id)))
                .thenApply(
                        result ->
                                details(
                                        TransactionErrors.expect(
                                                        TransactionResult.Described.class,
                                                        result,
                                                        id)
                                                .snapshot(),
                                        caller));
    }

    /// Describes the transactional id that has a producer id. One that the caller may not describe
    /// is reported as unknown.
    public CompletableFuture<TransactionDetails> describeProducer(
            long producerId, RequestContext caller) {
        if (!TransactionalProducerIds.contains(producerId)) {
            return CompletableFuture.failedFuture(
                    new ApiException(TransactionErrors.unknownProducer(producerId)));
        }
        return submit(
                        TransactionalProducerIds.shardOf(producerId),
                        caller,
                        callId -> new TransactionEvent.DescribeProducer(callId, producerId))
                .thenApply(
                        result ->
                                switch (result) {
                                    case TransactionResult.Described(var snapshot)
                                            when mayDescribe(snapshot, caller) ->
                                            details(snapshot, caller);
                                    case TransactionResult.Overloaded limit ->
                                            throw new ApiException(
                                                    TransactionErrors.overloaded(limit));
                                    default ->
                                            throw new ApiException(
                                                    TransactionErrors.unknownProducer(producerId));
                                });
    }

    /// Lists the ids that this node coordinates and the caller may describe, sorted and without
    /// their participants.
    public CompletableFuture<List<TransactionDetails>> list(
            TransactionFilter filter, RequestContext caller) {
        long wallMs = System.currentTimeMillis();
        return coordinator
                .readAll(
                        caller.owner(),
                        shard ->
                                shard.snapshotsAfter(
                                                filter.afterId(),
                                                filter.minOpenForMs().isPresent(),
                                                id -> access.mayDescribeTransactionalId(caller, id))
                                        .map(snapshot -> summary(snapshot, wallMs))
                                        .filter(filter::matches)
                                        .limit(filter.maxCount())
                                        .toList())
                .thenApply(
                        found ->
                                found.orElseThrow(
                                        () ->
                                                new ApiException(
                                                        TransactionErrors.coordinatorUnavailable(
                                                                nodeId()))))
                .thenApply(found -> filter.page(found.stream()));
    }

    private TransactionDetails summary(TransactionSnapshot snapshot, long wallMs) {
        return TransactionDetails.of(snapshot, nodeId(), wallMs, List.of());
    }

    private boolean mayDescribe(TransactionSnapshot snapshot, RequestContext caller) {
        return access.mayDescribeTransactionalId(caller, snapshot.state().transactionalId());
    }

    private TransactionDetails details(TransactionSnapshot snapshot, RequestContext caller) {
        var topics = routes.metadata().image().topics();
        var unacknowledged = Set.copyOf(snapshot.unacknowledged());
        var participants = new ArrayList<TransactionDetails.Participant>();
        for (var id : snapshot.participants()) {
            topics.topic(id.topicId())
                    .filter(topic -> access.mayDescribeTopic(caller, topic.name()))
                    .ifPresent(
                            topic ->
                                    participants.add(
                                            new TransactionDetails.Participant(
                                                    topic.name(),
                                                    id.partition(),
                                                    unacknowledged.contains(id))));
        }
        participants.sort(Comparator.comparing(TransactionDetails.Participant::topic));
        return TransactionDetails.of(snapshot, nodeId(), System.currentTimeMillis(), participants);
    }

    /// Validates the id, and checks that the caller may perform `operation` on it.
    ///
    /// @return a completed future; fails if either check does
    CompletableFuture<Void> authorize(String id, Operation operation, RequestContext caller) {
        return CompletableFuture.runAsync(
                () -> {
                    TransactionErrors.requireId(id);
                    access.requireTransactionalId(caller, operation, id);
                },
                Runnable::run);
    }

    CompletableFuture<Void> authorizeInit(String id, int timeoutMs, RequestContext caller) {
        return authorize(id, Operation.WRITE, caller)
                .thenRun(() -> TransactionErrors.requireTimeout(timeoutMs, maxTimeoutMs));
    }

    private CompletableFuture<TransactionResult> submit(
            String id, RequestContext caller, LongFunction<TransactionEvent> event) {
        int shard = CoordinatorTopic.partitionOf(id, TransactionalProducerIds.SHARD_COUNT);
        return submit(shard, caller, event);
    }

    private CompletableFuture<TransactionResult> submit(
            int shard, RequestContext caller, LongFunction<TransactionEvent> event) {
        return coordinator
                .submit(shard, caller.owner(), event)
                .thenApply(
                        result ->
                                result.orElseThrow(
                                        () ->
                                                new ApiException(
                                                        routes.withLeaderEpoch(
                                                                TransactionErrors.notCoordinator(),
                                                                shard))));
    }

    private int nodeId() {
        return routes.leaders().nodeId();
    }
}
