// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Makes the sessions of one Kafka consumer act as one worker.
///
/// Every member is assigned all partitions, so that any idle worker can take any job. A Kafka
/// consumer therefore has a session at each leader, and uses them in one of two ways:
///
/// - By default, it fetches from all leaders at once, but returns only `MaxRecords` to the
///   application. It does not renew the locks of the others. Its sessions therefore share that
///   limit, and take turns so that no leader is left out.
/// - With a strict record limit, it fetches from one leader at a time. A session without records
///   therefore stops waiting when another session of the consumer has some. See also
///   [AssignmentFocus].
///
/// Not thread-safe.
final class KafkaConsumers {

    /// How long a session with available records can be passed over. A change of turn costs a
    /// commit, because the acknowledgement and the next acquisition are then separate polls.
    private static final int TURN_INTERVAL_MS = 1_000;

    /// How long a turn is kept for a session, whose node the consumer may be unable to reach.
    private static final int RESERVATION_MS = 100;

    /// Kafka's client visits its partitions in rotation, but skips a leader that it cannot reach or
    /// that has yet to confirm an acknowledgement. More referrals would be a busy loop.
    private static final int MAX_REFERRAL_ROUNDS = 3;

    private static final class Consumer {
        final List<Session> sessions = new ArrayList<>();
        @Nullable Session next;
        long reservedUntilMs;
    }

    /// A session of which the member and the partitions are known.
    static final class Session {
        private final Consumer consumer;
        private final LockHolder holder;
        private ShareDemand demand = ShareDemand.NONE;
        private long lastTurnMs;

        /// The waits that have ended in favour of this session since it last asked for records.
        private int referrals;

        private Session(Consumer consumer, LockHolder holder, long nowMs) {
            this.consumer = consumer;
            this.holder = holder;
            lastTurnMs = nowMs;
        }
    }

    private final ShareContext context;
    private final SubscribedTopics topics;
    private final Map<String, Consumer> byMemberId = new TreeMap<>();

    KafkaConsumers(ShareContext context, SubscribedTopics topics) {
        this.context = context;
        this.topics = topics;
    }

    /// Returns whether a request comes from a consumer that fetches from one leader at a time.
    static boolean asksLeadersInTurn(LockHolder holder, ShareDemand demand) {
        return holder.id.isKafka() && !demand.completesBatch() && !demand.partitions().isEmpty();
    }

    /// Remembers the partitions of a request. A session for which memory is short acts alone.
    void onRequest(LockHolder holder, ShareDemand demand) {
        if (!holder.id.isKafka()
                || holder.memberId.isEmpty()
                || holder.hasEnded()
                || demand.maxRecords() == 0) {
            return;
        }
        var session = holder.consumerSession;
        long growthBytes =
                ShareSizes.ofConsumerSession(demand)
                        - (session == null ? 0 : ShareSizes.ofConsumerSession(session.demand));
        if (growthBytes > 0 && !context.host.admitsState(growthBytes)) {
            remove(holder);
            return;
        }
        if (session == null) {
            var consumer = byMemberId.computeIfAbsent(holder.memberId, _ -> new Consumer());
            session = new Session(consumer, holder, context.nowMs());
            consumer.sessions.add(session);
            holder.consumerSession = session;
        }
        context.host.chargeState(growthBytes);
        session.demand = demand;
        session.referrals = 0;
    }

    /// Forgets a session, if it is known.
    void remove(LockHolder holder) {
        var session = holder.consumerSession;
        if (session != null) {
            holder.consumerSession = null;
            context.host.chargeState(-ShareSizes.ofConsumerSession(session.demand));
            session.consumer.sessions.remove(session);
            if (session.consumer.sessions.isEmpty()) {
                byMemberId.remove(holder.memberId);
            }
        }
    }

    /// Returns a consumer's sessions if it fetches from one leader at a time, and otherwise none.
    List<LockHolder> sessionsAskingInTurn(String memberId) {
        var consumer = byMemberId.get(memberId);
        return consumer == null
                ? List.of()
                : consumer.sessions.stream()
                        .filter(session -> !session.demand.completesBatch())
                        .map(session -> session.holder)
                        .toList();
    }

    /// Returns the other sessions of the same consumer.
    List<LockHolder> othersOf(LockHolder holder) {
        var session = holder.consumerSession;
        return session == null
                ? List.of()
                : othersOf(session).stream().map(other -> other.holder).toList();
    }

    private static List<Session> othersOf(Session session) {
        return session.consumer.sessions.stream()
                .filter(other -> !other.equals(session) && !other.holder.isInterrupted())
                .toList();
    }

    /// Returns how many records a session may acquire now, from 0 to the maximum of its demand.
    int allowance(LockHolder holder, ShareDemand demand) {
        var session = holder.consumerSession;
        int allowance = demand.maxRecords();
        if (session == null || !demand.completesBatch()) {
            return allowance;
        }
        var consumer = session.consumer;
        if (!session.equals(consumer.next) && isReserved(consumer)) {
            return 0;
        }
        for (var other : consumer.sessions) {
            allowance -= other.equals(session) ? 0 : other.holder.lockedRecords;
        }
        return Math.max(0, allowance);
    }

    private boolean isReserved(Consumer consumer) {
        return consumer.next != null && context.nowMs() < consumer.reservedUntilMs;
    }

    /// Returns the [#allowance] of a poll, or 0 if another session has been passed over for too
    /// long. The next turn is then reserved for that session.
    int takeTurn(LockHolder holder, ShareDemand demand) {
        int allowance = allowance(holder, demand);
        var session = holder.consumerSession;
        if (allowance == 0 || session == null || !demand.completesBatch()) {
            return allowance;
        }
        if (hasDroppedBacklog(session) && !hasRecords(session)) {
            // The session keeps its place until the scan has found the records again.
            return 0;
        }
        var consumer = session.consumer;
        consumer.next = session.equals(consumer.next) ? null : findOverdue(session);
        var served = consumer.next == null ? session : consumer.next;
        served.lastTurnMs = context.nowMs();
        consumer.reservedUntilMs = context.nowMs() + RESERVATION_MS;
        return consumer.next == null ? allowance : 0;
    }

    private @Nullable Session findOverdue(Session session) {
        long dueMs = Math.min(session.lastTurnMs, context.nowMs() - TURN_INTERVAL_MS);
        return othersOf(session).stream()
                .filter(other -> other.lastTurnMs <= dueMs)
                .filter(other -> hasRecords(other) || hasDroppedBacklog(other))
                .min(Comparator.comparingLong(other -> other.lastTurnMs))
                .orElse(null);
    }

    /// During a long job, the partitions drop what they have read ahead.
    private boolean hasDroppedBacklog(Session session) {
        return session.demand.partitions().stream()
                .map(topics::find)
                .anyMatch(partition -> partition != null && partition.hasDroppedBacklog());
    }

    /// Returns whether a known session has available records in the partitions of its last request.
    boolean hasRecords(LockHolder holder) {
        return holder.consumerSession != null && hasRecords(holder.consumerSession);
    }

    private boolean hasRecords(Session session) {
        return session.demand.partitions().stream().anyMatch(id -> hasRecord(session, id));
    }

    private boolean hasRecord(Session session, TopicIdPartition id) {
        var partition = topics.find(id);
        return partition != null && partition.hasRecordFor(session.holder);
    }

    /// Returns whether a session keeps its consumer from the records of another leader by waiting.
    boolean hasRecordsElsewhere(LockHolder holder, ShareDemand demand) {
        return targetsOf(holder, demand).stream().anyMatch(this::hasRecords);
    }

    /// Returns whether a session should stop waiting, because its consumer would then fetch the
    /// records of another leader.
    boolean tryRefer(LockHolder holder, ShareDemand demand) {
        return tryRefer(holder, demand, this::hasRecords);
    }

    /// Like [#tryRefer(LockHolder, ShareDemand)], for the records of one partition.
    boolean tryReferTo(TopicIdPartition id, LockHolder holder, ShareDemand demand) {
        return tryRefer(
                holder,
                demand,
                other -> other.demand.partitions().contains(id) && hasRecord(other, id));
    }

    private boolean tryRefer(LockHolder holder, ShareDemand demand, Predicate<Session> isTarget) {
        for (var other : targetsOf(holder, demand)) {
            int round =
                    other.consumer.sessions.stream()
                            .mapToInt(each -> each.demand.partitions().size())
                            .sum();
            if (other.referrals < MAX_REFERRAL_ROUNDS * round && isTarget.test(other)) {
                other.referrals++;
                return true;
            }
        }
        return false;
    }

    private static List<Session> targetsOf(LockHolder holder, ShareDemand demand) {
        var session = holder.consumerSession;
        return session == null || !asksLeadersInTurn(holder, demand)
                ? List.of()
                : othersOf(session);
    }
}
