// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.record.EndMarker;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;

/// Tracks the transactions in a partition's log: those that are open, those whose markers may not
/// be replicated yet, and those that were aborted. Part of [ProducerStates].
///
/// Not thread-safe: used only by the partition's writer.
final class TransactionStates {

    /// Beyond this number of unreplicated transactions, the two oldest are merged. That can only
    /// lower the last stable offset, and only until the high watermark has passed both.
    static final int MAX_UNREPLICATED = 4_096;

    /// A transaction that has ended, but whose marker is not known to be below the high watermark.
    private record Unreplicated(long firstOffset, long markerOffset) {}

    /// The open transactions by producer ID, by ascending first offset.
    private final LinkedHashMap<Long, OpenTransaction> open = new LinkedHashMap<>();

    /// Ascending by both offsets: a transaction that lies within a later one is left out.
    private final ArrayDeque<Unreplicated> unreplicated = new ArrayDeque<>();

    private AbortedIndex aborted = AbortedIndex.EMPTY;

    /// The offset below which aborted transactions may be missing from the index.
    private long indexStartOffset;

    /// The last offset at which a transaction began or a marker was written, or -1.
    private long lastChangeOffset = -1;

    TransactionStates(long indexStartOffset) {
        this.indexStartOffset = indexStartOffset;
    }

    /// Applies a transactional batch, which opens a transaction unless its producer has one.
    void onBatch(long producerId, short epoch, long baseOffset) {
        var current = open.get(producerId);
        if (current == null) {
            open.put(producerId, new OpenTransaction(producerId, epoch, baseOffset));
            lastChangeOffset = baseOffset;
        } else if (current.epoch() != epoch) {
            // Compaction removed the marker between them, so both have the same outcome.
            open.put(producerId, new OpenTransaction(producerId, epoch, current.firstOffset()));
            lastChangeOffset = baseOffset;
        }
    }

    /// Applies a marker, which ends its producer's open transaction if there is one.
    void onMarker(EndMarker marker, long offset) {
        lastChangeOffset = offset;
        var ended = open.remove(marker.producerId());
        if (ended == null) {
            return;
        }
        long first = ended.firstOffset();
        if (!marker.isCommit()) {
            aborted =
                    aborted.with(
                            new AbortedTransaction(marker.producerId(), first, offset),
                            Math.min(firstOpenOffset(), offset + 1));
        }
        while (!unreplicated.isEmpty() && unreplicated.getLast().firstOffset() >= first) {
            unreplicated.removeLast();
        }
        unreplicated.addLast(new Unreplicated(first, offset));
        if (unreplicated.size() > MAX_UNREPLICATED) {
            long mergedFirst = unreplicated.removeFirst().firstOffset();
            long mergedMarker = unreplicated.removeFirst().markerOffset();
            unreplicated.addFirst(new Unreplicated(mergedFirst, mergedMarker));
        }
    }

    /// Forgets the ended transactions whose markers are below an offset that will not be truncated.
    void onReplicated(long endOffset) {
        while (!unreplicated.isEmpty() && unreplicated.getFirst().markerOffset() < endOffset) {
            unreplicated.removeFirst();
        }
    }

    /// Returns the lowest of `limitOffset` and the first offsets of the transactions that have no
    /// marker below it.
    long stableOffset(long limitOffset) {
        long stable = Math.min(limitOffset, firstOpenOffset());
        for (var transaction : unreplicated.reversed()) {
            if (transaction.markerOffset() < limitOffset) {
                break;
            }
            stable = Math.min(stable, transaction.firstOffset());
        }
        return stable;
    }

    private long firstOpenOffset() {
        return open.isEmpty() ? Long.MAX_VALUE : open.firstEntry().getValue().firstOffset();
    }

    @Nullable OpenTransaction openTransaction(long producerId) {
        return open.get(producerId);
    }

    List<OpenTransaction> openTransactions() {
        return List.copyOf(open.values());
    }

    int openCount() {
        return open.size();
    }

    AbortedIndex aborted() {
        return aborted;
    }

    long indexStartOffset() {
        return indexStartOffset;
    }

    long lastChangeOffset() {
        return lastChangeOffset;
    }

    /// Forgets the aborted transactions that end below the log start offset.
    void onLogStartAdvanced(long logStartOffset) {
        indexStartOffset = Math.max(indexStartOffset, logStartOffset);
        aborted = aborted.from(logStartOffset);
    }

    /// Forgets the aborted transactions that end below an offset, because their records are gone.
    void onCompacted(long endOffset) {
        aborted = aborted.from(endOffset);
    }

    void installRebuiltChunks() {
        aborted = aborted.withRebuiltChunks();
    }

    /// Returns the initial state for a log that starts at `offset`. A transaction that spans the
    /// offset and has ended needs no entry: its next batch opens it again during the replay.
    TransactionStates snapshotAt(long offset) {
        var snapshot = new TransactionStates(offset);
        for (var transaction : open.values()) {
            if (transaction.firstOffset() < offset) {
                snapshot.open.put(transaction.producerId(), transaction);
            }
        }
        snapshot.lastChangeOffset = Math.min(lastChangeOffset, offset - 1);
        return snapshot;
    }

    TransactionStates copy() {
        var copy = new TransactionStates(indexStartOffset);
        copy.open.putAll(open);
        copy.unreplicated.addAll(unreplicated);
        copy.aborted = aborted.fork();
        copy.lastChangeOffset = lastChangeOffset;
        return copy;
    }

    int encodedBytes() {
        return 2 * Long.BYTES
                + 2 * Integer.BYTES
                + open.size() * (2 * Long.BYTES + Short.BYTES)
                + unreplicated.size() * 2 * Long.BYTES
                + aborted.encodedBytes();
    }

    /// Writes the part of a snapshot that [ProducerStates#encodeSnapshot] describes as version 2.
    void encode(ByteBuffer buffer) {

        buffer.putLong(indexStartOffset).putLong(lastChangeOffset).putInt(open.size());
        for (var it : open.values()) {
            buffer.putLong(it.producerId()).putShort(it.epoch()).putLong(it.firstOffset());
        }
        buffer.putInt(unreplicated.size());
        unreplicated.forEach(it -> buffer.putLong(it.firstOffset()).putLong(it.markerOffset()));
        aborted.encode(buffer);
    }

    static TransactionStates decode(ByteBuffer buffer) {
        var states = new TransactionStates(buffer.getLong());
        states.lastChangeOffset = buffer.getLong();
        for (int remaining = buffer.getInt(); remaining > 0; remaining--) {
            var it = new OpenTransaction(buffer.getLong(), buffer.getShort(), buffer.getLong());
            states.open.put(it.producerId(), it);
        }
        for (int remaining = buffer.getInt(); remaining > 0; remaining--) {
            states.unreplicated.addLast(new Unreplicated(buffer.getLong(), buffer.getLong()));
        }
        states.aborted = AbortedIndex.decode(buffer);
        return states;
    }
}
