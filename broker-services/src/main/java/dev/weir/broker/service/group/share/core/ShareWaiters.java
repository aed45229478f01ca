// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Queues the sessions of a share group that wait for records, and wakes them in order of arrival
/// when records become available.
///
/// A client can die while it waits. Waking a session therefore locks nothing, and the session has
/// to poll for the records. Only as many sessions are woken as the records can occupy. If records
/// remain a little later, the next sessions are woken.
///
/// Not thread-safe.
final class ShareWaiters {

    private static final int WAKE_INTERVAL_MS = 100;

    private record Waiter(
            long callId, LockHolder holder, ShareDemand demand, ShareTimers.Timer timeout) {

        boolean wants(TopicIdPartition id) {
            return demand.maxRecords() > 0
                    && (demand.topics().contains(id.topicId()) || demand.partitions().contains(id));
        }
    }

    private final ShareContext context;
    private final SubscribedTopics topics;
    private final LockHolders holders;
    private final KafkaConsumers consumers;
    private final Map<ShareSessionId, Waiter> waiters = new LinkedHashMap<>();

    ShareWaiters(
            ShareContext context,
            SubscribedTopics topics,
            LockHolders holders,
            KafkaConsumers consumers) {
        this.context = context;
        this.topics = topics;
        this.holders = holders;
        this.consumers = consumers;
    }

    void onAwait(long callId, ShareEvent.Await request) {
        var session = request.session();
        end(session, false);
        long bytes = ShareSizes.ofWaiter(request.demand());
        if (!holders.admits(session)) {
            context.host.reject(callId, ShareGroupError.COORDINATOR_FULL);
            return;
        }
        var holder = holders.use(session);
        consumers.onRequest(holder, request.demand());
        var partitions = topics.want(request.demand(), session.isKafka());
        // Only a poll tells a new coordinator to which consumer a session belongs.
        boolean needsPoll =
                mayAcquireFrom(partitions, holder, request.demand())
                        || (holder.memberId.isEmpty()
                                && KafkaConsumers.asksLeadersInTurn(holder, request.demand()));
        if (needsPoll || request.maxWaitMs() == 0 || consumers.tryRefer(holder, request.demand())) {
            context.host.respond(callId, new ShareResult.Awaited(needsPoll));
        } else if (context.host.admitsState(bytes)) {
            var timeout = context.timers.create(() -> end(session, false));
            int waitMs =
                    consumers.hasRecordsElsewhere(holder, request.demand())
                            ? Math.min(request.maxWaitMs(), WAKE_INTERVAL_MS)
                            : request.maxWaitMs();
            timeout.set(context.nowMs() + waitMs);
            waiters.put(session, new Waiter(callId, holder, request.demand(), timeout));
            context.host.chargeState(bytes);
            // The session may take their records when a lock or another session's turn ends.
            partitions.stream()
                    .filter(each -> each.acquirableCount() > 0)
                    .forEach(SharePartition::markDirty);
        } else {
            context.host.reject(callId, ShareGroupError.COORDINATOR_FULL);
        }
    }

    private boolean mayAcquireFrom(
            List<SharePartition> partitions, LockHolder holder, ShareDemand demand) {
        return consumers.allowance(holder, demand) > 0
                && partitions.stream().anyMatch(each -> each.hasRecordFor(holder));
    }

    /// Wakes a session if it waits and may acquire records now.
    void wakeIfReady(LockHolder holder) {
        var waiter = waiters.get(holder.id);
        if (waiter != null
                && consumers.allowance(holder, waiter.demand) > 0
                && consumers.hasRecords(holder)) {
            end(holder.id, true);
        }
    }

    /// Responds to a session's waiting call, if it has one.
    void end(ShareSessionId session, boolean hasRecords) {
        var waiter = waiters.remove(session);
        if (waiter != null) {
            waiter.timeout.cancel();
            context.host.chargeState(-ShareSizes.ofWaiter(waiter.demand));
            context.host.respond(waiter.callId, new ShareResult.Awaited(hasRecords));
        }
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    void endAll() {
        List.copyOf(waiters.keySet()).forEach(session -> end(session, false));
    }

    /// Extends the waiting demands to partitions that the group did not have when they arrived.
    void onPartitionsAdded() {
        waiters.forEach((session, waiter) -> topics.want(waiter.demand, session.isKafka()));
    }

    /// Wakes enough sessions to take the records that a partition can deliver.
    void wakeFor(SharePartition partition) {
        int uncovered = partition.acquirableCount();
        if (uncovered == 0 || waiters.isEmpty()) {
            return;
        }
        partition.revisitIn(WAKE_INTERVAL_MS);
        var woken = new ArrayList<ShareSessionId>();
        for (var waiter : waiters.values()) {
            if (uncovered <= 0) {
                break;
            }
            int allowance = consumers.allowance(waiter.holder, waiter.demand);
            if (allowance > 0
                    && waiter.wants(partition.id)
                    && partition.hasRecordFor(waiter.holder)) {
                woken.add(waiter.holder.id);
                uncovered -=
                        partition.deliveries.hasIsolatedRecordFor(waiter.holder) ? 1 : allowance;
            }
        }
        woken.forEach(session -> end(session, true));
        referTo(partition, uncovered);
    }

    /// Ends the waits that keep consumers from fetching this many records of a partition.
    private void referTo(SharePartition partition, int records) {
        var referred = new ArrayList<ShareSessionId>();
        int uncovered = records;
        for (var waiter : waiters.values()) {
            if (uncovered <= 0) {
                break;
            }
            if (consumers.tryReferTo(partition.id, waiter.holder, waiter.demand)) {
                referred.add(waiter.holder.id);
                uncovered -= waiter.demand.maxRecords();
            }
        }
        referred.forEach(session -> end(session, false));
    }
}
