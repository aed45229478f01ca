// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/// The sessions of a share group that hold locks or have sent a request recently. They are
/// independent of the members, because Kafka's client can acknowledge records after it has left.
///
/// Not thread-safe.
final class LockHolders {

    /// How long a session without locks is remembered, in order to refuse its delayed polls.
    private static final int RETENTION_MS = 60_000;

    private record Session(LockHolder holder, ShareTimers.Timer expiry) {}

    private final ShareContext context;
    private final KafkaConsumers consumers;
    private final Map<ShareSessionId, Session> sessions = new TreeMap<>();

    LockHolders(ShareContext context, KafkaConsumers consumers) {
        this.context = context;
        this.consumers = consumers;
    }

    /// Returns whether the session is known, or the caller has memory for it.
    boolean admits(ShareSessionId id) {
        return sessions.containsKey(id) || context.host.admitsState(ShareSizes.SESSION_BYTES);
    }

    /// Returns a session, which is created if necessary, and restarts its retention.
    LockHolder use(ShareSessionId id) {
        var session = sessions.get(id);
        if (session == null) {
            var holder = new LockHolder(id);
            session = new Session(holder, context.timers.create(() -> expire(holder)));
            sessions.put(id, session);
            context.host.chargeState(ShareSizes.SESSION_BYTES);
        }
        session.expiry.set(context.nowMs() + RETENTION_MS);
        return session.holder;
    }

    /// Like [#use(ShareSessionId)], for a session whose member id is known.
    LockHolder use(ShareSessionId id, String memberId) {
        var holder = use(id);
        holder.memberId = memberId;
        return holder;
    }

    private void expire(LockHolder holder) {
        // During a long job, the other sessions of a Kafka consumer keep their place in its turns.
        if (holder.lockedRecords == 0
                && consumers.othersOf(holder).stream().allMatch(each -> each.lockedRecords == 0)) {
            sessions.remove(holder.id);
            consumers.remove(holder);
            context.host.chargeState(-ShareSizes.SESSION_BYTES);
        } else {
            use(holder.id);
        }
    }

    /// Ends a session that its worker has replaced, and returns its remaining records.
    void endReplaced(ShareSessionId id) {
        var session = sessions.get(id);
        if (session != null) {
            session.holder.end(SessionEnd.STOPPED);
        }
    }

    /// Interrupts the open sessions on all other node incarnations.
    void interruptExceptOn(Set<UUID> incarnations) {
        for (var session : sessions.values()) {
            var holder = session.holder;
            if (!holder.hasEnded() && !incarnations.contains(holder.id.incarnation())) {
                holder.interrupt();
            }
        }
    }

    /// Returns the number of acquired records for each member id.
    Map<String, Integer> acquiredByMember() {
        var counts = new HashMap<String, Integer>();
        for (var session : sessions.values()) {
            for (var lock : session.holder.locks()) {
                counts.merge(session.holder.memberId, lock.size(), Integer::sum);
            }
        }
        return counts;
    }
}
