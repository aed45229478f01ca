// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionFile;
import dev.weir.log.compaction.CompactionRun;
import dev.weir.log.segment.Segment;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/// The compacting part of a log: when a pass is worth it, and the swap of segments.
///
/// **Threading:** the log's writer; a [CompactionRun] works elsewhere, beside it.
final class LogCompactions {

    /// Memory for the keys of one pass: some 500,000.
    private static final int KEYS_BYTES = 16 << 20;

    private static final long NEVER_MS = Long.MAX_VALUE;

    /// After a pass that came to nothing.
    private static final long RETRY_MS = 10 * 60 * 1_000;

    private final LogContents log;
    private final CompactionFile file;
    private long notBeforeMs = Long.MIN_VALUE;

    LogCompactions(LogContents log) {
        this.log = log;
        this.file = log.compactionFile;
    }

    Optional<CompactionRun> begin(
            long limitOffset,
            long nowMs,
            boolean mayForget,
            BooleanSupplier mayBegin,
            IntConsumer pace) {
        var due = due(limitOffset, nowMs);
        if (due.isEmpty() || !mayBegin.getAsBoolean()) {
            return Optional.empty();
        }
        var held = hold(due);
        if (held.isEmpty()) {
            return Optional.empty();
        }
        var run =
                new CompactionRun(
                        log.files,
                        file,
                        new CompactionRun.Order(
                                held,
                                KEYS_BYTES,
                                log.config.segmentBytes(),
                                log.config.indexIntervalBytes(),
                                mayForget ? log.config.compaction().tombstoneMs() : NEVER_MS,
                                log.producers.lastOffsets(),
                                nowMs,
                                pace));
        log.compaction = run;
        return Optional.of(run);
    }

    /// What a pass would go over; nothing while it is not worth it.
    private List<Segment> due(long limitOffset, long nowMs) {
        var config = log.config.compaction();
        var mayBegin = log.compaction == null && log.isAtRest() && nowMs >= notBeforeMs;
        if (!config.isOn() || !mayBegin) {
            return List.of();
        }
        var segments = compactable(limitOffset, config.lagMs(), nowMs);
        var cleanedTo = file.state().cleanedTo();
        var bytes = 0L;
        var newBytes = 0L;
        var hasOverdue = false;
        for (var segment : segments) {
            bytes += segment.sizeBytes();
            if (segment.endOffset() > cleanedTo) {
                newBytes += segment.sizeBytes();
                hasOverdue |= isOverdue(segment, nowMs);
            }
        }
        // A pass reads and writes everything: it waits until half of that is new.
        return hasOverdue || (newBytes > 0 && 2 * newBytes >= bytes) ? segments : List.of();
    }

    /// Whether `max.compaction.lag.ms` has passed since the segment's first append. That time is
    /// not stored, so a recovered segment counts as overdue: compacting early keeps the deadline.
    private boolean isOverdue(Segment segment, long nowMs) {
        var config = log.config.compaction();
        return config.hasMaxLag() && nowMs - segment.createdMs() >= config.maxLagMs();
    }

    boolean sealIfOverdue(long nowMs) {
        var active = log.segments.last().orElse(null);
        if (active == null
                || active.isSealed()
                || active.sizeBytes() == 0
                || !log.isAtRest()
                || !isOverdue(active, nowMs)) {
            return false;
        }
        active.seal(log.endOffset);
        log.addSnapshot();
        return true;
    }

    /// Sealed, durable, committed and old enough, from the log's beginning on.
    private List<Segment> compactable(long limitOffset, long lagMs, long nowMs) {
        var segments = new ArrayList<Segment>();
        for (var segment : log.segments.all()) {
            // An empty one, left by a full disk, gives its name to the next.
            if (segment.sizeBytes() == 0
                    || !segment.isSealed()
                    || segment.isDirty()
                    || segment.endOffset() > limitOffset
                    || (lagMs > 0 && nowMs - segment.maxTimestampMs() < lagMs)) {
                break;
            }
            segments.add(segment);
        }
        return segments;
    }

    private static List<Segment> hold(List<Segment> segments) {
        var held = new ArrayList<Segment>();
        for (var segment : segments) {
            if (!segment.tryRetain()) {
                held.forEach(Segment::release);
                return List.of();
            }
            held.add(segment);
        }
        return held;
    }

    boolean complete(CompactionRun run) {
        var ready = run.ready();
        if (ready == null) {
            log.compaction = null;
            if (!run.hasPassed()) {
                notBeforeMs = run.startedMs() + RETRY_MS;
            }
            var failure = run.failure().orElse(null);
            if (failure != null && !log.closed && !isHarmless(failure)) {
                throw log.fail(failure);
            }
            return false;
        }
        if (log.isAtRest() && file.isPlanned(ready.swap())) {
            swap(ready);
        } else {
            run.cancel();
        }
        return true;
    }

    /// A damaged batch is told to who reads it; the log is as it was.
    private static boolean isHarmless(LogException failure) {
        return LogContents.isPassing(failure)
                || failure instanceof LogException.CorruptLogException;
    }

    private void swap(CompactionRun.Ready ready) {
        try {
            // Before anything is renamed: they must all be there.
            log.segments.requireAll(ready.replaced());
            file.begun();
            // Their names are others' from here on.
            ready.replaced().forEach(segment -> segment.alone(segment.sidecar()::leave));
            var fresh = ready.fresh().install(log.files);
            log.segments = log.segments.replaced(ready.replaced(), fresh);
            ready.replaced().getFirst().leave(Optional.empty());
            for (var segment : ready.replaced().subList(1, ready.replaced().size())) {
                var gone = log.files.renameExpired(segment.baseOffset());
                segment.leave(Optional.of(gone));
            }
            file.applied();
        } catch (LogException e) {
            throw log.fail(e);
        }
    }
}
