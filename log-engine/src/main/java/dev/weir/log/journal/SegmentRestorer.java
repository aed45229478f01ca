// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Writes the batches in the write-ahead journal back into their segments during crash recovery.
///
/// Only a log's active segment is restored. Journal entries for other segments are not needed: a
/// segment that was rolled had its batches flushed first, and truncation, compaction or deletion
/// makes the entries obsolete.
///
/// If a segment's files are lost or corrupt, the journal's remaining batches for that segment are
/// *quarantined*: saved on disk for an operator, but not served.
///
/// A missing segment may also have been deleted on purpose. Before such a deletion, the log raises
/// its start offset or lowers its recovery point (the offset below which all data is flushed) to
/// exclude the segment. These two offsets therefore show whether a segment was deleted or lost.
///
/// A segment file may have been replaced by another of the same name since an entry was written.
/// Each entry therefore has the random *nonce* from the segment's sidecar (its index file):
///
/// - If the sidecar has another nonce than the entry, or records the segment's end, the entry is
///   obsolete and is skipped.
/// - Without a valid sidecar, the nonce cannot be checked. The entry is then applied only if the
///   segment starts below the recovery point and the entry directly follows the segment's valid
///   batches. Otherwise, unless later segments have made it obsolete, the entry is quarantined, so
///   that a salvage can use it.
/// - If both the segment and its sidecar are missing, and the recovery point had not yet passed the
///   segment's start, the entry is skipped. That concerns a segment that was less than about a
///   second old, whose loss cannot be told from its deliberate deletion.
///
/// Not thread-safe.
public final class SegmentRestorer implements AutoCloseable {
    /// The number of segments from which one flush of the file system is cheaper than one of each.
    private static final int VOLUME_FLUSH_MIN_SEGMENTS = 100;

    /// The closed logs of a data directory.
    public interface Logs {
        PartitionFiles files(TopicIdPartition partition);

        /// Returns the offset below which the partition's segments are known to be flushed.
        long recoveryPoint(TopicIdPartition partition);

        /// Moves a directory with segments into quarantine. Durable on return.
        ///
        /// @param pendingEndOffset their end offset if the replica will be refilled or salvaged
        void quarantine(TopicIdPartition partition, Path staging, OptionalLong pendingEndOffset);
    }

    /// The state of a segment that has entries.
    private sealed interface Target {
        /// The segment was sealed, truncated, replaced or removed.
        record Obsolete() implements Target {}

        /// @param nextBaseOffset that of the next segment, or `Long.MAX_VALUE`
        record Active(DiskFile file, long nextBaseOffset) implements Target {}

        /// The segment's file is lost.
        ///
        /// @param isLogRejected whether the recovery of the log will notice that
        record Missing(long logStartOffset, boolean isLogRejected) implements Target {}

        /// The segment has no valid sidecar, and no entry has continued its batches so far.
        ///
        /// @param wasDurable false if it may be a successor of the same name that was never flushed
        record Unidentified(
                Active segment, ValidPrefix prefix, long logStartOffset, boolean wasDurable)
                implements Target {}
    }

    private final Disk disk;
    private final Logs logs;
    private final Consumer<String> onLoss;
    private final Optional<Disk.Volume> volume;
    private final ByteBuffer probe = ByteBuffer.allocate(1);

    private final Map<JournalFrame.SegmentKey, Target> targets = new HashMap<>();
    private final Map<JournalFrame.SegmentKey, QuarantinedEntries> quarantined =
            new LinkedHashMap<>();
    private final List<DiskFile> restored = new ArrayList<>();
    private final Map<TopicIdPartition, Long> endOffsets = new TreeMap<>();

    /// The results of [#readStoredEpoch].
    private final Map<TopicIdPartition, Integer> storedEpochs = new HashMap<>();

    /// The logs whose epoch history may have been replaced without a sync of their directory.
    private final List<PartitionFiles> unsynced = new ArrayList<>();

    /// Used only after [#onFramesMissing].
    private final Map<JournalFrame.SegmentKey, ValidPrefix> prefixes = new HashMap<>();

    private boolean isTailUncertain;
    private boolean areFramesMissing;

    SegmentRestorer(Disk disk, Path directory, Logs logs, Consumer<String> onLoss) {
        this.disk = disk;
        this.logs = logs;
        this.onLoss = onLoss;
        // A volume reports only the errors that occur after it is opened.
        this.volume = disk.volume(directory);
    }

    /// Makes [#restore] check that the batches before each entry exist, which reads its segment.
    void onFramesMissing() {
        areFramesMissing = true;
    }

    /// Writes an entry even if its bytes appear to be there, because after an I/O error they may be
    /// only in the page cache. Not durable until [#flush].
    void restore(JournalFrame.Entry entry) {
        var kept = quarantined.get(entry.segment());
        if (kept != null) {
            kept.add(entry);
            return;
        }
        switch (targets.computeIfAbsent(entry.segment(), _ -> findTarget(entry))) {
            case Target.Obsolete _ -> {
                // The entry is in a flushed segment, or was removed from the log.
            }
            case Target.Active segment -> write(entry, segment);
            case Target.Missing(long logStartOffset, boolean isLogRejected) -> {
                if (entry.endOffset() > logStartOffset) {
                    quarantine(entry, isLogRejected);
                }
            }
            case Target.Unidentified target -> restoreWithoutSidecar(entry, target);
        }
    }

    private void write(JournalFrame.Entry entry, Target.Active segment) {
        var file = segment.file();
        if (entry.position() > file.sizeBytes()) {
            reportLoss(entry, file.path() + " ends before the batches that the journal has for it");
        } else if (!isWritableAt(file, entry.position())
                || !isWritableAt(file, entry.endPosition())) {
            reportLoss(entry, file.path() + " is unreadable where the journal has batches for it");
        } else if (areFramesMissing && followsMissingBatches(entry, file)) {
            quarantine(entry, true);
        } else {
            // The end that a truncation recorded in the sidecar may be corrupt.
            long endOffset = Math.min(entry.endOffset(), segment.nextBaseOffset());
            var partition = entry.segment().partition();
            if (entry.lastLeaderEpoch()
                    <= storedEpochs.computeIfAbsent(partition, this::readStoredEpoch)) {
                endOffsets.merge(partition, endOffset, Math::max);
            }
            file.write(entry.position(), entry.batches());
        }
    }

    /// Returns the highest epoch that may lie below the log's recovery point. There, recovery takes
    /// an epoch that the stored history lacks for corruption. Without a history, it reads all
    /// batches.
    private int readStoredEpoch(TopicIdPartition partition) {
        var files = logs.files(partition);
        var entries = files.readEpochs().orElse(LeaderEpochHistory.empty()).entries();
        if (entries.size() > 1
                && entries.getLast().startOffset() >= logs.recoveryPoint(partition)) {
            unsynced.add(files);
        }
        return entries.isEmpty() ? Integer.MAX_VALUE : entries.getLast().leaderEpoch();
    }

    /// Returns whether recovery would truncate the segment before the entry. The size of a
    /// preallocated file does not show that. If not, the entry counts as written.
    private boolean followsMissingBatches(JournalFrame.Entry entry, DiskFile file) {
        var segment = entry.segment();
        var prefix = prefixes.getOrDefault(segment, ValidPrefix.EMPTY);
        if (prefix.endPosition() < entry.position()) {
            prefix = prefix.extendedIn(file);
        }
        if (prefix.endPosition() < entry.position()
                && Math.max(prefix.endOffset(), segment.baseOffset())
                        >= logs.recoveryPoint(segment.partition())) {
            return true;
        }
        prefixes.put(
                segment,
                prefix.endPosition() >= entry.endPosition()
                        ? prefix
                        : new ValidPrefix(
                                entry.endPosition(), entry.endOffset(), entry.leaderEpoch()));
        return false;
    }

    /// Never overwrites a valid batch, which may belong to a later segment of the same name.
    private void restoreWithoutSidecar(JournalFrame.Entry entry, Target.Unidentified target) {
        if (entry.endPosition() <= target.prefix().endPosition()
                || entry.endOffset() <= target.logStartOffset()
                || entry.baseOffset() >= target.segment().nextBaseOffset()) {
            return;
        }
        var rest = target.prefix().continuationIn(entry);
        if (target.wasDurable() && rest.isPresent()) {
            targets.put(entry.segment(), target.segment());
            write(rest.get(), target.segment());
        } else if (target.wasDurable()) {
            reportLoss(
                    entry,
                    target.segment().file().path()
                            + " has no valid sidecar, and the journal's batches do not continue"
                            + " it");
        } else if (rest.isPresent()) {
            // They would undo a reset if the log had been copied again up to this point.
            quarantine(rest.get(), false);
        }
    }

    private void reportLoss(JournalFrame.Entry entry, String reason) {
        onLoss.accept(reason);
        quarantine(entry, true);
    }

    private void quarantine(JournalFrame.Entry first, boolean isPending) {
        var kept =
                new QuarantinedEntries(logs.files(first.segment().partition()), first, isPending);
        quarantined.put(first.segment(), kept);
        kept.add(first);
    }

    /// A write that starts or ends within an unreadable page would fail the whole directory.
    private boolean isWritableAt(DiskFile file, int position) {
        int inPage = position % DiskFile.PAGE_BYTES;
        var isReadable = new boolean[] {true};
        if (inPage > 0 && position - inPage < file.sizeBytes()) {
            file.read(position - inPage, probe.clear(), _ -> isReadable[0] = false);
        }
        return isReadable[0];
    }

    private Target findTarget(JournalFrame.Entry first) {
        var segment = first.segment();
        var partition = logs.files(segment.partition());
        if (partition.exists()) {
            CompactionCheckpoint.recover(partition);
        }
        var sidecar = sidecar(partition, segment.baseOffset());
        var own = sidecar.filter(content -> content.identity().nonce() == segment.nonce());
        if (!disk.exists(partition.log(segment.baseOffset()))) {
            isTailUncertain |= isInLastSegment(first, partition);
            long logStartOffset = partition.readLogStart().orElse(0);
            if (isDurableOffsetMissing(segment, partition, logStartOffset)) {
                return new Target.Missing(logStartOffset, true);
            }
            // A removal renames the file, and deletes it only after the sidecar.
            boolean isLost =
                    own.filter(content -> content.end() == null || content.isSealed()).isPresent()
                            && !partition.isRenamedForDeletion(segment.baseOffset());
            return isLost ? new Target.Missing(logStartOffset, false) : new Target.Obsolete();
        }
        if (sidecar.isPresent()) {
            return own.filter(content -> content.end() == null).isPresent()
                    ? open(segment, partition)
                    : new Target.Obsolete();
        }
        boolean wasDurable = isLastFlushedSegment(segment, partition);
        if (!wasDurable && logs.recoveryPoint(segment.partition()) > segment.baseOffset()) {
            return new Target.Obsolete();
        }
        isTailUncertain |= !wasDurable && isInLastSegment(first, partition);
        var opened = open(segment, partition);
        return new Target.Unidentified(
                opened,
                ValidPrefix.of(opened.file()),
                partition.readLogStart().orElse(0),
                wasDurable);
    }

    private Optional<SidecarContent> sidecar(PartitionFiles partition, long baseOffset) {
        var path = partition.sidecar(baseOffset);
        return disk.exists(path) ? SegmentSidecar.read(disk, path) : Optional.empty();
    }

    private Target.Active open(JournalFrame.SegmentKey segment, PartitionFiles partition) {
        long nextBaseOffset =
                partition.segmentBaseOffsets().stream()
                        .filter(base -> base > segment.baseOffset())
                        .findFirst()
                        .orElse(Long.MAX_VALUE);
        var file = disk.open(partition.log(segment.baseOffset()));
        restored.add(file);
        return new Target.Active(file, nextBaseOffset);
    }

    /// Returns whether a segment that does not exist starts below the recovery point, although no
    /// other segment has taken over its offsets.
    private boolean isDurableOffsetMissing(
            JournalFrame.SegmentKey segment, PartitionFiles partition, long logStartOffset) {
        long offset = Math.max(segment.baseOffset(), logStartOffset);
        if (logs.recoveryPoint(segment.partition()) <= offset) {
            return false;
        }
        var bases = partition.exists() ? partition.segmentBaseOffsets() : List.<Long>of();
        var previous = bases.reversed().stream().filter(base -> base <= offset).findFirst();
        return previous.isEmpty()
                || sidecar(partition, previous.get())
                        .flatMap(content -> Optional.ofNullable(content.end()))
                        .filter(end -> end.offset() <= offset)
                        .isPresent();
    }

    /// Returns whether the entry belongs to the last segment of its log, or to a later one.
    private static boolean isInLastSegment(JournalFrame.Entry entry, PartitionFiles partition) {
        return !partition.exists()
                || (entry.endOffset() > partition.readLogStart().orElse(0)
                        && partition.segmentBaseOffsets().stream()
                                .allMatch(base -> base <= entry.segment().baseOffset()));
    }

    /// Returns whether entries may be missing because the last segment of their log, or its
    /// sidecar, does not exist. A truncation or a deletion may have removed it, but it may also be
    /// lost.
    boolean isTailUncertain() {
        return isTailUncertain;
    }

    /// Returns whether the file of this name is the log's last flushed segment, whose sidecar was
    /// durable. Any other is complete, has expired, or is a successor that was never durable.
    private boolean isLastFlushedSegment(
            JournalFrame.SegmentKey segment, PartitionFiles partition) {
        long recoveryPoint = logs.recoveryPoint(segment.partition());
        long completeEnd = Math.max(recoveryPoint, partition.readLogStart().orElse(0));
        return recoveryPoint > segment.baseOffset()
                && partition.segmentBaseOffsets().stream()
                        .noneMatch(base -> base > segment.baseOffset() && base <= completeEnd);
    }

    /// Makes all restored and quarantined batches durable, and returns the number of restored
    /// segments.
    int flush() {
        if (restored.size() >= VOLUME_FLUSH_MIN_SEGMENTS && volume.isPresent()) {
            volume.orElseThrow().flush();
        } else {
            restored.forEach(DiskFile::flush);
            unsynced.forEach(files -> files.syncEntries(false));
        }
        quarantined.values().forEach(kept -> kept.publish(logs));
        return restored.size();
    }

    /// Returns the end offset of each log's restored batches, as far as its stored history has
    /// their epochs.
    Map<TopicIdPartition, Long> endOffsets() {
        return endOffsets;
    }

    @Override
    public void close() {
        restored.forEach(DiskFile::close);
        quarantined.values().forEach(QuarantinedEntries::close);
        volume.ifPresent(Disk.Volume::close);
    }
}
