// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/// The sessions that a node keeps for its readers. There is room for so many; who finds none says
/// each time all that it reads.
///
/// **Threading:** any thread.
final class FetchSessionCache {

    /// The epoch that asks for a session, and the one that wants none.
    static final int INITIAL_EPOCH = 0;

    static final int FINAL_EPOCH = -1;

    /// How long a session must have been idle to give its place away.
    private static final long EVICTION_IDLE_MS = 2 * 60_000L;

    private final FetchSession.Context context;
    private final int maxSessions;
    private final int maxPartitions;
    private final LongSupplier clock;
    private final Map<Integer, Entry> entries = new HashMap<>(); // guarded by this
    private long partitions; // guarded by this

    /// A session with its number.
    static final class Entry {

        private final int id;
        private final FetchSession session;
        private final boolean isById;
        private int nextEpoch = 1;
        private long lastUsedMs;
        private int partitions;

        private Entry(int id, FetchSession session, boolean isById, long nowMs) {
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

        /// Whether its topics are named by id.
        boolean isById() {
            return isById;
        }
    }

    /// @param maxSessions most sessions at a time
    /// @param maxPartitions most partitions in all sessions together
    /// @param clock monotonic milliseconds
    FetchSessionCache(
            FetchSession.Context context, int maxSessions, int maxPartitions, LongSupplier clock) {
        this.maxPartitions = maxPartitions;
        this.clock = clock;
        this.context = context;
        this.maxSessions = maxSessions;
    }

    /// A session for one fetch.
    FetchSession sessionless() {
        return new FetchSession(context, false, () -> {});
    }

    /// A new session that is kept.
    ///
    /// @param partitionCount the number of partitions in the first fetch
    /// @return `null` if there is no room
    synchronized @Nullable Entry open(boolean isById, int partitionCount) {
        evict();
        if (entries.size() >= maxSessions || partitions + partitionCount > maxPartitions) {
            return null;
        }
        int id;
        do {
            id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        } while (entries.containsKey(id));
        int sessionId = id;
        var session = new FetchSession(context, true, () -> close(sessionId));
        var entry = new Entry(id, session, isById, clock.getAsLong());
        entries.put(id, entry);
        setPartitions(entry, partitionCount);
        return entry;
    }

    /// The one that has been idle for longest goes, whether or not there is room: its client may be
    /// gone, and it waits at replicas, of which each has so many places.
    private void evict() {
        var oldest =
                entries.values().stream()
                        .min(Comparator.comparingLong(entry -> entry.lastUsedMs))
                        .filter(entry -> clock.getAsLong() - entry.lastUsedMs > EVICTION_IDLE_MS);
        oldest.ifPresent(entry -> close(entry.id));
    }

    synchronized @Nullable Entry find(int id) {
        return entries.get(id);
    }

    /// Takes the next fetch of a session.
    ///
    /// @return `false` if another one is due
    synchronized boolean advance(Entry entry, int epoch) {
        if (epoch != entry.nextEpoch) {
            return false;
        }
        entry.nextEpoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
        entry.lastUsedMs = clock.getAsLong();
        return true;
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
        setPartitions(entry, entry.session.partitionCount() + requestPartitions);
        if (partitions > maxPartitions) {
            close(entry.id);
            return false;
        }
        return true;
    }

    private void setPartitions(Entry entry, int count) {
        partitions += count - entry.partitions;
        entry.partitions = count;
    }

    /// Forgets a session, if there is one.
    synchronized void close(int id) {
        var entry = entries.remove(id);
        if (entry != null) {
            setPartitions(entry, 0);
            entry.session.close();
        }
    }

    synchronized int count() {
        return entries.size();
    }
}
