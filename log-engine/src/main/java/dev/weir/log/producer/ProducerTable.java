// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import static dev.weir.log.producer.ProducerStateBudget.LARGE_OWNER_DIVISOR;
import static dev.weir.log.producer.ProducerStates.EVICTION_DELAY_MS;
import static dev.weir.log.producer.ProducerStates.EXPIRATION_MS;
import static dev.weir.log.producer.ProducerStates.RETRY_WINDOW_MS;

import dev.weir.log.producer.ProducerStateBudget.Charge;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/// Stores the state of each idempotent or transactional producer in one partition, for
/// [ProducerStates]. The state counts against a node-wide memory limit, the `ProducerStateBudget`.
///
/// When memory is short, producers without an open transaction are removed in one of two ways:
///
/// - *Eviction* forgets a producer that has not written for [ProducerStates#RETRY_WINDOW_MS], and
///   is no longer expected to retry a batch.
/// - *Dropping* removes a producer that may still retry. Its id is recorded in [DroppedProducers],
///   so the leader knows that it can no longer detect this producer's duplicates.
///
/// Both scan the whole table, so they remove many producers at a time.
///
/// Thread-safe, because the budget must be able to free an idle partition's memory from another
/// thread. Only the partition's writer adds or changes entries; other threads only remove them.
/// Take the table's lock before the budget's lock, and never hold the table locks of two partitions
/// at once.
final class ProducerTable {

    /// The limit for one partition. It also holds during recovery, before the budget knows the
    /// table, and keeps a snapshot smaller than the largest batch.
    private static final long MAX_BYTES = Math.min(30 << 20, Runtime.getRuntime().maxMemory() / 16);

    /// A smaller change is not reported, so that most appends do not need the budget's lock.
    private static final int CHARGE_TOLERANCE_BYTES = 32;

    /// One pass drops an eighth of the selected owners' producers.
    private static final int DROP_DIVISOR = 8;

    /// The number of offsets from which a pass estimates which producers are the oldest.
    private static final int SAMPLE_SIZE = 4_096;

    private static final long TRIM_INTERVAL_MS = 1_000;

    /// The producers with one owner tag. Except for `openCount`, the fields describe those without
    /// an open transaction. The times are bounds, which each pass makes exact.
    private static final class Holding {
        long bytes;
        int count;
        int openCount;
        long oldestAppendMs = Long.MAX_VALUE;
        long newestAppendMs = Long.MIN_VALUE;
        long oldestEstimateMs = Long.MAX_VALUE;
        Charge charge = Charge.NONE;

        Holding copy() {
            var copy = new Holding();
            copy.bytes = bytes;
            copy.count = count;
            copy.openCount = openCount;
            copy.oldestAppendMs = oldestAppendMs;
            copy.newestAppendMs = newestAppendMs;
            copy.oldestEstimateMs = oldestEstimateMs;
            return copy;
        }
    }

    private final ProducerPages pages;
    private final long maxBytes;
    private final DroppedProducers dropped = new DroppedProducers();
    private Map<Integer, Holding> holdings = new HashMap<>(2);

    /// The entry that was last read or written, which saves decoding it several times per batch.
    private @Nullable ProducerEntry cached;

    private long evictableBytes;
    private int peakSize;
    private long lastTrimMs;
    private @Nullable ProducerStateBudget budget;
    private Runnable onShrunk = () -> {};

    ProducerTable() {
        this(new ProducerPages(), MAX_BYTES);
    }

    ProducerTable(ProducerPages pages, long maxBytes) {
        this.pages = pages;
        this.maxBytes = maxBytes;
    }

    /// Returns an independent table that is not attached. The two share their unchanged memory.
    synchronized ProducerTable copy() {
        var copy = new ProducerTable(pages.copy(), maxBytes);
        copy.dropped.addAll(dropped);
        holdings.forEach((tag, holding) -> copy.holdings.put(tag, holding.copy()));
        copy.evictableBytes = evictableBytes;
        return copy;
    }

    synchronized @Nullable ProducerEntry get(long producerId) {
        if (cached == null || cached.producerId() != producerId) {
            cached = pages.get(ProducerOwner.keyOf(producerId));
        }
        return cached;
    }

    synchronized int size() {
        return pages.size();
    }

    synchronized void forEach(Consumer<ProducerEntry> action) {
        pages.forEach(action);
    }

    /// See [DroppedProducers#mayContain].
    synchronized boolean mayHaveDropped(long producerId, short epoch, long nowMs) {
        return dropped.mayContain(producerId, epoch, nowMs);
    }

    synchronized void expireDropped(long nowMs) {
        dropped.expire(nowMs);
    }

    synchronized boolean hasDropped() {
        return !dropped.isEmpty();
    }

    /// Adds or replaces a producer's entry.
    synchronized void put(ProducerEntry entry) {
        var previous = get(entry.producerId());
        var encoded = ProducerEntryCodec.encode(entry);
        int previousLength = pages.put(encoded);
        cached = entry;
        peakSize = Math.max(peakSize, pages.size());
        add(entry, encoded.length);
        if (previous != null) {
            count(previous, previousLength, -1);
            if (previous.tag() != entry.tag()) {
                report(previous.tag(), CHARGE_TOLERANCE_BYTES);
            }
        }
        report(entry.tag(), CHARGE_TOLERANCE_BYTES);
    }

    /// Notes who sent a producer's last batch, and whether it was written just now.
    synchronized void setOrigin(long producerId, ProducerOwner writer, boolean isLive) {
        var entry = get(producerId);
        if (entry == null) {
            return;
        }
        int tag = writer.tag() == ProducerOwner.NO_TAG ? entry.tag() : writer.tag();
        if (tag != entry.tag() || isLive != entry.isLive()) {
            put(entry.withOrigin(tag, isLive));
            if (budget != null && writer.tag() != ProducerOwner.NO_TAG) {
                budget.recordName(writer);
            }
        }
    }

    /// Applies a change to every entry.
    synchronized void rewrite(ProducerPages.Change change) {
        var previous = holdings;
        holdings = new HashMap<>(2);
        evictableBytes = 0;
        cached = null;
        pages.rewrite(change, this::add);
        previous.forEach((tag, holding) -> holdingOf(tag).charge = holding.charge);
        reportAll();
    }

    /// Removes the producers that `current` no longer has, and takes over its notes about them.
    /// This table must not be shared with another thread.
    void retain(ProducerTable current) {
        synchronized (current) {
            rewrite(it -> it.hasOpenTransaction() || current.contains(it) ? it : null);
            dropped.addAll(current.dropped);
        }
    }

    private boolean contains(ProducerEntry entry) {
        return pages.get(ProducerOwner.keyOf(entry.producerId())) != null;
    }

    // Accounting

    private Holding holdingOf(int tag) {
        return holdings.computeIfAbsent(tag, _ -> new Holding());
    }

    private void add(ProducerEntry entry, int length) {
        count(entry, length, 1);
        if (!entry.hasOpenTransaction()) {
            var holding = holdingOf(entry.tag());
            holding.oldestAppendMs = Math.min(holding.oldestAppendMs, entry.lastAppendMs());
            holding.newestAppendMs = Math.max(holding.newestAppendMs, entry.lastAppendMs());
            holding.oldestEstimateMs = Math.min(holding.oldestEstimateMs, entry.estimatedWriteMs());
        }
    }

    /// @param sign 1 to add the entry, or -1 to remove it
    private void count(ProducerEntry entry, int length, int sign) {
        var holding = holdingOf(entry.tag());
        if (entry.hasOpenTransaction()) {
            holding.openCount += sign;
        } else {
            long bytes = (long) sign * (length + ProducerPages.ENTRY_OVERHEAD_BYTES);
            holding.count += sign;
            holding.bytes += bytes;
            evictableBytes += bytes;
        }
    }

    /// Brings an owner's charge up to date, and forgets the owner if it has no producers.
    private void report(int tag, int toleranceBytes) {
        var holding = holdingOf(tag);
        var before = holding.charge;
        if (budget != null
                && (holding.openCount != before.openCount()
                        || (holding.bytes == 0) != (before.evictableBytes() == 0)
                        || Math.abs(holding.bytes - before.evictableBytes()) > toleranceBytes)) {
            holding.charge = new Charge(holding.bytes, holding.openCount);
            budget.update(tag, before, holding.charge);
        }
        if (holding.count == 0 && holding.openCount == 0) {
            holdings.remove(tag);
        }
    }

    private void reportAll() {
        for (int tag : holdings.keySet().toArray(Integer[]::new)) {
            report(tag, 0);
        }
    }

    /// Charges all entries to a budget.
    ///
    /// @param listener see [ProducerStates#attach]
    synchronized void attach(ProducerStateBudget newBudget, Runnable listener) {
        budget = newBudget;
        onShrunk = listener;
        peakSize = pages.size();
        newBudget.add(this);
        reportAll();
    }

    /// Releases all charges. Nothing is removed for the budget afterwards.
    synchronized void detach() {
        var previous = budget;
        if (previous != null) {
            previous.remove(this);
            holdings.forEach(
                    (tag, holding) -> {
                        previous.update(tag, holding.charge, Charge.NONE);
                        holding.charge = Charge.NONE;
                    });
        }
        budget = null;
        onShrunk = () -> {};
    }

    /// Returns the memory of the selected owners' producers that have no open transaction.
    synchronized long evictableBytes(IntPredicate owners) {
        long bytes = 0;
        for (var each : holdings.entrySet()) {
            bytes += owners.test(each.getKey()) ? each.getValue().bytes : 0;
        }
        return bytes;
    }

    // Removal

    /// Applies the partition's own limits after an append.
    synchronized void trim(int maxProducers, long nowMs) {
        dropped.expire(nowMs);
        if (pages.size() > maxProducers && Math.abs(nowMs - lastTrimMs) >= TRIM_INTERVAL_MS) {
            lastTrimMs = nowMs;
            if (holdings.values().stream().mapToInt(it -> it.count).sum() > maxProducers) {
                var _ = evict(largeOwners(), nowMs);
            }
        }
        while (evictableBytes > 0 && usedBytes() > maxBytes) {
            var _ = drop(largeOwners(), _ -> true, nowMs);
        }
    }

    /// Returns whether a leader may add a producer with this tag, and evicts idle producers if that
    /// helps. The largest owner is refused in the last eighth of the partition's limit, so that the
    /// leader need not drop recent producers.
    synchronized boolean admitProducer(int tag, long nowMs) {
        long admissionBytes = maxBytes - maxBytes / 8;
        if (usedBytes() > admissionBytes) {
            var _ = evict(largeOwners(), nowMs);
        }
        var own = holdings.get(tag);
        return usedBytes() <= admissionBytes
                || own == null
                || anyHolding(_ -> true, it -> it.bytes > own.bytes);
    }

    private long usedBytes() {
        return evictableBytes + (long) holdings.size() * ProducerStateBudget.HOLDING_BYTES;
    }

    /// Selects the owners that hold a large part of this table, or all owners if there are none.
    private IntPredicate largeOwners() {
        Set<Integer> large =
                holdings.entrySet().stream()
                        .filter(it -> it.getValue().bytes > evictableBytes / LARGE_OWNER_DIVISOR)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
        return tag -> large.isEmpty() || large.contains(tag);
    }

    /// For the budget: evicts the selected owners' producers whose retry window has ended, and the
    /// expired ones of all owners.
    ///
    /// @return whether any was evicted
    synchronized boolean evictIdle(IntPredicate owners, long nowMs) {
        return budget != null && evict(owners, nowMs);
    }

    /// For the budget: drops some of the selected owners' producers that are probably idle. Their
    /// batches were replayed or copied and have old timestamps, or the clock was set back.
    ///
    /// @return whether any was dropped
    synchronized boolean dropProbablyIdle(IntPredicate owners, long nowMs) {
        long oldMs = nowMs - RETRY_WINDOW_MS;
        long futureMs = nowMs + RETRY_WINDOW_MS;
        Predicate<Holding> hasAny =
                it ->
                        it.oldestEstimateMs <= oldMs - EVICTION_DELAY_MS
                                || it.newestAppendMs > futureMs;
        if (budget == null || !anyHolding(owners, hasAny)) {
            return false;
        }
        Predicate<ProducerEntry> isProbablyIdle =
                it -> it.estimatedWriteMs() <= oldMs || it.lastAppendMs() > futureMs;
        if (drop(owners, isProbablyIdle, nowMs)) {
            return true;
        }
        // The bounds were out of date.
        rewrite(entry -> entry);
        return false;
    }

    /// For the budget: drops some of the selected owners' producers, however recently they wrote.
    ///
    /// @return whether any was dropped
    synchronized boolean dropOldest(IntPredicate owners, long nowMs) {
        return budget != null && drop(owners, _ -> true, nowMs);
    }

    private boolean anyHolding(IntPredicate owners, Predicate<Holding> test) {
        return holdings.entrySet().stream()
                .anyMatch(it -> owners.test(it.getKey()) && test.test(it.getValue()));
    }

    private boolean evict(IntPredicate owners, long nowMs) {
        long idleMs = nowMs - RETRY_WINDOW_MS;
        long expiredMs = nowMs - EXPIRATION_MS;
        return (anyHolding(owners, it -> it.oldestAppendMs <= idleMs - EVICTION_DELAY_MS)
                        || anyHolding(
                                _ -> true,
                                it -> it.oldestAppendMs <= expiredMs - EVICTION_DELAY_MS))
                && remove(
                        it -> it.lastAppendMs() <= (owners.test(it.tag()) ? idleMs : expiredMs),
                        nowMs);
    }

    /// Drops the candidates with the lowest offsets.
    private boolean drop(IntPredicate owners, Predicate<ProducerEntry> isCandidate, long nowMs) {
        int count = 0;
        for (var each : holdings.entrySet()) {
            count += owners.test(each.getKey()) ? each.getValue().count : 0;
        }
        if (count == 0) {
            return false;
        }
        Predicate<ProducerEntry> isSelected =
                it -> !it.hasOpenTransaction() && owners.test(it.tag()) && isCandidate.test(it);
        int stride = Math.ceilDiv(count, SAMPLE_SIZE);
        var sample = LongStream.builder();
        sampleOffsets(isSelected, stride, sample);
        long[] offsets = sample.build().sorted().toArray();
        int wanted = Math.ceilDiv(count, DROP_DIVISOR * stride);
        long lastOffset = wanted < offsets.length ? offsets[wanted - 1] : Long.MAX_VALUE;
        return offsets.length > 0
                && remove(it -> isSelected.test(it) && it.lastOffset() <= lastOffset, nowMs);
    }

    private void sampleOffsets(Predicate<ProducerEntry> isSelected, int stride, LongConsumer sink) {
        int[] seen = {0};
        pages.forEach(
                entry -> {
                    if (isSelected.test(entry) && seen[0]++ % stride == 0) {
                        sink.accept(entry.lastOffset());
                    }
                });
    }

    /// The only way in which a producer is removed to free memory.
    private boolean remove(Predicate<ProducerEntry> isSelected, long nowMs) {
        int before = pages.size();
        dropped.expire(nowMs);
        rewrite(
                entry -> {
                    if (entry.hasOpenTransaction() || !isSelected.test(entry)) {
                        return entry;
                    }
                    dropped.add(entry, nowMs);
                    return null;
                });
        if (pages.size() < peakSize - peakSize / 4) {
            peakSize = pages.size();
            onShrunk.run();
        }
        return pages.size() < before;
    }

    // Version 3 of a snapshot

    synchronized int encodedBytes() {
        return pages.encodedBytes() + dropped.encodedBytes();
    }

    /// Writes the entries, and then the ranges of dropped producers.
    synchronized void encode(ByteBuffer out) {
        pages.encode(out);
        dropped.encode(out);
    }

    synchronized void decodeDropped(ByteBuffer in) {
        dropped.decode(in);
    }
}
