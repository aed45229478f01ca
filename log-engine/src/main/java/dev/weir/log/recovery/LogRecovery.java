// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.RecoveryReport.Finding;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Action;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Gap;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Rule;
import dev.weir.log.recovery.SegmentRecoveryPolicy.ScanFacts;
import dev.weir.log.segment.IndexMemoryLimit;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Recovers a partition's log when it is opened: scans the segments, chooses an action for each
/// with [SegmentRecoveryPolicy], and truncates or deletes what a crash left incomplete.
///
/// After completing any interrupted compaction swap, it evaluates all segments before it changes
/// anything. Changes follow the order of a truncation: dropped segments are durably renamed,
/// highest first, and only then is the new end recorded. Everything that is kept is flushed before
/// recovery returns, or copied if an earlier I/O error makes a flush unreliable. After a crash at
/// any point, another recovery produces the same result.
///
/// Not thread-safe. Runs before the log is opened.
public final class LogRecovery {

    private final PartitionFiles files;
    private final Disk disk;
    private final Request request;
    private final List<Finding> findings = new ArrayList<>();
    private final List<SegmentDecision> decisions = new ArrayList<>();
    private final List<Long> segmentsToDrop = new ArrayList<>();

    /// The segments entirely below the log start offset, whose deletion was interrupted.
    private final List<Long> expired = new ArrayList<>();

    private LeaderEpochHistory storedEpochs = LeaderEpochHistory.empty();
    private LeaderEpochHistory epochs = LeaderEpochHistory.empty();
    private long logStartOffset;
    private long scannedBytes;

    /// The index entries that were loaded since the last downsampling.
    private long addedEntries;

    /// Whether the files are exactly as a complete flush left them, so that nothing needs to be
    /// synced.
    private boolean isUnmodified = true;

    /// The parameters of a recovery.
    ///
    /// @param recoveryPoint the offset below which all records were durable
    /// @param mode how to handle corruption and unflushed data
    /// @param indexIntervalBytes the number of bytes between the entries of a rebuilt index
    /// @param fullScanFromOffset the base offset from which segments are scanned completely, even
    ///   below the recovery point; `Long.MAX_VALUE` for none
    public record Request(
            long recoveryPoint,
            RecoveryMode mode,
            int indexIntervalBytes,
            long fullScanFromOffset) {

        /// Creates a request that scans only what is necessary.
        public Request(long recoveryPoint, RecoveryMode mode, int indexIntervalBytes) {
            this(recoveryPoint, mode, indexIntervalBytes, Long.MAX_VALUE);
        }

        /// Returns a copy that scans completely from a segment that was found to have a corrupt
        /// header.
        public Request withFullScanFrom(long baseOffset) {
            return new Request(recoveryPoint, mode, indexIntervalBytes, baseOffset);
        }
    }

    /// The recovered log.
    ///
    /// @param segments the sealed and durable segments, in offset order
    /// @param logEndOffset the end of the log, exclusive
    /// @param epochs the leader epoch history of the recovered batches
    /// @param scannedBytes the number of bytes that were read and verified
    /// @param findings the differences from the state that a clean shutdown leaves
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

    /// Recovers the log in `files`. Blocks on disk I/O.
    ///
    /// @throws LogException.CorruptLogException if durable data is corrupt; no records are
    ///   discarded in that case
    /// @throws TornTailException see [RecoveryMode#REJECT_TORN_TAIL]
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
            // Close the files, or the retry could run out of file descriptors.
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
            // A gap below the recovery point is accepted if no sidecar records the end of the
            // previous segment, because the leader's log may have had the same gap.
            var gap = base > expected && (isEndVerified || base > request.recoveryPoint());
            var facts =
                    new ScanFacts(
                            gap ? Gap.UNEXPLAINED : Gap.NONE,
                            scan.sidecar(),
                            scan.content(),
                            gap ? wasGapDurable(expected, base) : scan.durable(),
                            scan.isEmpty());
            var rule = SegmentRecoveryPolicy.decide(facts);
            if (rule == Rule.DURABLE_SEGMENT_MISSING) {
                throw LogException.CorruptLogException.missingSegment(
                        files.directory(), expected, base);
            }
            // A clean shutdown does not seal a small active segment, so this is not a finding.
            var isFlushedActive =
                    rule == Rule.INTACT_ACTIVE && scan.end().offset() <= request.recoveryPoint();
            if (rule != Rule.INTACT_SEALED && !isFlushedActive) {
                addFinding(
                        base,
                        rule.name(),
                        gap
                                ? "offsets "
                                        + expected
                                        + " to "
                                        + (base - 1)
                                        + " are missing before this segment"
                                : "the valid batches end at "
                                        + scan.end()
                                        + " in a file of "
                                        + scan.fileBytes()
                                        + " bytes; "
                                        + scan.detail());
            }
            scan.repairedHeaders()
                    .forEach(
                            it ->
                                    addFinding(
                                            base,
                                            "HEADER_REPAIRED",
                                            "repaired the batch header at position "
                                                    + it.position()));
            var action = actionOrThrow(base, rule, scan);
            limitIndexMemory();
            decisions.add(new SegmentDecision(base, scan, rule, action));
            addedEntries += scan.index().view().storedCount();
            if (scan.wasRead()) {
                epochs = withStoredTail(scan.epochs(), scan.end().offset());
            }
            if (action == Action.TRUNCATE || action == Action.DROP) {
                boolean isOnlyEmpty = rule == Rule.NEVER_WRITTEN && i == bases.size() - 1;
                if (request.mode() == RecoveryMode.REJECT_TORN_TAIL && !isOnlyEmpty) {
                    throw new TornTailException(files.log(base), rule);
                }
                segmentsToDrop.addAll(bases.subList(i + 1, bases.size()));
                segmentsToDrop.forEach(
                        droppedBase ->
                                addFinding(
                                        droppedBase,
                                        "ABOVE_TRUNCATION",
                                        "deleted because an earlier segment was truncated or"
                                                + " deleted"));
                return;
            }
            expected = scan.end().offset();
            isEndVerified =
                    scan.usableSidecar().isPresent() && scan.usableSidecar().get().end() != null;
        }
        checkRecoveryPointReached(expected);
    }

    /// Returns whether some of the missing offsets from `start` to `end`, exclusive, were durable.
    /// The recovery point may be a second old, but the sidecar of a deleted segment still shows
    /// that the segment was sealed. That of an interrupted [TailRewriter] shows nothing.
    private boolean wasGapDurable(long start, long end) {
        return start < request.recoveryPoint()
                || files.sidecarBaseOffsets().stream()
                        .filter(base -> base < end && !disk.exists(files.log(base)))
                        .filter(base -> !disk.exists(TailRewriter.temporaryPath(files.log(base))))
                        .flatMap(base -> SegmentSidecar.read(disk, files.sidecar(base)).stream())
                        .filter(SidecarContent::isSealed)
                        .map(SidecarContent::end)
                        .anyMatch(recorded -> recorded != null && recorded.offset() == end);
    }

    /// Downsamples the indexes of the segments so far, which wait in memory until the whole log has
    /// been evaluated. Several logs are recovered at once, so each gets only a part of the limit.
    private void limitIndexMemory() {
        long maxEntries = files.context().indexMemory().maxEntries() / 4;
        if (addedEntries <= maxEntries) {
            return;
        }
        addedEntries = 0;
        decisions.replaceAll(
                each ->
                        new SegmentDecision(
                                each.baseOffset(),
                                each.scan().withoutSidecarEntries(),
                                each.rule(),
                                each.action()));
        var _ =
                IndexMemoryLimit.downsample(
                        decisions.stream()
                                .filter(each -> !spansRecoveryPoint(each))
                                .map(each -> each.scan().index())
                                .toList(),
                        index -> index.view().storedCount(),
                        (index, intervalBytes) -> index.downsample(intervalBytes, 1),
                        maxEntries);
    }

    /// A [TailRewriter] needs the entry closest to the recovery point.
    private boolean spansRecoveryPoint(SegmentDecision segment) {
        return segment.baseOffset() < request.recoveryPoint()
                && segment.scan().end().offset() > request.recoveryPoint();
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
                        request.mode() == RecoveryMode.TRUNCATE_AMBIGUOUS_GAP
                                || request.mode() == RecoveryMode.REJECT_TORN_TAIL,
                        request.indexIntervalBytes()));
    }

    /// Throws in every mode, so that the records after the corruption remain for a salvage.
    private Action actionOrThrow(long base, Rule rule, SegmentRecoveryScanner.Result scan) {
        if (rule.action() == Action.FAIL) {
            throw new LogException.CorruptLogException(
                    files.log(base),
                    scan.end().position(),
                    "intact batches up to the recovery point " + request.recoveryPoint(),
                    rule + ": " + scan.detail());
        }
        return rule.action();
    }

    private boolean isUnverified() {
        return request.mode() == RecoveryMode.KEEP_VALID_PREFIX;
    }

    /// Checks that the log does not end below the recovery point.
    private void checkRecoveryPointReached(long end) {
        if (end < request.recoveryPoint()) {
            throw new LogException.CorruptLogException(
                    files.directory(),
                    0,
                    "batches up to offset " + request.recoveryPoint(),
                    "batches up to offset " + end);
        }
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
        // The rename that orphaned a sidecar may not be durable yet. If only the sidecar's deletion
        // survived a crash, the segment would reappear without its recorded truncation.
        files.syncEntries(false);
        // Sidecars go first, because without the temporary file of a rewrite, its sidecar would
        // look like that of a deleted segment.
        var bySuffix =
                leftovers.stream()
                        .collect(
                                Collectors.partitioningBy(
                                        path ->
                                                path.toString()
                                                        .endsWith(SegmentFileNames.SIDECAR)));
        var sidecars = bySuffix.getOrDefault(true, List.of());
        sidecars.forEach(this::removeLeftover);
        if (!sidecars.isEmpty() && sidecars.size() < leftovers.size()) {
            files.syncEntries(false);
        }
        bySuffix.getOrDefault(false, List.of()).forEach(this::removeLeftover);
    }

    private void removeLeftover(Path path) {
        findings.add(new Finding(path.getFileName().toString(), "LEFTOVER_REMOVED", ""));
        disk.delete(path);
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
        if (isAbove && isUnverified()) {
            addFinding(
                    segment.baseOffset(),
                    "UNPROVEN_COPIED",
                    "copied the batches above the recovery point to a new file, up to "
                            + scan.end());
            return new TailRewriter(files, request).rewrite(segment.baseOffset(), scan);
        }
        // Flush the last segment even if it ends below the recovery point. An interrupted
        // truncation may have lowered that point before its own sidecar record was durable.
        var isLast = segment.baseOffset() == decisions.getLast().baseOffset();
        var isDurable = !isLast && !isAbove;
        var path = files.log(segment.baseOffset());
        if (isLast && !isAbove && isDurableActive(segment)) {
            return List.of(openDurableActive(path, segment));
        }
        isUnmodified &= isDurable && segment.action() == Action.KEEP && !isUnverified();
        var file = disk.open(path);
        try {
            // The batches come first: a sidecar with an end declares them durable, so a power loss
            // between the two would look like corruption.
            if (!isDurable) {
                flushBatches(segment, file);
            }
            var sidecar = sidecarOf(segment, isDurable || !isUnverified());
            try {
                if (!isDurable) {
                    sidecar.flush();
                }
                return List.of(
                        LogSegment.recovered(
                                files.context(),
                                new LogSegment.SegmentFiles(path, file, sidecar),
                                scan.index(),
                                scan.end()));
            } catch (RuntimeException | Error e) {
                sidecar.close();
                throw e;
            }
        } catch (RuntimeException | Error e) {
            file.close();
            throw e;
        }
    }

    /// Returns whether this is an active segment exactly as its last flush left it. No truncation
    /// can have been in progress: a truncation lowers the recovery point first, so either batches
    /// would lie above that point or the sidecar would record an end.
    private boolean isDurableActive(SegmentDecision segment) {
        var scan = segment.scan();
        return !isUnverified()
                && segment.rule() == Rule.INTACT_ACTIVE
                && scan.usableSidecar()
                        .filter(SidecarContent::isIntact)
                        .filter(
                                content ->
                                        isPrefix(content.entries(), scan.index().view().stored()))
                        .isPresent();
    }

    /// A flush writes the entries of an active segment only in groups.
    private static boolean isPrefix(List<?> written, List<?> entries) {
        return written.size() <= entries.size()
                && written.equals(entries.subList(0, written.size()));
    }

    /// Opens the segment without writing anything. The log's next flush records its end in the
    /// sidecar.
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

    private static void flushBatches(SegmentDecision segment, DiskFile file) {
        var scan = segment.scan();
        if (segment.action() == Action.SEAL && scan.detail().equals(SegmentRecoveryScanner.ZEROS)) {
            file.trimTo(scan.end().position());
        }
        file.flush();
    }

    /// Returns the segment's existing sidecar if it can be reused, or writes a new one.
    ///
    /// @param isSynced whether the existing sidecar is durable or can be made durable by a flush
    private SegmentSidecar sidecarOf(SegmentDecision segment, boolean isSynced) {
        var scan = segment.scan();
        var path = files.sidecar(segment.baseOffset());
        // A sidecar with a later end belongs to a segment whose tail has been copied to its own
        // file. If it were reused and that file were truncated, the old tail would reappear.
        var usable =
                scan.usableSidecar()
                        .filter(SidecarContent::isIntact)
                        .filter(content -> scan.end().equals(content.end()));
        if (segment.action() == Action.KEEP && isSynced && usable.isPresent()) {
            return SegmentSidecar.of(disk, path, usable.get());
        }
        var entries = scan.index().view().stored();
        // Use a new identity, because an older sidecar of this name may describe bytes that no
        // longer exist.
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
