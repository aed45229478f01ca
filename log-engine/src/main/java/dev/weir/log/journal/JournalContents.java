// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.segment.LogSegment;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/// Tracks which parts of the write-ahead [Journal] are still needed and which may be overwritten.
/// The journal holds copies of batches that were appended to log segments. A copy is needed until
/// its segment is flushed, so this class tracks the segments that still await a flush.
///
/// Thread-safe.
final class JournalContents {
    /// The batches of a segment that wait for a flush of its file.
    ///
    /// @param firstSequence the first frame that has any of them
    /// @param writtenBytes the number of bytes that were written to the journal before that frame
    /// @param round the number of checkpoint rounds before that frame
    /// @param latest the last entry
    record PendingFlush(long firstSequence, long writtenBytes, long round, JournalEntry latest) {}

    /// In the order of their first frames.
    private final SequencedMap<LogSegment, PendingFlush> pending = new LinkedHashMap<>();

    /// The flush that has been taken and has not succeeded yet.
    private @Nullable PendingFlush running;

    /// A journal file that replaces a deleted one continues its sequence numbers.
    private long nextSequence = JournalCheckpoint.EMPTY.endSequence();

    private long writtenBytes;
    private long round;

    synchronized long nextSequence() {
        return nextSequence;
    }

    /// Records that the frame [#nextSequence] is durable.
    synchronized void onFrame(List<JournalEntry> entries, int frameBytes) {
        for (var entry : entries) {
            var before = pending.get(entry.segment());
            pending.put(
                    entry.segment(),
                    before == null
                            ? new PendingFlush(nextSequence, writtenBytes, round, entry)
                            : new PendingFlush(
                                    before.firstSequence(),
                                    before.writtenBytes(),
                                    before.round(),
                                    entry));
        }
        nextSequence++;
        writtenBytes += frameBytes;
    }

    synchronized boolean contains(LogSegment segment) {
        return pending.containsKey(segment);
    }

    synchronized int segmentCount() {
        return pending.size();
    }

    /// Starts a checkpoint round, and returns its number.
    synchronized long nextRound() {
        return ++round;
    }

    /// Returns the flush that holds back the oldest frame.
    synchronized Optional<PendingFlush> oldest() {
        return running != null || pending.isEmpty()
                ? Optional.ofNullable(running)
                : Optional.of(pending.firstEntry().getValue());
    }

    /// Takes the [#oldest] flush, which must exist. Its frames stay needed until [#onFlushed], and
    /// later entries of its segment need another flush.
    synchronized JournalEntry beginFlush() {
        if (running == null) {
            running = pending.pollFirstEntry().getValue();
        }
        return running.latest();
    }

    /// Returns the last entry of each segment that waits for a flush.
    synchronized List<JournalEntry> latestEntries() {
        return pending.values().stream().map(PendingFlush::latest).toList();
    }

    /// Records a flush of an entry's segment. If the segment has a later entry, all its frames stay
    /// needed.
    synchronized void onFlushedUpTo(JournalEntry entry) {
        pending.computeIfPresent(
                entry.segment(),
                (_, flush) ->
                        flush.latest().batches().end().equals(entry.batches().end())
                                ? null
                                : flush);
    }

    synchronized void onFlushed() {
        running = null;
    }

    /// Returns the frames that are needed now.
    synchronized JournalCheckpoint neededFrames() {
        return new JournalCheckpoint(
                oldest().map(PendingFlush::firstSequence).orElse(nextSequence), nextSequence);
    }

    /// Returns the total size of the needed frames, in bytes.
    synchronized long neededBytes() {
        return writtenBytes - oldest().map(PendingFlush::writtenBytes).orElse(writtenBytes);
    }

    /// Returns the total size of all frames so far, in bytes.
    synchronized long writtenBytes() {
        return writtenBytes;
    }
}
