// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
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

/// Scans a disk for intact records and returns their values, so that a test can tell whether a copy
/// of a record still exists. It can miss records if a running node changes the files meanwhile.
///
/// It reads both the log segments and the data directory's write-ahead journal. To stay independent
/// of the recovery code under test, it has its own journal parser, which follows
/// `docs/internals/formats.md`.
public final class StoredRecords {
    /// The smallest block size of a journal. Every frame starts at a multiple of it.
    private static final int MIN_BLOCK_BYTES = 512;

    private static final int FRAME_HEADER_BYTES = 24;
    private static final int SIDECAR_NONCE_POSITION = 44;
    private static final Pattern JOURNAL_ID = Pattern.compile("journal\\.id=(\\p{XDigit}{16})");

    private StoredRecords() {}

    /// Returns the records of all segments of a data directory, including quarantined ones, and
    /// those that the journal can restore to them.
    public static Set<String> on(MistakeTarget machine) {
        return on(machine, _ -> true);
    }

    /// Like [#on(MistakeTarget)], for the segment files that `isIncluded` accepts.
    public static Set<String> on(MistakeTarget machine, Predicate<Path> isIncluded) {
        var disk = machine.disk();
        var dataDir = machine.dataDir();
        var segments = new HashMap<Path, byte[]>();
        for (var file : files(disk, dataDir)) {
            if (isSegment(file) && isIncluded.test(file)) {
                segments.put(file, readSegment(disk, file));
            }
        }
        var values = new HashSet<String>();
        segments.values().forEach(segment -> addValues(segment, values));
        for (var entries : neededFrames(disk, dataDir)) {
            while (entries.hasRemaining()) {
                applyEntry(disk, dataDir, entries, segments);
            }
        }
        segments.values().forEach(segment -> addValues(segment, values));
        return values;
    }

    /// Returns the records of the segments below a directory, without using the journal.
    public static Set<String> inSegments(Disk disk, Path directory) {
        var values = new HashSet<String>();
        files(disk, directory).stream()
                .filter(StoredRecords::isSegment)
                .forEach(file -> addValues(readSegment(disk, file), values));
        return values;
    }

    /// Returns the records of a file that starts with batches, or none if it does not exist.
    public static Set<String> inFile(Disk disk, Path file) {
        var values = new HashSet<String>();
        addValues(read(disk, file), values);
        return values;
    }

    private static Path sidecarOf(Path segment) {
        var name = String.valueOf(segment.getFileName());
        return segment.resolveSibling(name.replace(SegmentFileNames.LOG, SegmentFileNames.SIDECAR));
    }

    private static boolean isSegment(Path file) {
        return file.toString().endsWith(SegmentFileNames.LOG);
    }

    /// Reads a segment up to its recorded end. A truncation leaves its batches after that end.
    private static byte[] readSegment(Disk disk, Path file) {
        var bytes = read(disk, file);
        return SidecarContent.decode(ByteBuffer.wrap(read(disk, sidecarOf(file))))
                .flatMap(content -> Optional.ofNullable(content.end()))
                .map(end -> Arrays.copyOf(bytes, Math.min(bytes.length, end.position())))
                .orElse(bytes);
    }

    private static void addValues(byte[] segment, Set<String> values) {
        forEachRecord(ByteBuffer.wrap(segment), record -> values.add(valueOf(record)));
    }

    /// Passes on the records of the batches up to the first invalid one, without transaction
    /// markers.
    public static void forEachRecord(ByteBuffer batches, Consumer<Record> action) {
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

    /// Returns the value that identifies a record, without the spaces that pad it.
    public static String valueOf(Record record) {
        return text(record.value()).stripTrailing();
    }

    /// Returns a key or value as text, or an empty string for `null`.
    public static String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? "" : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }

    /// Returns the entries of each intact frame from the journal's checkpoint on, oldest first.
    private static Collection<ByteBuffer> neededFrames(Disk disk, Path dataDir) {
        var file = ByteBuffer.wrap(read(disk, dataDir.resolve(JournalFile.NAME)));
        var identity = read(disk, dataDir.resolve(LogDirectoryIdentity.FILE));
        var journalId = JOURNAL_ID.matcher(new String(identity, StandardCharsets.UTF_8));
        if (!journalId.find()) {
            return List.of();
        }
        long id = Long.parseUnsignedLong(journalId.group(1), 16);
        var frames = new TreeMap<Long, ByteBuffer>();
        for (int at = 0; at + FRAME_HEADER_BYTES <= file.limit(); at += MIN_BLOCK_BYTES) {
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
        return frames.tailMap(firstNeededFrame(disk, dataDir)).values();
    }

    private static long firstNeededFrame(Disk disk, Path dataDir) {
        var path = dataDir.resolve(JournalFile.CHECKPOINT_NAME);
        var file = ByteBuffer.wrap(read(disk, path));
        int end = file.limit() - Integer.BYTES;
        return end >= 40 && crc(file.slice(0, end)) == file.getInt(end) ? file.getLong(24) : 0;
    }

    private static void applyEntry(
            Disk disk, Path dataDir, ByteBuffer entries, Map<Path, byte[]> segments) {
        var partition = new UUID(entries.getLong(), entries.getLong()) + "-" + entries.getInt();
        var offset = Long.toString(entries.getLong());
        var name = "0".repeat(20 - offset.length()) + offset + SegmentFileNames.LOG;
        long nonce = entries.getLong();
        int position = entries.getInt();
        var batches = new byte[entries.getInt()];
        entries.get(batches);
        var path = dataDir.resolve(partition).resolve(name);
        var segment = segments.get(path);
        if (segment != null
                && position <= segment.length
                && isActive(read(disk, sidecarOf(path)), nonce)) {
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

    /// Returns all files below a directory, which need not exist.
    static List<Path> files(Disk disk, Path directory) {
        var files = new ArrayList<Path>();
        for (var entry : list(disk, directory)) {
            if (disk.isDirectory(entry)) {
                files.addAll(files(disk, entry));
            } else {
                files.add(entry);
            }
        }
        return files;
    }

    private static List<Path> list(Disk disk, Path directory) {
        try {
            return disk.list(directory);
        } catch (LogException.MissingFileException _) {
            return List.of();
        }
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
        } catch (LogException.MissingFileException _) {
            // A running node has removed it meanwhile.
            return new byte[0];
        }
    }
}
