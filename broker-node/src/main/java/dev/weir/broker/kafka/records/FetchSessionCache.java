// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/// A node's cache of incremental fetch sessions (KIP-227), limited by the number of sessions and
/// the memory of their partitions. Both are divided among the sessions' owners. A client that gets
/// no session sends full fetch requests.
///
/// Thread-safe.
final class FetchSessionCache {

    /// The session epoch that requests a new session. [#FINAL_EPOCH] requests a sessionless fetch.
    static final int INITIAL_EPOCH = 0;

    static final int FINAL_EPOCH = -1;

    /// The idle time after which a session can be evicted.
    private static final long EVICTION_IDLE_MS = 2 * 60_000L;

    /// The estimated heap usage of one partition in a session.
    static final int PARTITION_BYTES = 400;

    private final FetchSession.Context context;
    private final MemoryBudget memory;
    private final Clock clock;

    @GuardedBy("this")
    private final Map<Integer, Entry> entries = new HashMap<>();

    @GuardedBy("this")
    private final FairShare sessions;

    /// A cached session with its id and the epoch of its last request.
    static final class Entry {

        private final int id;
        private final FetchSession session;
        private final Principal principal;
        private final ResourceOwner owner;
        private final boolean isById;
        private int lastEpoch = INITIAL_EPOCH;
        private long lastUsedMs;
        private int partitions;

        private Entry(
                int id, FetchSession session, RequestContext caller, boolean isById, long nowMs) {
            this.principal = caller.principal();
            this.owner = caller.owner();
            this.lastUsedMs = nowMs;
            this.id = id;
            this.session = session;
            this.isById = isById;
        }

        int id() {
            return id;
        }

        FetchSession session() {
            return session;
        }

        /// Returns whether the session identifies topics by id.
        boolean isById() {
            return isById;
        }
    }

    /// Creates an empty cache.
    ///
    /// @param memory is charged for the partitions of the sessions
    FetchSessionCache(
            FetchSession.Context context, int maxSessions, MemoryBudget memory, Clock clock) {
        this.memory = memory;
        this.clock = clock;
        this.context = context;
        this.sessions = new FairShare(maxSessions);
    }

    /// Returns a temporary session for a single fetch.
    FetchSession sessionless() {
        return new FetchSession(context, false, () -> {});
    }

    /// Creates a cached session.
    ///
    /// @param partitionCount the number of partitions in the first fetch
    /// @return `null` if the caller's share of the cache is full
    synchronized @Nullable Entry open(RequestContext caller, boolean isById, int partitionCount) {
        evict();
        if (!sessions.admits(caller.owner(), 1)) {
            return null;
        }
        int id;
        do {
            id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        } while (entries.containsKey(id));
        int sessionId = id;
        var session = new FetchSession(context, true, () -> close(sessionId));
        var entry = new Entry(id, session, caller, isById, clock.monotonicMs());
        if (!trySetPartitions(entry, partitionCount)) {
            return null;
        }
        entries.put(id, entry);
        sessions.add(entry.owner, 1);
        return entry;
    }

    /// Evicts the least recently used session if it has been idle long enough, even if the cache is
    /// not full. Its client may be gone, and its pending reads occupy the limited waiter slots of
    /// replicas.
    @GuardedBy("this")
    private void evict() {
        var oldest =
                entries.values().stream()
                        .min(Comparator.comparingLong(entry -> entry.lastUsedMs))
                        .filter(entry -> clock.monotonicMs() - entry.lastUsedMs > EVICTION_IDLE_MS);
        oldest.ifPresent(entry -> close(entry.id));
    }

    /// Returns a session only to the principal that opened it. Session ids can be guessed, and a
    /// response names the session's topics.
    synchronized @Nullable Entry find(int id, Principal caller) {
        var entry = entries.get(id);
        return entry != null && entry.principal.equals(caller) ? entry : null;
    }

    /// Validates the epoch of a request and advances the session to the next epoch.
    ///
    /// @return `false` if `epoch` is not the expected one
    synchronized boolean advance(Entry entry, int epoch) {
        if (epoch != (entry.lastEpoch == Integer.MAX_VALUE ? 1 : entry.lastEpoch + 1)) {
            return false;
        }
        entry.lastEpoch = epoch;
        entry.lastUsedMs = clock.monotonicMs();
        return true;
    }

    /// Returns whether `epoch` is that of the session's last request.
    synchronized boolean isRepeated(Entry entry, int epoch) {
        return epoch == entry.lastEpoch;
    }

    /// Counts the partitions of a session before a fetch that may add some, and closes the session
    /// if they do not fit.
    ///
    /// @param requestPartitions the number of partitions in the fetch, new or not
    /// @return `false` if the session was closed
    synchronized boolean resize(Entry entry, int requestPartitions) {
        if (entries.get(entry.id) != entry) {
            return false;
        }
        if (!trySetPartitions(entry, entry.session.partitionCount() + requestPartitions)) {
            close(entry.id);
            return false;
        }
        return true;
    }

    @GuardedBy("this")
    private boolean trySetPartitions(Entry entry, int count) {
        long growth = ((long) count - entry.partitions) * PARTITION_BYTES;
        if (growth < 0) {
            memory.forOwner(entry.owner).release(-growth);
        } else if (growth > 0 && !memory.forOwner(entry.owner).tryAcquireWithinShare(growth)) {
            return false;
        }
        entry.partitions = count;
        return true;
    }

    /// Closes and removes a session, if it exists.
    synchronized void close(int id) {
        var entry = entries.remove(id);
        if (entry != null) {
            var _ = trySetPartitions(entry, 0);
            sessions.add(entry.owner, -1);
            entry.session.close();
        }
    }

    synchronized int count() {
        return entries.size();
    }
}
