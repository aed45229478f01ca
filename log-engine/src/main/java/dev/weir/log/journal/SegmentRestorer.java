// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// Writes the entries of a journal into their segments.
///
/// An entry is skipped unless its segment is still active. Truncation, compaction and deletion
/// remove a segment or replace its identity, and an end is recorded in its sidecar only after its
/// journaled batches have been flushed.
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
    }

    private final Disk disk;
    private final Logs logs;
    private final Consumer<String> onLoss;
    private final Optional<Disk.Volume> volume;
    private final ByteBuffer probe = ByteBuffer.allocate(1);

    /// The file of each segment that has entries; empty if they are skipped.
    private final Map<JournalFrame.SegmentKey, Optional<DiskFile>> files = new LinkedHashMap<>();

    /// The log start offset for each segment that has lost its sidecar. A segment that lies below
    /// it was being deleted.
    private final Map<JournalFrame.SegmentKey, Long> withoutSidecar = new HashMap<>();

    private boolean isTailUncertain;

    SegmentRestorer(Disk disk, Path directory, Logs logs, Consumer<String> onLoss) {
        this.disk = disk;
        this.logs = logs;
        this.onLoss = onLoss;
        // A volume reports only the errors that occur after it is opened.
        this.volume = disk.volume(directory);
    }

    /// Writes an entry even if its bytes appear to be there, because after an I/O error they may be
    /// only in the page cache. Not durable until [#flush].
    void restore(JournalFrame.Entry entry) {
        var file = files.computeIfAbsent(entry.segment(), _ -> openIfActive(entry)).orElse(null);
        if (file == null) {
            var segment = entry.segment();
            if (withoutSidecar.containsKey(segment)
                    && entry.endOffset() > withoutSidecar.get(segment)) {
                onLoss.accept(
                        logs.files(segment.partition()).sidecar(segment.baseOffset())
                                + " is missing or corrupt, and the journal has batches for its"
                                + " segment");
            }
            return;
        }
        int endPosition = entry.position() + entry.batches().remaining();
        if (entry.position() > file.sizeBytes()) {
            onLoss.accept(file.path() + " ends before the batches that the journal has for it");
        } else if (!isWritableAt(file, entry.position()) || !isWritableAt(file, endPosition)) {
            onLoss.accept(file.path() + " is unreadable where the journal has batches for it");
        } else {
            file.write(entry.position(), entry.batches());
        }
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

    private Optional<DiskFile> openIfActive(JournalFrame.Entry first) {
        var segment = first.segment();
        var partition = logs.files(segment.partition());
        var log = partition.log(segment.baseOffset());
        if (partition.exists()) {
            CompactionCheckpoint.recover(partition);
        }
        if (!disk.exists(log)) {
            isTailUncertain |= isInLastSegment(first, partition);
            return Optional.empty();
        }
        var sidecarPath = partition.sidecar(segment.baseOffset());
        var sidecar =
                disk.exists(sidecarPath)
                        ? SegmentSidecar.read(disk, sidecarPath)
                        : Optional.<SidecarContent>empty();
        if (sidecar.isEmpty() && isLastFlushedSegment(segment, partition)) {
            withoutSidecar.put(segment, partition.readLogStart().orElse(0));
        } else if (sidecar.isEmpty()) {
            isTailUncertain |= isInLastSegment(first, partition);
        }
        return sidecar.filter(content -> content.identity().nonce() == segment.nonce())
                .filter(content -> content.end() == null)
                .map(_ -> disk.open(log));
    }

    /// Returns whether the entry belongs to the last segment of its log, or to a later one.
    private static boolean isInLastSegment(JournalFrame.Entry entry, PartitionFiles partition) {
        return !partition.exists()
                || (entry.endOffset() > partition.readLogStart().orElse(0)
                        && partition.segmentBaseOffsets().stream()
                                .allMatch(base -> base <= entry.segment().baseOffset()));
    }

    /// Returns whether entries were skipped because the last segment of their log, or its sidecar,
    /// does not exist. A truncation or a deletion may have removed it, but it may also be lost.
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

    /// Makes all restored batches durable, and returns the number of their segments.
    int flush() {
        var restored = openFiles();
        if (restored.size() >= VOLUME_FLUSH_MIN_SEGMENTS && volume.isPresent()) {
            volume.orElseThrow().flush();
        } else {
            restored.forEach(DiskFile::flush);
        }
        return restored.size();
    }

    private List<DiskFile> openFiles() {
        return files.values().stream().flatMap(Optional::stream).toList();
    }

    @Override
    public void close() {
        openFiles().forEach(DiskFile::close);
        volume.ifPresent(Disk.Volume::close);
    }
}
