// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Provides exactly-once processing on a gRPC `Consume` stream. The client sends back *results*,
/// the output records for the input that it has processed. This class writes each result and
/// commits the offsets of its input in one transaction. Results that arrive during a transaction
/// join the next transaction.
///
/// The first failure is final, because a later transaction would commit offsets beyond the records
/// whose results were aborted. The stream must end, and the next stream resumes at the committed
/// offsets.
///
/// Thread-safe. No callback runs while the lock is held.
public final class ResultCommitter {

    /// The idle time after which the transactional id is initialized again, well before it expires.
    static final long RESTART_AFTER_MS = 60_000;

    /// The memory of a result without its records.
    private static final long RESULT_BYTES = ParsedRequestLimits.PART_BYTES;

    private record Result(long deliveryId, List<SessionRequest.Write> outputs) {}

    private final TransactionSession session;
    private final SessionLimiter limiter;
    private final Clock clock;
    private final String transactionalId;

    @GuardedBy("this")
    private final ArrayDeque<Result> results = new ArrayDeque<>();

    @GuardedBy("this")
    private @Nullable CompletableFuture<Void> inFlight;

    @GuardedBy("this")
    private @Nullable ApiError failure;

    @GuardedBy("this")
    private OptionalLong lastUsedMs = OptionalLong.empty();

    ResultCommitter(TransactionBackend backend, SessionLimiter limiter, String transactionalId) {
        this.session = new TransactionSession(backend, limiter, new SessionListener());
        this.limiter = limiter;
        this.clock = backend.clock();
        this.transactionalId = transactionalId;
    }

    /// Holds a result for the next [#commit], as soon as memory and the quota allow. Delivery ids
    /// must increase.
    ///
    /// @return completes when the result is held; fails with an [ApiException] if it is refused
    public CompletableFuture<Void> add(long deliveryId, List<SessionRequest.Write> outputs) {
        long sizeBytes = outputs.stream().mapToLong(SessionRequest::sizeBytes).sum();
        var result = new Result(deliveryId, outputs);
        return limiter.admit(sizeBytes, memoryBytes(result))
                .thenAccept(
                        refusal -> {
                            if (refusal.isPresent()) {
                                fail(TransactionSession.aborted(refusal.get()));
                            } else if (!tryHold(result)) {
                                limiter.release(memoryBytes(result));
                            }
                            requireUsable();
                        });
    }

    /// Runs `read` as soon as another result may be added.
    public void whenReady(Runnable read) {
        limiter.whenReady(read);
    }

    private static long memoryBytes(Result result) {
        return RESULT_BYTES + result.outputs.stream().mapToLong(SessionRequest::memoryBytes).sum();
    }

    private synchronized boolean tryHold(Result result) {
        return failure == null && results.add(result);
    }

    private synchronized void requireUsable() {
        if (failure != null) {
            throw new ApiException(failure);
        }
    }

    /// Runs one transaction. The previous one must have completed.
    ///
    /// @param deliveryId the results up to this one are written
    /// @param offsets the offsets after the deliveries up to `deliveryId`
    /// @return fails with an [ApiException] that has the [#failure]
    public CompletableFuture<Void> commit(long deliveryId, SessionRequest.Offsets offsets) {
        var committed = new CompletableFuture<Void>();
        var requests = new ArrayList<SessionRequest>();
        long releasedBytes = 0;
        synchronized (this) {
            if (failure != null) {
                return CompletableFuture.failedFuture(new ApiException(failure));
            }
            inFlight = committed;
            long nowMs = clock.monotonicMs();
            if (lastUsedMs.isEmpty()) {
                requests.add(new SessionRequest.Start(transactionalId, 0, Optional.empty()));
            } else if (nowMs - lastUsedMs.getAsLong() >= RESTART_AFTER_MS) {
                requests.add(new SessionRequest.Restart());
            }
            lastUsedMs = OptionalLong.of(nowMs);
            // The offsets go first, so that the group aborts the transaction if the member is lost.
            requests.add(offsets);
            while (!results.isEmpty() && results.getFirst().deliveryId <= deliveryId) {
                requests.addAll(results.removeFirst().outputs);
                releasedBytes += RESULT_BYTES;
            }
            requests.add(new SessionRequest.Commit());
        }
        // Waiting for memory here could deadlock, because only this transaction frees that of the
        // results.
        limiter.charge(offsets.memoryBytes());
        limiter.release(releasedBytes);
        session.sendAdmitted(requests);
        return committed;
    }

    /// Returns the first failure, which is retriable or `TRANSACTION_ABORTED` if a new stream can
    /// succeed.
    public synchronized Optional<ApiError> failure() {
        return Optional.ofNullable(failure);
    }

    /// Drops the uncommitted results, aborts a transaction that has not been decided, and frees all
    /// resources. Must be called when the stream ends. Only the first call has an effect.
    public void fail(ApiError error) {
        CompletableFuture<Void> waiting;
        List<Result> dropped;
        synchronized (this) {
            if (failure != null) {
                return;
            }
            failure = error;
            waiting = inFlight;
            dropped = List.copyOf(results);
            results.clear();
        }
        dropped.forEach(result -> limiter.release(memoryBytes(result)));
        session.close(error);
        if (waiting != null) {
            waiting.completeExceptionally(new ApiException(error));
        }
    }

    private final class SessionListener implements TransactionSession.Listener {

        @Override
        public void onReady() {}

        @Override
        public void onStarted(ProducerIdentity producer) {}

        @Override
        public void onEnded(TransactionSession.Outcome outcome) {
            if (!outcome.isCommitted()) {
                onClosed(outcome.error());
                return;
            }
            CompletableFuture<Void> waiting;
            synchronized (ResultCommitter.this) {
                waiting = inFlight;
            }
            if (waiting != null) {
                waiting.complete(null);
            }
        }

        /// The member and the transactional id belong to this stream, so their errors do not affect
        /// the next one.
        @Override
        public void onClosed(Optional<ApiError> error) {
            var cause = error.orElseThrow();
            fail(
                    switch (cause.reason()) {
                        case FENCED_MEMBER_EPOCH,
                                GROUP_FILTER_MISMATCH,
                                UNKNOWN_MEMBER,
                                PRODUCER_FENCED,
                                UNKNOWN_TRANSACTIONAL_ID ->
                                TransactionSession.aborted(cause);
                        default -> cause;
                    });
        }
    }
}
