// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;

import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The *share session* of one Kafka share consumer on this node. In a session, the consumer numbers
/// its requests, and lists only the partitions that have changed since the previous one. The
/// requests may arrive on different connections, and are executed one at a time. Thread-safe.
final class KafkaShareSession {

    /// Bounds the work for a request, which may be small however large its session is.
    private static final int MAX_PARTITIONS = 10_000;

    private static final long PARTITION_BYTES = 96;

    private final ShareSession records;
    private final MemoryBudget memory;
    private final Consumer<KafkaShareSession> onClosed;

    /// Includes partitions that are unknown or denied. The client does not list them again, and
    /// expects their records once this node has newer metadata.
    @GuardedBy("this")
    private final NavigableSet<TopicIdPartition> partitions = new TreeSet<>();

    @GuardedBy("this")
    private CompletableFuture<?> previousRequest = CompletableFuture.completedFuture(true);

    @GuardedBy("this")
    private int nextEpoch;

    @GuardedBy("this")
    private long chargedBytes;

    @GuardedBy("this")
    private boolean isClosed;

    /// @param memory is charged for the list of partitions
    KafkaShareSession(
            ShareSession records, MemoryBudget memory, Consumer<KafkaShareSession> onClosed) {
        this.records = records;
        this.memory = memory;
        this.onClosed = onClosed;
    }

    /// Executes a request after the previous one, which stops waiting for records.
    ///
    /// @return empty if the request's epoch is not the next one, or the session has just been
    ///   closed. If the result fails with `SUBSCRIPTION_LIMIT`, the session must be closed
    synchronized Optional<CompletableFuture<ShareSession.Response>> tryExecute(
            SessionRequest request,
            InFlightShareFetch fetch,
            RequestContext caller,
            FetchMemoryLimiter.Lease lease) {
        int epoch = request.epoch();
        boolean isExpected =
                epoch == nextEpoch || epoch == SessionRequest.OPEN || epoch == SessionRequest.CLOSE;
        if (isClosed || !isExpected) {
            return Optional.empty();
        }
        try {
            advance(request);
        } catch (ApiException e) {
            return Optional.of(CompletableFuture.failedFuture(e));
        }
        var translated = fetch.toServiceRequest(partitions);
        records.wakeUp();
        var result = previousRequest.thenCompose(_ -> records.fetch(translated, caller, lease));
        previousRequest = result.handle((_, _) -> true);
        return Optional.of(result);
    }

    /// Applies a request's epoch and partitions. Opening a session again keeps its locks.
    @GuardedBy("this")
    private void advance(SessionRequest request) {
        if (request.epoch() == SessionRequest.OPEN) {
            partitions.clear();
        }
        nextEpoch = request.epoch() == Integer.MAX_VALUE ? 1 : request.epoch() + 1;
        partitions.addAll(request.added());
        request.forgotten().forEach(partitions::remove);
        long missingBytes = partitions.size() * PARTITION_BYTES - chargedBytes;
        if (missingBytes <= 0) {
            return;
        }
        if (partitions.size() > MAX_PARTITIONS || !memory.tryAcquireWithinShare(missingBytes)) {
            var message =
                    "a share session with "
                            + partitions.size()
                            + " partitions exceeds the client's memory or the limit of "
                            + MAX_PARTITIONS
                            + "; subscribe to fewer topics";
            throw new ApiException(ApiError.of(ErrorReason.SUBSCRIPTION_LIMIT, message));
        }
        chargedBytes += missingBytes;
    }

    /// Makes the current request stop waiting for records.
    void wakeUp() {
        records.wakeUp();
    }

    /// Ends the session as [ShareSession#close] does. Idempotent.
    CompletableFuture<Void> close(SessionEnd cause) {
        onClosed.accept(this);
        long releasedBytes;
        synchronized (this) {
            isClosed = true;
            releasedBytes = chargedBytes;
            chargedBytes = 0;
        }
        if (releasedBytes > 0) {
            memory.release(releasedBytes);
        }
        return records.close(cause);
    }
}
