// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.share.model.ShareSession;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/// A client's session in a share group, on the node that the client is connected to. It runs one
/// [SessionFetch] at a time, and reports the session's end after the last one. Thread-safe.
final class DefaultShareSession implements ShareSession {

    private static final long SESSION_BYTES = 4_096;
    private static final long PARTITION_BYTES = 64;

    private final SessionPoller poller;
    private final ShareLogReader logs;
    private final MemoryBudget budget;
    private final BooleanSupplier isNodeStopping;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    @GuardedBy("this")
    private @Nullable SessionFetch current;

    /// Null while the session is open.
    @GuardedBy("this")
    private @Nullable SessionEnd closeCause;

    @GuardedBy("this")
    private long chargedBytes;

    /// @throws ApiException `SUBSCRIPTION_LIMIT` if the session does not fit into `budget`
    DefaultShareSession(
            SessionPoller poller,
            ShareLogReader logs,
            MemoryBudget budget,
            BooleanSupplier isNodeStopping) {
        this.poller = poller;
        this.isNodeStopping = isNodeStopping;
        this.logs = logs;
        this.budget = budget;
        chargeFor(ShareDemand.NONE);
    }

    @Override
    public ShareSessionId id() {
        return poller.id();
    }

    @Override
    public CompletableFuture<Response> fetch(
            Request request, RequestContext caller, FetchMemoryLimiter.Lease memory) {
        return fetchOn(BlockingSteps::start, request, caller, memory);
    }

    @Override
    public CompletableFuture<Response> fetchBlocking(
            Request request, RequestContext caller, FetchMemoryLimiter.Lease memory) {
        return fetchOn(Runnable::run, request, caller, memory);
    }

    private CompletableFuture<Response> fetchOn(
            Executor thread,
            Request request,
            RequestContext caller,
            FetchMemoryLimiter.Lease memory) {
        var fetch = new SessionFetch(poller, logs, request, caller.withoutDeadline(), memory);
        synchronized (this) {
            try {
                requireIdle();
                chargeFor(request.demand());
            } catch (ApiException e) {
                return CompletableFuture.failedFuture(e);
            }
            current = fetch;
        }
        return CompletableFuture.supplyAsync(() -> run(fetch), thread);
    }

    @GuardedBy("this")
    private void requireIdle() {
        if (closeCause != null) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_MEMBER,
                            "the share session is closed; open a new one"));
        }
        if (current != null) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_REQUEST,
                            "the share session has a request in progress; wait for its response"));
        }
    }

    /// Keeps the session charged for its largest demand.
    private synchronized void chargeFor(ShareDemand demand) {
        long entries = (long) demand.topics().size() + demand.partitions().size();
        long bytes = SESSION_BYTES + PARTITION_BYTES * entries;
        if (bytes <= chargedBytes) {
            return;
        }
        if (!budget.tryAcquireWithinShare(bytes - chargedBytes)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.SUBSCRIPTION_LIMIT,
                            "this client has no memory left for a share session of "
                                    + bytes
                                    + " bytes; close other consumers, or increase WEIR_HEAP"));
        }
        chargedBytes = bytes;
    }

    private Response run(SessionFetch fetch) {
        try {
            return fetch.run();
        } finally {
            synchronized (this) {
                current = null;
                if (closeCause != null) {
                    end(closeCause);
                }
            }
        }
    }

    @Override
    public synchronized void wakeUp() {
        if (current != null) {
            current.wakeUp();
        }
    }

    @Override
    public synchronized CompletableFuture<Void> close(SessionEnd cause) {
        if (closeCause == null) {
            // A stopping node closes connections, which must not look like crashes of their
            // workers.
            boolean isInterrupted = cause != SessionEnd.STOPPED && isNodeStopping.getAsBoolean();
            closeCause = isInterrupted ? SessionEnd.INTERRUPTED : cause;
            if (current == null) {
                end(closeCause);
            } else {
                current.cancel();
            }
        }
        return ended;
    }

    @GuardedBy("this")
    private void end(SessionEnd cause) {
        long bytes = chargedBytes;
        BlockingSteps.start(
                () -> {
                    try {
                        poller.end(cause);
                    } finally {
                        budget.release(bytes);
                        ended.complete(null);
                    }
                });
    }
}
