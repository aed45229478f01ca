// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.inspection;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.journal.JournalReader;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Reads segment files offline and verifies them: batch CRCs, the order of offsets and leader
/// epochs, agreement with each segment's sidecar (its index file), and continuity between segments.
/// Batches that are only in the data directory's journal count as part of their segments.
///
/// Not thread-safe. Blocks on disk I/O.
public final class LogInspector {

    /// The maximum depth at which partition directories are searched, which guards against symbolic
    /// link loops.
    private static final int MAX_DEPTH = 8;

    private final Disk disk;
    private final InspectionVisitor visitor;
    private @Nullable Path dataDirectory;

    /// The journal of [#dataDirectory].
    private @Nullable JournalReader journal;

    private long segments;
    private long batches;
    private long records;
    private long bytes;
    private long problems;

    private LogInspector(Disk disk, InspectionVisitor visitor) {
        this.disk = disk;
        this.visitor = visitor;
    }

    /// The totals of an inspection.
    ///
    /// @param segments the number of segments, including corrupt ones
    /// @param batches the number of valid batches that are part of a log
    /// @param records the number of records in those batches
    /// @param bytes the size of those batches
    /// @param problems the number of problems reported to the visitor
    public record Summary(long segments, long batches, long records, long bytes, long problems) {}

    /// Inspects a segment file, a partition directory, a data directory, or a parent of data
    /// directories. While searching for partitions, it skips the segments of directories that are
    /// not named like a partition, such as one that is being deleted.
    ///
    /// @throws LogException.MissingFileException if the path does not exist
    /// @throws IllegalArgumentException if the path is a file other than a segment
    public static Summary inspect(Disk disk, Path path, InspectionVisitor visitor) {
        var inspector = new LogInspector(disk, visitor);
        inspector.inspect(path);
        return new Summary(
                inspector.segments,
                inspector.batches,
                inspector.records,
                inspector.bytes,
                inspector.problems);
    }

    private void inspect(Path path) {
        if (!disk.exists(path)) {
            throw new LogException.MissingFileException(path);
        }
        if (!disk.isDirectory(path)) {
            var base = SegmentFileNames.offsetIn(nameOf(path), SegmentFileNames.LOG);
            if (base.isEmpty()) {
                throw new IllegalArgumentException("not a segment file: " + path);
            }
            var directory = Optional.ofNullable(path.getParent()).orElse(Path.of(""));
            inspectPartition(directory, List.of(base.getAsLong()));
            return;
        }
        var bases = baseOffsetsIn(path);
        if (bases.isEmpty()) {
            inspectSubdirectories(path, 1);
        } else {
            inspectPartition(path, bases);
        }
    }

    private void inspectSubdirectories(Path directory, int depth) {
        for (var entry : disk.list(directory)) {
            if (!disk.isDirectory(entry)) {
                continue;
            }
            if (TopicIdPartition.ofDirectoryName(nameOf(entry)).isPresent()) {
                inspectPartition(entry, baseOffsetsIn(entry));
            } else if (depth < MAX_DEPTH) {
                inspectSubdirectories(entry, depth + 1);
            }
        }
    }

    private static String nameOf(Path path) {
        return String.valueOf(path.getFileName());
    }

    private List<Long> baseOffsetsIn(Path directory) {
        return disk.list(directory).stream()
                .map(path -> SegmentFileNames.offsetIn(nameOf(path), SegmentFileNames.LOG))
                .flatMap(base -> base.stream().boxed())
                .sorted()
                .toList();
    }

    private void inspectPartition(Path directory, List<Long> bases) {
        var parent = directory.toAbsolutePath().normalize().getParent();
        if (parent != null && !parent.equals(dataDirectory)) {
            dataDirectory = parent;
            journal = readJournal(parent);
        }
        var previousEnd = SegmentInspector.End.none();
        for (var i = 0; i < bases.size(); i++) {
            var next = i + 1 < bases.size() ? bases.get(i + 1) : Long.MAX_VALUE;
            previousEnd =
                    new SegmentInspector(
                                    disk, directory, bases.get(i), next, journal, countingVisitor())
                            .run(previousEnd);
        }
        if (previousEnd.hasUnwrittenSpace()
                && (parent == null || !disk.exists(parent.resolve(LogDirectoryIdentity.FILE)))) {
            visitor.separatedFromJournal(directory);
        }
    }

    private @Nullable JournalReader readJournal(Path directory) {
        if (!disk.exists(directory.resolve(JournalFile.NAME))) {
            return null;
        }
        visitor.journal(directory);
        var reader = JournalReader.read(disk, directory).orElse(null);
        if (reader == null) {
            countingVisitor()
                    .problem(
                            directory.resolve(JournalFile.CHECKPOINT_NAME),
                            0,
                            "the file is missing or corrupt, so the latest records may be missing");
        }
        return reader;
    }

    private InspectionVisitor countingVisitor() {
        return new InspectionVisitor() {
            @Override
            public void segment(Path file, long baseOffset, String state) {
                segments++;
                visitor.segment(file, baseOffset, state);
            }

            @Override
            public void batch(InspectedBatch header, RecordBatch batch) {
                batches++;
                records += header.recordCount();
                bytes += header.sizeBytes();
                visitor.batch(header, batch);
            }

            @Override
            public void note(Path file, long position, String text) {
                visitor.note(file, position, text);
            }

            @Override
            public void problem(Path file, long position, String text) {
                problems++;
                visitor.problem(file, position, text);
            }
        };
    }
}
