// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.group.model.TransactionalOffsetCommit;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.broker.service.produce.encoding.EncodedRecords;
import dev.weir.broker.service.produce.encoding.KeyAndValue;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// The production [TransactionBackend]. It performs the steps of a [TransactionSession] by calling
/// this node's services with the identity of the session's client. Thread-safe.
final class CallerBackend implements TransactionBackend {

    /// Kafka's default for `transaction.timeout.ms`.
    static final int DEFAULT_TIMEOUT_MS = 60_000;

    private final TransactService services;
    private final RequestContext caller;
    private final ProduceSession produce;

    CallerBackend(TransactService services, RequestContext caller) {
        this.services = services;
        // The deadline is that of the whole stream, whose cancellation ends the session.
        this.caller = caller.withoutDeadline();
        this.produce = services.produce().openSession(this.caller);
    }

    @Override
    public CompletableFuture<ProducerIdentity> init(SessionRequest.Start start) {
        int timeoutMs =
                start.timeoutMs() == 0
                        ? Math.min(DEFAULT_TIMEOUT_MS, services.maxTimeoutMs())
                        : start.timeoutMs();
        return services.transactions()
                .init(start.transactionalId(), timeoutMs, start.previous(), caller);
    }

    @Override
    public CompletableFuture<TransactionResult.Ended> commit(
            String transactionalId, ProducerIdentity producer, Runnable onAttempt) {
        return services.transactions().end(transactionalId, producer, true, caller, onAttempt);
    }

    @Override
    public CompletableFuture<TransactionResult.Ended> abort(
            String transactionalId, ProducerIdentity producer) {
        return services.transactions().end(transactionalId, producer, false, caller);
    }

    @Override
    public void authorize(String transactionalId) {
        services.access().requireTransactionalId(caller, Operation.WRITE, transactionalId);
    }

    @Override
    public CompletableFuture<Void> abandon(String transactionalId, ProducerIdentity producer) {
        return services.transactions().abortDisconnected(transactionalId, producer);
    }

    @Override
    public CompletableFuture<Void> commitOffsets(
            String transactionalId, ProducerIdentity producer, SessionRequest.Offsets request) {
        var member = TransactionalOffsetCommit.member(request.memberId(), request.memberEpoch());
        var commit =
                new TransactionalOffsetCommit(
                        transactionalId, producer, request.group(), member, request.offsets());
        var offsets = services.offsets();
        return offsets.confirmFilter(commit, request.appliedFilter(), caller)
                .thenCompose(_ -> offsets.commitInTransaction(commit, caller).thenAccept(_ -> {}));
    }

    @Override
    public ResolvedTopic topic(RequestedTopic topic) {
        produce.onRequest();
        return produce.topic(topic);
    }

    @Override
    public CompletableFuture<EncodedRecords> encodeJson(
            SessionRequest.Write write, long deadlineMs) {
        var records =
                write.records().stream()
                        .map(each -> new KeyAndValue(each.key(), each.value()))
                        .toList();
        return services.produce()
                .encodeJson(
                        caller.withDeadline(deadlineMs), write.topic(), write.schemas(), records);
    }

    @Override
    public int keylessPartition(ResolvedTopic topic) {
        return services.produce().keylessPartition(topic);
    }

    @Override
    public int maxBatchBytes(ResolvedTopic topic) {
        return services.maxBatchBytes().applyAsInt(topic);
    }

    @Override
    public CompletableFuture<Void> append(
            String transactionalId,
            ResolvedTopic topic,
            int partition,
            ByteBuffer batch,
            long deadlineMs) {
        var stored = new CompletableFuture<Void>();
        var options =
                new ProduceSession.Options(
                        Acks.ALL, OptionalInt.empty(), deadlineMs, false, transactionalId);
        produce.append(
                topic,
                partition,
                batch,
                options,
                new ProduceBatchListener() {
                    @Override
                    public void onStored(ProduceReceipt receipt) {
                        stored.complete(null);
                    }

                    @Override
                    public void onRejected(ApiError error) {
                        stored.completeExceptionally(new ApiException(error));
                    }

                    @Override
                    public void onDiscarded() {
                        onRejected(
                                ApiError.of(
                                        ErrorReason.TRANSACTION_ABORTED, "the stream has ended"));
                    }
                });
        return stored;
    }

    /// A full pool leaves the task to the calling thread, because it may be one that frees memory.
    @Override
    public Executor encoders() {
        return task -> {
            try {
                services.workers().execute(task);
            } catch (RejectedExecutionException _) {
                task.run();
            }
        };
    }

    @Override
    public Clock clock() {
        return services.clock();
    }

    @Override
    public Scheduler scheduler() {
        return services.scheduler();
    }

    @Override
    public void close() {
        produce.close();
    }
}
