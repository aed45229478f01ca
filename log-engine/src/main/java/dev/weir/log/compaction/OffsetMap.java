// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordKeyReader;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.Predicate;

/// A fixed-size hash table from record keys to their latest offsets, used by log compaction like
/// Kafka's `SkimpyOffsetMap`. It is in native memory, which [#close] frees.
///
/// A key is identified by its [SipHash] under a secret, so a producer can neither craft a key that
/// displaces another, nor choose keys with adjacent slots. Of the 128 bits, 40 select the key's
/// first slot and the other 88 are stored.
///
/// The table is far larger than the processor's caches. Keys are therefore handled in *chunks*,
/// whose slots are loaded together, so that their cache misses overlap.
///
/// A lookup compares about ten slots, so it mistakes another key for its own with a probability of
/// about `2^-85`.
///
/// Not thread-safe, but may be passed between threads.
final class OffsetMap implements AutoCloseable {

    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int CACHE_LINE_BYTES = 64;
    private static final int OFFSET_BITS = 40;
    private static final long OFFSET_MASK = (1L << OFFSET_BITS) - 1;
    private static final int MIN_SLOTS = 16;
    private static final int MAX_LOAD_PERCENT = 75;
    private static final int CHUNK_KEYS = 64;

    /// Receives the result of a lookup.
    @FunctionalInterface
    interface LookupListener {

        /// @param index the number of records before this one in its batch
        /// @param isSuperseded whether the map has a higher offset for the record's key
        void onRecord(int index, long offset, boolean isTombstone, boolean isSuperseded);
    }

    private final SipHash hash;
    private final Arena arena = Arena.ofShared();

    /// Two longs per slot. The first has 24 bits of the hash above the offset, which is relative to
    /// [#originOffset], or is 0 if the slot is free. The second has 64 bits of the hash.
    private final MemorySegment slots;

    private final long slotCount;
    private final long maxKeys;
    private long keyCount;

    /// The offset before the first one that was added.
    private long originOffset;

    // The current chunk.
    private final long[] firstHashes = new long[CHUNK_KEYS];
    private final long[] secondHashes = new long[CHUNK_KEYS];
    private final int[] indexes = new int[CHUNK_KEYS];
    private final long[] offsets = new long[CHUNK_KEYS];
    private final boolean[] tombstones = new boolean[CHUNK_KEYS];
    private int chunkSize;

    @SuppressWarnings("unused") // Keeps the compiler from removing the loads of prefetchSlots().
    private long prefetched;

    /// @param maxBytes the approximate memory limit
    /// @param neededKeys the highest number of keys expected; no memory is taken for more
    OffsetMap(long maxBytes, long neededKeys, SipHash hash) {
        long maxSlots = maxBytes / SLOT_BYTES;
        long neededSlots = Math.ceilDiv(Math.min(neededKeys, maxSlots) * 100, MAX_LOAD_PERCENT);
        this.hash = hash;
        this.slotCount = Math.max(MIN_SLOTS, Math.min(maxSlots, neededSlots));
        this.maxKeys = slotCount * MAX_LOAD_PERCENT / 100;
        // The padding lets prefetchSlots() read beyond the last slot.
        this.slots = arena.allocate(slotCount * SLOT_BYTES + CACHE_LINE_BYTES, CACHE_LINE_BYTES);
    }

    /// Adds the keys of a batch until the map is full, or spans 2^40 offsets. An empty map accepts
    /// at least one. Batches must be added in offset order.
    ///
    /// @param fromOffset records below this offset are skipped
    /// @return the offset of the first record that did not fit, or else the end of the batch
    /// @throws dev.weir.record.RecordFormatException if a record cannot be read; earlier ones may
    ///   have been added
    long putAll(RecordBatch batch, long fromOffset) {
        return put(batch, key -> key.offset() >= fromOffset, maxKeys);
    }

    /// Like [#putAll], for the tombstones below `endOffset`. Leaves half of the map for other keys.
    long putTombstones(RecordBatch batch, long endOffset) {
        return put(batch, key -> key.isTombstone() && key.offset() < endOffset, maxKeys / 2);
    }

    private long put(RecordBatch batch, Predicate<RecordKeyReader> isIncluded, long keyLimit) {
        try (var keys = new RecordKeyReader(batch)) {
            while (readChunk(keys, isIncluded)) {
                int added = putChunk(keyLimit);
                if (added < chunkSize) {
                    return offsets[added];
                }
            }
        }
        return batch.nextOffset();
    }

    /// Reports each record of a batch that has a key, in offset order.
    ///
    /// @throws dev.weir.record.RecordFormatException if a record cannot be read
    void lookUpAll(RecordBatch batch, LookupListener listener) {
        try (var keys = new RecordKeyReader(batch)) {
            while (readChunk(keys, _ -> true)) {
                lookUpChunk(listener);
            }
        }
    }

    /// Returns `false` if no key is left.
    private boolean readChunk(RecordKeyReader keys, Predicate<RecordKeyReader> isIncluded) {
        int count = 0;
        while (count < CHUNK_KEYS && keys.advance()) {
            if (isIncluded.test(keys)) {
                hash.hash(keys.buffer(), keys.keyPosition(), keys.keyBytes());
                firstHashes[count] = hash.first();
                secondHashes[count] = hash.second();
                indexes[count] = keys.index();
                offsets[count] = keys.offset();
                tombstones[count] = keys.isTombstone();
                count++;
            }
        }
        chunkSize = count;
        prefetchSlots();
        return count > 0;
    }

    /// Java has no prefetch instruction, but loads that nothing waits for have the same effect.
    private void prefetchSlots() {
        long sum = 0;
        for (int key = 0; key < chunkSize; key++) {
            long position = firstPosition(key);
            sum += get(position) + get(position + CACHE_LINE_BYTES);
        }
        prefetched = sum;
    }

    /// Returns the number of leading keys of the chunk that were added.
    private int putChunk(long keyLimit) {
        if (keyCount == 0) {
            originOffset = offsets[0] - 1;
        }
        for (int key = 0; key < chunkSize; key++) {
            long position = find(key);
            long relativeOffset = offsets[key] - originOffset;
            boolean isNew = get(position) == 0;
            if (relativeOffset < 1
                    || relativeOffset > OFFSET_MASK
                    || (isNew && keyCount >= keyLimit)) {
                return key;
            }
            keyCount += isNew ? 1 : 0;
            slots.set(
                    JAVA_LONG_UNALIGNED,
                    position,
                    (firstHashes[key] & ~OFFSET_MASK) | relativeOffset);
            slots.set(JAVA_LONG_UNALIGNED, position + Long.BYTES, secondHashes[key]);
        }
        return chunkSize;
    }

    private void lookUpChunk(LookupListener listener) {
        for (int key = 0; key < chunkSize; key++) {
            long entry = get(find(key));
            boolean isSuperseded =
                    entry != 0 && originOffset + (entry & OFFSET_MASK) > offsets[key];
            listener.onRecord(indexes[key], offsets[key], tombstones[key], isSuperseded);
        }
    }

    /// Returns the byte position of the slot of a key of the chunk, or of the free slot for it.
    private long find(int key) {
        long first = firstHashes[key];
        long end = slotCount * SLOT_BYTES;
        long position = firstPosition(key);
        while (true) {
            long entry = get(position);
            if (entry == 0
                    || ((entry ^ first) >>> OFFSET_BITS == 0
                            && get(position + Long.BYTES) == secondHashes[key])) {
                return position;
            }
            position = position + SLOT_BYTES == end ? 0 : position + SLOT_BYTES;
        }
    }

    private long firstPosition(int key) {
        long unstoredBits = firstHashes[key] << (Long.SIZE - OFFSET_BITS);
        return Math.unsignedMultiplyHigh(unstoredBits, slotCount) * SLOT_BYTES;
    }

    /// The positions are aligned. The unaligned layout only saves the check.
    private long get(long position) {
        return slots.get(JAVA_LONG_UNALIGNED, position);
    }

    /// Frees the memory. Must be called once.
    @Override
    public void close() {
        arena.close();
    }
}
