// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.foundation.security.core.TransactionalIds;
import dev.weir.broker.service.group.GroupOffsetService;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.ToIntFunction;

/// Lets gRPC clients use transactions without managing producer ids, epochs or sequence numbers. It
/// opens a [TransactionSession] for each stream, in which the node acts as the transactional
/// producer. Thread-safe.
///
/// @param maxBatchBytes returns a topic's `max.message.bytes`
/// @param maxTimeoutMs the value of `transaction.max.timeout.ms`
/// @param workers a bounded pool that encodes and compresses records
public record TransactService(
        TransactionService transactions,
        GroupOffsetService offsets,
        ProduceService produce,
        AccessControl access,
        RequestResources resources,
        ToIntFunction<ResolvedTopic> maxBatchBytes,
        int maxTimeoutMs,
        Executor workers,
        Clock clock,
        Scheduler scheduler) {

    /// A stream is not read while it holds the produce budget divided by this.
    private static final int STREAM_BUDGET_DIVISOR = 4;

    /// Opens the session of a `Transact` stream. It must be closed or half-closed.
    public TransactionSession openSession(
            RequestContext caller, TransactionSession.Listener listener) {
        return new TransactionSession(
                new CallerBackend(this, caller), limiter(caller, ""), listener);
    }

    /// Creates the committer for the results of one member of `group`, with a new transactional id.
    ///
    /// @param clientId selects the quota; may be empty
    public ResultCommitter openResults(RequestContext caller, String group, String clientId) {
        var transactionalId = TransactionalIds.ofGroup(group, UUID.randomUUID());
        return new ResultCommitter(
                new CallerBackend(this, caller), limiter(caller, clientId), transactionalId);
    }

    /// Returns the meters that count the caller's requests.
    public RequestMeters meters(RequestContext caller) {
        return resources.meters(caller);
    }

    /// Returns how long a stream that holds memory may be silent, in milliseconds. The time
    /// includes the transaction timeout, so that an open transaction is not aborted early.
    ///
    /// @param transactionTimeoutMs as requested by the client; 0 for the default
    public long idleTimeoutMs(RequestContext caller, int transactionTimeoutMs) {
        return resources.limits(caller).streamIdleMs()
                + (transactionTimeoutMs > 0
                        ? transactionTimeoutMs
                        : CallerBackend.DEFAULT_TIMEOUT_MS);
    }

    private SessionLimiter limiter(RequestContext caller, String clientId) {
        var budget = resources.memory(caller).produce().forOwner(caller.owner());
        return new SessionLimiter(
                budget,
                Math.max(1, budget.limitBytes() / STREAM_BUDGET_DIVISOR),
                resources.quotas().throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, clientId),
                meters(caller));
    }
}
