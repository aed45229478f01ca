// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SidecarContent;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Record;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/// Scans a simulated disk for intact records and returns their values, so that a test can tell
/// whether a copy of a record still exists.
///
/// It reads both the log segments and the data directory's write-ahead journal. To stay independent
/// of the recovery code under test, it has its own journal parser, which follows
/// `docs/internals/formats.md`.
final class StoredRecords {
    private static final int FRAME_HEADER_BYTES = 24;
    private static final int SIDECAR_NONCE_POSITION = 44;
    private static final Pattern JOURNAL_ID = Pattern.compile("journal\\.id=(\\p{XDigit}{16})");

    private StoredRecords() {}

    /// Returns the records of all segments of a data directory, including quarantined ones, and
    /// those that the journal can restore to them.
    static Set<String> on(Disk disk) {
        return on(disk, _ -> true);
    }

    /// Like [#on(Disk)], for the segment files that `isIncluded` accepts.
    static Set<String> on(Disk disk, Predicate<Path> isIncluded) {
        var segments = new HashMap<Path, byte[]>();
        for (var file : files(disk, MistakeMachine.DATA)) {
            if (isSegment(file) && isIncluded.test(file)) {
                segments.put(file, readSegment(disk, file));
            }
        }
        var values = new HashSet<String>();
        segments.values().forEach(segment -> addValues(segment, values));
        for (var entries : neededFrames(disk)) {
            while (entries.hasRemaining()) {
                applyEntry(disk, entries, segments);
            }
        }
        segments.values().forEach(segment -> addValues(segment, values));
        return values;
    }

    /// Returns the records of the segments below a directory, without using the journal.
    static Set<String> inSegments(Disk disk, Path directory) {
        var values = new HashSet<String>();
        files(disk, directory).stream()
                .filter(StoredRecords::isSegment)
                .forEach(file -> addValues(readSegment(disk, file), values));
        return values;
    }

    private static boolean isSegment(Path file) {
        return file.toString().endsWith(SegmentFileNames.LOG);
    }

    /// Reads a segment up to its recorded end. A truncation leaves its batches after that end.
    private static byte[] readSegment(Disk disk, Path file) {
        var bytes = read(disk, file);
        var sidecar = file.toString().replace(SegmentFileNames.LOG, SegmentFileNames.SIDECAR);
        return SidecarContent.decode(ByteBuffer.wrap(read(disk, Path.of(sidecar))))
                .flatMap(content -> Optional.ofNullable(content.end()))
                .map(end -> Arrays.copyOf(bytes, Math.min(bytes.length, end.position())))
                .orElse(bytes);
    }

    private static void addValues(byte[] segment, Set<String> values) {
        forEachRecord(ByteBuffer.wrap(segment), record -> values.add(text(record.value())));
    }

    /// Passes on the records of the batches up to the first invalid one, without transaction
    /// markers.
    static void forEachRecord(ByteBuffer batches, Consumer<Record> action) {
        int position = batches.position();
        while (position < batches.limit()
                && BatchValidator.checkStored(batches, position, batches.limit() - position)
                        instanceof BatchValidationResult.Valid(var batch)) {
            if (!batch.isControl()) {
                try (var records = RecordReader.open(batch)) {
                    records.forEachRemaining(action);
                }
            }
            position += batch.sizeBytes();
        }
    }

    /// Returns a key or value as text, or an empty string for `null`.
    static String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? "" : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }

    /// Returns the entries of each intact frame from the journal's checkpoint on, oldest first.
    private static Collection<ByteBuffer> neededFrames(Disk disk) {
        var file = ByteBuffer.wrap(read(disk, MistakeMachine.DATA.resolve(JournalFile.NAME)));
        var identity = read(disk, MistakeMachine.DATA.resolve(LogDirectoryIdentity.FILE));
        var journalId = JOURNAL_ID.matcher(new String(identity, StandardCharsets.UTF_8));
        if (!journalId.find()) {
            return List.of();
        }
        long id = Long.parseUnsignedLong(journalId.group(1), 16);
        var frames = new TreeMap<Long, ByteBuffer>();
        for (int at = 0;
                at + FRAME_HEADER_BYTES <= file.limit();
                at += MistakeProcess.JOURNAL_BLOCK_BYTES) {
            int size = file.getInt(at + 12);
            if (size >= FRAME_HEADER_BYTES
                    && size <= file.limit() - at
                    && file.getLong(at) == id
                    && crc(file.slice(at + 12, size - 12)) == file.getInt(at + 8)) {
                frames.put(
                        file.getLong(at + 16),
                        file.slice(at + FRAME_HEADER_BYTES, size - FRAME_HEADER_BYTES));
            }
        }
        return frames.tailMap(firstNeededFrame(disk)).values();
    }

    private static long firstNeededFrame(Disk disk) {
        var path = MistakeMachine.DATA.resolve(JournalFile.CHECKPOINT_NAME);
        var file = ByteBuffer.wrap(read(disk, path));
        int end = file.limit() - Integer.BYTES;
        return end >= 40 && crc(file.slice(0, end)) == file.getInt(end) ? file.getLong(24) : 0;
    }

    private static void applyEntry(Disk disk, ByteBuffer entries, Map<Path, byte[]> segments) {
        var partition = new UUID(entries.getLong(), entries.getLong()) + "-" + entries.getInt();
        var offset = Long.toString(entries.getLong());
        var base =
                MistakeMachine.DATA.resolve(partition)
                        + "/"
                        + "0".repeat(20 - offset.length())
                        + offset;
        long nonce = entries.getLong();
        int position = entries.getInt();
        var batches = new byte[entries.getInt()];
        entries.get(batches);
        var path = Path.of(base + SegmentFileNames.LOG);
        var segment = segments.get(path);
        if (segment != null
                && position <= segment.length
                && isActive(read(disk, Path.of(base + SegmentFileNames.SIDECAR)), nonce)) {
            segment = Arrays.copyOf(segment, Math.max(segment.length, position + batches.length));
            System.arraycopy(batches, 0, segment, position, batches.length);
            segments.put(path, segment);
        }
    }

    /// Returns whether a sidecar has an intact header with this nonce, and records no end.
    private static boolean isActive(byte[] bytes, long nonce) {
        var sidecar = ByteBuffer.wrap(bytes);
        if (sidecar.limit() < 64
                || crc(sidecar.slice(0, 60)) != sidecar.getInt(60)
                || sidecar.getLong(SIDECAR_NONCE_POSITION) != nonce) {
            return false;
        }
        for (int at = 64; at + 32 <= sidecar.limit(); at += 32) {
            if (sidecar.getInt(at) != 1) {
                return false;
            }
        }
        return true;
    }

    private static int crc(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /// Returns all files below a directory.
    static List<Path> files(Disk disk, Path directory) {
        var files = new ArrayList<Path>();
        for (var entry : disk.list(directory)) {
            if (disk.isDirectory(entry)) {
                files.addAll(files(disk, entry));
            } else {
                files.add(entry);
            }
        }
        return files;
    }

    /// Returns the bytes of a file, or none if it does not exist.
    static byte[] read(Disk disk, Path path) {
        if (!disk.exists(path)) {
            return new byte[0];
        }
        try (var file = disk.open(path)) {
            var bytes = new byte[Math.toIntExact(file.sizeBytes())];
            var _ = file.read(0, ByteBuffer.wrap(bytes));
            return bytes;
        }
    }
}
