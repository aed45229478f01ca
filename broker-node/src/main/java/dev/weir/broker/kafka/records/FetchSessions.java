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
final class FetchSessions {

    /// The epoch that asks for a session, and the one that wants none.
    static final int INITIAL_EPOCH = 0;

    static final int FINAL_EPOCH = -1;

    /// How long a session must have been idle to give its place away.
    private static final long IDLE_MS = 2 * 60_000L;

    private final FetchSession.Context context;
    private final int countMax;
    private final int partitionsMax;
    private final LongSupplier clock;
    private final Map<Integer, Slot> slots = new HashMap<>(); // guarded by this
    private long partitions; // guarded by this

    /// A session with its number.
    static final class Slot {

        private final int id;
        private final FetchSession session;
        private final boolean isById;
        private int nextEpoch = 1;
        private long usedMs;
        private int partitions;

        private Slot(int id, FetchSession session, boolean isById, long nowMs) {
            this.usedMs = nowMs;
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

    /// @param countMax most sessions at a time
    /// @param partitionsMax most partitions in all sessions together
    /// @param clock monotonic milliseconds
    FetchSessions(
            FetchSession.Context context, int countMax, int partitionsMax, LongSupplier clock) {
        this.partitionsMax = partitionsMax;
        this.clock = clock;
        this.context = context;
        this.countMax = countMax;
    }

    /// A session for one fetch.
    FetchSession once() {
        return new FetchSession(context, false, () -> {});
    }

    /// A new session that is kept.
    ///
    /// @param partitionCount the number of partitions in the first fetch
    /// @return `null` if there is no room
    synchronized @Nullable Slot open(boolean isById, int partitionCount) {
        evict();
        if (slots.size() >= countMax || partitions + partitionCount > partitionsMax) {
            return null;
        }
        int id;
        do {
            id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        } while (slots.containsKey(id));
        int sessionId = id;
        var session = new FetchSession(context, true, () -> close(sessionId));
        var slot = new Slot(id, session, isById, clock.getAsLong());
        slots.put(id, slot);
        setPartitions(slot, partitionCount);
        return slot;
    }

    /// The one that has been idle for longest goes, whether or not there is room: its client may be
    /// gone, and it waits at replicas, of which each has so many places.
    private void evict() {
        var oldest =
                slots.values().stream()
                        .min(Comparator.comparingLong(slot -> slot.usedMs))
                        .filter(slot -> clock.getAsLong() - slot.usedMs > IDLE_MS);
        oldest.ifPresent(slot -> close(slot.id));
    }

    synchronized @Nullable Slot find(int id) {
        return slots.get(id);
    }

    /// Takes the next fetch of a session.
    ///
    /// @return `false` if another one is due
    synchronized boolean advance(Slot slot, int epoch) {
        if (epoch != slot.nextEpoch) {
            return false;
        }
        slot.nextEpoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
        slot.usedMs = clock.getAsLong();
        return true;
    }

    /// Counts the partitions of a session before a fetch that may add some, and closes the session
    /// if they do not fit.
    ///
    /// @param namedPartitions the number of partitions in the fetch, new or not
    /// @return `false` if the session was closed
    synchronized boolean resize(Slot slot, int namedPartitions) {
        if (slots.get(slot.id) != slot) {
            return false;
        }
        setPartitions(slot, slot.session.partitionCount() + namedPartitions);
        if (partitions > partitionsMax) {
            close(slot.id);
            return false;
        }
        return true;
    }

    private void setPartitions(Slot slot, int count) {
        partitions += count - slot.partitions;
        slot.partitions = count;
    }

    /// Forgets a session, if there is one.
    synchronized void close(int id) {
        var slot = slots.remove(id);
        if (slot != null) {
            setPartitions(slot, 0);
            slot.session.end();
        }
    }

    synchronized int count() {
        return slots.size();
    }
}
