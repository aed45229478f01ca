// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.LogException;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.compaction.CompactionFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.recovery.RecoveryReport.Finding;
import dev.weir.log.recovery.SegmentRecovery.Action;
import dev.weir.log.recovery.SegmentRecovery.Facts;
import dev.weir.log.recovery.SegmentRecovery.Gap;
import dev.weir.log.recovery.SegmentRecovery.Row;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.Segment;
import dev.weir.log.segment.SegmentFileName;
import dev.weir.log.segment.Sidecar;
import dev.weir.log.segment.SidecarContent;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Makes a partition's directory into a log again: scans, decides by [SegmentRecovery], acts.
///
/// Everything is judged before anything is changed. Then it acts in truncation's order: segments
/// that go are renamed away highest first, each durably, and only then is the cut recorded. What is
/// kept is synced, and where a sync proves nothing copied, before this returns. A crash at any
/// point leaves a directory from which the same comes out.
///
/// **Threading:** one thread, before the log exists.
public final class LogRecovery {

    private final PartitionFiles files;
    private final Disk disk;
    private final Request request;
    private final List<Finding> findings = new ArrayList<>();
    private final List<Judged> judged = new ArrayList<>();
    private final List<Long> above = new ArrayList<>();

    /// Wholly below the log start: their removal was under way.
    private final List<Long> expired = new ArrayList<>();

    private LeaderEpochHistory stored = LeaderEpochHistory.empty();
    private LeaderEpochHistory epochs = LeaderEpochHistory.empty();
    private long logStartOffset;
    private long scannedBytes;

    /// Whether there is nothing to sync: the log is as a flush that proved all of it left it.
    private boolean isUntouched = true;

    /// What is asked for.
    ///
    /// @param recoveryPoint offset below which everything had been durable
    /// @param mode what to do about damage below it
    /// @param indexIntervalBytes between entries of a new index
    /// @param suspectOffset base offset of the first segment that is read as a whole, whatever is
    ///   known of it; `Long.MAX_VALUE` for none
    public record Request(
            long recoveryPoint, RecoveryMode mode, int indexIntervalBytes, long suspectOffset) {

        /// Reads only what has to be read.
        public Request(long recoveryPoint, RecoveryMode mode, int indexIntervalBytes) {
            this(recoveryPoint, mode, indexIntervalBytes, Long.MAX_VALUE);
        }

        /// The same once a segment turned out to have a damaged header.
        public Request suspecting(long baseOffset) {
            return new Request(recoveryPoint, mode, indexIntervalBytes, baseOffset);
        }
    }

    /// What came out.
    ///
    /// @param segments lowest first, sealed, durable
    /// @param logStartOffset first offset
    /// @param logEndOffset exclusive
    /// @param epochs history of what was kept
    /// @param scannedBytes read and checked
    /// @param findings what was not as a clean close leaves it
    public record Outcome(
            List<Segment> segments,
            long logStartOffset,
            long logEndOffset,
            LeaderEpochHistory epochs,
            long scannedBytes,
            List<Finding> findings) {}

    private record Judged(long baseOffset, SegmentScan.Result scan, Row row, Action action) {}

    private LogRecovery(PartitionFiles files, Request request) {
        this.files = files;
        this.disk = files.context().disk();
        this.request = request;
    }

    /// Recovers. Waits for the disk.
    ///
    /// @throws LogException.CorruptLogException if durable bytes are damaged and the mode is not
    ///   [RecoveryMode#DROP_UNPROVEN]; nothing was changed
    public static Outcome recover(PartitionFiles files, Request request) {
        return new LogRecovery(files, request).run();
    }

    private Outcome run() {
        if (!files.exists()) {
            refuseIfDurable(0);
            return new Outcome(List.of(), 0, 0, epochs, 0, findings);
        }
        CompactionFile.recover(files);
        var bases = new ArrayList<>(files.segmentBaseOffsets());
        judge(bases);
        bases.removeAll(expired);
        removeLeftovers(bases);
        var segments = new ArrayList<Segment>();
        try {
            act(segments);
            var end = segments.isEmpty() ? logStartOffset : segments.getLast().endOffset();
            finishEpochs(end);
            files.deleteProducersAbove(end);
            if (!isUntouched || segments.isEmpty()) {
                files.syncEntries(true);
            }
            return new Outcome(segments, logStartOffset, end, epochs, scannedBytes, findings);
        } catch (RuntimeException | Error e) {
            // It is tried again; what is left open would make the next try fail for want of files.
            segments.forEach(segment -> segment.leave(Optional.empty()));
            throw e;
        }
    }

    private void judge(List<Long> bases) {
        var readEpochs = files.readEpochs();
        stored = readEpochs.orElse(LeaderEpochHistory.empty());
        epochs = stored;
        logStartOffset = files.readLogStart().orElse(0);
        var expected = logStartOffset;
        var endProved = true;
        for (var i = 0; i < bases.size(); i++) {
            var base = bases.get(i);
            var next = i + 1 < bases.size() ? bases.get(i + 1) : Long.MAX_VALUE;
            if (next <= logStartOffset) {
                expired.add(base);
                continue;
            }
            var scan = scan(base, next, readEpochs.isEmpty());
            scannedBytes += scan.scannedBytes();
            if (base < logStartOffset && scan.end().offset() <= logStartOffset) {
                expired.add(base);
                continue;
            }
            // A gap below the recovery point, above an end that no sidecar proves, may be what the
            // leader's own log looked like.
            var gap = base > expected && (endProved || base > request.recoveryPoint());
            var facts =
                    new Facts(
                            gap ? Gap.UNEXPLAINED : Gap.NONE,
                            scan.sidecar(),
                            scan.content(),
                            gap ? expected < request.recoveryPoint() : scan.durable(),
                            scan.isEmpty());
            var row = SegmentRecovery.decide(facts);
            if (row == Row.DURABLE_SEGMENT_MISSING && !mayDiscard(row, scan)) {
                throw LogException.CorruptLogException.missingSegment(
                        files.directory(), expected, base);
            }
            // A clean close leaves a small head as its last flush did.
            var isFlushedHead =
                    row == Row.WHOLE_HEAD && scan.end().offset() <= request.recoveryPoint();
            if (row != Row.WHOLE_ENDED && !isFlushedHead) {
                found(
                        base,
                        row.name(),
                        gap
                                ? "offsets "
                                        + expected
                                        + " to "
                                        + (base - 1)
                                        + " are missing before this segment"
                                : scan.end()
                                        + " of "
                                        + scan.fileBytes()
                                        + " bytes; "
                                        + scan.detail());
            }
            scan.mended().forEach(it -> found(base, "HEADER_MENDED", "at " + it.position()));
            var action =
                    row.action() == Action.REFUSE ? refused(base, row, scan, gap) : row.action();
            judged.add(new Judged(base, scan, row, action));
            if (scan.wasRead()) {
                epochs = withStoredTail(scan.epochs(), scan.end().offset());
            }
            if (action == Action.CUT || action == Action.DROP) {
                above.addAll(bases.subList(i + 1, bases.size()));
                above.forEach(gone -> found(gone, "ABOVE_A_CUT", "goes with what lies below"));
                return;
            }
            expected = scan.end().offset();
            endProved = scan.usable().isPresent() && scan.usable().get().end() != null;
        }
        refuseIfDurable(expected);
    }

    private SegmentScan.Result scan(long base, long next, boolean everything) {
        return SegmentScan.scan(
                disk,
                new SegmentScan.Request(
                        files.log(base),
                        files.sidecar(base),
                        files.identity(base),
                        next,
                        request.recoveryPoint(),
                        epochs,
                        stored,
                        everything || base >= request.suspectOffset(),
                        request.indexIntervalBytes()));
    }

    private Action refused(long base, Row row, SegmentScan.Result scan, boolean gap) {
        if (!mayDiscard(row, scan)) {
            throw new LogException.CorruptLogException(
                    files.log(base),
                    scan.end().position(),
                    "what had been durable up to offset " + request.recoveryPoint(),
                    row + ": " + scan.detail());
        }
        return gap || row == Row.FOREIGN_SIDECAR || scan.isEmpty() ? Action.DROP : Action.CUT;
    }

    /// A replica that may be the only copy keeps what follows the damage, for a salvage. The
    /// exception is a readable tail above the recovery point: after a failed flush, a sealed
    /// sidecar does not prove that its batches reached the disk.
    private boolean mayDiscard(Row row, SegmentScan.Result scan) {
        return switch (request.mode()) {
            case KEEP_ALL -> false;
            case KEEP_VALID_PREFIX ->
                    row == Row.DURABLE_BYTES_DAMAGED
                            && scan.end().offset() >= request.recoveryPoint()
                            && !scan.hasUnreadableTail();
            case DROP_UNPROVEN -> true;
        };
    }

    /// The end may not fall below what had been durable.
    private void refuseIfDurable(long end) {
        if (end >= request.recoveryPoint()) {
            return;
        }
        if (request.mode() != RecoveryMode.DROP_UNPROVEN) {
            throw new LogException.CorruptLogException(
                    files.directory(),
                    0,
                    "batches up to offset " + request.recoveryPoint(),
                    "batches up to offset " + end);
        }
        findings.add(new Finding("", "DURABLE_TAIL_MISSING", "ends at " + end));
    }

    private LeaderEpochHistory withStoredTail(LeaderEpochHistory read, long end) {
        var all = read;
        for (var entry : stored.entries()) {
            if (entry.startOffset() >= end && entry.leaderEpoch() > all.latestEpoch().orElse(-1)) {
                all = all.assign(entry.leaderEpoch(), entry.startOffset());
            }
        }
        return all;
    }

    private void removeLeftovers(List<Long> bases) {
        var leftovers =
                disk.list(files.directory()).stream()
                        .filter(path -> isLeftover(path.getFileName().toString(), bases))
                        .toList();
        if (leftovers.isEmpty()) {
            return;
        }
        isUntouched = false;
        // What made a sidecar an orphan may be a renaming that is not durable yet. Were only the
        // sidecar's removal to survive, its batches would be back without the cut in it.
        files.syncEntries(false);
        for (var path : leftovers) {
            findings.add(new Finding(path.getFileName().toString(), "LEFTOVER_REMOVED", ""));
            disk.delete(path);
        }
    }

    private static boolean isLeftover(String name, List<Long> bases) {
        var sidecar = SegmentFileName.offsetIn(name, SegmentFileName.SIDECAR);
        var log = SegmentFileName.offsetIn(name, SegmentFileName.LOG);
        return (sidecar.isPresent() && !bases.contains(sidecar.getAsLong()))
                || (log.isPresent() && !bases.contains(log.getAsLong()))
                || name.endsWith(SegmentFileName.GONE)
                || name.endsWith(SegmentFileName.PREPARED)
                || name.endsWith(SegmentFileName.CLEANED)
                || name.endsWith(CheckpointFile.TMP_SUFFIX);
    }

    private void act(List<Segment> segments) {
        above.reversed().forEach(this::drop);
        if (!judged.isEmpty() && judged.getLast().action() == Action.DROP) {
            drop(judged.removeLast().baseOffset());
        }
        for (var segment : judged) {
            segments.addAll(keep(segment));
        }
    }

    private void drop(long baseOffset) {
        isUntouched = false;
        disk.delete(files.renameAway(baseOffset));
    }

    private List<Segment> keep(Judged segment) {
        var scan = segment.scan();
        var isAbove = scan.end().offset() > request.recoveryPoint();
        ChangedHeaders.writeBack(disk, files.log(segment.baseOffset()), scan.mended());
        if (isAbove && request.mode() == RecoveryMode.KEEP_VALID_PREFIX) {
            found(segment.baseOffset(), "UNPROVEN_COPIED", "to " + scan.end());
            return new FreshTail(files, request).copy(segment.baseOffset(), scan);
        }
        // The last one too when it ends below: a cut that was under way may have lowered the point
        // before it made its own record durable.
        var isLast = segment.baseOffset() == judged.getLast().baseOffset();
        var isProved = !isLast && !isAbove;
        var path = files.log(segment.baseOffset());
        if (isLast && !isAbove && isDurableHead(segment)) {
            return List.of(durableHead(path, segment));
        }
        isUntouched = false;
        var sidecar = sidecarOf(segment, isProved || request.mode() == RecoveryMode.KEEP_ALL);
        try {
            var file = disk.open(path);
            try {
                if (!isProved) {
                    prove(segment, file, sidecar);
                }
                return List.of(
                        Segment.recovered(
                                files.context(),
                                new Segment.SegmentFiles(path, file, sidecar),
                                scan.index(),
                                scan.end()));
            } catch (RuntimeException | Error e) {
                file.close();
                throw e;
            }
        } catch (RuntimeException | Error e) {
            sidecar.close();
            throw e;
        }
    }

    /// A head as its last flush left it. No cut of it was under way: that lowers the recovery point
    /// first, so either batches would lie above the point, or the sidecar would have an end.
    private boolean isDurableHead(Judged segment) {
        var scan = segment.scan();
        return request.mode() == RecoveryMode.KEEP_ALL
                && segment.row() == Row.WHOLE_HEAD
                && scan.usable()
                        .filter(SidecarContent::isWhole)
                        .filter(content -> content.entries().equals(scan.index().view().stored()))
                        .isPresent();
    }

    /// Nothing is written: where it ends, the sidecar says with the log's next flush.
    private Segment durableHead(Path path, Judged segment) {
        var scan = segment.scan();
        var sidecar =
                Sidecar.of(disk, files.sidecar(segment.baseOffset()), scan.usable().orElseThrow());
        return Segment.durableHead(
                files.context(),
                new Segment.SegmentFiles(path, disk.open(path), sidecar),
                scan.index(),
                scan.end());
    }

    private static void prove(Judged segment, DiskFile file, Sidecar sidecar) {
        var scan = segment.scan();
        if (segment.action() == Action.SEAL && scan.detail().equals(SegmentScan.ZEROS)) {
            file.trimTo(scan.end().position());
        }
        file.flush();
        sidecar.flush();
    }

    /// @param isSynced whether a flush makes durable what the present one holds
    private Sidecar sidecarOf(Judged segment, boolean isSynced) {
        var scan = segment.scan();
        var path = files.sidecar(segment.baseOffset());
        // One that names a later end is of a segment whose tail has a file of its own by now: were
        // that one cut away, the old tail would be back.
        var usable =
                scan.usable()
                        .filter(SidecarContent::isWhole)
                        .filter(content -> scan.end().equals(content.end()));
        if (segment.action() == Action.KEEP && isSynced && usable.isPresent()) {
            return Sidecar.of(disk, path, usable.get());
        }
        var entries = scan.index().view().stored();
        // A new life: what an older sidecar of this name says is about bytes that may be gone.
        return Sidecar.replace(
                disk, path, files.identity(segment.baseOffset()), entries, scan.end());
    }

    private void finishEpochs(long end) {
        epochs = epochs.truncateFromEnd(end);
        if (!epochs.equals(stored)) {
            isUntouched = false;
            files.writeEpochs(epochs);
        }
    }

    private void found(long base, String rule, String detail) {
        findings.add(new Finding(SegmentFileName.of(base, SegmentFileName.LOG), rule, detail));
    }
}
