// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.RemoteReader;
import dev.weir.time.Clock;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/// Holds downloaded chunks, and the manifests, pages and indexes that locate them.
///
/// Entries are found by offset, so a cached part is usable without its parents and across commits.
/// They belong to one leader epoch, because an unclean election can give an offset to another
/// record.
///
/// A new chunk is *pinned*, which prevents its eviction until it has been sent or [#PIN_MS] have
/// passed. Further downloads wait for memory meanwhile. Otherwise, many readers could evict each
/// other's chunks forever. Other entries are evicted in LRU order, but a user cannot evict the
/// recently used ones of a user who holds less.
///
/// A leader change empties the partition's cache. The first read of a partition takes three or four
/// sequential requests to the store, from the manifest down to the chunk.
///
/// Not thread-safe: accessed under the lock of the [DownloadScheduler].
final class ChunkCache {

    static final long PIN_MS = 10_000;

    /// Unused entries are dropped after this time, because their memory is taken from requests.
    static final long IDLE_MS = 120_000;

    /// The least that entries are charged, which covers or bounds the heap of their own objects.
    private static final int MIN_CHUNK_BYTES = 32 << 10;

    private static final int MIN_INDEX_BYTES = 1 << 10;

    /// A part that is queued, being downloaded or cached.
    static final class Entry {
        final RemotePart part;
        final int leaderEpoch;

        /// Changes only while the download is queued.
        ResourceOwner owner;

        /// Null until the download has succeeded.
        @Nullable DownloadResult content;

        /// The buffer of an evicted chunk, for the download to fill. It does not change while the
        /// download runs.
        @Nullable ByteBuf reusedBuffer;

        /// The latest read-ahead window that included the part, or 0 if there was none.
        long windowBytes;

        /// Whether a reader has needed the part before it arrived.
        boolean isLate;

        long lastUsedMs;
        private long chargedBytes;

        private Entry(RemotePart part, int leaderEpoch, ResourceOwner owner) {
            this.part = part;
            this.leaderEpoch = leaderEpoch;
            this.owner = owner;
        }

        private Level level() {
            return new Level(part.partition(), leaderEpoch, part.kind());
        }
    }

    private record Level(TopicIdPartition partition, int leaderEpoch, RemotePart.Kind kind) {}

    private final RemoteReadBudgets budgets;
    private final Clock clock;
    private final Executor afterUnlock;

    /// The entries of each level by their end offset. They do not overlap.
    private final Map<Level, NavigableMap<Long, Entry>> levels = new HashMap<>();

    private final SequencedSet<Entry> evictableChunks = new LinkedHashSet<>();
    private final SequencedSet<Entry> evictableIndexes = new LinkedHashSet<>();
    private final Map<Entry, Long> pinnedUntilMs = new HashMap<>();

    /// Limits only read-ahead, for which one owner can thus use half of the cache.
    private final FairShare pinnedBytes;

    private final FairShare chunkBytes = new FairShare(Long.MAX_VALUE);
    private final FairShare indexBytes = new FairShare(Long.MAX_VALUE);

    /// The part of [#indexBytes] that is reserved for downloads. A reservation is often a hundred
    /// times the size of its result, so on a small heap a few of them would evict all indexes.
    private final FairShare reservedIndexBytes = new FairShare(Long.MAX_VALUE);

    /// @param afterUnlock runs a task once the lock has been released
    ChunkCache(RemoteReadBudgets budgets, Clock clock, Executor afterUnlock) {
        this.budgets = budgets;
        this.clock = clock;
        this.afterUnlock = afterUnlock;
        pinnedBytes = new FairShare(budgets.chunks().limitBytes() * 5 / 8);
    }

    /// Returns the entry of a kind that contains an offset, and marks it as used.
    @Nullable Entry find(RemoteReader.Request request, RemotePart.Kind kind, long offset) {
        var level = levels.get(new Level(request.partition(), request.leaderEpoch(), kind));
        var next = level == null ? null : level.higherEntry(offset);
        if (next == null || next.getValue().part.startOffset() > offset) {
            return null;
        }
        var entry = next.getValue();
        entry.lastUsedMs = clock.monotonicMs();
        if (evictable(entry.part).contains(entry)) {
            evictable(entry.part).addLast(entry);
        }
        return entry;
    }

    /// Adds an entry without content or memory. It replaces those that it overlaps, such as an
    /// earlier manifest.
    Entry add(RemoteReader.Request request, RemotePart part) {
        var entry = new Entry(part, request.leaderEpoch(), request.owner());
        entry.lastUsedMs = clock.monotonicMs();
        var level = levels.get(entry.level());
        if (level != null) {
            level.tailMap(part.startOffset(), false).values().stream()
                    .takeWhile(other -> other.part.startOffset() < part.endOffset())
                    .toList()
                    .forEach(this::invalidate);
        }
        levels.computeIfAbsent(entry.level(), _ -> new TreeMap<>()).put(part.endOffset(), entry);
        return entry;
    }

    /// Reserves the memory for a download, and evicts other entries if necessary.
    ///
    /// @param isRequired whether a reader waits for it. It may then be larger than the whole budget
    boolean tryReserve(Entry entry, boolean isRequired) {
        long bytes = chargeFor(entry.part, entry.part.downloadBytes());
        var budget = budget(entry);
        long reservedBytes = reservedIndexBytes.usedBy(entry.owner);
        if (!entry.part.isChunk()
                && reservedBytes > 0
                && reservedBytes + bytes > budget.limitBytes() / 2) {
            return false;
        }
        var candidates = evictable(entry.part).iterator();
        boolean hasSpace = budget.hasSpace(bytes);
        while (!hasSpace && candidates.hasNext()) {
            var candidate = candidates.next();
            if (mayEvict(entry, candidate)) {
                candidates.remove();
                reuseBuffer(candidate, entry);
                remove(candidate);
                hasSpace = budget.hasSpace(bytes);
            }
        }
        if (!(isRequired ? budget.tryAcquire(bytes) : budget.tryAcquireWithinShare(bytes))) {
            releaseReusedBuffer(entry);
            return false;
        }
        setCharge(entry, bytes);
        if (entry.part.isChunk()) {
            pinnedUntilMs.put(entry, Long.MAX_VALUE);
            pinnedBytes.add(entry.owner, bytes);
        }
        return true;
    }

    /// Netty returns much of the freed memory to the system, and a new buffer then costs a page
    /// fault for every 4 KiB. A buffer that only the cache references is safe to overwrite, because
    /// a reader takes its first reference under the lock.
    private static void reuseBuffer(Entry evicted, Entry added) {
        if (added.reusedBuffer == null
                && evicted.content instanceof DownloadResult.Records(_, var memory)
                && memory.refCnt() == 1
                && memory.capacity() == added.part.downloadBytes()) {
            added.reusedBuffer = memory.retain();
        }
    }

    private static void releaseReusedBuffer(Entry entry) {
        if (entry.reusedBuffer != null) {
            entry.reusedBuffer.release();
            entry.reusedBuffer = null;
        }
    }

    private boolean mayEvict(Entry added, Entry candidate) {
        var held = heldBytes(added.part);
        return held.usedBy(candidate.owner.withoutClientId())
                        >= held.usedBy(added.owner.withoutClientId())
                || added.lastUsedMs - candidate.lastUsedMs > PIN_MS;
    }

    private void setCharge(Entry entry, long bytes) {
        heldBytes(entry.part).add(entry.owner, bytes - entry.chargedBytes);
        if (!entry.part.isChunk() && entry.content == null) {
            reservedIndexBytes.add(entry.owner, bytes - entry.chargedBytes);
        }
        entry.chargedBytes = bytes;
    }

    private FairShare heldBytes(RemotePart part) {
        return part.isChunk() ? chunkBytes : indexBytes;
    }

    /// Returns the size of the further chunks that an owner may read ahead.
    long spareBytes(ResourceOwner owner) {
        return pinnedBytes.ordinaryShareLeft(owner);
    }

    /// Stores the result of a successful download.
    void fill(Entry entry, DownloadResult content) {
        releaseReusedBuffer(entry);
        entry.content = content;
        entry.lastUsedMs = clock.monotonicMs();
        if (content instanceof DownloadResult.Ranges(_, long heapBytes)) {
            long bytes = chargeFor(entry.part, heapBytes);
            budget(entry).charge(bytes);
            release(budget(entry), entry.chargedBytes);
            reservedIndexBytes.add(entry.owner, -entry.chargedBytes);
            setCharge(entry, bytes);
            evictableIndexes.add(entry);
        } else {
            pinnedUntilMs.put(entry, entry.lastUsedMs + PIN_MS);
        }
    }

    /// Makes a downloaded chunk evictable.
    void unpin(Entry entry) {
        if (pinnedUntilMs.remove(entry) != null) {
            pinnedBytes.add(entry.owner, -entry.chargedBytes);
            evictableChunks.add(entry);
        }
    }

    /// Makes readers locate an entry's offsets again, from the newest manifest.
    void invalidateParents(Entry entry) {
        for (var kind : RemotePart.Kind.values()) {
            var level = levels.get(new Level(entry.part.partition(), entry.leaderEpoch, kind));
            var parent = level == null ? null : level.ceilingEntry(entry.part.endOffset());
            if (parent != null && kind.compareTo(entry.part.kind()) > 0) {
                invalidate(parent.getValue());
            }
        }
    }

    /// A running download keeps its memory, and its result is evicted later.
    private void invalidate(Entry entry) {
        if (entry.content == null) {
            unlist(entry);
        } else {
            remove(entry);
        }
    }

    private void unlist(Entry entry) {
        var level = levels.get(entry.level());
        if (level != null && level.remove(entry.part.endOffset(), entry) && level.isEmpty()) {
            levels.remove(entry.level());
        }
    }

    /// Removes an entry that is not being downloaded.
    void remove(Entry entry) {
        unlist(entry);
        unpin(entry);
        releaseReusedBuffer(entry);
        evictable(entry.part).remove(entry);
        if (entry.content instanceof DownloadResult.Records records) {
            records.memory().release();
        }
        release(budget(entry), entry.chargedBytes);
        setCharge(entry, 0);
        entry.content = null;
    }

    /// Ends the pins and drops the idle entries that are due at a monotonic time.
    void expire(long nowMs) {
        pinnedUntilMs.entrySet().stream()
                .filter(pin -> pin.getValue() < nowMs)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::unpin);
        for (var evictable : List.of(evictableChunks, evictableIndexes)) {
            while (!evictable.isEmpty() && evictable.getFirst().lastUsedMs + IDLE_MS <= nowMs) {
                remove(evictable.getFirst());
            }
        }
    }

    boolean isEmpty() {
        return pinnedUntilMs.isEmpty() && evictableChunks.isEmpty() && evictableIndexes.isEmpty();
    }

    /// Releases memory. The requests that this admits run later, because they may read the cache.
    void release(MemoryBudget budget, long bytes) {
        var _ = budget.discharge(bytes);
        afterUnlock.execute(() -> budget.release(0));
    }

    private static long chargeFor(RemotePart part, long bytes) {
        return part.isChunk() ? Math.max(bytes, MIN_CHUNK_BYTES) : bytes + MIN_INDEX_BYTES;
    }

    private MemoryBudget budget(Entry entry) {
        return (entry.part.isChunk() ? budgets.chunks() : budgets.indexes()).forOwner(entry.owner);
    }

    private SequencedSet<Entry> evictable(RemotePart part) {
        return part.isChunk() ? evictableChunks : evictableIndexes;
    }
}
