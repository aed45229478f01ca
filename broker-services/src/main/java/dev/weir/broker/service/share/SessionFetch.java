// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.share.model.ShareApiErrors;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// One fetch of a share session. It sends the client's acknowledgements to the coordinator,
/// acquires records or waits for some, and reads them from the partition leaders.
///
/// [#run] blocks. [#wakeUp] and [#cancel] may be called from any thread.
final class SessionFetch {

    private static final int MAX_BYTES = 4 * 1024 * 1024;

    /// Reports the errors of partitions soon, without letting the client retry in a busy loop.
    private static final int MAX_WAIT_WITH_ERRORS_MS = 100;

    private final SessionPoller poller;
    private final ShareLogReader logs;
    private final ShareSession.Request request;
    private final RequestContext caller;
    private final FetchMemoryLimiter.Lease memory;
    private final CompletableFuture<Void> wokenUp = new CompletableFuture<>();
    private final CompletableFuture<Void> cancelled = new CompletableFuture<>();
    private final SortedMap<TopicIdPartition, ApiError> partitionErrors = new TreeMap<>();

    SessionFetch(
            SessionPoller poller,
            ShareLogReader logs,
            ShareSession.Request request,
            RequestContext caller,
            FetchMemoryLimiter.Lease memory) {
        this.poller = poller;
        this.logs = logs;
        this.request = request;
        this.caller = caller;
        this.memory = memory;
    }

    /// Ends the wait for records, now or when it would start.
    void wakeUp() {
        wokenUp.complete(null);
    }

    /// Makes the fetch return no records. Its acknowledgements are still sent.
    void cancel() {
        cancelled.complete(null);
        wakeUp();
    }

    /// Executes the fetch; see [ShareSession#fetch].
    ShareSession.Response run() {
        var topics = poller.authorize(caller);
        var acknowledgements = new AcknowledgementQueue(request.acknowledgements(), topics::check);
        List<ShareSession.Delivery> deliveries = List.of();
        try {
            deliveries = acquire(acknowledgements, topics);
        } catch (ApiException e) {
            // The client must learn what was applied. Its next fetch gets the error.
            if (!acknowledgements.hasResults()) {
                throw e;
            }
            acknowledgements.failRemaining(e.error());
        }
        return new ShareSession.Response(
                acknowledgements.errors(),
                partitionErrors,
                deliveries,
                poller.lockDurationMs(),
                poller.failure());
    }

    private List<ShareSession.Delivery> acquire(
            AcknowledgementQueue acknowledgements, ReadableTopics initialTopics) {
        var topics = initialTopics;
        var demand = restrict(request.demand(), topics);
        int waitLimitMs =
                partitionErrors.isEmpty() ? ShareLimits.MAX_WAIT_MS : MAX_WAIT_WITH_ERRORS_MS;
        int waitMs = demand.maxRecords() == 0 ? 0 : Math.clamp(request.maxWaitMs(), 0, waitLimitMs);
        long endMs = BlockingSteps.nowMs() + waitMs;
        boolean needsPoll =
                waitMs == 0
                        || !poller.isIdle()
                        || !acknowledgements.isEmpty()
                        || !request.abandoned().isEmpty();
        while (true) {
            if (needsPoll) {
                var reply = poll(acknowledgements, demand).orElse(null);
                if (reply != null && !reply.polled().acquired().isEmpty()) {
                    return deliver(reply, topics, demand.maxBytes());
                }
                if (reply == null || wokenUp.isDone() || BlockingSteps.nowMs() >= endMs) {
                    return List.of();
                }
            }
            needsPoll = poller.awaitRecords(demand, endMs, wokenUp, caller);
            if (wokenUp.isDone() || !needsPoll) {
                return List.of();
            }
            // The permissions may have changed during the wait.
            int knownErrors = partitionErrors.size();
            topics = poller.authorize(caller);
            demand = restrict(demand, topics);
            if (partitionErrors.size() > knownErrors) {
                return List.of();
            }
        }
    }

    /// Applies the limits to a demand, and removes what the caller cannot read.
    private ShareDemand restrict(ShareDemand demand, ReadableTopics topics) {
        Predicate<TopicIdPartition> isUnreadable =
                partition -> {
                    var error = topics.check(partition);
                    error.ifPresent(found -> partitionErrors.put(partition, found));
                    return error.isPresent();
                };
        var topicIds = new TreeSet<>(demand.topics());
        topicIds.removeIf(id -> isUnreadable.test(new TopicIdPartition(id, 0)));
        var partitions = new TreeSet<>(demand.partitions());
        partitions.removeIf(isUnreadable);
        long maxBytes = Math.min(demand.maxBytes(), logs.memory(caller).maxResponseBytes());
        return new ShareDemand(
                topicIds,
                partitions,
                Math.clamp(demand.maxRecords(), 0, ShareLimits.MAX_RECORDS),
                Math.clamp(maxBytes, 1, MAX_BYTES),
                demand.completesBatch());
    }

    /// Sends the remaining acknowledgements, and the demand with the last of them.
    ///
    /// @return empty if the coordinator is unavailable
    private Optional<SessionPoller.Reply> poll(
            AcknowledgementQueue acknowledgements, ShareDemand demand) {
        while (true) {
            var next = acknowledgements.take();
            boolean isLast = acknowledgements.isEmpty();
            var reply =
                    poller.poll(
                            next,
                            isLast ? request.abandoned() : Collections.emptySortedSet(),
                            isLast && !cancelled.isDone() ? demand : ShareDemand.NONE,
                            isLast ? request.predecessor() : Optional.empty(),
                            caller);
            if (reply.isPresent()) {
                acknowledgements.settle(reply.get(), poller.group());
            } else {
                acknowledgements.failRemaining(ShareApiErrors.unconfirmed(poller.group()));
            }
            if (acknowledgements.isEmpty()) {
                return reply;
            }
        }
    }

    private List<ShareSession.Delivery> deliver(
            SessionPoller.Reply reply, ReadableTopics topics, int maxBytes) {
        var read =
                new AcquiredRecordReader(
                                logs, topics, caller, cancelled, reply.polled(), maxBytes, memory)
                        .read();
        boolean isDeliverable =
                !cancelled.isDone()
                        && (read.omitted().isEmpty()
                                || poller.giveBack(reply, read.omitted(), caller));
        if (!isDeliverable || cancelled.isDone()) {
            return List.of();
        }
        poller.markDelivered(reply);
        return read.deliveries();
    }
}
