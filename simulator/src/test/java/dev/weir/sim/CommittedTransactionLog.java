// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Every record and marker that a partition of a [TransactionSimulation] has ever committed, before
/// compaction and retention. The results of reads and the last stable offsets are checked against
/// it.
final class CommittedTransactionLog {

    /// The batches of one transaction in this partition.
    private static final class Span {
        final SimTransaction transaction;
        final long firstOffset;
        final List<Long> offsets = new ArrayList<>();

        boolean isCommitted;

        Span(SimTransaction transaction, long firstOffset) {
            this.transaction = transaction;
            this.firstOffset = firstOffset;
        }
    }

    /// One offset of the log.
    ///
    /// @param content null for a marker
    /// @param span null unless it is a transactional record
    /// @param stableOffset the last stable offset if the high watermark is right after this entry
    private record Entry(
            SimTransaction.@Nullable Content content, @Nullable Span span, long stableOffset) {}

    private final TransactionSimulation simulation;
    private final TopicIdPartition partition;
    private final List<Entry> entries = new ArrayList<>();

    /// By producer id, oldest first.
    private final LinkedHashMap<Long, Span> open = new LinkedHashMap<>();

    private final Set<Integer> endedTransactions = new HashSet<>();

    /// The offset of the last committed record of each key.
    private final Map<Integer, Long> lastOffsets = new HashMap<>();

    CommittedTransactionLog(TransactionSimulation simulation, TopicIdPartition partition) {
        this.simulation = simulation;
        this.partition = partition;
    }

    long endOffset() {
        return entries.size();
    }

    /// Returns the last stable offset of a replica with this high watermark.
    long stableOffsetAt(long highWatermark) {
        return highWatermark == 0 ? 0 : entry(highWatermark - 1).stableOffset();
    }

    /// Returns the transaction whose first record is at `offset`, if there is one.
    Optional<SimTransaction> transactionBeginningAt(long offset) {
        var span = offset < endOffset() ? entry(offset).span() : null;
        return span != null && span.firstOffset == offset
                ? Optional.of(span.transaction)
                : Optional.empty();
    }

    /// Adds the next committed batch.
    void append(RecordBatch batch) {
        if (batch.baseOffset() != endOffset()) {
            throw new InvariantViolation(
                    "BROKEN",
                    this + " continues at " + batch.baseOffset() + " instead of " + endOffset());
        }
        if (batch.isControl()) {
            onMarker(EndMarker.decode(batch).orElseThrow());
            return;
        }
        try (var records = RecordReader.open(batch)) {
            Span span = null;
            while (records.hasNext()) {
                var content = SimTransaction.Content.of(records.next());
                if (span == null && batch.isTransactional()) {
                    span = spanOf(batch, content);
                }
                if (span == null) {
                    lastOffsets.put(content.key(), endOffset());
                } else {
                    span.offsets.add(endOffset());
                }
                add(content, span);
            }
        }
    }

    private Span spanOf(RecordBatch batch, SimTransaction.Content content) {
        var transaction = simulation.checker().transaction(content.number());
        if (simulation.engine().isTracing()) {
            simulation
                    .engine()
                    .trace(this + " commits a batch of " + transaction + " at " + endOffset());
        }
        var span =
                open.computeIfAbsent(batch.producerId(), _ -> new Span(transaction, endOffset()));
        if (span.transaction != transaction) {
            throw new InvariantViolation(
                    "X8",
                    "%s has a batch of %s at offset %d, while %s is open"
                            .formatted(this, transaction, endOffset(), span.transaction));
        }
        if (endedTransactions.contains(transaction.number)
                || transaction.storedBatches.get(content.index())) {
            throw new InvariantViolation(
                    "X8",
                    "%s has a late or repeated batch of %s at offset %d"
                            .formatted(this, transaction, endOffset()));
        }
        transaction.storedBatches.set(content.index());
        return span;
    }

    private void onMarker(EndMarker marker) {
        var span = open.remove(marker.producerId());
        var place = "the marker at offset " + endOffset() + " of " + this;
        if (span == null) {
            throw new InvariantViolation("X8", place + " ends no transaction");
        }

        span.isCommitted = marker.isCommit();
        endedTransactions.add(span.transaction.number);
        if (span.isCommitted) {
            span.offsets.forEach(
                    offset ->
                            lastOffsets.merge(
                                    Objects.requireNonNull(entry(offset).content()).key(),
                                    offset,
                                    Math::max));
        }
        add(null, null);
        simulation.checker().onOutcomeStored(span.transaction, marker.isCommit(), place);
    }

    private void add(SimTransaction.@Nullable Content content, @Nullable Span span) {
        long stableOffset =
                open.isEmpty() ? endOffset() + 1 : open.firstEntry().getValue().firstOffset;
        entries.add(new Entry(content, span, stableOffset));
    }

    /// Checks a record that a `READ_COMMITTED` reader has received.
    void checkDelivered(long offset, SimTransaction.Content content, String reader) {
        if (offset >= stableOffsetAt(endOffset())) {
            throw new InvariantViolation(
                    "X2", reader + " receives offset " + offset + ", which is not stable");
        }
        var entry = entry(offset);
        var span = entry.span();
        if (!content.equals(entry.content())) {
            throw new InvariantViolation(
                    "X2",
                    "%s receives %s at offset %d instead of %s"
                            .formatted(reader, content, offset, entry.content()));
        }
        if (span != null && !span.isCommitted) {
            throw new InvariantViolation(
                    "X2",
                    "%s receives offset %d of the aborted %s"
                            .formatted(reader, offset, span.transaction));
        }
        simulation.counters().readRecords++;
    }

    /// Checks that a `READ_COMMITTED` reader may pass the offsets `[from, to)` without a record.
    void checkSkipped(long from, long to, String reader) {
        if (from < to && to > stableOffsetAt(endOffset())) {
            throw new InvariantViolation(
                    "X2", reader + " advances to offset " + to + ", which is not stable");
        }
        var counters = simulation.counters();
        boolean isCompacted = partition.topicId().equals(TransactionSimulation.CHANGELOG);
        for (long offset = from; offset < to; offset++) {
            var entry = entry(offset);
            var content = entry.content();
            if (content == null) {
                counters.removedMarkers++;
            } else if (entry.span() != null && !entry.span().isCommitted) {
                counters.skippedAbortedRecords++;
            } else if (isCompacted && lastOffsets.getOrDefault(content.key(), offset) > offset) {
                counters.skippedCompactedRecords++;
            } else {
                throw new InvariantViolation(
                        isCompacted ? "X9" : "X1",
                        "%s misses the committed %s at offset %d"
                                .formatted(reader, content, offset));
            }
        }
    }

    private Entry entry(long offset) {
        return entries.get(Math.toIntExact(offset));
    }

    @Override
    public String toString() {
        return simulation.nameOf(partition);
    }
}
