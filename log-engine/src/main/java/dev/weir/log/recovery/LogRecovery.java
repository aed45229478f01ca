// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.LogException;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.recovery.RecoveryReport.Finding;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Action;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Gap;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Rule;
import dev.weir.log.recovery.SegmentRecoveryPolicy.ScanFacts;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Makes a partition's directory into a log again: scans, decides by [SegmentRecoveryPolicy], acts.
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
    private final List<SegmentDecision> decisions = new ArrayList<>();
    private final List<Long> segmentsToDrop = new ArrayList<>();

    /// Wholly below the log start: their removal was under way.
    private final List<Long> expired = new ArrayList<>();

    private LeaderEpochHistory storedEpochs = LeaderEpochHistory.empty();
    private LeaderEpochHistory epochs = LeaderEpochHistory.empty();
    private long logStartOffset;
    private long scannedBytes;

    /// Whether there is nothing to sync: the log is as a flush that proved all of it left it.
    private boolean isUnmodified = true;

    /// What is asked for.
    ///
    /// @param recoveryPoint offset below which everything had been durable
    /// @param mode what to do about damage below it
    /// @param indexIntervalBytes between entries of a new index
    /// @param fullScanFromOffset base offset of the first segment that is read as a whole, whatever
    ///   is known of it; `Long.MAX_VALUE` for none
    public record Request(
            long recoveryPoint,
            RecoveryMode mode,
            int indexIntervalBytes,
            long fullScanFromOffset) {

        /// Reads only what has to be read.
        public Request(long recoveryPoint, RecoveryMode mode, int indexIntervalBytes) {
            this(recoveryPoint, mode, indexIntervalBytes, Long.MAX_VALUE);
        }

        /// The same once a segment turned out to have a damaged header.
        public Request withFullScanFrom(long baseOffset) {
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
    public record Result(
            List<LogSegment> segments,
            long logStartOffset,
            long logEndOffset,
            LeaderEpochHistory epochs,
            long scannedBytes,
            List<Finding> findings) {}

    private record SegmentDecision(
            long baseOffset, SegmentRecoveryScanner.Result scan, Rule rule, Action action) {}

    private LogRecovery(PartitionFiles files, Request request) {
        this.files = files;
        this.disk = files.context().disk();
        this.request = request;
    }

    /// Recovers. Waits for the disk.
    ///
    /// @throws LogException.CorruptLogException if durable bytes are damaged and the mode is not
    ///   [RecoveryMode#DROP_UNVERIFIED]; nothing was changed
    public static Result recover(PartitionFiles files, Request request) {
        return new LogRecovery(files, request).run();
    }

    private Result run() {
        if (!files.exists()) {
            checkRecoveryPointReached(0);
            return new Result(List.of(), 0, 0, epochs, 0, findings);
        }
        CompactionCheckpoint.recover(files);
        var bases = new ArrayList<>(files.segmentBaseOffsets());
        evaluateSegments(bases);
        bases.removeAll(expired);
        removeLeftovers(bases);
        var segments = new ArrayList<LogSegment>();
        try {
            applyDecisions(segments);
            var end = segments.isEmpty() ? logStartOffset : segments.getLast().endOffset();
            finishEpochs(end);
            files.deleteProducerSnapshotsAbove(end);
            if (!isUnmodified || segments.isEmpty()) {
                files.syncEntries(true);
            }
            return new Result(segments, logStartOffset, end, epochs, scannedBytes, findings);
        } catch (RuntimeException | Error e) {
            // It is tried again; what is left open would make the next try fail for want of files.
            segments.forEach(segment -> segment.retire(Optional.empty()));
            throw e;
        }
    }

    private void evaluateSegments(List<Long> bases) {
        var readEpochs = files.readEpochs();
        storedEpochs = readEpochs.orElse(LeaderEpochHistory.empty());
        epochs = storedEpochs;
        logStartOffset = files.readLogStart().orElse(0);
        var expected = logStartOffset;
        var isEndVerified = true;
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
            var gap = base > expected && (isEndVerified || base > request.recoveryPoint());
            var facts =
                    new ScanFacts(
                            gap ? Gap.UNEXPLAINED : Gap.NONE,
                            scan.sidecar(),
                            scan.content(),
                            gap ? expected < request.recoveryPoint() : scan.durable(),
                            scan.isEmpty());
            var rule = SegmentRecoveryPolicy.decide(facts);
            if (rule == Rule.DURABLE_SEGMENT_MISSING && !mayDiscard(rule, scan)) {
                throw LogException.CorruptLogException.missingSegment(
                        files.directory(), expected, base);
            }
            // A clean close leaves a small head as its last flush did.
            var isFlushedActive =
                    rule == Rule.WHOLE_HEAD && scan.end().offset() <= request.recoveryPoint();
            if (rule != Rule.WHOLE_ENDED && !isFlushedActive) {
                addFinding(
                        base,
                        rule.name(),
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
            scan.repairedHeaders()
                    .forEach(it -> addFinding(base, "HEADER_MENDED", "at " + it.position()));
            var action =
                    rule.action() == Action.REFUSE
                            ? discardOrThrow(base, rule, scan, gap)
                            : rule.action();
            decisions.add(new SegmentDecision(base, scan, rule, action));
            if (scan.wasRead()) {
                epochs = withStoredTail(scan.epochs(), scan.end().offset());
            }
            if (action == Action.CUT || action == Action.DROP) {
                segmentsToDrop.addAll(bases.subList(i + 1, bases.size()));
                segmentsToDrop.forEach(
                        droppedBase ->
                                addFinding(
                                        droppedBase, "ABOVE_A_CUT", "goes with what lies below"));
                return;
            }
            expected = scan.end().offset();
            isEndVerified =
                    scan.usableSidecar().isPresent() && scan.usableSidecar().get().end() != null;
        }
        checkRecoveryPointReached(expected);
    }

    private SegmentRecoveryScanner.Result scan(long base, long next, boolean fullScan) {
        return SegmentRecoveryScanner.scan(
                disk,
                new SegmentRecoveryScanner.Request(
                        files.log(base),
                        files.sidecar(base),
                        files.identity(base),
                        next,
                        request.recoveryPoint(),
                        epochs,
                        storedEpochs,
                        fullScan || base >= request.fullScanFromOffset(),
                        request.indexIntervalBytes()));
    }

    private Action discardOrThrow(
            long base, Rule rule, SegmentRecoveryScanner.Result scan, boolean gap) {
        if (!mayDiscard(rule, scan)) {
            throw new LogException.CorruptLogException(
                    files.log(base),
                    scan.end().position(),
                    "what had been durable up to offset " + request.recoveryPoint(),
                    rule + ": " + scan.detail());
        }
        return gap || rule == Rule.FOREIGN_SIDECAR || scan.isEmpty() ? Action.DROP : Action.CUT;
    }

    /// A replica that may be the only copy keeps what follows the damage, for a salvage. The
    /// exception is a readable tail above the recovery point: after a failed flush, a sealed
    /// sidecar does not prove that its batches reached the disk.
    private boolean mayDiscard(Rule rule, SegmentRecoveryScanner.Result scan) {
        return switch (request.mode()) {
            case KEEP_ALL -> false;
            case KEEP_VALID_PREFIX ->
                    rule == Rule.DURABLE_BYTES_DAMAGED
                            && scan.end().offset() >= request.recoveryPoint()
                            && !scan.hasUnreadableTail();
            case DROP_UNVERIFIED -> true;
        };
    }

    /// The end may not fall below what had been durable.
    private void checkRecoveryPointReached(long end) {
        if (end >= request.recoveryPoint()) {
            return;
        }
        if (request.mode() != RecoveryMode.DROP_UNVERIFIED) {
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
        for (var entry : storedEpochs.entries()) {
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
        isUnmodified = false;
        // What made a sidecar an orphan may be a renaming that is not durable yet. Were only the
        // sidecar's removal to survive, its batches would be back without the cut in it.
        files.syncEntries(false);
        for (var path : leftovers) {
            findings.add(new Finding(path.getFileName().toString(), "LEFTOVER_REMOVED", ""));
            disk.delete(path);
        }
    }

    private static boolean isLeftover(String name, List<Long> bases) {
        var sidecar = SegmentFileNames.offsetIn(name, SegmentFileNames.SIDECAR);
        var log = SegmentFileNames.offsetIn(name, SegmentFileNames.LOG);
        return (sidecar.isPresent() && !bases.contains(sidecar.getAsLong()))
                || (log.isPresent() && !bases.contains(log.getAsLong()))
                || name.endsWith(SegmentFileNames.DELETED)
                || name.endsWith(SegmentFileNames.PREALLOCATED)
                || name.endsWith(SegmentFileNames.CLEANED)
                || name.endsWith(CheckpointFile.TMP_SUFFIX);
    }

    private void applyDecisions(List<LogSegment> segments) {
        segmentsToDrop.reversed().forEach(this::drop);
        if (!decisions.isEmpty() && decisions.getLast().action() == Action.DROP) {
            drop(decisions.removeLast().baseOffset());
        }
        for (var segment : decisions) {
            segments.addAll(keep(segment));
        }
    }

    private void drop(long baseOffset) {
        isUnmodified = false;
        disk.delete(files.renameForDeletion(baseOffset));
    }

    private List<LogSegment> keep(SegmentDecision segment) {
        var scan = segment.scan();
        var isAbove = scan.end().offset() > request.recoveryPoint();
        BatchHeaderRepair.writeBack(disk, files.log(segment.baseOffset()), scan.repairedHeaders());
        if (isAbove && request.mode() == RecoveryMode.KEEP_VALID_PREFIX) {
            addFinding(segment.baseOffset(), "UNPROVEN_COPIED", "to " + scan.end());
            return new TailRewriter(files, request).rewrite(segment.baseOffset(), scan);
        }
        // The last one too when it ends below: a cut that was under way may have lowered the point
        // before it made its own record durable.
        var isLast = segment.baseOffset() == decisions.getLast().baseOffset();
        var isDurable = !isLast && !isAbove;
        var path = files.log(segment.baseOffset());
        if (isLast && !isAbove && isDurableActive(segment)) {
            return List.of(openDurableActive(path, segment));
        }
        isUnmodified = false;
        var sidecar = sidecarOf(segment, isDurable || request.mode() == RecoveryMode.KEEP_ALL);
        try {
            var file = disk.open(path);
            try {
                if (!isDurable) {
                    makeDurable(segment, file, sidecar);
                }
                return List.of(
                        LogSegment.recovered(
                                files.context(),
                                new LogSegment.SegmentFiles(path, file, sidecar),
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
    private boolean isDurableActive(SegmentDecision segment) {
        var scan = segment.scan();
        return request.mode() == RecoveryMode.KEEP_ALL
                && segment.rule() == Rule.WHOLE_HEAD
                && scan.usableSidecar()
                        .filter(SidecarContent::isIntact)
                        .filter(content -> content.entries().equals(scan.index().view().stored()))
                        .isPresent();
    }

    /// Nothing is written: where it ends, the sidecar says with the log's next flush.
    private LogSegment openDurableActive(Path path, SegmentDecision segment) {
        var scan = segment.scan();
        var sidecar =
                SegmentSidecar.of(
                        disk,
                        files.sidecar(segment.baseOffset()),
                        scan.usableSidecar().orElseThrow());
        return LogSegment.recoveredActive(
                files.context(),
                new LogSegment.SegmentFiles(path, disk.open(path), sidecar),
                scan.index(),
                scan.end());
    }

    private static void makeDurable(
            SegmentDecision segment, DiskFile file, SegmentSidecar sidecar) {
        var scan = segment.scan();
        if (segment.action() == Action.SEAL && scan.detail().equals(SegmentRecoveryScanner.ZEROS)) {
            file.trimTo(scan.end().position());
        }
        file.flush();
        sidecar.flush();
    }

    /// @param isSynced whether a flush makes durable what the present one holds
    private SegmentSidecar sidecarOf(SegmentDecision segment, boolean isSynced) {
        var scan = segment.scan();
        var path = files.sidecar(segment.baseOffset());
        // One that names a later end is of a segment whose tail has a file of its own by now: were
        // that one cut away, the old tail would be back.
        var usable =
                scan.usableSidecar()
                        .filter(SidecarContent::isIntact)
                        .filter(content -> scan.end().equals(content.end()));
        if (segment.action() == Action.KEEP && isSynced && usable.isPresent()) {
            return SegmentSidecar.of(disk, path, usable.get());
        }
        var entries = scan.index().view().stored();
        // A new life: what an older sidecar of this name says is about bytes that may be gone.
        return SegmentSidecar.replace(
                disk, path, files.identity(segment.baseOffset()), entries, scan.end());
    }

    private void finishEpochs(long end) {
        epochs = epochs.truncateFromEnd(end);
        if (!epochs.equals(storedEpochs)) {
            isUnmodified = false;
            files.writeEpochs(epochs);
        }
    }

    private void addFinding(long base, String rule, String detail) {
        findings.add(new Finding(SegmentFileNames.of(base, SegmentFileNames.LOG), rule, detail));
    }
}
